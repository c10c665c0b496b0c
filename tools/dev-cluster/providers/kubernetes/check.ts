// Turns the program's inputs into those that the engine records: with a name, a namespace and normalized values.
import type { Checked, Request } from "../shared/provider";
import { isProperties, omit, type PlainObject, type Properties, reveal, Unknown } from "../shared/values";
import { withName } from "./annotations";
import type { Cluster } from "./cluster";
import { normalize } from "./normalize";
import { markSecrets } from "./state";
import { findType, type ResourceType } from "./types";
import { checkWaitFor } from "./wait-for";

export function check(request: Request, cluster: Cluster): Checked {
    const type = findType(request.type);
    const given = omit(reveal(request.news) as Properties, "status");
    const normalized = normalize({ ...given, apiVersion: type.apiVersion, kind: type.kind });
    const named = withName(normalized, reveal(request.olds) as Properties, request.name, request.seed);
    const complete = withNamespace(named, type, cluster.defaultNamespace);
    checkWaitFor(complete as PlainObject);
    return { inputs: markSecrets(complete, request.news) };
}

/** The official provider takes an unknown namespace for a missing one, so a preview's dry run goes to the default. */
function withNamespace(inputs: Properties, type: ResourceType, fallback: string): Properties {
    const metadata = inputs["metadata"];
    if (!type.namespaced || !isProperties(metadata)) {
        return inputs;
    }
    const given = metadata["namespace"];
    return given && !(given instanceof Unknown)
        ? inputs
        : { ...inputs, metadata: { ...metadata, namespace: fallback } };
}
