package io.cairn.snapshot;

import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.SnapshotLayout;

import java.util.List;
import java.util.Optional;

/**
 * Describes a published snapshot: the last included index and term, the cluster configuration at that index, the page version, and every file with
 * its length and checksum. Immutable. It is stored as readable text with its own checksum (see {@link io.cairn.snapshot.catalog.ManifestText}).
 */
public final class SnapshotManifest {
    /** The newest snapshot format that this program reads and writes; see {@link #formatVersion()}. */
    public static final int FORMAT_VERSION = SnapshotLayout.FORMAT_VERSION;
    /** The manifest's file name within a snapshot directory. */
    public static final String FILE_NAME = SnapshotLayout.MANIFEST_NAME;

    private final long timestampMs;
    private final int walChain;
    private final long clusterId;
    private final String machineName;
    private final int machineVersion;
    private final byte[] configuration;
    private final PageImage pages;
    private final SnapshotBase base;
    private final SnapshotBase replaced;
    private final String oldest;
    private final long liveRecordBytes;
    private final List<SnapshotFile> files;
    private final SnapshotLayout layout;

    SnapshotManifest(final Builder builder) {
        timestampMs = builder.timestampMs;
        walChain = builder.walChain;
        clusterId = builder.clusterId;
        machineName = builder.machineName;
        machineVersion = builder.machineVersion;
        configuration = builder.configuration.clone();
        pages = builder.pages;
        base = builder.base;
        replaced = builder.replaced;
        oldest = builder.oldest;
        liveRecordBytes = builder.liveRecordBytes;
        files = List.copyOf(builder.files);
        final String name = SnapshotNames.of(builder.index, builder.term, builder.createdMs);
        layout = new SnapshotLayout(name, builder.header(), files.stream().map(SnapshotFile::stored).toList());
    }

    /** Returns the directory name, {@code <index>-<term>-<created>}. The numbers are zero-padded decimals, so names sort by index. */
    public String name() {
        return layout.name();
    }

    /** Returns the snapshot's format, from 1 to {@link #FORMAT_VERSION}. Snapshot format 1 can hold only pages of page format 1. */
    public int formatVersion() {
        return layout.header().version();
    }

    /** Returns the index of the last included log entry, which is at least 1. */
    public long index() {
        return layout.header().index();
    }

    /** Returns the term of the last included log entry. */
    public long term() {
        return layout.header().term();
    }

    /** Returns the timestamp of the last included log entry. Later entries never have a lower one. */
    public long timestampMs() {
        return timestampMs;
    }

    /** Returns the wall-clock time at which the snapshot was started, in epoch milliseconds. It distinguishes snapshots of the same index. */
    public long createdMs() {
        return layout.header().createdMs();
    }

    /** Returns the log's chained CRC32C at {@link #index()}, which shows whether a log continues this snapshot. */
    public int walChain() {
        return walChain;
    }

    /** Returns the id of the cluster or single node that the state belongs to. */
    public long clusterId() {
        return clusterId;
    }

    /** Returns the name of the state machine that produced the state. */
    public String machineName() {
        return machineName;
    }

    /** Returns the version of the state machine's data. */
    public int machineVersion() {
        return machineVersion;
    }

    /** Returns a copy of the cluster configuration as of {@link #index()}, in the engine's encoding. */
    public byte[] configuration() {
        return configuration.clone();
    }

    /** Returns the root, epoch and page counts of the stored state; never null. */
    public PageImage pages() {
        return pages;
    }

    /** Returns the base of an incremental snapshot, or empty for a full snapshot. */
    public Optional<SnapshotBase> base() {
        return Optional.ofNullable(base);
    }

    /**
     * Returns the snapshot whose chain was merged into this one, or null. Both hold the same pages, so its dependants may use this one as their base.
     *
     * @hidden
     */
    public SnapshotBase replaced() {
        return replaced;
    }

    /**
     * Returns the name of the oldest snapshot needed to restore this one. Returns null for a full snapshot, and before format 3, whose chains always
     * end at a full snapshot.
     */
    public String oldest() {
        return oldest;
    }

