// An etcd cluster with one application user.
package main

import (
	etcd "example.com/pulumi-etcd-cluster/sdk/go/etcdcluster"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi/config"
)

func program(ctx *pulumi.Context) error {
	settings := config.New(ctx, "")
	args := &etcd.EtcdClusterArgs{
		Clients: map[string]etcd.EtcdClientArgs{
			"orders": {Access: etcd.EtcdClientAccessArray{etcd.EtcdClientAccessArgs{Prefix: pulumi.String("/orders/")}}},
		},
	}
	if namespace := settings.Get("namespace"); namespace != "" {
		args.Namespace = pulumi.String(namespace)
	}
	if replicas := settings.GetFloat64("replicas"); replicas != 0 {
		args.Replicas = &replicas
	}
	cluster, err := etcd.NewEtcdCluster(ctx, "etcd", args)
	if err != nil {
		return err
	}
	ctx.Export("endpoint", cluster.Endpoint)
	ctx.Export("username", cluster.Clients.MapIndex(pulumi.String("orders")).Username())
	return nil
}

func main() {
	pulumi.Run(program)
}
