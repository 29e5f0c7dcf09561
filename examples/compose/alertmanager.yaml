# Three Alertmanagers as one cluster.
#   docker compose --file node_modules/hearsay/examples/compose/alertmanager.yaml --project-name alerts up --detach
services:
  alertmanager:
    image: ${IMAGE:-prom/alertmanager:v0.28.1}
    scale: 3
    entrypoint: [alertmanager]
    command:
      - --config.file=/alertmanager.yml
      - --storage.path=/alertmanager
      # The service name resolves to all three.
      - --cluster.peer=alertmanager:9094
    volumes: [./alertmanager.yml:/alertmanager.yml:ro]

networks:
  default:
    ipam:
      config: [{ subnet: '${SUBNET:-198.18.201.0/24}' }]
