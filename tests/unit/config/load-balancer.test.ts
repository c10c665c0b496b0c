// A load balancer gets a public address only on request.
import assert from "node:assert/strict";

import type { EtcdClusterArgs } from "../../../components";
import { validated, warningsOf } from "../../support/unit/validation";

const BALANCER = { clientServiceType: "LoadBalancer", externalHost: "etcd.example" } as const;
const AWS_SCHEME = { "service.beta.kubernetes.io/aws-load-balancer-scheme": "internal" };
const AZURE = { "service.beta.kubernetes.io/azure-load-balancer-internal": "true" };

describe("a load balancer", () => {
    const unrestricted: Record<string, EtcdClusterArgs> = {
        "no other setting": {},
        "only a class": { loadBalancerClass: "example.org/internal" },
        "an internal host name": {
            serviceAnnotations: { "external-dns.alpha.kubernetes.io/hostname": "etcd.internal.example" },
        },
        "an annotation that says false": {
            serviceAnnotations: { "service.beta.kubernetes.io/azure-load-balancer-internal": "false" },
        },
        "the AWS scheme, which the default controller ignores": { serviceAnnotations: AWS_SCHEME },
        "a cloud's annotation and another controller's class": {
            serviceAnnotations: AZURE,
            loadBalancerClass: "example.org/other",
        },
        "an AWS scheme that overrides the older annotation": {
            serviceAnnotations: {
                "service.beta.kubernetes.io/aws-load-balancer-internal": "true",
                "service.beta.kubernetes.io/aws-load-balancer-scheme": "internet-facing",
            },
        },
    };
    for (const [title, args] of Object.entries(unrestricted)) {
        it(`is refused with ${title}, until a range is set`, () => {
            assert.throws(
                () => validated({ ...BALANCER, ...args }),
                /clientServiceType is "LoadBalancer"\. .*Set loadBalancerSourceRanges/,
            );
            assert.deepEqual(warningsOf({ ...BALANCER, ...args, loadBalancerSourceRanges: ["192.0.2.0/24"] }), []);
        });
    }

    const internal: Record<string, EtcdClusterArgs> = {
        "the AWS Load Balancer Controller": {
            serviceAnnotations: AWS_SCHEME,
            loadBalancerClass: "service.k8s.aws/nlb",
        },
        "EKS Auto Mode": { serviceAnnotations: AWS_SCHEME, loadBalancerClass: "eks.amazonaws.com/nlb" },
        "the default controller of AWS": {
            serviceAnnotations: { "service.beta.kubernetes.io/aws-load-balancer-internal": "true" },
        },
        Azure: { serviceAnnotations: AZURE },
        "Azure, in commonAnnotations": { commonAnnotations: AZURE },
        "Google Cloud": { serviceAnnotations: { "networking.gke.io/load-balancer-type": "Internal" } },
    };
    for (const [title, args] of Object.entries(internal)) {
        it(`needs no range if it is internal on ${title}`, () => {
            assert.deepEqual(warningsOf({ ...BALANCER, ...args }), []);
        });
    }

    it("may be opened to everyone explicitly, with a warning", () => {
        for (const ranges of [["0.0.0.0/0"], ["10.0.0.0/8", "0.0.0.0/0"], ["0.0.0.0/1", "128.0.0.0/1"], ["2000::/3"]]) {
            const warnings = warningsOf({ ...BALANCER, loadBalancerSourceRanges: ranges });
            assert.match(warnings.join(), /^clientServiceType is LoadBalancer, and .* open it to the internet/);
        }
    });

    it("of each member needs its own annotation", () => {
        const memberServices = { type: "LoadBalancer", host: "etcd-%d.example" } as const;
        const args = { ...BALANCER, serviceAnnotations: AZURE };
        assert.throws(() => validated({ ...args, memberServices }), /memberServices\.type is "LoadBalancer"/);
        assert.deepEqual(warningsOf({ ...args, memberServices: { ...memberServices, annotations: AZURE } }), []);
    });
});
