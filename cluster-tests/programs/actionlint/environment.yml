# The linter of the workflows, for .ci/lint.
channels: [conda-forge]
dependencies:
  - actionlint=1.7.12
