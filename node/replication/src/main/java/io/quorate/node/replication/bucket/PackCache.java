/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.bucket;

import io.quorate.logstore.StorageException;
import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.seam.Clock;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps 32 MiB of the packs in the bucket for all readers of a node: pages of indexes, and ranges of batches that were read
 * ahead. Any thread; calls block on the bucket.
 *
 * <p>A range stays until its reader has passed it, or has left it alone for a while. A reader that finds no room asks the bucket
 * for just its own bytes. So many readers do not evict each other's ranges.
 *
 * <p>The first thread that needs a range fetches it. So no task waits for one that has not begun.
 */
public final class PackCache {
    private static final Logger LOG = LoggerFactory.getLogger(PackCache.class);

    static final int RANGE_BYTES = 1 << 20;
    static final int PAGE_BYTES = 128 << 10;
    private static final int RANGES = 24;
    private static final int PAGES = 64;
    private static final int SUSPECTS = 256;
    private static final long UNUSED_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** An object that has failed is left alone for this long, because some clients retry without a pause. */
    public static final long PAUSE_MILLIS = 1_000;

    private static final long TROUBLE_MILLIS = TimeUnit.MINUTES.toMillis(5);
    private static final long WARNING_PAUSE_MILLIS = 60_000;

    /** Bytes of an object. */
    record Span(String key, long position, int length) {
        long end() {
            return position + length;
        }
    }

    private record Failure(BucketException fault, long nanos) {}

    private final ArchiveSetup setup;
    private final Clock clock;
    private final AtomicLong fetchedBytes = new AtomicLong();

    // This object guards the fields below. The maps have the entry first that was used least recently.
    private final Map<Span, Part> ranges = new LinkedHashMap<>(RANGES, 1, true);
    private final Map<Span, Part> pages = new LinkedHashMap<>(PAGES, 1, true);
    private final Map<String, Failure> failedObjects = new LinkedHashMap<>();
    private final Set<String> suspects = new TreeSet<>();
    private long failures;
    private Optional<StorageException> lastFault = Optional.empty();
    private String lastFailedKey = "";
    private long firstFaultNanos;
    private long troubleNanos;
    private long warnedNanos;

    /** A range or a page. */
    private final class Part {
        final Span span;
        private byte @Nullable [] bytes;
        private @Nullable RuntimeException fault;
        volatile boolean isFetched;
        volatile boolean isPassed;
        volatile long usedNanos;

        Part(Span span) {
            this.span = span;
        }

        synchronized byte[] bytes() {
            if (fault != null) {
                throw fault;
            }
            try {
                bytes = bytes == null ? fetch(span) : bytes;
            } catch (RuntimeException failed) {
                fault = failed;
                forget(this);
                throw failed;
            }
            usedNanos = clock.nanoTime();
            isFetched = true;
            return bytes;
        }

        boolean isSpare() {
            return isFetched && (isPassed || clock.nanoTime() - usedNanos > UNUSED_NANOS);
        }
    }

    public PackCache(ArchiveSetup setup, Clock clock) {
        this.setup = setup;
        this.clock = clock;
    }

    /** How much this node has fetched from packs since its start. */
    public long fetchedBytes() {
        return fetchedBytes.get();
    }

    /** How many reads of packs have failed since the node's start. */
    public synchronized long failures() {
        return failures;
    }

    /** The last failure of a read, for five minutes, or until its object is fetched again or found whole. */
    public synchronized Optional<ArchiveTrouble> trouble(long nowMillis) {
        return recentFault()
                .map(fault -> new ArchiveTrouble(
                        BucketException.kindOf(fault),
                        ArchiveTrouble.OF_READ + fault.getMessage(),
                        nowMillis - millisSince(firstFaultNanos)));
    }

    /** Notes an object for the checks of the bucket, if its fault is one of the object itself. */
    public synchronized void suspect(String key, ArchiveTrouble.Kind kind) {
        if ((kind == ArchiveTrouble.Kind.MISSING || kind == ArchiveTrouble.Kind.DAMAGED)
                && suspects.size() < SUSPECTS) {
            suspects.add(key);
        }
    }

    /** Call it when a check has verified each byte of an object. */
    public synchronized void onWhole(String key) {
        lastFault = lastFault.filter(fault -> !key.equals(lastFailedKey));
    }

    /** The keys that were noted since the last call. */
    public synchronized List<String> takeSuspects() {
        List<String> keys = List.copyOf(suspects);
        suspects.clear();
        return keys;
    }

