name: etcd-from-npm
description: An etcd cluster created with the component's npm package.
runtime: nodejs
