name: several-clusters
description: Two etcd clusters in one program, each with its own application user.
runtime: nodejs
