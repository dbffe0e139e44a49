# Debian's Node.js is too old for Playwright and oxlint.
channels:
  - conda-forge
dependencies:
  - nodejs=24
