// A stack keeps the default images that it was created with. The cluster and upgrade tiers check that with the real engine.
import assert from "node:assert/strict";

import { suggestImages } from "../../../cli/features/doctor/images";
import { EtcdCluster, type EtcdClusterArgs } from "../../../components";
import { DEFAULT_IMAGES } from "../../../components/etcd-cluster/settings/formats/default-images";
import { mockEngine, settled, type Answers } from "../../support/unit/mocks";

const backup = {
    schedule: "@daily",
    recoveryWindow: "7d",
    s3: { bucket: "backups", region: "eu-west-1", secret: "keys" },
};

/** The mocks run no hooks, so the stack does not count as new. */
async function deployedImages(args: EtcdClusterArgs, answers?: Answers): Promise<string[]> {
    const registered = mockEngine(answers);
    new EtcdCluster("etcd", { backup, defragmentation: "@daily", ...args });
    await settled();
    const images = JSON.stringify(registered.map(({ inputs }) => inputs)).match(/(?<="image":")[^"]+/g);
    return [...new Set(images)].filter((image) => !image.includes("busybox")).sort();
}

const suggestions = (images: string[]) => suggestImages([{ containers: images.map((image) => ({ name: "", image })) }]);

describe("the default images", () => {
    it("stay those of 0.3.0 in a stack that has recorded none", async () => {
        assert.deepEqual(await deployedImages({}), [
            "docker.io/library/node:22.22.0-alpine",
            "docker.io/rclone/rclone:1.76.0",
            "gcr.io/etcd-development/etcd:v3.6.16",
            "registry.k8s.io/kubectl:v1.34.4",
        ]);
    });

    it("become those of a new stack, from the same mirror, when the doctor's advice is followed", async () => {
        const imageRegistry = "mirror.example.org";
        const advice = suggestions(await deployedImages({ imageRegistry }));
        const set = Object.fromEntries(advice.map((line) => /set (\S+) to (\S+)[.,]/.exec(line)!.slice(1)));
        const updated = await deployedImages({
            imageRegistry,
            version: set.version,
            kubectlImage: set.kubectlImage,
            backup: { ...backup, image: set["backup.image"], nodeImage: set["backup.nodeImage"] },
        });
        const recorded = { "pulumi:index:Stash etcd-default-images": { output: DEFAULT_IMAGES } };
        assert.deepEqual(updated, await deployedImages({ imageRegistry }, recorded));
        assert.deepEqual(suggestions(updated), []);
    });

    it("get the same advice when they are pinned by digest", async () => {
        const images = await deployedImages({});
        assert.deepEqual(suggestions(images.map((image) => `${image}@sha256:${"0".repeat(64)}`)), suggestions(images));
    });
});
