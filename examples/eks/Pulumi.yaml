name: etcd-on-eks
description: An EKS cluster with etcd, its storage and its backups. It is type-checked, but has not run on AWS.
runtime: nodejs
