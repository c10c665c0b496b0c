/* eslint-disable @typescript-eslint/no-explicit-any -- plain objects, read at any depth */
// The members' manifests as plain objects, built without the engine.
import assert from "node:assert/strict";

import type { EtcdClusterArgs } from "../../../components";
import { podTemplate, statefulSet } from "../../../components/etcd-cluster/resources/members/stateful-set";
import { scriptsFor } from "../../../components/etcd-cluster/resources/shared/scripts";
import { optionsOf } from "./options";

export const LABELS = { "k8s-app": "infra-etcd-cluster", app: "etcd" };

const template = (args: EtcdClusterArgs) => podTemplate(optionsOf(args), scriptsFor("member"), "token");
export const statefulSetOf = (args: EtcdClusterArgs = {}) => statefulSet(optionsOf(args), template(args)) as any;
export const podOf = (args: EtcdClusterArgs = {}) => statefulSetOf(args).spec.template.spec;
export const containerOf = (args: EtcdClusterArgs = {}) => podOf(args).containers[0];

/** Asserts that a selector with `labels` matches an object with the labels in `object`. */
export const assertSelects = (labels: Record<string, string>, object: Record<string, string>) =>
    assert.deepEqual({ ...object, ...labels }, object);
