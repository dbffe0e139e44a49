# These run Confluent's serializers for Python.
channels:
  - conda-forge
dependencies:
  - python-confluent-kafka=2.14.0
  - attrs
  - authlib
  - cachetools
  - certifi
  - fastavro
  - googleapis-common-protos
  - httpx
  - jsonschema
  - libprotobuf
  - orjson
  - protobuf
