# Debian's confluent-kafka is years old.
channels:
  - conda-forge
dependencies:
  - python-confluent-kafka=2.14.0
