/** What the API server must know before it takes objects of others' kinds: their definitions, from published Go modules. */
import * as fs from "fs";

import { cacheDirectory } from "../support/paths";
import { extract } from "./build";
import { CERT_MANAGER, PROMETHEUS_OPERATOR } from "./pins";

/** A folder with one YAML file for each definition of cert-manager. */
export const certManagerDefinitions = () =>
    definitions("cert-manager", CERT_MANAGER, "github.com/cert-manager/cert-manager", "deploy/crds");

/** Likewise of the Prometheus operator. */
export const prometheusOperatorDefinitions = () =>
    definitions(
        "prometheus-operator",
        PROMETHEUS_OPERATOR,
        "github.com/prometheus-operator/prometheus-operator",
        "example/prometheus-operator-crd",
    );

async function definitions(name: string, version: string, module: string, part: string): Promise<string> {
    const folder = cacheDirectory("tools", `${name}-definitions-${version}`);
    if (!fs.existsSync(folder)) {
        await extract(`${module}@v${version}`, part, folder);
    }
    return folder;
}
