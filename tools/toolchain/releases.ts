/** The published binaries of the tools. A tool without one for this version and machine is built from source. */
import * as fs from "fs";

import type { Archive } from "./download";
import { ACTIONLINT, COREDNS, ETCD, KIND, KUBECTL, KUBERNETES, PROMTOOL, PULUMI, RCLONE, SHELLCHECK } from "./pins";

const GO_ARCH = process.arch === "x64" ? "amd64" : process.arch;
const OS = process.platform;
const isLinux = OS === "linux";

const onGitHub = (repository: string, version: string): string =>
    `https://github.com/${repository}/releases/download/v${version}`;

/** conda-forge publishes no checksum file beside a package, so the SHA-256 is pinned here. All are for Linux on x64. */
const CONDA: Record<string, string> = {
    "kubernetes-client-1.34.3-h6950dcc_0": "1d64241b9bc5bd6513094543b98e19ce80918b9df392cee6e001aebaafadcc8e",
    "kubernetes-node-1.34.3-h6950dcc_0": "d1f62e267993e810823d9feecd9937b0295115d285a703e345630a9df4131c16",
    "kubernetes-server-1.34.3-h6950dcc_0": "631a0431adb3dde7c9599b4dc0f8b8b2c53d2c7bb3b1dc558f66adef0024c907",
};

/** The files that every container needs. conda-forge's kubectl uses no library, but unlike the official one a loader. */
export const KUBECTL_NEEDS: string[] = ["/lib64/ld-linux-x86-64.so.2"].filter((file) => fs.existsSync(file));

function fromConda(name: string, version: string): Archive[] {
    return Object.entries(isLinux && process.arch === "x64" ? CONDA : {})
        .filter(([file]) => file.startsWith(name) && file.includes(`-${version}-`))
        .map(([file, sha256]) => ({ url: `https://conda.anaconda.org/conda-forge/linux-64/${file}.conda`, sha256 }));
}

/** `checksums` is a file in the same directory as the archive. */
const published = (directory: string, file: string, checksums: string): Archive[] => [
    { url: `${directory}/${file}`, checksums: `${directory}/${checksums}` },
];

const forLinux: typeof published = (...place) => (isLinux ? published(...place) : []);

/** ShellCheck publishes no checksum file either. */
const SHELLCHECK_SHA256: Record<string, string> = {
    "darwin.aarch64": "339b930feb1ea764467013cc1f72d09cd6b869ebf1013296ba9055ab2ffbd26f",
    "darwin.x86_64": "c2c15e08df0e8fbc374c335b230a7ee958c313fa5714817a59aa59f1aa594f51",
    "linux.aarch64": "68a8133197a50beb8803f8d42f9908d1af1c5540d4bb05fdfca8c1fa47decefc",
    "linux.x86_64": "b7af85e41cc99489dcc21d66c6d5f3685138f06d34651e6d34b42ec6d54fe6f6",
};

function shellcheck(): Archive[] {
    const machine = `${OS}.${process.arch.replace("x64", "x86_64").replace("arm64", "aarch64")}`;
    const url = `${onGitHub("koalaman/shellcheck", SHELLCHECK)}/shellcheck-v${SHELLCHECK}.${machine}.tar.gz`;
    const sha256 = SHELLCHECK_SHA256[machine];
    return sha256 ? [{ url, sha256 }] : [];
}

const kind = `kind-${OS}-${GO_ARCH}`;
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
    kubectl: published(`https://dl.k8s.io/release/v${KUBECTL}/bin/${OS}/${GO_ARCH}`, "kubectl", "kubectl.sha256"),
    kind: published(onGitHub("kubernetes-sigs/kind", KIND), kind, `${kind}.sha256sum`),
    actionlint: published(
        onGitHub("rhysd/actionlint", ACTIONLINT),
        `actionlint_${ACTIONLINT}_${OS}_${GO_ARCH}.tar.gz`,
        `actionlint_${ACTIONLINT}_checksums.txt`,
    ),
    promtool: published(
        onGitHub("prometheus/prometheus", PROMTOOL),
        `prometheus-${PROMTOOL}.${OS}-${GO_ARCH}.tar.gz`,
        "sha256sums.txt",
    ),
    shellcheck: shellcheck(),
    etcd,
    etcdctl: etcd,
    etcdutl: etcd,
    coredns: forLinux(onGitHub("coredns/coredns", COREDNS), coredns, `${coredns}.sha256`),
    rclone: forLinux(`https://downloads.rclone.org/v${RCLONE}`, `rclone-v${RCLONE}-linux-${GO_ARCH}.zip`, "SHA256SUMS"),
};
