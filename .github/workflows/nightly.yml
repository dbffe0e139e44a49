# Tries the files of a release, all mutants, and fresh seeds on the default branch.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    runs-on: ubuntu-24.04 # It has Docker, compose and Helm, so nothing needs root.
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: .ci/nightly
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: failures
          path: |
            **/target/surefire-reports
            simulator/target/soak
