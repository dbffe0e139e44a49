# One node of a Quorate cluster: quorate server --config quorate.yaml
#
# As it stands this is a cluster of one node for programs on this machine. Found it once: quorate cluster init quorate-data
# Every key and its default:
# quorate server --config quorate.yaml --show-config

cluster:
  # The name of the cluster. A data directory belongs to it for ever.
  id: my-cluster

  # All nodes: their ids, and where they reach each other. The same on every node.
  nodes:
    - 1@127.0.0.1:7500
    # A cluster of three, which goes on when any one of them fails:
    # - 1@log-1.example:7500
    # - 2@log-2.example:7500
    # - 3@log-3.example:7500

node:
  # The id of this node.
  id: 1

client:
  # Where programs reach this node. Any address beyond loopback needs the sections tls and auth below.
  listen: 127.0.0.1:7400
  # For programs on other machines:
  # listen: 0.0.0.0:7400
  # advertise: log-1.example:7400

data:
  # An empty directory of this node alone, on a local disk. The systemd unit creates /var/lib/quorate for it.
  dir: quorate-data

# Encryption on all ports. `quorate cert cluster` makes the files of this section and the next.
# tls:
#   mode: require
#   cert_file: /etc/quorate/node-1.crt
#   key_file: /etc/quorate/node-1.key
#   ca_file: /etc/quorate/ca.crt

# One line, name:password. A cluster that is founded with this administrator is closed to everybody else.
# auth:
#   admin_file: /etc/quorate/admin

# For Kafka's clients. This port follows tls.mode, and knows the same users.
# kafka:
#   listen: 127.0.0.1:9092

# For curl and browsers, with /health and /metrics. This port allows all that the client port allows.
# http:
#   listen: 127.0.0.1:7600

# Only the metrics, for Prometheus: http://127.0.0.1:7700/metrics
# metrics:
#   listen: 127.0.0.1:7700
