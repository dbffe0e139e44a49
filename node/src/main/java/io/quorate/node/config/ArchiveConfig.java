/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.config;

import io.quorate.node.replication.bucket.ArchiveSetup;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The keys of the section {@code archive}. None holds a secret.
 *
 * @param url an absolute path, or {@code s3://bucket/prefix}
 * @param s3 empty if the archive is a directory
 */
public record ArchiveConfig(String url, Optional<S3> s3, Duration interval, Duration keep, ArchiveSetup.Checks checks) {
    public ArchiveConfig(String url, Optional<S3> s3, Duration interval, Duration keep) {
        this(url, s3, interval, keep, ArchiveSetup.Checks.DEFAULT);
    }

    /** The one place from which the credentials for S3 come. */
    public enum Provider {
        FILE,
        ENVIRONMENT,
        WEB_IDENTITY,
        CONTAINER,
        INSTANCE;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /**
     * @param prefix empty, or ends with a slash
     * @param endpoint empty for Amazon's own
     */
    public record S3(
            String bucket,
            String prefix,
            Optional<URI> endpoint,
            String region,
            Provider credentials,
            Optional<Path> credentialsFile) {}

    private static final Pattern S3_URL =
            Pattern.compile("s3://([a-z0-9][a-z0-9._-]{1,61}[a-z0-9])((?:/[\\w=-][\\w.=-]{0,99}){0,8})/?");
    private static final Duration MAX_KEEP = Duration.ofDays(3_650);

    static final ValueType<String> URL =
            ValueType.of("a path, a file: URL, or s3://bucket/prefix", ArchiveConfig::parseUrl, url -> url);
    static final ValueType<URI> ENDPOINT = ValueType.of(
            "an http or https URL", text -> TracesConfig.webUrl(text, "https://s3.example.com:9000"), URI::toString);
    static final ValueType<Duration> KEEP = ValueType.duration(MAX_KEEP);

    private static String parseUrl(String text) {
        if (S3_URL.matcher(text).matches()) {
            return text;
        }
        if (text.startsWith("file:")) {
            try {
                return Path.of(URI.create(text)).toString();
            } catch (IllegalArgumentException malformed) {
                throw new IllegalArgumentException("expected a URL such as file:///mnt/archive", malformed);
            }
        }
        if (text.matches("(?s)[A-Za-z][A-Za-z0-9+.-]*:.*")) {
            throw new IllegalArgumentException(
                    "expected " + URL.range() + ". The bucket has 3 to 63 lower-case letters,"
                            + " digits, dots and dashes; the prefix has up to 8 plain names. The address of a store goes into"
                            + " archive.endpoint, and its secret into archive.credentials_file");
        }
        return ValueType.directory().parse(text).toString();
    }

    /** People put secrets into these keys by mistake, so a message does not repeat a wrong value. */
    static boolean attractsSecrets(ConfigKey<?> key) {
        return List.of(ConfigKeys.ARCHIVE_URL, ConfigKeys.ARCHIVE_ENDPOINT, ConfigKeys.ARCHIVE_CREDENTIALS)
                .contains(key);
    }

    /** Returns empty if there is no archive. */
    public static Optional<ArchiveConfig> of(EffectiveConfig config) {
        return of(config, Path.of("").toAbsolutePath());
    }

    /**
     * @param workingDirectory relative paths begin here
     * @throws ConfigException if the keys do not agree
     */
    public static Optional<ArchiveConfig> of(EffectiveConfig config, Path workingDirectory) {
        List<String> problems = new ArrayList<>();
        check(config, problems);
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return config.find(ConfigKeys.ARCHIVE_URL).map(url -> {
            Optional<S3> s3 = Optional.of(S3_URL.matcher(url))
                    .filter(Matcher::matches)
                    .map(parts -> new S3(
                            parts.group(1),
                            (parts.group(2) + "/").substring(1),
                            config.find(ConfigKeys.ARCHIVE_ENDPOINT),
                            config.find(ConfigKeys.ARCHIVE_REGION).orElse("us-east-1"),
                            config.get(ConfigKeys.ARCHIVE_CREDENTIALS),
                            config.find(ConfigKeys.ARCHIVE_CREDENTIALS_FILE).map(workingDirectory::resolve)));
            return new ArchiveConfig(
                    s3.isPresent()
                            ? url
                            : workingDirectory.resolve(url).normalize().toString(),
                    s3,
                    Duration.ofMillis(config.get(ConfigKeys.ARCHIVE_INTERVAL_MS)),
                    config.get(ConfigKeys.ARCHIVE_KEEP),
                    new ArchiveSetup.Checks(
                            config.get(ConfigKeys.ARCHIVE_CHECK_PERIOD).toMillis(),
                            config.get(ConfigKeys.ARCHIVE_CHECK_BYTES_PER_SECOND)));
        });
    }

    static void check(EffectiveConfig config, List<String> problems) {
        Optional<String> url = config.find(ConfigKeys.ARCHIVE_URL);
        if (url.isEmpty()) {
            return;
        }
        String named = config.describe(ConfigKeys.ARCHIVE_URL);
        if (config.get(ConfigKeys.ARCHIVE_KEEP).toMillis() < config.get(ConfigKeys.ARCHIVE_INTERVAL_MS)) {
            problems.add(config.describe(ConfigKeys.ARCHIVE_KEEP) + ": must be at least "
                    + config.describe(ConfigKeys.ARCHIVE_INTERVAL_MS));
        }
        if (!S3_URL.matcher(url.get()).matches()) {
            // Only the names are compared. A look at a mount that hangs would keep the node from starting.
            Path directory = Path.of(url.get()).toAbsolutePath().normalize();
            if (config.find(ConfigKeys.DATA_DIR)
                    .filter(data -> directory.startsWith(data.toAbsolutePath().normalize()))
                    .isPresent()) {
                problems.add(named + ": would be lost with " + config.describe(ConfigKeys.DATA_DIR)
                        + "; choose a directory outside it, which all nodes share");
            }
            return;
        }
        if (config.find(ConfigKeys.ARCHIVE_REGION).isEmpty()
                && config.find(ConfigKeys.ARCHIVE_ENDPOINT).isEmpty()) {
            problems.add(named + ": set archive.region for Amazon's S3, or archive.endpoint for another store");
        }
        Optional<Provider> provider = config.find(ConfigKeys.ARCHIVE_CREDENTIALS);
        if (provider.isEmpty()) {
            problems.add(named + ": set archive.credentials to one of " + ConfigKeys.ARCHIVE_CREDENTIALS.range());
        } else if (provider.get() == Provider.FILE
                && config.find(ConfigKeys.ARCHIVE_CREDENTIALS_FILE).isEmpty()) {
            problems.add(config.describe(ConfigKeys.ARCHIVE_CREDENTIALS) + ": set archive.credentials_file too");
        }
    }
}
