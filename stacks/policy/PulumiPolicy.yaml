description: Rules for a stack with an etcd cluster, checked on every preview that uses this pack.
runtime: nodejs
main: index.ts
