/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.internal.v1.Entry;
import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.config.ObjectStore;
import io.quorate.node.replication.base.Shelf;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.BucketException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CopyObjectResponse;
import software.amazon.awssdk.services.s3.model.CopyObjectResult;
import software.amazon.awssdk.services.s3.model.ExpirationStatus;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.LifecycleRuleFilter;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.S3Error;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** The objects under a prefix of a bucket with S3's interface. */
final class S3Bucket implements Bucket {
    /** An unfinished upload is listed as its key, this, and its id in Base64. */
    private static final String REMAINS = ".upload-";

    private static final int MAX_DELETIONS = 1_000;

    private final ObjectStore config;
    private final String name;
    private final String prefix;
    private final Requests requests;

    private final Duration deadline;

    /** For the requests that move a whole object. */
    private final Duration longDeadline;

    S3Bucket(ObjectStore config, Map<String, String> environment, Duration deadline) {
        this.config = config;
        this.name = config.bucket();
        this.prefix = config.prefix();
        this.requests = new Requests(config, environment, deadline);
        this.longDeadline = deadline.multipliedBy(10);
        this.deadline = deadline;
    }

    @Override
    public String url() {
        return config.url();
    }

    @Override
    public Shelf.Upload put(String key) {
        return new S3Upload(requests, config, prefix + key);
    }

    @Override
    public byte[] get(String key, long position, int length) {
        boolean isOpen = length == Integer.MAX_VALUE;
        Duration limit = isOpen ? longDeadline : deadline;
        // HTTP has no empty range.
        int asked = Math.max(1, length);
        byte[] bytes = requests.send(prefix + key, "cannot read", limit, s3 -> {
            try {
                return s3.getObject(
                        get -> get.bucket(name)
                                .key(prefix + key)
                                .range("bytes=" + position + "-" + (isOpen ? "" : position + asked - 1))
                                .overrideConfiguration(settings -> settings.apiCallTimeout(limit)),
                        (response, body) -> read(response, body, position, asked));
            } catch (S3Exception refused) {
                if (refused.statusCode() == 416) {
                    return new byte[0];
                }
                throw refused;
            }
        });
        return length == 0 ? new byte[0] : bytes;
    }

    /** A proxy may ignore the range, or cut the body. Neither must look like the object's own bytes. */
    private static byte[] read(GetObjectResponse response, InputStream body, long position, int length)
            throws IOException {
        String range = Objects.toString(response.contentRange(), "bytes 0-");
        if (!range.startsWith("bytes " + position + "-")
                || response.contentLength() == null
                || response.contentLength() > length) {
            throw new IOException("the store has not sent the range that was asked for");
        }
        byte[] bytes = new byte[response.contentLength().intValue()];
        if (body.readNBytes(bytes, 0, bytes.length) < bytes.length) {
            throw new IOException("the answer ends too early");
        }
        return bytes;
    }

    /** Only a list of the whole folder shows the remains of uploads, because they cost a request of their own. */
    @Override
    public List<Entry> list(String folder, String after) {
        return list(folder, after, after.isEmpty());
    }

    @Override
    public List<Entry> listObjects(String folder, String after) {
        return list(folder, after, false);
    }

    private List<Entry> list(String folder, String after, boolean showsRemains) {
        String path = prefix + folder;
        // SeaweedFS sorts a folder without its slash, so the list begins a little earlier.
        String start = after.replaceFirst(".?([^0-9A-Za-z].*)?$", "");
        TreeMap<String, Long> found = new TreeMap<>();
        String next = null;
        do {
            String token = next;
            ListObjectsV2Response page = requests.send(
                    path,
                    "cannot list",
                    s3 -> s3.listObjectsV2(list -> list.bucket(name)
                            .prefix(path)
                            .delimiter("/")
                            .startAfter(start.isEmpty() || token != null ? null : path + start)
                            .continuationToken(token)));
            Requests.requireResult(path, "cannot list", page.isTruncated());
            page.contents().forEach(object -> found.put(object.key(), object.size()));
            page.commonPrefixes().forEach(child -> found.put(child.prefix(), 0L));
            next = page.nextContinuationToken();
            if (page.isTruncated() && (next == null || next.isEmpty())) {
                throw new BucketException(
                        ArchiveTrouble.Kind.ABSENT,
                        folder,
                        "cannot list: the store has cut the list short, and does not say where it goes on",
                        null);
            }
        } while (next != null && !next.isEmpty());
        if (showsRemains) {
            for (MultipartUpload upload : requests.send(path, "cannot list the uploads", s3 -> uploads(s3, path))) {
                int slash = upload.key().indexOf('/', path.length());
                String id =
                        Base64.getUrlEncoder().encodeToString(upload.uploadId().getBytes(UTF_8));
                found.put(slash < 0 ? upload.key() + REMAINS + id : upload.key().substring(0, slash + 1), 0L);
            }
        }
        return found.subMap(path + after, false, path + Character.MAX_VALUE, false).entrySet().stream()
                .map(child -> new Entry(child.getKey().substring(path.length()), child.getValue()))
                .toList();
    }

    /** One page is enough: the next list shows the rest. */
    private List<MultipartUpload> uploads(S3Client s3, String path) {
        try {
            return s3.listMultipartUploads(list -> list.bucket(name).prefix(path))
                    .uploads();
        } catch (S3Exception refused) {
            if (refused.statusCode() == 501) {
                return List.of();
            }
            throw refused;
        }
    }

