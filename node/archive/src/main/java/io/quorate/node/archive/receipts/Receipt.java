/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.receipts;

import io.quorate.internal.v1.ArchiveReceipt;
import io.quorate.node.replication.archive.ArchiveManifest;
import io.quorate.node.replication.base.Blocks;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.BucketShelf;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a receipt. The registry commits its number and its random part before it is written. So a receipt that it does
 * not know comes from a <em>twin</em>: a cluster on clones of all its disks.
 *
 * @param untilMillis all that was acknowledged before this time is archived; 0 if the receipt only claims the folder
 */
public record Receipt(long number, long random, long untilMillis) {

    /** A receipt covers the time up to this long before its round began, because the clocks of two leaders may differ so much. */
    public static final long SKEW_MILLIS = 1_000;

    private static final String MAGIC = "QRTRCPT\n";
    private static final Pattern NAME = Pattern.compile("(\\d{12})-([0-9a-f]{16})-(\\d{1,18})");

    public static BucketShelf shelfOf(Bucket bucket, long folder) {
        return new BucketShelf(bucket, folder, BucketShelf.RECEIPTS);
    }

    public static Optional<Receipt> ofName(String name) {
        Matcher parts = NAME.matcher(name);
        return parts.matches()
                ? Optional.of(new Receipt(
                        Long.parseLong(parts.group(1)),
                        HexFormat.fromHexDigitsToLong(parts.group(2)),
                        Long.parseLong(parts.group(3))))
                : Optional.empty();
    }

    /** The receipts from this number on, in their order. Blocks. */
    public static List<Receipt> list(BucketShelf shelf, long fromNumber) {
        return shelf.entries(digitsOf(fromNumber)).stream()
                .flatMap(entry -> ofName(entry.name()).stream())
                .toList();
    }

    /** Whether the receipt before this one has covered the time too. After the clocks were set back, their times do not tell. */
    public static boolean hadPreviousFor(ArchiveReceipt content, long millis) {
        return millis <= content.getPreviousUntilMs() && content.getPreviousUntilMs() < content.getUntilMs();
    }

    private static String digitsOf(long number) {
        return String.format(Locale.ROOT, "%012d", number);
    }

    public String name() {
        return digitsOf(number) + "-" + HexFormat.of().toHexDigits(random) + "-" + untilMillis;
    }

    /** Blocks. */
    public ArchiveReceipt get(BucketShelf shelf) {
        return ArchiveManifest.get(shelf, name(), MAGIC, ArchiveReceipt.parser());
    }

    void put(BucketShelf shelf, ArchiveReceipt content) {
        Blocks.put(shelf, name(), MAGIC, content.toByteArray());
    }
}
