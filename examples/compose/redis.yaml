# A Redis Cluster of three masters with a replica each. The image may also be a redis one: IMAGE=redis:8 docker compose ...
#   docker compose --file node_modules/hearsay/examples/compose/redis.yaml --project-name shop up --detach
services:
  redis:
    image: ${IMAGE:-valkey/valkey:9}
    scale: 6
    command: [redis-server, --cluster-enabled, 'yes', --cluster-node-timeout, '5000', --appendonly, 'yes', --protected-mode, 'no']
    volumes: [/data]

  # Creates the cluster, once.
  create:
    image: ${IMAGE:-valkey/valkey:9}
    depends_on: [redis]
    entrypoint: [sh, -c]
    command:
      - |
        until [ "$$(getent ahostsv4 redis | grep -c STREAM)" = 6 ]; do sleep 1; done
        members=$$(getent ahostsv4 redis | grep STREAM | while read -r address rest; do echo "$$address:6379"; done)
        until redis-cli --cluster create $$members --cluster-replicas 1 --cluster-yes; do sleep 1; done

networks:
  default:
    ipam:
      config: [{ subnet: '${SUBNET:-198.18.200.0/24}' }]
