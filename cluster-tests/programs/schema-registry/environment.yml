# Debian's Java is too old for Apicurio Registry.
channels:
  - conda-forge
dependencies:
  - openjdk=21
