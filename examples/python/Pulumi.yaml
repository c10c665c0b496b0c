name: etcd-from-python
description: An etcd cluster with one application user.
runtime:
  name: python
  options:
    virtualenv: venv
packages:
  etcd-cluster: ../../components