    /** Returns the compressed size of the live pages in all files of the chain. */
    public long liveStoredBytes() {
        return layout.header().hasRecords() ? liveRecordBytes : liveBytes();
    }

    /** Returns the uncompressed size of the live pages, wherever in the chain they are stored. */
    public long liveBytes() {
        return (long)pages.livePages() * pages.pageSize();
    }

    /** Returns true if some live pages are stored in older snapshots. */
    public boolean isIncremental() {
        return base != null;
    }

    /** Returns the snapshot's files in manifest order, excluding the manifest itself. */
    public List<SnapshotFile> files() {
        return files;
    }

    /** Returns the total length of this snapshot's files, including sparse holes but excluding the manifest and any base. */
    public long lengthBytes() {
        return lengthBytes("");
    }

    /**
     * Returns the disk space that the snapshot uses: {@link #lengthBytes} minus the sparse holes that a full snapshot of format 1 has for free pages.
     */
    public long storedBytes() {
        final long holes = layout.header().isDense() ? 0 :
            PageFile.lengthBytes(layout.header()) - PageFile.position(pages.storedPages(), pages.pageSize());
        return lengthBytes() - holes;
    }

    /**
     * Returns the size of the page records and state machine files, excluding headers and indexes.
     *
     * @hidden
     */
    public long contentBytes() {
        final long pageBytes = layout.header().hasRecords() ? lengthBytes(PageFile.FILE_NAME) - PageFile.HEADER_LENGTH :
            (long)pages.storedPages() * pages.pageSize();
        return Math.max(0, pageBytes) + machineBytes();
    }

    /**
     * @hidden
     */
    public long machineBytes() {
        return lengthBytes(MachineFiles.DIRECTORY + '/');
    }

    private long lengthBytes(final String prefix) {
        long sum = 0;
        for (final SnapshotFile file : files) {
            sum += file.name().startsWith(prefix) ? file.lengthBytes() : 0;
        }
        return sum;
    }

    /**
     * Returns the header and file list that the files on disk must match.
     *
     * @hidden
     */
    public SnapshotLayout layout() {
        return layout;
    }

    @Override
    public String toString() {
        return name() + (base == null ? " full" : " on " + base.name());
    }

    /**
     * Identifies the version of the state that a snapshot holds.
     *
     * @param epoch the epoch of the frozen root.
     * @param catalogRoot the page id of the table catalog's root.
     * @param pageSize the page size in bytes.
     * @param pageCount the exclusive upper bound of the page ids.
     * @param livePages the number of pages reachable from the root.
     * @param storedPages the number of pages in this snapshot's own file, which equals {@code livePages} in a full snapshot.
     */
    public record PageImage(long epoch, int catalogRoot, int pageSize, int pageCount, int livePages, int storedPages) {
    }

    /**
     * Identifies the base of an incremental snapshot.
     *
     * @param name the base's directory name.
     * @param epoch the base's epoch. The incremental snapshot stores the pages of later epochs.
     * @param manifestChecksum the checksum of the base's manifest, which distinguishes snapshots that have the same name but different content.
     */
    public record SnapshotBase(String name, long epoch, int manifestChecksum) {
    }

    /**
     * Collects the values of a manifest while its snapshot is written or its text is parsed.
     *
     * @hidden
     */
    public static final class Builder {
        public int formatVersion = FORMAT_VERSION;
        public long index;
        public long term;
        public long timestampMs;
        public long createdMs;
        public int walChain;
        public long clusterId;
        public String machineName = "";
        public int machineVersion;
        public byte[] configuration = new byte[0];
        public PageImage pages;
        public SnapshotBase base;
        public SnapshotBase replaced;
        public String oldest;
        public long liveRecordBytes;
        public List<SnapshotFile> files = List.of();

        /** Returns the header of the page files. The page image and the base must be set first. */
        public PageHeader header() {
            return new PageHeader(
                formatVersion, index, term, createdMs, pages.epoch(), pages.catalogRoot(), pages.pageSize(), pages.pageCount(), pages.livePages(),
                pages.storedPages(), base != null, base == null ? -1 : base.epoch());
        }

        public SnapshotManifest build() {
            return new SnapshotManifest(this);
        }
    }
}