    private Optional<StorageException> recentFault() {
        return lastFault.filter(last -> millisSince(troubleNanos) < TROUBLE_MILLIS);
    }

    private long millisSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - nanos);
    }

    byte[] fetch(Span span) {
        byte[] bytes = setup.bucket().get(span.key(), span.position(), span.length());
        fetchedBytes.addAndGet(bytes.length);
        if (bytes.length < span.length()) {
            throw new BucketException(ArchiveTrouble.Kind.DAMAGED, span.key(), "the object ends too early", null);
        }
        onFetched(span.key());
        return bytes;
    }

    /** Only a reader can tell damage, so a fetch does not end that. */
    private synchronized void onFetched(String key) {
        if (key.equals(lastFailedKey)) {
            lastFault = lastFault.filter(fault -> BucketException.kindOf(fault) == ArchiveTrouble.Kind.DAMAGED);
        }
    }

    /** Copies from a position to the end of the page or of the target. */
    void readPage(Span span, long position, ByteBuffer target) {
        copy(page(span), position, target);
    }

    /** Like {@link #readPage}. Returns false unless the range was read ahead. */
    boolean readRange(Span span, long position, ByteBuffer target) {
        Part range;
        synchronized (this) {
            range = ranges.get(span);
        }
        if (range != null) {
            range.isPassed = copy(range, position, target);
        }
        return range != null;
    }

    synchronized boolean has(Span range) {
        return ranges.containsKey(range);
    }

    /** Returns whether it has reached the end of the part. */
    private static boolean copy(Part part, long position, ByteBuffer target) {
        int from = (int) (position - part.span.position());
        int length = Math.min(target.remaining(), part.span.length() - from);
        target.put(part.bytes(), from, length);
        return from + length == part.span.length();
    }

    private synchronized Part page(Span span) {
        Part page = pages.computeIfAbsent(span, Part::new);
        if (pages.size() > PAGES) {
            pages.remove(pages.keySet().iterator().next());
        }
        return page;
    }

    /**
     * Has a range fetched by another thread. Returns false if there is no room for it.
     *
     * @param marks a page that is fetched with it
     */
    synchronized boolean expect(Span span, Optional<Span> marks) {
        Part known = ranges.get(span);
        if (known != null) {
            known.usedNanos = clock.nanoTime();
            known.isPassed = false;
            return true;
        }
        if (recentFault(span.key()).isPresent()) {
            return false;
        }
        if (ranges.size() == RANGES) {
            Optional<Part> spare =
                    ranges.values().stream().filter(Part::isSpare).findFirst();
            if (spare.isEmpty()) {
                return false;
            }
            ranges.remove(spare.get().span);
        }
        Part range = new Part(span);
        ranges.put(span, range);
        setup.reads().execute(() -> fetchAhead(range, marks));
        return true;
    }

    private void fetchAhead(Part range, Optional<Span> marks) {
        synchronized (this) {
            if (!ranges.containsValue(range)) {
                return;
            }
        }
        try {
            range.bytes();
            marks.ifPresent(span -> page(span).bytes());
        } catch (RuntimeException ignored) {
            // A reader meets the fault itself, if it comes so far.
        }
    }

    /** The waiting ranges go too. If the bucket hangs, each would keep a thread from the readers until its deadline. */
    private synchronized void forget(Part failed) {
        pages.remove(failed.span, failed);
        ranges.values().removeIf(range -> !range.isFetched);
    }

    synchronized Optional<BucketException> recentFault(String key) {
        failedObjects.values().removeIf(failure -> millisSince(failure.nanos()) >= PAUSE_MILLIS);
        return Optional.ofNullable(failedObjects.get(key)).map(Failure::fault);
    }

    /** Drops the bytes of an object that a reader could not use, and returns the fault. */
    synchronized BucketException onFailed(String key, BucketException fault) {
        ranges.keySet().removeIf(span -> span.key().equals(key));
        pages.keySet().removeIf(span -> span.key().equals(key));
        failedObjects.put(key, new Failure(fault, clock.nanoTime()));
        failures++;
        suspect(key, BucketException.kindOf(fault));
        firstFaultNanos = recentFault().isPresent() ? firstFaultNanos : clock.nanoTime();
        lastFault = Optional.of(fault);
        lastFailedKey = key;
        troubleNanos = clock.nanoTime();
        if (failures == 1 || millisSince(warnedNanos) >= WARNING_PAUSE_MILLIS) {
            warnedNanos = troubleNanos;
            LOG.warn("cannot read from {}: {}", setup.bucket().url(), fault.getMessage());
        }
        return fault;
    }
}
