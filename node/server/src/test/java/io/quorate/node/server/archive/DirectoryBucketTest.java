/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server.archive;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.NoSpaceException;
import io.quorate.node.api.ArchiveTrouble.Kind;
import io.quorate.node.config.ArchiveConfig;
import io.quorate.node.replication.base.Shelf;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.BucketException;
import io.quorate.node.replication.bucket.DirectoryBucket;
import io.quorate.node.testing.BucketContract;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("A bucket in a directory")
class DirectoryBucketTest extends BucketContract {
    @TempDir
    Path root;

    @Override
    protected Bucket open() {
        return at(root);
    }

    private static Bucket at(Path directory) {
        return Buckets.open(
                new ArchiveConfig(
                        directory.toString(),
                        Optional.empty(),
                        Duration.ZERO,
                        Duration.ZERO,
                        ArchiveSetup.Checks.DEFAULT),
                Map.of());
    }

    @Test
    @DisplayName("that does not exist is ABSENT for each call, and is not created")
    void unmounted() {
        bucket = at(root.resolve("mount"));

        assertFails(Kind.ABSENT, () -> bucket.put("a/object"));
        assertFails(Kind.ABSENT, () -> bucket.get("a/object", 0, 1));
        assertFails(Kind.ABSENT, () -> bucket.list("a/", ""));
        assertFails(Kind.ABSENT, () -> bucket.copy("a/object", "a/copy"));
        assertFails(Kind.ABSENT, () -> bucket.delete(List.of("a/object")));
        assertFalse(Files.exists(root.resolve("mount")));
    }

    @Test
    @DisplayName("that does not exist names no object in the error of a list of its root")
    void unmountedRoot() {
        Path mount = root.resolve("mount");

        assertEquals(
                "cannot list in " + mount + ": the directory does not exist; create or mount it",
                assertThrows(BucketException.class, () -> at(mount).list("", ""))
                        .getMessage());
    }

    @ParameterizedTest
    @CsvSource({"rwxr-xr-x, rwxr-xr-x, rwx------", "rwxr-xr-x, rwxr-x---, rwxr-x---", "rwxrwx---, rwxrwxr-x, rwxrwxr-x"
    })
    @DisplayName("closes its folder to other users, unless only a group can enter it anyway:")
    void closed(String ofRoot, String ofFolder, String expected) throws IOException {
        Path folder = Files.createDirectory(root.resolve("a"));
        Files.setPosixFilePermissions(root, PosixFilePermissions.fromString(ofRoot));
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString(ofFolder));

        put("a/1/pack", bytes(3));

        assertEquals(expected, PosixFilePermissions.toString(Files.getPosixFilePermissions(folder)));
        assertEquals(ofRoot, PosixFilePermissions.toString(Files.getPosixFilePermissions(root)));
    }

    @Test
    @DisplayName("keeps a folder that is a link when a folder within it becomes empty")
    void linkedFolder(@TempDir Path elsewhere) throws IOException {
        Files.createSymbolicLink(root.resolve("a"), elsewhere);
        put("a/1/pack", bytes(3));
        put("a/2/pack", bytes(3));

        bucket.delete(List.of("a/1/pack"));

        assertEquals(List.of("2/"), names("a/", ""));
    }

    @Test
    @DisplayName("whose mount has left an empty directory takes no object for a folder that it has read")
    void emptyMountPoint(@TempDir Path elsewhere) throws IOException {
        put("a/receipt", bytes(3));
        bucket.get("a/receipt", 0, 1);

        Files.move(root.resolve("a"), elsewhere.resolve("a"));
        assertFails(Kind.ABSENT, () -> put("a/1/pack", bytes(3)));

        Files.move(elsewhere.resolve("a"), root.resolve("a"));
        put("a/1/pack", bytes(3));
        bucket.delete(List.of("a/1/pack", "a/receipt"));
        put("a/again", bytes(3));
        assertEquals(List.of("again"), names("a/", ""));
    }

    @Test
    @DisplayName("whose mount has left an empty directory does not list a folder that it has read as empty")
    void listsEmptyMountPoint(@TempDir Path elsewhere) throws IOException {
        put("a/1/pack", bytes(3));
        bucket.get("a/1/pack", 0, 1);
        Files.move(root.resolve("a"), elsewhere.resolve("a"));

        assertFails(Kind.ABSENT, () -> bucket.list("a/1/", ""));
        assertEquals(List.of(), names("a/receipts/", "0"));
    }

    @Test
    @DisplayName("tells a lost mount from a removed folder when it reads a pack")
    void readsEmptyMountPoint(@TempDir Path elsewhere) throws IOException {
        put("a/1/pack", bytes(3));
        bucket.get("a/1/pack", 0, 1);
        Files.move(root.resolve("a"), elsewhere.resolve("a"));

        assertFails(Kind.ABSENT, () -> bucket.get("a/1/pack", 0, 1));
        assertFails(Kind.MISSING, () -> bucket.get("a/receipts/1", 0, 1));

        put("b/1/pack", bytes(3));
        assertFails(Kind.MISSING, () -> bucket.get("a/1/pack", 0, 1));
    }

    @Test
    @DisplayName("keeps one whole object if two nodes write the same key at once")
    void shared() {
        try (Shelf.Upload first = bucket.put("a/object");
                Shelf.Upload second = at(root).put("a/object")) {
            first.write(ByteBuffer.wrap(bytes(9)));
            second.write(ByteBuffer.wrap(bytes(5)));
            first.commit();
            second.commit();
        }

        assertArrayEquals(bytes(5), bucket.get("a/object", 0, 100));
        assertEquals(List.of("object"), names("a/", ""));
    }

    @Test
    @DisplayName("is FULL without space, and REFUSING without the right")
    void kinds() {
        bucket = on(
                () -> {
                    throw new NoSpaceException("no space", null);
                },
                Duration.ofMinutes(1));
        assertFails(Kind.FULL, () -> bucket.put("a/object"));

        bucket = on(
                () -> {
                    throw new AccessDeniedException("a");
                },
                Duration.ofMinutes(1));
        String cure =
                assertFails(Kind.REFUSING, () -> bucket.get("a/object", 0, 1)).cure();
        assertTrue(cure.contains("the owner and mode of the directory"), cure);
    }

    @Test
    @DisplayName("is SLOW after the deadline if its mount hangs")
    void hangs() {
        CompletableFuture<Object> released = new CompletableFuture<>();
        bucket = on(released::join, Duration.ofMillis(20));

        assertFails(Kind.SLOW, () -> bucket.get("a/object", 0, 1));
        assertFails(Kind.SLOW, () -> bucket.put("a/object"));
        released.complete(true);
    }

    /** A bucket on a disk whose operations all do the same. */
    private Bucket on(Callable<Object> operation, Duration deadline) {
        Disk disk = new Deadlines()
                .on(
                        Disk.class,
                        (Disk) Proxy.newProxyInstance(
                                Disk.class.getClassLoader(),
                                new Class<?>[] {Disk.class},
                                (proxy, method, values) -> operation.call()),
                        deadline);
        return new DirectoryBucket(root, disk, disk, () -> 1);
    }
}
