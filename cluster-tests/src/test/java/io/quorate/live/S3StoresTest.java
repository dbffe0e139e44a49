/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.node.api.ArchiveTrouble.Kind;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.testing.BucketContract;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

@Tag("archive")
@DisplayName("A bucket")
class S3StoresTest {

    @Nested
    @DisplayName("in SeaweedFS")
    class Seaweed extends InStore {
        Seaweed() {
            super(S3Store.Kind.SEAWEEDFS);
        }

        /** SeaweedFS removes them in the background. */
        @Override
        protected boolean keepsEmptyFolders() {
            return true;
        }
    }

    @Nested
    @DisplayName("in MinIO")
    class Minio extends InStore {
        Minio() {
            super(S3Store.Kind.MINIO);
        }

        /** MinIO lists only the uploads of a whole key. It removes old ones itself. */
        @Override
        protected boolean showsRemains() {
            return false;
        }
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class InStore extends BucketContract {
        private final S3Store.Kind kind;
        private S3Store store;
        private int tests;

        InStore(S3Store.Kind kind) {
            this.kind = kind;
        }

        @BeforeAll
        void start(@TempDir Path directory) throws IOException {
            store = S3Store.start(kind, directory);
        }

        @AfterAll
        void stop() {
            store.close();
        }

        @Override
        protected Bucket open() {
            return store.open("tests/" + ++tests);
        }

        @Test
        @DisplayName("that does not exist is ABSENT, and does not say that an object is missing")
        void noBucket() {
            bucket = store.open("", "archive.url=s3://other");

            assertFails(Kind.ABSENT, () -> bucket.get("a/object", 0, 1));
            assertFails(Kind.ABSENT, () -> bucket.list("a/", ""));
        }

        @Test
        @DisplayName(
                "is REFUSING with a wrong secret, does not show that, and works as soon as the file has the right one")
        void credentials(@TempDir Path directory) throws IOException {
            Path file = directory.resolve("keys");
            String keys = "aws_access_key_id=key-of-the-test\naws_secret_access_key=" + S3Store.SECRET;
            Files.writeString(file, keys + "-old");
            bucket = store.open("keys", "archive.credentials_file=" + file);

            assertFails(Kind.REFUSING, () -> put("a/object", bytes(3)));
            assertFalse(assertFails(Kind.REFUSING, () -> bucket.get("a/object", 0, 1))
                    .getMessage()
                    .contains(S3Store.SECRET));

            Files.writeString(file, keys);
            put("a/object", bytes(3));
            assertEquals(List.of("object"), names("a/", ""));
        }

        @Test
        @DisplayName("passes quorate archive check, which leaves no object")
        void check(@TempDir Path directory) throws Exception {
            try (LoneNode node = new LoneNode(Path.of("unused"), directory)) {
                node.succeeds(Stream.concat(Stream.of("archive", "check"), store.arguments("tests/" + tests).stream())
                        .toArray(String[]::new));
            }

            assertEquals(
                    List.of(),
                    names("", "").stream()
                            .flatMap(folder -> names(folder, "").stream())
                            .toList());
        }
    }
}
