# start.sh adds the etcd settings. Each node's name, addresses and passwords come from its environment: see README.md.

# Patroni keeps its keys under NAMESPACE/SCOPE/, which must be the prefix in the etcd client's `access`.
namespace: /service/
scope: postgres

bootstrap:
  # Patroni copies this section to etcd once. Later, change it with `patronictl edit-config`.
  dcs:
    # Patroni requires loop_wait + 2 * retry_timeout <= ttl.
    ttl: 30
    loop_wait: 10
    retry_timeout: 10
  initdb:
    - encoding: UTF8
    - data-checksums

restapi:
  listen: 0.0.0.0:8008

postgresql:
  listen: 0.0.0.0:5432
  data_dir: /var/lib/postgresql/data/patroni
  authentication:
    superuser: { username: postgres }
    replication: { username: replicator }
  parameters:
    # TCP only, so that PostgreSQL needs no writable directory besides its data.
    unix_socket_directories: ""
  pg_hba:
    - host all all all scram-sha-256
    - host replication replicator all scram-sha-256
