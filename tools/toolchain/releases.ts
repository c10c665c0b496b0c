/** The published binaries of the tools. A tool without one for this version and machine is built from source. */
import * as fs from "fs";

import type { Archive } from "./download";
import { ACTIONLINT, COREDNS, ETCD, KUBERNETES, PULUMI, RCLONE } from "./pins";

const GO_ARCH = process.arch === "x64" ? "amd64" : process.arch;
const isLinux = process.platform === "linux";

const onGitHub = (repository: string, version: string): string =>
    `https://github.com/${repository}/releases/download/v${version}`;

/** conda-forge publishes no checksum file beside a package, so the SHA-256 is pinned here. All are for Linux on x64. */
const CONDA: Record<string, string> = {
    "kubernetes-client-1.34.3-h6950dcc_0": "1d64241b9bc5bd6513094543b98e19ce80918b9df392cee6e001aebaafadcc8e",
    "kubernetes-node-1.34.3-h6950dcc_0": "d1f62e267993e810823d9feecd9937b0295115d285a703e345630a9df4131c16",
    "kubernetes-server-1.34.3-h6950dcc_0": "631a0431adb3dde7c9599b4dc0f8b8b2c53d2c7bb3b1dc558f66adef0024c907",
    "kubernetes-client-1.33.4-hc050d84_0": "70e226ee1a834aa3d9d7010cdeebc5f51f52b0c370fb34e62a8ff1c8b4af32a1",
    "kubernetes-node-1.33.4-hc050d84_0": "9b18045f00f969cfd1691a7744bdd536e531c80b01178b73fadfc3fc181cb8aa",
    "kubernetes-server-1.33.4-hc050d84_0": "a961963d4f91b4763933e3ca79fe67572a9a3a3826b1dfea4e159d0aca2f4cb9",
    "actionlint-1.7.12-h8bc977c_0": "1fff5ee0d83045ef90104ca83f52b4c44feb4ab2036fc7903fe9733f50721209",
};

/** The files that every container needs. conda-forge's kubectl uses no library, but unlike the official one a loader. */
export const KUBECTL_NEEDS: string[] = ["/lib64/ld-linux-x86-64.so.2"].filter((file) => fs.existsSync(file));

function fromConda(name: string, version: string): Archive[] {
    return Object.entries(isLinux && process.arch === "x64" ? CONDA : {})
        .filter(([file]) => file.startsWith(name) && file.includes(`-${version}-`))
        .map(([file, sha256]) => ({ url: `https://conda.anaconda.org/conda-forge/linux-64/${file}.conda`, sha256 }));
}

/** `checksums` is a file in the same directory as the archive. */
const forLinux = (directory: string, file: string, checksums: string): Archive[] =>
    isLinux ? [{ url: `${directory}/${file}`, checksums: `${directory}/${checksums}` }] : [];

const etcd = forLinux(onGitHub("etcd-io/etcd", ETCD), `etcd-v${ETCD}-linux-${GO_ARCH}.tar.gz`, "SHA256SUMS");
const coredns = `coredns_${COREDNS}_linux_${GO_ARCH}.tgz`;

/** The archives that together hold a recipe's programs. */
export const RELEASES: Record<string, Archive[]> = {
    pulumi: [
        {
            url: `https://get.pulumi.com/releases/sdk/pulumi-v${PULUMI}-${process.platform}-${process.arch}.tar.gz`,
            checksums: `${onGitHub("pulumi/pulumi", PULUMI)}/pulumi-${PULUMI}-checksums.txt`,
        },
    ],
    kubernetes: fromConda("kubernetes", KUBERNETES),
    actionlint: fromConda("actionlint", ACTIONLINT),
    etcd,
    etcdctl: etcd,
    etcdutl: etcd,
    coredns: forLinux(onGitHub("coredns/coredns", COREDNS), coredns, `${coredns}.sha256`),
    rclone: forLinux(`https://downloads.rclone.org/v${RCLONE}`, `rclone-v${RCLONE}-linux-${GO_ARCH}.zip`, "SHA256SUMS"),
};
