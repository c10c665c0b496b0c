"""An etcd cluster with one application user."""

import pulumi
import pulumi_etcd_cluster as etcd

config = pulumi.Config()
cluster = etcd.EtcdCluster(
    "etcd",
    namespace=config.get("namespace"),
    replicas=config.get_int("replicas"),
    clients={"orders": {"access": [{"prefix": "/orders/"}]}},
)

pulumi.export("endpoint", cluster.endpoint)
pulumi.export("username", cluster.clients["orders"].username)