    /** The object's headers tell of versions and expiry, without the right to read the bucket's settings. */
    @Override
    public List<String> warningsAbout(String key) {
        HeadObjectResponse object = requests.send(
                prefix + key,
                "cannot read",
                s3 -> s3.headObject(head -> head.bucket(name).key(prefix + key)));
        return warningsAbout(
                object, () -> requests.send(prefix + key, "cannot read the lifecycle rules", this::expiresVersions));
    }

    /** @param expiresVersions is asked only if the object has a version */
    static List<String> warningsAbout(HeadObjectResponse object, BooleanSupplier expiresVersions) {
        List<String> warnings = new ArrayList<>();
        if (Objects.toString(object.expiration(), "").contains("expiry-date")
                || object.sdkHttpResponse()
                        .firstMatchingHeader("x-goog-expiration")
                        .isPresent()) {
            warnings.add(
                    "a lifecycle rule expires the objects, and with them records that the cluster needs; remove that rule");
        }
        if (!Objects.toString(object.versionId(), "null").equals("null") && !expiresVersions.getAsBoolean()) {
            warnings.add(
                    "the bucket keeps versions of deleted objects, so it grows for ever unless a lifecycle rule expires"
                            + " noncurrent versions and delete markers; this user sees no such rule");
        }
        return warnings;
    }

    /** False also if the store does not show its rules. */
    @SuppressWarnings("deprecation") // older rules have their prefix outside of a filter
    private boolean expiresVersions(S3Client s3) {
        try {
            return s3.getBucketLifecycleConfiguration(get -> get.bucket(name)).rules().stream()
                    .filter(rule ->
                            rule.status() == ExpirationStatus.ENABLED && rule.noncurrentVersionExpiration() != null)
                    // A rule that keeps some versions keeps all here, because an object has only one.
                    .filter(rule -> rule.noncurrentVersionExpiration().newerNoncurrentVersions() == null)
                    .anyMatch(rule -> covers(
                            rule.filter() == null ? LifecycleRuleFilter.fromPrefix(rule.prefix()) : rule.filter()));
        } catch (S3Exception noneOrHidden) {
            return false;
        }
    }

    private boolean covers(LifecycleRuleFilter filter) {
        return filter.equals(LifecycleRuleFilter.fromPrefix(filter.prefix()))
                && prefix.startsWith(Objects.toString(filter.prefix(), ""));
    }

    @Override
    public void copy(String fromKey, String toKey) {
        try {
            CopyObjectResponse copied = requests.send(
                    prefix + fromKey,
                    "cannot copy",
                    longDeadline,
                    s3 -> s3.copyObject(copy -> copy.sourceBucket(name)
                            .sourceKey(prefix + fromKey)
                            .destinationBucket(name)
                            .destinationKey(prefix + toKey)
                            .serverSideEncryption(S3Upload.encryptionOf(config))
                            .ssekmsKeyId(config.kmsKey().orElse(null))
                            .overrideConfiguration(settings -> settings.apiCallTimeout(longDeadline))));
            CopyObjectResult result = copied.copyObjectResult();
            Requests.requireResult(prefix + fromKey, "cannot copy", result == null ? null : result.eTag());
        } catch (BucketException failed) {
            if (BucketException.kindOf(failed) == ArchiveTrouble.Kind.REFUSING) {
                // SeaweedFS calls a missing source a bad argument. A read tells the two apart.
                get(fromKey, 0, 1);
            }
            throw failed;
        }
    }

    @Override
    public void delete(List<String> keys) {
        List<String> objects = new ArrayList<>();
        for (String key : keys) {
            int remains = key.indexOf(REMAINS, key.lastIndexOf('/') + 1);
            if (remains < 0) {
                objects.add(prefix + key);
            } else {
                byte[] id = Base64.getUrlDecoder().decode(key.substring(remains + REMAINS.length()));
                new S3Upload(requests, config, prefix + key.substring(0, remains)).abort(new String(id, UTF_8));
            }
        }
        for (int from = 0; from < objects.size(); from += MAX_DELETIONS) {
            List<String> some = objects.subList(from, Math.min(objects.size(), from + MAX_DELETIONS));
            // A single deletion says why it fails, and works in the stores that have no other kind.
            for (String key : requests.send(some.get(0), "cannot delete", s3 -> leftOf(s3, some))) {
                requests.send(key, "cannot delete", s3 -> {
                    try {
                        return s3.deleteObject(delete -> delete.bucket(name).key(key));
                    } catch (NoSuchKeyException gone) {
                        // Amazon calls that a success, and Google does not.
                        return gone;
                    }
                });
            }
        }
    }

    /** Deletes the objects with one request, and returns those that may be left. */
    private List<String> leftOf(S3Client s3, List<String> keys) {
        List<ObjectIdentifier> objects = keys.stream()
                .map(key -> ObjectIdentifier.builder().key(key).build())
                .toList();
        try {
            return s3
                    .deleteObjects(delete -> delete.bucket(name)
                            .delete(all -> all.objects(objects).quiet(true)))
                    .errors()
                    .stream()
                    .map(S3Error::key)
                    .toList();
        } catch (S3Exception refused) {
            if (refused.statusCode() == 400 || refused.statusCode() == 501) {
                return keys;
            }
            throw refused;
        }
    }

    @Override
    public void close() {
        // Idle threads and connections end by themselves.
    }
}
