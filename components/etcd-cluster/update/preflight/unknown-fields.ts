/**
 * Finds misspelled nested fields in the pod settings. Only the API server knows the fields of its version. Each setting gets a dry
 * run of its own, apart from the one in admission.ts: a strict decoding error would hide an admission refusal, and a first preview
 * knows the settings but not the complete pods.
 */
import type { ObservableMiddleware } from "@kubernetes/client-node";
import * as pulumi from "@pulumi/pulumi";

import type { Context } from "../../resources/shared/context";
import { resolved } from "../../settings/options";
import { awaitValue } from "../../util/awaiting";
import { redacted } from "../../util/redact";
import { isUnresolved } from "../../util/unresolved";
import { rejectionOf, type ApiServer, type Connect } from "../api/api-server";
import { loadClientLibrary } from "../api/client-library";

const KEYS = ["pod", "memberAffinity", "jobAffinity"] as const;

const UNKNOWN_FIELD = /unknown field "spec\.template\.spec\.((?:[^"\\]|\\.)+)"/g;

export async function warnOfUnknownFields(connect: Connect, { options, secrets }: Context): Promise<void> {
    for (const key of KEYS) {
        const given = resolved(options, ["namespace", key], (plain) => ({
            namespace: plain.namespace,
            setting: plain[key],
        }));
        const { value } = await awaitValue(given);
        if (isUnresolved(value)) {
            continue;
        }
        const { namespace, setting } = value as { namespace: string; setting: object };
        const api = Object.keys(setting).length > 0 ? await connect() : undefined;
        const spec = key === "pod" ? setting : { affinity: setting };
        for (const field of api ? await fetchUnknownFields(api, namespace, spec) : []) {
            const path = key === "pod" ? `pod.${field}` : field.replace("affinity", key);
            const warning = `${path} is not a field that this Kubernetes cluster knows, so it cannot take effect. Check the spelling, or remove it.`;
            void pulumi.log.warn(redacted(warning, await secrets));
        }
    }
}

/**
 * The paths in a partial PodSpec. It is sent in a Job, because every user of the component may create Jobs, but not always pods. The
 * Job need not be valid, because decoding comes before validation.
 */
async function fetchUnknownFields({ batch }: ApiServer, namespace: string, spec: object): Promise<string[]> {
    const job = { apiVersion: "batch/v1", kind: "Job", spec: { template: { spec } } };
    const middleware = [await verbatimBody(job)];
    const request = batch.createNamespacedJob(
        { namespace, body: {}, dryRun: "All", fieldValidation: "Strict" },
        { middleware, middlewareMergeStrategy: "append" },
    );
    const { message = "" } = (await rejectionOf(request)) ?? {};
    return [...message.matchAll(UNKNOWN_FIELD)].map(([, path]) => path!);
}

/** Replaces a request's body, because the client library's serializer drops the fields that it does not know. */
async function verbatimBody(body: object): Promise<ObservableMiddleware> {
    const { Observable } = await loadClientLibrary();
    return {
        pre: (request) => {
            request.setBody(JSON.stringify(body));
            return new Observable(Promise.resolve(request));
        },
        post: (response) => new Observable(Promise.resolve(response)),
    };
}
