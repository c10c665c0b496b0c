name: several-clusters
description: Two etcd clusters in one program, each with its own application user.
runtime:
  name: nodejs
  options:
    tsconfig: ../../tsconfig.pulumi.json
