package io.cairn.snapshot;

import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.SnapshotLayout;

import java.util.List;
import java.util.Optional;

/**
 * What a published snapshot is: the last included index and term, the configuration at that index, the version of the pages, and every file with
 * its length and checksum. Immutable. Stored as text (see {@link ManifestText}) that a person can read and that carries its own checksum.
 */
public final class SnapshotManifest {
    /** The newest snapshot format that this program reads and writes; see {@link #formatVersion()}. */
    public static final int FORMAT_VERSION = SnapshotLayout.FORMAT_VERSION;
    /** Name of the manifest in a snapshot's directory. */
    public static final String FILE_NAME = SnapshotLayout.MANIFEST_NAME;

    private final int formatVersion;
    private final long index;
    private final long term;
    private final long timestampMs;
    private final long createdMs;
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
        formatVersion = builder.formatVersion;
        index = builder.index;
        term = builder.term;
        timestampMs = builder.timestampMs;
        createdMs = builder.createdMs;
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
        layout = new SnapshotLayout(SnapshotNames.of(index, term, createdMs), builder.header(), files.stream().map(SnapshotFile::stored).toList());
    }

    /**
     * Directory name: {@code <index>-<term>-<created>}, each in decimal with leading zeros so that names sort by index.
     *
     * @return the name.
     */
    public String name() {
        return layout.name();
    }

    /**
     * The format of this snapshot. Format 1 holds only pages of format 1.
     *
     * @return 1 to {@link #FORMAT_VERSION}.
     */
    public int formatVersion() {
        return formatVersion;
    }

    /**
     * Last included index.
     *
     * @return ≥ 1.
     */
    public long index() {
        return index;
    }

    /**
     * Term of the last included entry.
     *
     * @return ≥ 0.
     */
    public long term() {
        return term;
    }

    /**
     * Log time of the last included entry: the next entry's is not below it.
     *
     * @return ms.
     */
    public long timestampMs() {
        return timestampMs;
    }

    /**
     * Wall clock when the snapshot was begun; makes the name unique where one index was snapshotted twice.
     *
     * @return ms since 1970.
     */
    public long createdMs() {
        return createdMs;
    }

    /**
     * The log's chain value at {@link #index()}: proves that a log belongs to this snapshot.
     *
     * @return CRC32C chain.
     */
    public int walChain() {
        return walChain;
    }

    /**
     * Which cluster (or single node) this is a state of.
     *
     * @return the id.
     */
    public long clusterId() {
        return clusterId;
    }

    /**
     * Name of the state machine that made the state.
     *
     * @return letters, digits, {@code . _ -}.
     */
    public String machineName() {
        return machineName;
    }

    /**
     * Version of that machine's state.
     *
     * @return the version.
     */
    public int machineVersion() {
        return machineVersion;
    }

    /**
     * Membership and configuration as of {@link #index()}, as bytes of the engine.
     *
     * @return a copy.
     */
    public byte[] configuration() {
        return configuration.clone();
    }

    /**
     * The pages this state consists of.
     *
     * @return never null.
     */
    public PageImage pages() {
        return pages;
    }

    /**
     * What an incremental snapshot is relative to.
     *
     * @return empty for a full one.
     */
    public Optional<SnapshotBase> base() {
        return Optional.ofNullable(base);
    }

    /** The snapshot whose chain was merged into this one, or null. It has the same pages, so what was built on it may use this one as its base. */
    SnapshotBase replaced() {
        return replaced;
    }

    /**
     * Where the chain ends. Nothing older is needed to restore this snapshot.
     *
     * @return the name of a directory; null if this is a full snapshot, or if the chain goes down to a full one as before format 3.
     */
    public String oldest() {
        return oldest;
    }

    /**
     * The size of the state as it is stored, after compression.
     *
     * @return bytes that the live pages take in the files of the chain.
     */
    public long liveStoredBytes() {
        return layout.header().hasRecords() ? liveRecordBytes : liveBytes();
    }

    /**
     * The size of the state in memory.
     *
     * @return bytes of the live pages, wherever in the chain they are stored.
     */
    public long liveBytes() {
        return (long)pages.livePages() * pages.pageSize();
    }

    /**
     * True if some live pages are stored in older snapshots.
     *
     * @return true if incremental.
     */
    public boolean isIncremental() {
        return base != null;
    }

    /**
     * All files but the manifest.
     *
     * @return in the order of the manifest.
     */
    public List<SnapshotFile> files() {
        return files;
    }

    /**
     * Sum of the files' lengths (holes included), without the manifest and without the base.
     *
     * @return bytes.
     */
    public long lengthBytes() {
        long sum = 0;
        for (final SnapshotFile file : files) {
            sum += file.lengthBytes();
        }
        return sum;
    }

    /**
     * What the snapshot takes on disk: as {@link #lengthBytes}, without the holes that a full one of format 1 has where pages are free.
     *
     * @return bytes.
     */
    public long storedBytes() {
        final long holes = layout.header().isDense() ? 0 :
            PageFile.lengthBytes(layout.header()) - PageFile.position(pages.storedPages(), pages.pageSize());
        return lengthBytes() - holes;
    }

    /** Bytes of page records and machine files, without headers and indexes. */
    long contentBytes() {
        final long pageBytes = layout.header().hasRecords() ? lengthBytes(PageFile.FILE_NAME) - PageFile.HEADER_LENGTH :
            (long)pages.storedPages() * pages.pageSize();
        return Math.max(0, pageBytes) + machineBytes();
    }

    long machineBytes() {
        return lengthBytes(MachineFiles.DIRECTORY + '/');
    }

    private long lengthBytes(final String prefix) {
        long sum = 0;
        for (final SnapshotFile file : files) {
            sum += file.name().startsWith(prefix) ? file.lengthBytes() : 0;
        }
        return sum;
    }

    /** What the files must be. */
    SnapshotLayout layout() {
        return layout;
    }

    @Override
    public String toString() {
        return name() + (base == null ? " full" : " on " + base.name());
    }

    /**
     * The version of the pages in a snapshot.
     *
     * @param epoch       epoch of the frozen root.
     * @param catalogRoot page id of the catalog's root.
     * @param pageSize    bytes.
     * @param pageCount   page ids are below this.
     * @param livePages   pages reachable from the root.
     * @param storedPages pages in this snapshot's own file: all live ones when full.
     */
    public record PageImage(long epoch, int catalogRoot, int pageSize, int pageCount, int livePages, int storedPages) {
    }

    /**
     * What an incremental snapshot is relative to.
     *
     * @param name             directory name of the base.
     * @param epoch            the base's epoch: pages of a newer one are stored.
     * @param manifestChecksum the checksum in the base's manifest: the same name with other content is another snapshot.
     */
    public record SnapshotBase(String name, long epoch, int manifestChecksum) {
    }

    /** Collects a manifest's values. */
    static final class Builder {
        int formatVersion = FORMAT_VERSION;
        long index;
        long term;
        long timestampMs;
        long createdMs;
        int walChain;
        long clusterId;
        String machineName = "";
        int machineVersion;
        byte[] configuration = new byte[0];
        PageImage pages;
        SnapshotBase base;
        SnapshotBase replaced;
        String oldest;
        long liveRecordBytes;
        List<SnapshotFile> files = List.of();

        /** What the page files begin with; pages and base must be known. */
        PageHeader header() {
            return new PageHeader(
                formatVersion, index, term, createdMs, pages.epoch(), pages.catalogRoot(), pages.pageSize(), pages.pageCount(), pages.livePages(),
                pages.storedPages(), base != null, base == null ? -1 : base.epoch());
        }

        SnapshotManifest build() {
            return new SnapshotManifest(this);
        }
    }
}
