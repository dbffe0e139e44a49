# Debian's confluent-kafka is years old, and its Node.js is too old for @platformatic/kafka.
channels:
  - conda-forge
dependencies:
  - python-confluent-kafka=2.14.0
  - nodejs=24
