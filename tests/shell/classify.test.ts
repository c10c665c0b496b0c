// Which words make a cause final, and that a sign of something that passes outweighs them: in doubt a Job waits.
import assert from "assert";

import { Shell } from "../support/shell/functions";

function assertVerdict(kind: string, expected: "final" | "wait", texts: string[]): void {
    const { out } = new Shell(["job/classify"]).run(
        `echo "$LIST" | while read -r text; do printf '%s: ' "$text"; ${kind}_verdict "$text"; done`,
        texts,
    );
    assert.deepEqual(
        out,
        texts.map((text) => `${text}: ${expected}`),
    );
}

describe("a pod that was not admitted", () => {
    it("is waited for where it is forbidden only for now", () => {
        const reasons = [
            "insufficient quota to match these scopes",
            'failed calling webhook "v.example"',
            "failed to call webhook: EOF",
            "not yet ready to handle request",
            "unable to create new content in namespace d because it is being terminated",
            "object is being deleted",
        ];
        assertVerdict(
            "admission",
            "wait",
            reasons.map((why) => `pods "set-0" is forbidden: ${why}`),
        );
    });

    it("is not waited for where a policy denies it", () => {
        assertVerdict("admission", "final", ["ValidatingAdmissionPolicy 'p' with binding 'b' denied request: no"]);
    });
});

describe("an image that was not pulled", () => {
    const passing = {
        "has served too much": [
            "status 429",
            "toomanyrequests",
            "too many requests",
            "Too Many Requests",
            "pull rate limit",
        ],
        "is slow": ["i/o timeout", "context deadline exceeded", "context canceled"],
        "is not reached": [
            "connection refused",
            "no such host",
            "no route to host",
            "server misbehaving",
            "network is unreachable",
        ],
        "does not get it onto the node": ["TLS handshake error", "unexpected EOF", "no space left on device"],
        "is out of order": [
            "Internal Server Error",
            "Bad Gateway",
            "Service Unavailable",
            "status code 520",
            "HTTP 507 from upstream",
        ],
    };
    for (const [what, texts] of Object.entries(passing)) {
        it(`is waited for when a mirror lacks it, and the registry ${what}`, () => {
            assertVerdict(
                "image",
                "wait",
                texts.map((text) => `(Mirrors also failed: [m.example/etcd: not found]): r.example/etcd: ${text}`),
            );
        });
    }

    it("is not waited for when the registry does not have it", () => {
        assertVerdict("image", "final", [
            "not found",
            "manifest unknown",
            "repository does not exist",
            "no match for platform in manifest",
        ]);
    });

    it("is not waited for when the registry wants another login", () => {
        assertVerdict("image", "final", [
            "requested access to the resource is denied",
            "authentication required",
            "authorization failed",
        ]);
    });

    it("is not waited for when the kubelet will not ask for it", () => {
        assertVerdict("image", "final", [
            "invalid reference format",
            "InvalidImageName",
            "couldn't parse image name",
            "ErrImageNeverPull",
        ]);
    });
});

describe("a certificate that was not issued", () => {
    it("is not waited for when its request is invalid", () => {
        assertVerdict("issuer", "final", ["InvalidRequest: the CSR cannot be decoded"]);
    });
});
