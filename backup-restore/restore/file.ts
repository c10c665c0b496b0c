/** A snapshot file as the source. The command sends it to this pod. For the config keys, it is on the member's volume. */
import * as fs from "fs";

import { hashSnapshot } from "../../etcd-client/snapshot-hash";
import { errorMessage, Failure, HOUR, log } from "../support";
import { callMember, downloadFromMember } from "./member";
import { awaitMemberPod } from "./pod";
import { awaitCommand, report } from "./progress";
import type { Request } from "./request";
import type { Situation } from "./situation";
import { snapshotPath, type Source } from "./source";

const UPLOAD_LIMIT = 2 * HOUR;
/** The name that `etcd-cluster snapshot upload` gives its file. */
const UPLOADED = "snapshot.db";
const HASH_BYTES = 32;

type CheckSize = (bytes: number) => Promise<void>;

/** scripts/backup/for-cli.sh writes the file. */
export async function receiveFromCommand(size: number, checkSize: CheckSize): Promise<Source> {
    await checkSize(size);
    await awaitCommand("file", UPLOAD_LIMIT, () => fs.statSync(snapshotPath(), { throwIfNoEntry: false }));
    return describeFile(size);
}

export async function fetchFromVolume(
    request: Request,
    situation: Situation,
    name: string,
    checkSize: CheckSize,
): Promise<Source> {
    const fail = (error: unknown): never => {
        throw new Failure("file", `cannot read ${name} on the volume of ${request.pod}: ${errorMessage(error)}`);
    };
    await awaitMemberPod(request, situation);
    const size = await callMember(request, ["for-cli/upload", "size", name]).catch(fail);
    if (size === "") {
        throw new Failure(
            "file",
            `${name} does not exist on the volume of ${request.pod}. Run etcd-cluster snapshot upload FILE --member ${request.ordinal}, which names it ${UPLOADED}`,
        );
    }
    await checkSize(Number(size));
    report(`reading ${name} from the volume of ${request.pod}`);
    await downloadFromMember(request, ["for-cli/upload", "send", name], snapshotPath(), Number(size)).catch(fail);
    return describeFile(Number(size));
}

export async function describeFile(expectedSize: number): Promise<Source> {
    const { size } = fs.statSync(snapshotPath());
    // A stream through the API server can end early without an error.
    if (size !== expectedSize) {
        throw new Failure("file", `only ${size} of the file's ${expectedSize} bytes arrived. Try again`);
    }
    const ending = await fs.createReadStream(snapshotPath(), { start: Math.max(0, size - HASH_BYTES) }).toArray();
    const name = `file-${Buffer.concat(ending).toString("hex", 0, 8)}`;
    return { name, description: `the snapshot ${name}`, checkHash };
}

async function checkHash(): Promise<void> {
    const hashed = await hashSnapshot(snapshotPath());
    if ("problem" in hashed) {
        throw new Failure("restore", `the snapshot ${hashed.problem}. Choose another source`);
    }
}

/** Deletes the restored file from the member's volume, but only if `snapshot upload` has put it there. */
export async function deleteUpload(request: Request, source: string): Promise<void> {
    if (source === `file:${UPLOADED}`) {
        await callMember(request, ["for-cli/upload", "delete", UPLOADED]).catch((error: unknown) =>
            log(`${UPLOADED} stays on the volume of ${request.pod}: ${errorMessage(error)}`),
        );
    }
}
