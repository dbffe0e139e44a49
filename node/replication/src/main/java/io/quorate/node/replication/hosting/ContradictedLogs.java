/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.hosting;

import io.quorate.logstore.StorageException;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import io.quorate.logstore.io.DurableFile;
import io.quorate.node.api.Breaks;
import io.quorate.raft.RaftCore;
import io.quorate.raft.log.EntryId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * Remembers the logs that are copied anew, because a restore or a recovery has gone on without their committed entries.
 * The replica stays the same member with an empty log. Three rules make that safe, also across a crash:
 *
 * <ul>
 *   <li>The new log begins in a later term than the old one ended in. So the member votes in no term twice, and no
 *       leader remembers its acknowledgements.
 *   <li>The member does not campaign until its log has reached the break. Before that, the log may name voters that the
 *       group has long replaced, or this member as the only one.
 *   <li>The member votes only for a log that has reached the break. An older copy may lack records that this member has
 *       acknowledged, and its empty log could not tell.
 * </ul>
 *
 * <p>Each such log has a file in the directory {@code contradicted}:
 *
 * <pre>
 *   GROUP-TERM.old   the old log is still to be set aside
 *   GROUP-TERM.new   the new log exists, and has that term
 * </pre>
 *
 * <p>The file is empty, unless a repair has found the other history before the latest break. It then has that history's term in
 * decimal digits, a space, and the CRC-32C of those digits in eight hexadecimal ones. Logs from that earlier break on get the member's
 * vote, because there may be no leader without it. A damaged file counts as empty, which allows the fewest votes.
 *
 * <p>Changes block; one call at a time for each group.
 */
public final class ContradictedLogs {
    private static final String DIRECTORY = "contradicted";
    private static final int BYTES_MAX = 27;
    private static final Pattern CONTENTS = Pattern.compile("([0-9]{1,18}) [0-9a-f]{8}");
    private static final Pattern NAME = Pattern.compile("([0-9]{1,18})-([0-9]{1,18})\\.(old|new)");

    /**
     * @param term the term in which the new log begins
     * @param otherTerm a term of the history that has gone on without the old log
     */
    record Mark(long term, long otherTerm, boolean isReplaced) {
        ByteBuffer contents() {
            return StandardCharsets.US_ASCII.encode(otherTerm == term ? "" : withChecksum(Long.toString(otherTerm)));
        }
    }

    private final Disk disk;
    private final Path directory;
    private final Map<Long, Mark> marks = Collections.synchronizedMap(new TreeMap<>());

    /** @throws StorageException if the disk fails */
    public ContradictedLogs(Disk disk, Path dataDirectory) {
        this.disk = disk;
        this.directory = dataDirectory.resolve(DIRECTORY);
        try {
            for (String name : disk.list(directory)) {
                Matcher parts = NAME.matcher(name);
                if (parts.matches()) {
                    long term = Long.parseLong(parts.group(2));
                    long otherTerm = readTerm(directory.resolve(name)).orElse(term);
                    marks.put(
                            Long.parseLong(parts.group(1)),
                            new Mark(term, otherTerm, parts.group(3).equals("new")));
                }
            }
        } catch (IOException e) {
            throw StorageException.of(directory, "cannot be listed", e);
        }
    }

    private OptionalLong readTerm(Path path) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES_MAX);
        try (DiskFile file = disk.open(path)) {
            file.read(bytes, 0);
        }
        Matcher parts = CONTENTS.matcher(StandardCharsets.US_ASCII.decode(bytes.flip()));
        return parts.matches() && parts.group().equals(withChecksum(parts.group(1)))
                ? OptionalLong.of(Long.parseLong(parts.group(1)))
                : OptionalLong.empty();
    }

    private static String withChecksum(String digits) {
        CRC32C crc = new CRC32C();
        crc.update(digits.getBytes(StandardCharsets.US_ASCII));
        return digits + " " + HexFormat.of().toHexDigits((int) crc.getValue());
    }

    /**
     * Durably decides that a closed log is set aside when it is opened next.
     *
     * @param term the last term of its replica
     * @param otherTerm the term in which its replica has met the other history; 0 if that is not known
     * @throws StorageException if the disk fails or is full
     */
    void add(long groupId, long term, long otherTerm) {
        boolean isOfEarlierBreak = otherTerm > 0 && Breaks.lieBetween(otherTerm, term);
        put(groupId, new Mark(term + 1, isOfEarlierBreak ? otherTerm : term + 1, false));
    }

    /** Whether the group's log is copied anew. Does not block. */
    public boolean has(long groupId) {
        return marks.containsKey(groupId);
    }

    /** Whether the group's log, which ends in this entry, may lack entries that its member has acknowledged. Does not block. */
    public boolean awaitsBreak(long groupId, EntryId last) {
        return find(groupId)
                .filter(mark -> last.term() < Breaks.firstNotBefore(mark.term()))
                .isPresent();
    }

    /** Keeps the core of a log that is copied anew from campaigning or voting too early. Does not block. */
    RaftCore restrain(long groupId, RaftCore core) {
        find(groupId).ifPresent(mark -> {
            core.campaignOnlyWithEntryOf(Breaks.firstNotBefore(mark.term()));
            core.voteOnlyForEntryOf(Breaks.firstNotBefore(mark.otherTerm()));
        });
        return core;
    }

    Optional<Mark> find(long groupId) {
        return Optional.ofNullable(marks.get(groupId));
    }

    void onReplaced(long groupId, Mark mark) {
        put(groupId, new Mark(mark.term(), mark.otherTerm(), true));
    }

    /** Forgets a log that has reached the break. */
    void onOpened(long groupId, EntryId last) {
        if (!awaitsBreak(groupId, last)) {
            forget(groupId);
        }
    }

    /** Durably lets the log stay as it is. */
    public void forget(long groupId) {
        find(groupId).map(mark -> path(groupId, mark)).ifPresent(path -> {
            try {
                disk.delete(path);
                marks.remove(groupId);
                disk.forceDirectory(directory);
            } catch (IOException e) {
                throw StorageException.of(path, "cannot be removed", e);
            }
        });
    }

    private void put(long groupId, Mark mark) {
        Path path = path(groupId, mark);
        Optional<Mark> before = find(groupId);
        try {
            if (before.isPresent()) {
                if (!before.get().contents().equals(mark.contents())) {
                    DurableFile.replace(disk, path(groupId, before.get()), mark.contents());
                }
                disk.rename(path(groupId, before.get()), path);
            } else {
                disk.createDirectories(directory);
                if (mark.contents().hasRemaining()) {
                    DurableFile.replace(disk, path, mark.contents());
                } else {
                    // A full disk may still have room for an empty file.
                    disk.create(path).close();
                }
            }
            marks.put(groupId, mark);
            disk.forceDirectory(directory);
        } catch (IOException e) {
            throw StorageException.of(path, "cannot be written", e);
        }
    }

    /** A failed change may have left a name that a crash would undo. */
    void force() {
        try {
            disk.forceDirectory(directory);
        } catch (IOException e) {
            throw StorageException.of(directory, "cannot be forced", e);
        }
    }

    private Path path(long groupId, Mark mark) {
        return directory.resolve(groupId + "-" + mark.term() + (mark.isReplaced() ? ".new" : ".old"));
    }
}
