# Makes and tests the release of a tag such as v1.2.3, and attaches its files to a draft. A maintainer publishes the draft.
name: release

on:
  push:
    tags: ["v[0-9]*"]

permissions: {}

jobs:
  # The build runs the code of many libraries, so it gets no token that can write.
  build:
    runs-on: ubuntu-24.04 # It has Docker, compose and Helm.
    timeout-minutes: 360
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: tools/release "${GITHUB_REF_NAME#v}" "$RUNNER_TEMP/release"
        env:
          IMAGE_NAME: ${{ vars.IMAGE_NAME }}
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: ${{ runner.temp }}/release
          if-no-files-found: error
          retention-days: 7

  draft:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - run: |
          sha256sum -c SHA256SUMS
          options=(--draft --verify-tag --title "Quorate ${GITHUB_REF_NAME#v}" --notes "CHANGELOG.md lists the changes.")
          [[ $GITHUB_REF_NAME != *-* ]] || options+=(--prerelease)
          gh release create "$GITHUB_REF_NAME" "${options[@]}" SHA256SUMS quorate-*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
