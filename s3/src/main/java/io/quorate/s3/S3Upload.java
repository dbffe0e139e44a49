/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.s3;

import io.quorate.node.replication.base.Shelf;
import io.quorate.node.replication.bucket.BucketException;
import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompleteMultipartUploadResponse;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.NoSuchUploadException;

/** Holds one part of an object at a time. An object that fits into it takes a single request. */
final class S3Upload implements Shelf.Upload {
    /** The least that S3 accepts. */
    private static final int PART_BYTES = 5 << 20;

    private static final String WRITE = "cannot write";

    private final Requests requests;
    private final String bucket;
    private final String key;
    private final List<CompletedPart> parts = new ArrayList<>();
    private byte[] part = new byte[0];
    private int size;

    /** Null unless the store has an unfinished upload. */
    private @Nullable String uploadId;

    S3Upload(Requests requests, String bucket, String key) {
        this.requests = requests;
        this.bucket = bucket;
        this.key = key;
    }

    @Override
    public void write(ByteBuffer bytes) {
        while (bytes.hasRemaining()) {
            if (size == PART_BYTES) {
                sendPart();
            }
            int taken = Math.min(bytes.remaining(), PART_BYTES - size);
            if (size + taken > part.length) {
                part = Arrays.copyOf(part, Math.min(PART_BYTES, Math.max(size + taken, 2 * part.length)));
            }
            bytes.get(part, size, taken);
            size += taken;
        }
    }

    private void sendPart() {
        if (uploadId == null) {
            uploadId = requests.send(
                            key,
                            WRITE,
                            s3 -> s3.createMultipartUpload(
                                    create -> create.bucket(bucket).key(key)))
                    .uploadId();
        }
        int number = parts.size() + 1;
        String tag = requests.send(
                        key,
                        WRITE,
                        s3 -> s3.uploadPart(
                                put -> put.bucket(bucket)
                                        .key(key)
                                        .uploadId(uploadId)
                                        .partNumber(number)
                                        .contentMD5(md5()),
                                body()))
                .eTag();
        parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
        size = 0;
    }

    @Override
    public void commit() {
        if (uploadId == null) {
            requests.send(
                    key,
                    WRITE,
                    s3 -> s3.putObject(put -> put.bucket(bucket).key(key).contentMD5(md5()), body()));
            return;
        }
        sendPart();
        CompleteMultipartUploadResponse completed = requests.send(
                key,
                WRITE,
                s3 -> s3.completeMultipartUpload(complete ->
                        complete.bucket(bucket).key(key).uploadId(uploadId).multipartUpload(all -> all.parts(parts))));
        Requests.requireResult(key, WRITE, completed.eTag());
        uploadId = null;
    }

    private RequestBody body() {
        return RequestBody.fromContentProvider(
                () -> new ByteArrayInputStream(part, 0, size), size, "application/octet-stream");
    }

    private String md5() {
        try {
            MessageDigest digest = MessageDigest.getInstance("MD5");
            digest.update(part, 0, size);
            return Base64.getEncoder().encodeToString(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java runtime has no MD5", e);
        }
    }

    /** An upload that is gone already is no failure. */
    void abort(String id) {
        requests.send(key, "cannot end an upload", s3 -> {
            try {
                return s3.abortMultipartUpload(
                        abort -> abort.bucket(bucket).key(key).uploadId(id));
            } catch (NoSuchUploadException gone) {
                return gone;
            }
        });
    }

    @Override
    public void close() {
        try {
            Optional.ofNullable(uploadId).ifPresent(this::abort);
        } catch (BucketException left) {
            // A list shows the remains, and a later deletion takes them.
        }
    }
}
