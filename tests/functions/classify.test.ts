// Which messages make a cause final. Any sign of a temporary problem takes precedence: in doubt, a Job waits.
import assert from "node:assert/strict";

import { SCOPES_REFUSAL } from "../support/admission-texts";
import { Shell } from "../support/shell/functions";

function assertVerdict(kind: string, expected: "final" | "wait", texts: string[]): void {
    const { out } = new Shell(["job/classify"]).run(
        `echo "$LIST" | while read -r text; do printf '%s: ' "$text"; classify_${kind} "$text"; done`,
        texts,
    );
    assert.deepEqual(
        out,
        texts.map((text) => `${text}: ${expected}`),
    );
}

describe("an admission error", () => {
    it("is temporary when the pod is forbidden only for the moment", () => {
        const reasons = [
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

    it("is final when the namespace lacks the quota that a priority class requires", () => {
        assertVerdict("admission", "final", [SCOPES_REFUSAL]);
    });

    it("is final when a policy denies the pod", () => {
        assertVerdict("admission", "final", ["ValidatingAdmissionPolicy 'p' with binding 'b' denied request: no"]);
    });
});

describe("an image pull error", () => {
    const temporary = {
        "is rate limiting": [
            "status 429",
            "toomanyrequests",
            "too many requests",
            "Too Many Requests",
            "pull rate limit",
        ],
        "is slow": ["i/o timeout", "context deadline exceeded", "context canceled"],
        "is unreachable": [
            "connection refused",
            "no such host",
            "no route to host",
            "server misbehaving",
            "network is unreachable",
        ],
        "fails during the download": ["TLS handshake error", "unexpected EOF", "no space left on device"],
        "returns a server error": [
            "Internal Server Error",
            "Bad Gateway",
            "Service Unavailable",
            "status code 520",
            "HTTP 507 from upstream",
        ],
    };
    for (const [problem, texts] of Object.entries(temporary)) {
        it(`is temporary when a mirror lacks the image and the registry ${problem}`, () => {
            assertVerdict(
                "image",
                "wait",
                texts.map((text) => `(Mirrors also failed: [m.example/etcd: not found]): r.example/etcd: ${text}`),
            );
        });
    }

    it("is final when the registry lacks the image", () => {
        assertVerdict("image", "final", [
            "not found",
            "manifest unknown",
            "repository does not exist",
            "no match for platform in manifest",
        ]);
    });

    it("is final when the registry rejects the credentials", () => {
        assertVerdict("image", "final", [
            "requested access to the resource is denied",
            "authentication required",
            "authorization failed",
        ]);
    });

    it("is final when the kubelet will not attempt the pull", () => {
        assertVerdict("image", "final", [
            "invalid reference format",
            "InvalidImageName",
            "couldn't parse image name",
            "ErrImageNeverPull",
        ]);
    });
});

describe("a certificate issuance error", () => {
    it("is final when the request is invalid", () => {
        assertVerdict("issuer", "final", ["InvalidRequest: the CSR cannot be decoded"]);
    });
});
