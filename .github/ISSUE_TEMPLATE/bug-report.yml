name: Bug report
description: Something does not work as the manual says.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: If your cluster is down, run `etcd-cluster doctor` first. Report a vulnerability as SECURITY.md describes, not here.
  - type: textarea
    id: problem
    attributes:
      label: What happened
      description: The commands that you ran, their output, and what you expected.
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: Report
      description: >-
        Run `etcd-cluster report` and attach the file, or say why you cannot. It has the names of objects, nodes, images and
        users, but no Secret, key or value. A failed `etcd-cluster check` writes this file too.
    validations:
      required: true
  - type: textarea
    id: versions
    attributes:
      label: Versions and platform
      description: The output of `etcd-cluster --version`, `pulumi version` and `kubectl version`, and where Kubernetes runs.
    validations:
      required: true
  - type: textarea
    id: settings
    attributes:
      label: Settings
      description: The output of `pulumi config`, or the arguments of your `EtcdCluster`. Remove passwords.
      render: text
