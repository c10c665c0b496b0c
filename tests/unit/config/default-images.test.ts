// A stack keeps the default images that it was created with. The cluster and upgrade tiers check that with the real engine.
import assert from "node:assert/strict";

import { suggestImages } from "../../../cli/features/doctor/images";
import { EtcdCluster, type EtcdClusterArgs } from "../../../components";
import {
    DEFAULT_IMAGES,
    FORMAT_8_IMAGES,
    type DefaultImages,
} from "../../../components/etcd-cluster/settings/formats/default-images";
import { problemsOf } from "../../../components/etcd-cluster/settings/validation/validate";
import { defaultVersionProblems } from "../../../components/etcd-cluster/update/guards/default-version";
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

const remembering = (output: DefaultImages): Answers => ({ "pulumi:index:Stash etcd-default-images": { output } });

const suggestions = (images: string[]) => suggestImages([{ containers: images.map((image) => ({ name: "", image })) }]);

describe("the default images", () => {
    it("stay those of 0.3.0 in a stack that has recorded none, except for Node.js, which follows the package", async () => {
        assert.deepEqual(await deployedImages({}), [
            "docker.io/library/node:26.15.1-alpine",
            "docker.io/rclone/rclone:1.76.0",
            "gcr.io/etcd-development/etcd:v3.6.16",
            "registry.k8s.io/kubectl:v1.34.4",
        ]);
    });

    it("become those of a new stack, from the same mirror and with the same minor of etcd, when the doctor's advice is followed", async () => {
        const imageRegistry = "mirror.example.org";
        const advice = suggestions(await deployedImages({ imageRegistry }));
        const set = Object.fromEntries(advice.map((line) => /set (\S+) to (\S+)[.,]/.exec(line)!.slice(1)));
        const updated = await deployedImages({
            imageRegistry,
            version: set.version,
            kubectlImage: set.kubectlImage,
            backup: { ...backup, image: set["backup.image"] },
        });
        const recorded = remembering({ ...DEFAULT_IMAGES, version: "3.6.18" });
        assert.deepEqual(updated, await deployedImages({ imageRegistry }, recorded));
        assert.deepEqual(suggestions(updated), []);
    });

    it("get the same advice when they are pinned by digest", async () => {
        const images = await deployedImages({});
        assert.deepEqual(suggestions(images.map((image) => `${image}@sha256:${"0".repeat(64)}`)), suggestions(images));
    });
});

describe("a stack of format 8 without version", () => {
    it("keeps its images, and asks its members for etcd 3.6", async () => {
        assert.deepEqual(await deployedImages({}, remembering(FORMAT_8_IMAGES)), [
            "docker.io/library/node:26.15.1-alpine",
            "docker.io/rclone/rclone:1.76.1",
            "gcr.io/etcd-development/etcd:v3.6.18",
            "registry.k8s.io/kubectl:v1.36.8",
        ]);
        const registered = mockEngine(remembering(FORMAT_8_IMAGES));
        new EtcdCluster("etcd", {});
        await settled();
        assert.match(JSON.stringify(registered), /"etcd-cluster\/etcd-minor":"3\.6"/);
    });

    it("is advised only of the kubectl for Kubernetes 1.38", async () => {
        assert.deepEqual(suggestions(await deployedImages({}, remembering(FORMAT_8_IMAGES))), [
            `On Kubernetes 1.38 or later, update kubectl: set kubectlImage to ${DEFAULT_IMAGES.kubectl}.`,
        ]);
    });

    it("may have the flags of 3.6, and a new stack those of 3.7", () => {
        const refusing = (etcdFlags: Record<string, string>) => {
            assert.deepEqual(problemsOf({ etcdFlags }), []);
            return ["3.6.18", "3.7.5"].filter((version) => defaultVersionProblems({ etcdFlags }, version).length > 0);
        };
        assert.deepEqual(refusing({ "experimental-corrupt-check-time": "1h" }), ["3.7.5"]);
        assert.deepEqual(refusing({ "feature-gates": "FastLeaseKeepAlive=true" }), ["3.6.18"]);
        assert.deepEqual(refusing({ "corrupt-check-time": "1h" }), []);
    });
});

describe("a vulnerable default version", () => {
    it("is refused with a patch of its own minor version", () => {
        assert.match(defaultVersionProblems({}, "3.6.16")[0]!.fix!, /"pulumi config set version 3\.6\.18"/);
        assert.deepEqual(defaultVersionProblems({ allowVulnerableVersion: true }, "3.6.16"), []);
    });
});
