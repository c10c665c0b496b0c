/** Simulates a user who sets `acceptVolumes` to accept rolled-back volumes. */
import { wholeVoters } from "./manual-states";
import type { World } from "./world";
import { now } from "./pace";

/**
 * Sets `acceptVolumes` to a new value, as `pulumi up` does. This may lose writes that were only on the rolled-back
 * disks.
 */
export async function acceptVolumes(world: World): Promise<void> {
    const holds = (ordinal: number, member: string) => world.holds(ordinal, member);
    const { voters, whole } = wholeVoters(world.history, holds);
    if (voters.length > 0 && whole.length <= voters.length / 2) {
        world.history.gone.push({ at: now(), why: "rolled-back volumes were accepted" });
    }
    await world.objects.accept(world.newAcceptValue()).catch(() => undefined);
}
