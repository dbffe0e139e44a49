/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.download;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the command in a repository with the files that it stamps and calls. Maven, Docker and Helm are fakes. */
@Tag("tools")
@DisplayName("tools/release")
class ReleaseCommandTest {
    @TempDir
    Path directory;

    @BeforeEach
    void commitSources() {
        Script.run(directory, """
                D=$PWD
                mkdir clone bin
                cd "$ROOT"
                cp -P --parents .gitignore tools/release pom.xml {.,node}/*/pom.xml docs/guides/*.md deploy/{Dockerfile,secure,*.yml} \\
                  deploy/helm/quorate/*.yaml .ci/{nightly,machine} tools/seeds "$D/clone"
                cd "$D/clone"
                printf '#!/bin/sh\\nexec mvn suite "$@"\\n' >.ci/suite && chmod +x .ci/suite
                git init -q && git add . && git -c user.name=test -c user.email=test@example.com commit -qm sources
                cd ../bin
                for program in bash git tar gzip sha1sum sha256sum dirname mkdir mktemp rm sed grep cp; do
                  ln -s "$(command -v $program)" .
                done
                echo '#!/bin/sh' | tee docker >helm
                { echo '#!/bin/sh'; echo 'cp -R . "$STAMPED"; exit 1'; } >mvn
                chmod +x docker helm mvn
                """).succeeded();
    }

    /** JUnit would warn of each link that leads out of its directory. */
    @AfterEach
    void removeLinks() {
        Script.run(directory, "rm -r bin").succeeded();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            release                                | usage: tools/release [--untested] VERSION
            release 1.2.3 out more                 | usage: tools/release [--untested] VERSION
            release ""                             | VERSION is "", but must be like 1.2.3
            release v1.2.3                         | VERSION is "v1.2.3"
            release 1.2                            | VERSION is "1.2"
            release 1.02.3                         | VERSION is "1.02.3"
            release 1.2.3-SNAPSHOT                 | VERSION is "1.2.3-SNAPSHOT"
            release 1.2.3+4                        | VERSION is "1.2.3+4"
            IMAGE_NAME=quorate:1 release 1.2.3     | IMAGE_NAME is "quorate:1"
            release 1.2.3 deploy                   | deploy exists
            echo >>pom.xml; release 1.2.3          | M pom.xml
            touch forgotten; release 1.2.3         | ?? forgotten
            rm -rf .git; release 1.2.3             | is no clone
            rm ../bin/{mvn,helm}; release 1.2.3    | on the PATH: mvn helm
            echo exit 1 >>../bin/docker; release 1.2.3 | engine does not answer
            """)
    @DisplayName("refuses before it writes anything, and names the cause")
    void refuses(String commands, String cause) {
        inClone(commands).failed(2, cause);

        inClone("[ ! -e target ]").succeeded();
    }

    @Test
    @DisplayName("gives the build a copy with the version and the image, and leaves nothing behind if the build fails")
    void stamps() {
        inClone("IMAGE_NAME=registry.example:5000/team/quorate release 1.2.3-rc.4")
                .failed(1, "the build has failed");

        assertEquals("", inClone("git status --porcelain; ls -A target").succeeded());
        assertEquals(
                "",
                inClone(
                                "grep -rE '[0-9]-SNAPSHOT|image: quorate:local' ../stamped/{pom.xml,*/pom.xml,node,docs,deploy} || [ $? = 1 ]")
                        .succeeded());
        assertEquals(
                """
                version: 1.2.3-rc.4
                appVersion: "1.2.3-rc.4"
                image: "registry.example:5000/team/quorate:1.2.3-rc.4"\
                """,
                inClone("grep -hE '^(version|appVersion|image):' ../stamped/deploy/helm/quorate/{Chart,values}.yaml")
                        .succeeded());
    }

    @Test
    @DisplayName("names the file if a line that it stamps has changed")
    void lostStamp() {
        inClone("""
                sed -i 's/^image: .*/image: {}/' deploy/helm/quorate/values.yaml
                git -c user.name=test -c user.email=test@example.com commit -qam change
                release 1.2.3
                """).failed(1, "deploy/helm/quorate/values.yaml has no line like");
    }

    @Test
    @DisplayName("tries its own files, all mutants and fresh seeds before its directory appears")
    void demands() {
        String duringChecks = "[ ! -e out ]; [ $2 != download ] || [ -s \"${3#-Ddownload=}/SHA256SUMS\" ]";

        assertEquals(
                directory + "/clone/out", releaseWith(duringChecks, "1.2.3 out").succeeded());

        inClone("cd out && sha256sum -c SHA256SUMS").succeeded();
        inClone("""
                tar -xzf out/quorate-maven-1.2.3.tar.gz -C .. && cd ../quorate-maven/io/quorate/quorate-client/1.2.3
                for file in *.{jar,pom}; do
                  sha1sum -c <<<"$(<$file.sha1)  $file" && sha256sum -c <<<"$(<$file.sha256)  $file" || exit
                done
                """).succeeded();
        List<String> checks = takeChecks();
        assertLinesMatch(
                List.of(
                        "suite download -Ddownload=.+",
                        ".* -pl simulator .*-Dtest=MutantTableTest#hunts -Dmutants=all -Dmutants.hunts=1 test",
                        "suite guides -Dguides.launcher=true",
                        ".* -Dcluster.seed=\\d+.*",
                        ">> 19 >>",
                        ".* -pl simulator .*-Dtest=SoakTest#soaks -Dsoak.seeds=10000 -Dsoak.first=\\d+ test",
                        ".* -pl simulator .*-Dtest=SoakTest#soaks -Dsoak.queues=true -Dsoak.seeds=10000 -Dsoak.first=\\d+ test",
                        ".* -pl simulator .*-Dtest=SoakTest#soaks -Dsoak.links=true -Dsoak.seeds=10000 -Dsoak.first=\\d+ test"),
                checks);

        inClone("rm -r out").succeeded();
        releaseWith("", "1.2.3").succeeded();
        List<String> again = takeChecks();
        assertNotEquals(checks.get(3), again.get(3));
        assertNotEquals(checks.get(23), again.get(23));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            [[ $* != *-Ddownload=* ]]                  | failed: download
            [[ $* != *-Dmutants=* ]]                   | failed: mutants
            [[ $* != *-Dguides.launcher=* ]]           | failed: guides
            [[ $* != *-Dcluster.seed=* ]]              | failed: seeds
            [[ $* != *-Dsoak.seeds=* ]]                | failed: soak queues links
            rm -rf simulator/target/surefire-reports/* | failed: mutants soak queues links
            echo >>pom.xml                             | the sources have changed
            git -c user.name=t -c user.email=t@example.com commit -qm more --allow-empty | the sources have changed
            """)
    @DisplayName("leaves neither files nor image if a check fails, runs no test, or has other sources")
    void rejects(String duringChecks, String cause) {
        releaseWith(duringChecks, "1.2.3").failed(1, cause);

        assertEquals("", inClone("ls -A target").succeeded());
        assertEquals("rmi quorate:1.2.3", inClone("tail -n 1 ../docker").succeeded());
    }

