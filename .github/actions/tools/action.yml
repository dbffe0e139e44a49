name: tools
description: Installs Java, Maven and Node.js in the versions that the build needs.

runs:
  using: composite
  steps:
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: 25
    - uses: actions/setup-node@v6
      with:
        node-version: 26
    - shell: bash
      run: |
        cd "$RUNNER_TEMP"
        curl -fsSL -o maven.tar.gz https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/3.10.3/apache-maven-3.10.3-bin.tar.gz
        echo "b1700e1b386c37af31b844749c33b478b7074646af6bd7f399eede47538176a1  maven.tar.gz" | sha256sum -c
        mkdir maven
        tar -xzf maven.tar.gz -C maven --strip-components 1
        echo "$PWD/maven/bin" >>"$GITHUB_PATH"
