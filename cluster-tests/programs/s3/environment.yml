# Two stores with the interface of S3. Debian has neither.
channels:
  - conda-forge
dependencies:
  - seaweedfs=4.18
  - minio-server=2025.01.20.14.49.07