    @Test
    @DisplayName("only makes the files if asked to, in a directory that says so")
    void untested() {
        releaseWith("exit 1", "--untested 1.2.3").succeeded();

        assertEquals("untested-1.2.3", inClone("ls -A target").succeeded());
    }

    /** Lets the build succeed. Each later call of Maven is noted, reports a test, and ends with the given commands. */
    private Script releaseWith(String duringChecks, String arguments) {
        return Script.run(directory, """
                cat >bin/mvn <<'END'
                #!/usr/bin/env bash
                set -e
                if [[ $* = *-DskipTests* ]]; then
                  modules=(*/ node/*/)
                  mkdir "${modules[@]/%/target}"
                  for module in "${modules[@]}"; do
                    name=${module%server/}
                    jars+=(${module}target/quorate-${name//[^a-z0-9]/-}1.2.3{,-sources,-javadoc}.jar)
                  done
                  touch "${jars[@]}"
                  mkdir -p quorate-1.2.3/lib
                  (cd quorate-1.2.3/lib && touch a.jar ../quorate.cdx.json && sha256sum a.jar >../libraries.sha256)
                  exec tar -czf cli/target/quorate-1.2.3.tar.gz quorate-1.2.3
                fi
                echo "$*" >>"$NOTES/checks"
                if [[ $* =~ -Dtest=([A-Za-z]+)# ]]; then
                  mkdir -p simulator/target/surefire-reports
                  echo '<testsuite tests="1">' >simulator/target/surefire-reports/TEST-sim.${BASH_REMATCH[1]}.xml
                fi
                DURING_CHECKS
                END
                echo 'echo "$*" >>"$NOTES/docker"' >>bin/docker
                echo 'touch "$4/quorate-1.2.3.tgz"' >>bin/helm
                export NOTES=$PWD PATH=$PWD/bin:$PATH
                cd clone
                tools/release\s""".replace("DURING_CHECKS", duringChecks) + arguments);
    }

    private List<String> takeChecks() {
        return inClone("cat ../checks && rm ../checks").succeeded().lines().toList();
    }

    private Script inClone(String commands) {
        return Script.run(directory, """
                cd clone
                release() { PATH=$PWD/../bin STAMPED=$PWD/../stamped tools/release "$@"; }
                """ + commands);
    }
}
