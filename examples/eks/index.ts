// Creates an EKS cluster, a StorageClass, a bucket, the backups' identity and etcd. Set aws:region first.
// This program is type-checked, but it has not run on AWS. Its resources cost money.
import * as aws from "@pulumi/aws";
import * as awsx from "@pulumi/awsx";
import * as eks from "@pulumi/eks";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { etcdStack } from "etcd-cluster";

const NAME = "etcd";
const NAMESPACE = "data";

const vpc = new awsx.ec2.Vpc("main", { numberOfAvailabilityZones: 3 });
const cluster = new eks.Cluster("main", {
    vpcId: vpc.vpcId,
    publicSubnetIds: vpc.publicSubnetIds,
    privateSubnetIds: vpc.privateSubnetIds,
    authenticationMode: eks.AuthenticationMode.Api,
    skipDefaultNodeGroup: true,
    // The kubeconfig must log in with the profile that created the cluster.
    providerCredentialOpts: { profileName: aws.config.profile },
});
const clusterName = cluster.eksCluster.name;

const nodeRole = new aws.iam.Role("nodes", {
    assumeRolePolicy: aws.iam.assumeRolePolicyForPrincipal({ Service: "ec2.amazonaws.com" }),
});
const nodePolicies = Object.entries({
    worker: aws.iam.ManagedPolicy.AmazonEKSWorkerNodePolicy,
    network: aws.iam.ManagedPolicy.AmazonEKS_CNI_Policy,
    registry: aws.iam.ManagedPolicy.AmazonEC2ContainerRegistryReadOnly,
}).map(([name, policyArn]) => new aws.iam.RolePolicyAttachment(`nodes-${name}`, { role: nodeRole, policyArn }));

// EKS drains a managed node before it updates it, and so respects etcd's disruption budget.
const nodes = new eks.ManagedNodeGroup(
    "main",
    {
        cluster,
        nodeRole,
        subnetIds: vpc.privateSubnetIds,
        instanceTypes: ["m6i.large"],
        scalingConfig: { minSize: 3, desiredSize: 3, maxSize: 4 },
    },
    { dependsOn: nodePolicies },
);

// Without clusterIdentifier, a later change to the kubeconfig could replace every Kubernetes object.
const provider = new k8s.Provider("main", {
    kubeconfig: cluster.kubeconfigJson,
    clusterIdentifier: cluster.eksCluster.arn,
});

const identityAgent = new aws.eks.Addon(
    "pod-identity",
    { clusterName, addonName: "eks-pod-identity-agent" },
    { dependsOn: nodes },
);
const assumeRolePolicy = JSON.stringify({
    Version: "2012-10-17",
    Statement: [
        {
            Effect: "Allow",
            Principal: { Service: "pods.eks.amazonaws.com" },
            Action: ["sts:AssumeRole", "sts:TagSession"],
        },
    ],
});

// A new EKS cluster has neither a volume driver nor a default StorageClass.
const driverRole = new aws.iam.Role("ebs-driver", { assumeRolePolicy });
const driverPolicy = new aws.iam.RolePolicyAttachment("ebs-driver", {
    role: driverRole,
    policyArn: aws.iam.ManagedPolicy.AmazonEBSCSIDriverPolicy,
});
const driver = new aws.eks.Addon(
    "ebs-driver",
    {
        clusterName,
        addonName: "aws-ebs-csi-driver",
        podIdentityAssociations: [{ roleArn: driverRole.arn, serviceAccount: "ebs-csi-controller-sa" }],
    },
    { dependsOn: [identityAgent, driverPolicy] },
);
const storageClass = new k8s.storage.v1.StorageClass(
    "gp3",
    {
        metadata: { name: "etcd-gp3" },
        provisioner: "ebs.csi.aws.com",
        parameters: { type: "gp3", encrypted: "true" },
        volumeBindingMode: "WaitForFirstConsumer",
        allowVolumeExpansion: true,
    },
    { provider, dependsOn: driver },
);

const bucket = new aws.s3.Bucket("etcd-backups", {}, { protect: true });
new aws.s3.BucketLifecycleConfiguration("etcd-backups", {
    bucket: bucket.bucket,
    rules: [
        {
            id: "incomplete-uploads",
            status: "Enabled",
            filter: {},
            abortIncompleteMultipartUpload: { daysAfterInitiation: 1 },
        },
    ],
});
const backupRole = new aws.iam.Role("etcd-backups", { assumeRolePolicy });
const backupPolicy = new aws.iam.RolePolicy("etcd-backups", {
    role: backupRole,
    policy: pulumi.jsonStringify({
        Version: "2012-10-17",
        Statement: [
            { Effect: "Allow", Action: "s3:ListBucket", Resource: bucket.arn },
            {
                Effect: "Allow",
                Action: ["s3:GetObject", "s3:PutObject", "s3:AbortMultipartUpload", "s3:DeleteObject"],
                Resource: pulumi.interpolate`${bucket.arn}/*`,
            },
        ],
    }),
});
const backupIdentity = new aws.eks.PodIdentityAssociation("etcd-backups", {
    clusterName,
    namespace: NAMESPACE,
    serviceAccount: `${NAME}-backup`,
    roleArn: backupRole.arn,
});

// Deleting the namespace would delete the members' PVCs.
const namespace = new k8s.core.v1.Namespace("data", { metadata: { name: NAMESPACE } }, { provider, protect: true });

// All other settings, such as replicas, come from pulumi config.
const etcd = etcdStack(
    {
        args: {
            name: NAME,
            namespace: namespace.metadata.name,
            storageClass: storageClass.metadata.name,
            backup: { schedule: "0 * * * *", s3: { bucket: bucket.bucket, region: bucket.region } },
        },
    },
    { provider, dependsOn: [backupPolicy, backupIdentity] },
);

export = { ...etcd.outputs };
