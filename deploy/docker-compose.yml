# Three nodes on one machine: `docker compose -f deploy/docker-compose.yml up -d --build` (docker-compose 1.29 as well).
# Clients of the host use quorate://127.0.0.1:7400,127.0.0.1:7401,127.0.0.1:7402: every node listens on the port that it
# advertises, so its address means the same inside and outside. Peers reach each other by service name.
# HTTP, health and metrics are at 127.0.0.1:7600, 7601 and 7602.
# Kafka's clients use 127.0.0.1:19092, 19093 and 19094, so a Kafka on this machine can keep its port.
# Those in containers on the network `quorate` use n1:9092, n2:9092 and n3:9092.
# With `--profile monitoring` before `up`, Prometheus is at 127.0.0.1:9090 and Grafana at 127.0.0.1:3000.
# Nothing here is encrypted or authenticated, so ports are published on the loopback interface only.
# docker-compose.secure.yml has TLS and logins.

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
  # Netty unpacks its native transport there, and Docker mounts it without the right to execute unless told.
  tmpfs: ["/tmp:exec"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-environment: &environment
  QUORATE_CLUSTER_ID: compose
  QUORATE_CLUSTER_NODES: 1@n1:7500,2@n2:7500,3@n3:7500
  QUORATE_SECURITY_ALLOW_OPEN: "true"
  QUORATE_PEER_LISTEN: 0.0.0.0:7500
  QUORATE_HTTP_LISTEN: 0.0.0.0:7600
  QUORATE_METRICS_LISTEN: 0.0.0.0:7700
  # An archive in S3, if these variables are set in the shell or in .env. Without a value a variable stays unset.
  QUORATE_ARCHIVE_URL:
  QUORATE_ARCHIVE_ENDPOINT:
  QUORATE_ARCHIVE_REGION:
  QUORATE_ARCHIVE_CREDENTIALS: environment
  AWS_ACCESS_KEY_ID: ${ARCHIVE_ACCESS_KEY_ID:-}
  AWS_SECRET_ACCESS_KEY: ${ARCHIVE_SECRET_ACCESS_KEY:-}

x-monitor: &monitor
  profiles: [monitoring]
  restart: unless-stopped
  networks: [quorate]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

services:
  n1:
    <<: *node
    environment:
      <<: *environment
      QUORATE_NODE_ID: "1"
      QUORATE_CLIENT_LISTEN: 0.0.0.0:7400
      QUORATE_CLIENT_ADVERTISE: 127.0.0.1:7400
      QUORATE_KAFKA_LISTEN: 0.0.0.0:19092
      QUORATE_KAFKA_LISTENERS: inner PLAINTEXT 0.0.0.0:9092 n1:9092
    ports: ["127.0.0.1:7400:7400", "127.0.0.1:7600:7600", "127.0.0.1:19092:19092"]
    volumes: ["n1:/var/lib/quorate", "founded:/var/lib/quorate-founded"]

  n2:
    <<: *node
    environment:
      <<: *environment
      QUORATE_NODE_ID: "2"
      QUORATE_CLIENT_LISTEN: 0.0.0.0:7401
      QUORATE_CLIENT_ADVERTISE: 127.0.0.1:7401
      QUORATE_KAFKA_LISTEN: 0.0.0.0:19093
      QUORATE_KAFKA_LISTENERS: inner PLAINTEXT 0.0.0.0:9092 n2:9092
    ports: ["127.0.0.1:7401:7401", "127.0.0.1:7601:7600", "127.0.0.1:19093:19093"]
    volumes: ["n2:/var/lib/quorate", "founded:/var/lib/quorate-founded"]

  n3:
    <<: *node
    environment:
      <<: *environment
      QUORATE_NODE_ID: "3"
      QUORATE_CLIENT_LISTEN: 0.0.0.0:7402
      QUORATE_CLIENT_ADVERTISE: 127.0.0.1:7402
      QUORATE_KAFKA_LISTEN: 0.0.0.0:19094
      QUORATE_KAFKA_LISTENERS: inner PLAINTEXT 0.0.0.0:9092 n3:9092
    ports: ["127.0.0.1:7402:7402", "127.0.0.1:7602:7600", "127.0.0.1:19094:19094"]
    volumes: ["n3:/var/lib/quorate", "founded:/var/lib/quorate-founded"]

  prometheus:
    <<: *monitor
    image: prom/prometheus:v3.5.0
    command: [--config.file=/etc/prometheus/prometheus.yaml, --storage.tsdb.path=/prometheus]
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["prometheus:/prometheus", "./monitoring:/etc/prometheus:ro,z"]

  grafana:
    <<: *monitor
    image: grafana/grafana:12.1.1
    environment:
      # Everybody may look, and nobody can log in.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_BASIC_ENABLED: "false"
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/cluster.json
      # Grafana calls nobody but Prometheus.
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES: "false"
      GF_NEWS_NEWS_FEED_ENABLED: "false"
      GF_PLUGINS_PREINSTALL_DISABLED: "true"
      GF_PLUGINS_PUBLIC_KEY_RETRIEVAL_DISABLED: "true"
      GF_SECURITY_DISABLE_GRAVATAR: "true"
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./monitoring/dashboards:/etc/grafana/dashboards:ro,z
      - ./monitoring/grafana/dashboards.yaml:/etc/grafana/provisioning/dashboards/quorate.yaml:ro,z
      - ./monitoring/grafana/datasources.yaml:/etc/grafana/provisioning/datasources/quorate.yaml:ro,z

networks:
  quorate: {}

volumes:
  n1: {}
  n2: {}
  n3: {}
  founded: {}
  prometheus: {}
