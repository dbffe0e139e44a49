/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.s3;

import io.quorate.node.config.ArchiveConfig;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.services.sts.StsClientBuilder;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;

/** Takes credentials from the one provider that {@code archive.credentials} names. No message has a secret. */
final class NamedCredentials implements AwsCredentialsProvider {
    private static final int MAX_FILE_BYTES = 64 << 10;
    private static final Pattern LINE =
            Pattern.compile("(?im)^\\uFEFF?[ \\t]*(?:export +)?(aws_\\w{1,30})[ \\t]*=(.*)$");
    private static final Pattern QUOTED = Pattern.compile("^([\"'])(.*)\\1$");

    static final class UnavailableException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        UnavailableException(String message) {
            super(message);
        }
    }

    private final ArchiveConfig.S3 config;
    private final Map<String, String> environment;
    private final AwsCredentialsProvider provider;

    NamedCredentials(ArchiveConfig.S3 config, Map<String, String> environment, Supplier<StsClientBuilder> sts) {
        this.config = config;
        this.environment = environment;
        try {
            this.provider = switch (config.credentials()) {
                case FILE -> () -> keysIn(read(config.credentialsFile().orElseThrow()));
                case ENVIRONMENT -> () -> keysIn(environment);
                case WEB_IDENTITY -> webIdentity(sts.get());
                case CONTAINER -> ContainerCredentialsProvider.builder().build();
                case INSTANCE ->
                    InstanceProfileCredentialsProvider.builder()
                            .profileFile(ProfileFile.aggregator().build())
                            .endpoint(environment.get("AWS_EC2_METADATA_SERVICE_ENDPOINT"))
                            .build();
            };
        } catch (RuntimeException failure) {
            throw unavailable(failure);
        }
    }

    @Override
    public AwsCredentials resolveCredentials() {
        try {
            return provider.resolveCredentials();
        } catch (RuntimeException failure) {
            throw unavailable(failure);
        }
    }

    /** The cause is left out, because that of a parser may quote the credentials. */
    private UnavailableException unavailable(RuntimeException failure) {
        return new UnavailableException(
                "archive.credentials = " + config.credentials() + " gives none: " + failure.getMessage());
    }

    private AwsCredentialsProvider webIdentity(StsClientBuilder sts) {
        Optional.ofNullable(environment.get("AWS_ENDPOINT_URL_STS"))
                .map(URI::create)
                .ifPresent(sts::endpointOverride);
        return StsWebIdentityTokenFileCredentialsProvider.builder()
                .roleArn(required(environment, "AWS_ROLE_ARN"))
                .webIdentityTokenFile(Path.of(required(environment, "AWS_WEB_IDENTITY_TOKEN_FILE")))
                .roleSessionName(environment.getOrDefault("AWS_ROLE_SESSION_NAME", "quorate"))
                .stsClient(sts.credentialsProvider(AnonymousCredentialsProvider.create())
                        .build())
                .build();
    }

    /** The file is read for each request, so new keys work at once. */
    private static Map<String, String> read(Path file) {
        Map<String, String> values = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        try (InputStream in = Files.newInputStream(file)) {
            Matcher line = LINE.matcher(new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.UTF_8));
            while (line.find()) {
                String value = QUOTED.matcher(line.group(2).strip()).replaceFirst("$2");
                if (values.put(line.group(1), value) != null) {
                    throw new IllegalArgumentException(file + " has " + line.group(1) + " twice; keep one profile");
                }
            }
        } catch (IOException unreadable) {
            throw new IllegalArgumentException("cannot read " + file + ": " + unreadable, unreadable);
        }
        return values;
    }

    private static AwsCredentials keysIn(Map<String, String> values) {
        String id = required(values, "AWS_ACCESS_KEY_ID");
        String secret = required(values, "AWS_SECRET_ACCESS_KEY");
        return values.getOrDefault("AWS_SESSION_TOKEN", "").isBlank()
                ? AwsBasicCredentials.create(id, secret)
                : AwsSessionCredentials.create(id, secret, required(values, "AWS_SESSION_TOKEN"));
    }

    /** The JDK would quote a header with a line break in its error. */
    private static String required(Map<String, String> values, String name) {
        String value = values.getOrDefault(name, "").strip();
        if (!value.matches("\\p{Print}+")) {
            throw new IllegalArgumentException(name + " is not set, or is not one line of plain characters");
        }
        return value;
    }
}
