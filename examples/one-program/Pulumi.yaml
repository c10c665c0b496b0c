name: one-program
description: An etcd cluster whose namespace, backup credentials and provider come from the same program.
runtime: nodejs
