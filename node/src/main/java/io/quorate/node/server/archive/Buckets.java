/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server.archive;

import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.NioDisk;
import io.quorate.logstore.io.ReadOnlyNioDisk;
import io.quorate.node.config.ArchiveConfig;
import io.quorate.node.config.ConfigException;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.DirectoryBucket;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import java.util.ServiceLoader;

/** Opens the bucket that a configuration names, for a server or a command. */
public final class Buckets {
    /** The module {@code s3} provides this service. */
    public interface S3Library {
        Bucket open(ArchiveConfig.S3 config, Map<String, String> environment);
    }

    /** The longest time for one operation on a file, or one request. */
    public static final Duration DEADLINE = Duration.ofSeconds(30);

    private Buckets() {}

    /**
     * Returns at once, and touches neither the bucket nor its credentials.
     *
     * @param environment the variables in which a provider of credentials looks
     * @throws ConfigException if the library for S3 is missing
     */
    public static Bucket open(ArchiveConfig config, Map<String, String> environment) {
        if (config.s3().isEmpty()) {
            Deadlines deadlines = new Deadlines();
            return new DirectoryBucket(
                    Path.of(config.url()),
                    deadlines.on(Disk.class, new NioDisk(), DEADLINE),
                    deadlines.on(Disk.class, new ReadOnlyNioDisk(), DEADLINE),
                    new SecureRandom()::nextLong);
        }
        return ServiceLoader.load(S3Library.class)
                .findFirst()
                .orElseThrow(
                        () -> new ConfigException(
                                "archive.url names an S3 bucket, but the library quorate-s3 is missing; add it to the class path"))
                .open(config.s3().get(), environment);
    }
}
