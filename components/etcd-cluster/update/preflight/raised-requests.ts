/** A platform that raises the requests in a pod template makes Pulumi see a change in every update, and rerun the Jobs. */
import type { V1Job, V1StatefulSet } from "@kubernetes/client-node";

import { CONTAINER } from "../../names";
import { parseQuantity } from "../../settings/values/quantity";

type Workload = V1Job | V1StatefulSet;

const containersOf = ({ spec }: Workload) => [
    ...(spec?.template.spec?.initContainers ?? []),
    ...(spec?.template.spec?.containers ?? []),
];

/** A warning with the settings that request the raised amounts. Undefined if `stored` has the requests that were `sent`. */
export function raisedRequestsWarning(sent: Workload, stored: Workload): string | undefined {
    const commands = containersOf(sent).flatMap(({ name, resources }) =>
        Object.entries(resources?.requests ?? {}).flatMap(([resource, amount]) => {
            const actual =
                containersOf(stored).find((each) => each.name === name)?.resources?.requests?.[resource] ?? amount;
            const key = name === CONTAINER ? "resources" : "helperResources";
            return parseQuantity(actual)! > parseQuantity(amount)!
                ? [`  pulumi config set --path ${key}.requests.${resource} ${actual}`]
                : [];
        }),
    );
    return commands.length === 0
        ? undefined
        : [
              `Kubernetes raised the requests of ${sent.metadata!.name}, so every update will show a change. To request those amounts:`,
              ...new Set(commands),
          ].join("\n");
}
