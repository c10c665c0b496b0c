/** The table of all actions. The generator chooses from it, and a run executes its entries. */
import type { Action } from "./action";
import { CONTROL_ACTIONS } from "./actions-control";
import { DISK_ACTIONS } from "./actions-disks";
import { RECOVERY_ACTIONS } from "./actions-recovery";
import { POD_ACTIONS } from "./actions-pods";

export const ACTIONS: readonly Action[] = [...POD_ACTIONS, ...DISK_ACTIONS, ...CONTROL_ACTIONS, ...RECOVERY_ACTIONS];

export function actionOf(name: string): Action {
    const action = ACTIONS.find((each) => each.name === name);
    if (!action) {
        throw new Error(`unknown action: ${name}`);
    }
    return action;
}
