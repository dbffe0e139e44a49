# Three nodes on one machine: `docker compose -f deploy/docker-compose.yml up -d --build` (docker-compose 1.29 as well).
# Clients of the host use quorate://127.0.0.1:7400,127.0.0.1:7401,127.0.0.1:7402: every node listens on the port that it
# advertises, so its address means the same inside and outside. Peers reach each other by service name.
# HTTP, health and metrics are at 127.0.0.1:7600, 7601 and 7602.
# Kafka's clients use 127.0.0.1:19092, 19093 and 19094, so a Kafka on this machine can keep its port.
# Nothing here is encrypted or authenticated, so ports are published on the loopback interface only.
# docker-compose.secure.yml has TLS and logins.

x-node: &node
  image: quorate:local
  build:
    context: ..
    dockerfile: deploy/Dockerfile
    args:
      BASE_IMAGE: ${BASE_IMAGE:-eclipse-temurin:17-jre}
  restart: unless-stopped
  stop_grace_period: 60s
  networks: [quorate]
  read_only: true
  # Netty unpacks its native transport there, and Docker mounts it without the right to execute unless told.
  tmpfs: ["/tmp:exec"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-environment: &environment
  QUORATE_CLUSTER_ID: compose
  QUORATE_CLUSTER_NODES: 1@n1:7500,2@n2:7500,3@n3:7500
  QUORATE_PEER_LISTEN: 0.0.0.0:7500
  QUORATE_HTTP_LISTEN: 0.0.0.0:7600

services:
  n1:
    <<: *node
    environment:
      <<: *environment
      QUORATE_NODE_ID: "1"
      QUORATE_CLIENT_LISTEN: 0.0.0.0:7400
      QUORATE_CLIENT_ADVERTISE: 127.0.0.1:7400
      QUORATE_KAFKA_LISTEN: 0.0.0.0:19092
    ports: ["127.0.0.1:7400:7400", "127.0.0.1:7600:7600", "127.0.0.1:19092:19092"]
    volumes: ["n1:/var/lib/quorate"]

  n2:
    <<: *node
    environment:
      <<: *environment
      QUORATE_NODE_ID: "2"
      QUORATE_CLIENT_LISTEN: 0.0.0.0:7401
      QUORATE_CLIENT_ADVERTISE: 127.0.0.1:7401
      QUORATE_KAFKA_LISTEN: 0.0.0.0:19093
    ports: ["127.0.0.1:7401:7401", "127.0.0.1:7601:7600", "127.0.0.1:19093:19093"]
    volumes: ["n2:/var/lib/quorate"]

  n3:
    <<: *node
    environment:
      <<: *environment
      QUORATE_NODE_ID: "3"
      QUORATE_CLIENT_LISTEN: 0.0.0.0:7402
      QUORATE_CLIENT_ADVERTISE: 127.0.0.1:7402
      QUORATE_KAFKA_LISTEN: 0.0.0.0:19094
    ports: ["127.0.0.1:7402:7402", "127.0.0.1:7602:7600", "127.0.0.1:19094:19094"]
    volumes: ["n3:/var/lib/quorate"]

networks:
  quorate: {}

volumes:
  n1: {}
  n2: {}
  n3: {}
