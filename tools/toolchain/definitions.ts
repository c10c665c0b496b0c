/** Fetches third-party CustomResourceDefinitions from published Go modules. */
import * as fs from "fs";

import { cacheDirectory } from "../support/paths";
import { extract } from "./build";
import { CERT_MANAGER, PROMETHEUS_OPERATOR } from "./pins";

/** Returns a directory with one YAML file for each CRD of cert-manager. */
export const certManagerDefinitions = () =>
    definitions("cert-manager", CERT_MANAGER, "github.com/cert-manager/cert-manager", "deploy/crds");

/** The same for the Prometheus operator. */
export const prometheusOperatorDefinitions = () =>
    definitions(
        "prometheus-operator",
        PROMETHEUS_OPERATOR,
        "github.com/prometheus-operator/prometheus-operator",
        "example/prometheus-operator-crd",
    );

async function definitions(name: string, version: string, module: string, part: string): Promise<string> {
    const directory = cacheDirectory("tools", `${name}-definitions-${version}`);
    if (!fs.existsSync(directory)) {
        await extract(`${module}@v${version}`, part, directory);
    }
    return directory;
}
