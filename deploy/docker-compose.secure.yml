# Three nodes with TLS and logins (docs/guides/containers.md):
#
#   deploy/secure [HOST]
#   docker compose -f deploy/docker-compose.secure.yml up -d --build
#
# The first command writes secrets/ and .env beside this file.
# Kafka's clients in containers on the network `quorate` use n1:9092, n2:9092 and n3:9092, with SASL_SSL.

x-node: &node
  image: quorate:local
  build:
    context: ..
    dockerfile: deploy/Dockerfile
    args:
      BASE_IMAGE: ${BASE_IMAGE:-eclipse-temurin:25-jre}
  # Only a node's first start may found the cluster. The note of that start is on another volume, so it outlives the node's own.
  entrypoint:
    - sh
    - -ec
    - |
      note=/var/lib/quorate-founded/$$QUORATE_NODE_ID
      if [ "$$1" = server ] && [ ! -e "$$note" ]; then
        quorate cluster init /var/lib/quorate
        touch "$$note"
      fi
      exec quorate "$$@"
    - start
  command: [server]
  restart: unless-stopped
  stop_grace_period: 60s
  # Heap, direct memory and budgets follow from this limit.
  mem_limit: ${NODE_MEMORY:-1280m}
  networks: [quorate]
  read_only: true
  # Netty unpacks its native transport and TLS there, and Docker mounts it without the right to execute unless told.
  tmpfs: ["/tmp:exec"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-environment: &environment
  QUORATE_CLUSTER_ID: secure
  QUORATE_CLUSTER_NODES: 1@n1:7500,2@n2:7500,3@n3:7500
  QUORATE_PEER_LISTEN: 0.0.0.0:7500
  QUORATE_HTTP_LISTEN: 0.0.0.0:7600
  QUORATE_TLS_MODE: require
  QUORATE_TLS_CA_FILE: /etc/quorate/ca.crt
  QUORATE_AUTH_ADMIN_FILE: /etc/quorate/admin
  # An archive in S3, if these variables are set in the shell or in .env. Without a value a variable stays unset.
  QUORATE_ARCHIVE_URL:
  QUORATE_ARCHIVE_ENDPOINT:
  QUORATE_ARCHIVE_REGION:
  QUORATE_ARCHIVE_CREDENTIALS: environment
  AWS_ACCESS_KEY_ID: ${ARCHIVE_ACCESS_KEY_ID:-}
  AWS_SECRET_ACCESS_KEY: ${ARCHIVE_SECRET_ACCESS_KEY:-}

services:
  n1:
    <<: *node
    environment:
      <<: *environment
      QUORATE_NODE_ID: "1"
      QUORATE_CLIENT_LISTEN: 0.0.0.0:7400
      QUORATE_CLIENT_ADVERTISE: ${SECURE_HOST:?run deploy/secure first}:7400
      QUORATE_KAFKA_LISTEN: 0.0.0.0:19092
      QUORATE_KAFKA_LISTENERS: inner SASL_SSL 0.0.0.0:9092 n1:9092
      QUORATE_TLS_CERT_FILE: /etc/quorate/node-1.crt
      QUORATE_TLS_KEY_FILE: /etc/quorate/node-1.key
    ports: ["${SECURE_BIND:-127.0.0.1}:7400:7400", "${SECURE_BIND:-127.0.0.1}:7600:7600", "${SECURE_BIND:-127.0.0.1}:19092:19092"]
    volumes: ["secure-n1:/var/lib/quorate", "secure-founded:/var/lib/quorate-founded", "./secrets/n1:/etc/quorate:ro,z"]

  n2:
    <<: *node
    environment:
      <<: *environment
      QUORATE_NODE_ID: "2"
      QUORATE_CLIENT_LISTEN: 0.0.0.0:7401
      QUORATE_CLIENT_ADVERTISE: ${SECURE_HOST:?run deploy/secure first}:7401
      QUORATE_KAFKA_LISTEN: 0.0.0.0:19093
      QUORATE_KAFKA_LISTENERS: inner SASL_SSL 0.0.0.0:9092 n2:9092
      QUORATE_TLS_CERT_FILE: /etc/quorate/node-2.crt
      QUORATE_TLS_KEY_FILE: /etc/quorate/node-2.key
    ports: ["${SECURE_BIND:-127.0.0.1}:7401:7401", "${SECURE_BIND:-127.0.0.1}:7601:7600", "${SECURE_BIND:-127.0.0.1}:19093:19093"]
    volumes: ["secure-n2:/var/lib/quorate", "secure-founded:/var/lib/quorate-founded", "./secrets/n2:/etc/quorate:ro,z"]

  n3:
    <<: *node
    environment:
      <<: *environment
      QUORATE_NODE_ID: "3"
      QUORATE_CLIENT_LISTEN: 0.0.0.0:7402
      QUORATE_CLIENT_ADVERTISE: ${SECURE_HOST:?run deploy/secure first}:7402
      QUORATE_KAFKA_LISTEN: 0.0.0.0:19094
      QUORATE_KAFKA_LISTENERS: inner SASL_SSL 0.0.0.0:9092 n3:9092
      QUORATE_TLS_CERT_FILE: /etc/quorate/node-3.crt
      QUORATE_TLS_KEY_FILE: /etc/quorate/node-3.key
    ports: ["${SECURE_BIND:-127.0.0.1}:7402:7402", "${SECURE_BIND:-127.0.0.1}:7602:7600", "${SECURE_BIND:-127.0.0.1}:19094:19094"]
    volumes: ["secure-n3:/var/lib/quorate", "secure-founded:/var/lib/quorate-founded", "./secrets/n3:/etc/quorate:ro,z"]

networks:
  quorate: {}

volumes:
  secure-n1: {}
  secure-n2: {}
  secure-n3: {}
  secure-founded: {}
