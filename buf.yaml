# For `buf lint`, which CI runs, and for `buf generate` in the projects of users.
version: v2
modules:
  - path: proto/src/main/protobuf
    # Only nodes use these messages.
    excludes:
      - proto/src/main/protobuf/quorate/internal
lint:
  use:
    - STANDARD
