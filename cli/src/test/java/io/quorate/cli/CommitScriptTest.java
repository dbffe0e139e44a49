/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("The commit of a build")
@Tag("tools")
class CommitScriptTest {
    private static final String SCRIPT = "cli/src/assembly/commit";

    @TempDir
    Path clone;

    private String head;

    @BeforeEach
    void commitTheScript() throws Exception {
        Files.createDirectories(clone.resolve(SCRIPT).getParent());
        // These sources may come from an archive, whose script has its commit already.
        Files.writeString(
                clone.resolve(SCRIPT),
                Files.readString(Path.of("..", SCRIPT)).replaceFirst("(?m)^commit='\\w+'", "commit='\\$Format:%H\\$'"));
        Files.copy(Path.of("../.gitattributes"), clone.resolve(".gitattributes"));
        run("git init -q && git add . && git -c user.name=a -c user.email=a@example.org commit -qm first");
        head = run("git rev-parse HEAD").substring(0, 12);
    }

    @Test
    @DisplayName("is marked once a tracked file has changed, and its file is otherwise left as it is")
    void ofClone() throws Exception {
        assertEquals(head, commitOf("."));
        Files.setLastModifiedTime(clone.resolve("out"), FileTime.fromMillis(0));

        assertEquals(head, commitOf("."));
        assertEquals(FileTime.fromMillis(0), Files.getLastModifiedTime(clone.resolve("out")));

        run("echo >>.gitattributes");
        assertEquals(head + "-dirty", commitOf("."));
    }

    @Test
    @DisplayName("of a source archive is that of the clone")
    void ofArchive() throws Exception {
        run("mkdir unpacked && git archive HEAD | tar -x -C unpacked");

        assertEquals(head, commitOf("unpacked"));
    }

    @Test
    @DisplayName("is empty for a copy inside another repository, and for a clone that git cannot read")
    void unknown() throws Exception {
        run("mkdir copy && cp -R cli copy");
        assertEquals("", commitOf("copy"));

        run("echo 'gitdir: nowhere' >copy/.git");
        assertEquals("", commitOf("copy"));
    }

    private String commitOf(String tree) throws Exception {
        return run("sh " + tree + "/" + SCRIPT + " out && cat out");
    }

    private String run(String command) throws IOException, InterruptedException {
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", command)
                .directory(clone.toFile())
                .redirectErrorStream(true);
        // Neither the user's settings nor the repository of a hook that runs this build may count.
        shell.environment().keySet().removeIf(name -> name.startsWith("GIT_") || name.equals("XDG_CONFIG_HOME"));
        shell.environment().put("HOME", clone.toString());
        Process process = shell.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, process.waitFor(), output);
        return output.strip();
    }
}
