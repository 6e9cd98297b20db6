package io.cairn.snapshot.cache;

import io.cairn.fsm.page.DamagedPageException;
import io.cairn.snapshot.chain.ChainElement;
import io.cairn.snapshot.chain.SnapshotChain;
import io.cairn.snapshot.chain.StoredLocations;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.PageDecoder;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.snapshot.parity.RepairingFile;
import io.cairn.threads.VirtualThreads;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import org.agrona.CloseHelper;
import org.agrona.collections.IntArrayList;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/**
 * Maps the clean pages of an arena to their file positions and checksums. A file stays open while a page needs it, even after its snapshot is
 * deleted, so retention can ignore the cache. {@link RemovedFiles} limits the disk space that this holds.
 *
 * <p>The snapshot store's thread updates the map under this object's lock, and any thread reads it without the lock. A read that races with a page
 * move fails its checksum or finds the file closed, and is retried under the lock.
 *
 * <p>A restore keeps only the chain's page indexes, so it does no per-page work. They are expanded one extent at a time, on first use or in the
 * background, and completely before any location changes.
 */
public final class PageLocations {
    static final int EXTENT_PAGES = 512;
    static final int EXTENT_SHIFT = Integer.numberOfTrailingZeros(EXTENT_PAGES);
    static final int EXTENT_MASK = EXTENT_PAGES - 1;

    /** The number of reads under the lock before a page counts as damaged, because a device error may be transient. */
    private static final int ATTEMPTS = 2;
    private static final int EXPAND_EXTENTS = 16;
    /** A read slower than this came from the device rather than the OS page cache. Only then is a prefetch worth its system call. */
    private static final long DEVICE_READ_NS = TimeUnit.MICROSECONDS.toNanos(25);
    /** The prefetches allowed after each slow read. The number is large because successful prefetches leave no slow reads to renew the credit. */
    private static final int PREFETCHES_PER_DEVICE_READ = 1 << 16;
    private static final int PREFETCHES_REMEMBERED = 256;

    private final int pageSize;
    private final List<OpenFile> files = new ArrayList<>();
    private volatile Extent[] extents = new Extent[1];
    /** The restored chain's page indexes; empty once all extents have been expanded. */
    private volatile List<RestoredFile> restored = List.of();
    private int nextToExpand;
    private volatile Findings damage;
    private volatile boolean isDamaged;
    /** Tells whether a failed read on the calling thread makes the state unusable. */
    private volatile BooleanSupplier isFatal = () -> true;
    private boolean isClosed;
    /** How many more prefetches are allowed. Unsynchronized, because a lost update only changes the number of prefetches by one. */
    private int prefetchCredit;
    /**
     * Recently prefetched locations, hashed by page id, to skip duplicates: a put prefetches when it is submitted, queued and flushed. Races are
     * harmless.
     */
    private final long[] prefetched = new long[PREFETCHES_REMEMBERED];

    /** The page file of a snapshot that is still being written. It is opened when the first page location points into it. */
    public static final class UnpublishedFile {
        private final String snapshot;
        private final Supplier<StorageFile> opener;
        private OpenFile open;

        public UnpublishedFile(final String snapshot, final Supplier<StorageFile> opener) {
            this.snapshot = snapshot;
            this.opener = opener;
        }
    }

    private record RestoredFile(OpenFile file, StoredLocations locations) {
    }

    private static final class Extent {
        private final OpenFile[] files = new OpenFile[EXTENT_PAGES];
        /** The file position, encoding and length of each page, packed as described in {@link PageRecord}. */
        private final long[] locations = new long[EXTENT_PAGES];
        private final int[] checksums = new int[EXTENT_PAGES];

        void set(final int pageId, final OpenFile file, final long location, final int checksum) {
            locations[pageId & EXTENT_MASK] = location;
            checksums[pageId & EXTENT_MASK] = checksum;
            files[pageId & EXTENT_MASK] = file;
            file.neededBytes += PageRecord.length(location);
        }

        /** Subtracts a page from its file's usage counts. */
        void subtractUsage(final int slot) {
            if (files[slot] != null) {
                files[slot].pages--;
                files[slot].neededBytes -= PageRecord.length(locations[slot]);
            }
        }
    }

    PageLocations(final int pageSize) {
        this.pageSize = pageSize;
    }

    /** Returns the damage found since the last call, or null. Runs on the store's thread. */
    public Findings takeDamage() {
        final Findings found = damage;
        if (found != null) {
            damage = null;
        }
        return found;
    }

    boolean isDamaged() {
        return isDamaged;
    }

    synchronized void tolerateDamage(final BooleanSupplier unless) {
        isFatal = unless;
        isDamaged = false;
    }

    synchronized void addFilesTo(final List<OpenFile> list) {
        for (int i = 0; i < files.size(); i++) {
            list.add(files.get(i));
        }
    }

    /** Initializes the map with the live pages of a restored chain. Must be the first call on this object. */
    synchronized void restore(final SnapshotChain chain) {
        // No other thread can see the arena yet. Assigning the list first lets close() free the indexes if opening a later file fails.
        final List<RestoredFile> opened = new ArrayList<>();
        restored = opened;
        for (final ChainElement element : chain.elements()) {
            final RestoredFile next = new RestoredFile(open(element), element.locations());
            next.file.pages = next.locations.count();
            opened.add(next);
        }
        extents = new Extent[(chain.live().pageCount() >>> EXTENT_SHIFT) + 1];
    }

    private OpenFile open(final ChainElement element) {
        final OpenFile file = new OpenFile(element.findings().snapshot(), element.openPages(), OpenFile.Kind.PUBLISHED, element.origin());
        files.add(file);
        return file;
    }

    /** Expands the next few extents of a restored chain. Returns false if none was left. */
    boolean expandNextExtents() {
        if (restored.isEmpty()) {
            return false;
        }
        synchronized (this) {
            for (final int end = Math.min(extents.length, nextToExpand + EXPAND_EXTENTS); nextToExpand < end; nextToExpand++) {
                expand(nextToExpand);
            }
            if (nextToExpand == extents.length) {
                dropRestored();
            }
        }
        return true;
    }

    private void dropRestored() {
        restored.forEach(source -> source.locations.close());
        restored = List.of();
    }

    private void expandAll() {
        while (expandNextExtents()) {
            continue;
        }
    }

    private synchronized Extent expand(final int index) {
        if (extents[index] == null && !restored.isEmpty()) {
            final Extent extent = new Extent();
            final long first = (long)index << EXTENT_SHIFT;
            for (final RestoredFile source : restored) {
                source.locations.forEach((int)first, (int)Math.min(Integer.MAX_VALUE, first + EXTENT_PAGES),
                    (pageId, location, checksum) -> extent.set(pageId, source.file, location, checksum));
            }
            extents[index] = extent;
        }
        return extents[index];
    }

    /**
     * Points each page of a chain at the file that stores it.
     *
     * @param isMove true to skip pages that are not currently located in a published file, because they may have changed since.
     * @param onLocated called for each page once it can be read from its new location.
     */
    synchronized void attach(final SnapshotChain chain, final boolean isMove, final IntConsumer onLocated) {
        expandAll();
        for (int i = 0; i < chain.elements().size() && !isClosed; i++) {
            final ChainElement element = chain.elements().get(i);
            final OpenFile file = open(element);
            try (StoredLocations places = element.locations()) {
                places.forEach(0, Integer.MAX_VALUE, (pageId, location, checksum) -> {
                    final OpenFile before = isMove ? fileOf(pageId) : null;
                    if (!isMove || before != null && before.kind == OpenFile.Kind.PUBLISHED) {
                        setLocation(pageId, file, location, checksum);
                        onLocated.accept(pageId);
                    }
                });
            }
        }
    }

    /**
     * Points a page at the fsynced part of a snapshot that is still being written. The page stays readable even if that snapshot is never published.
     */
    synchronized void locateUnpublished(final int pageId, final UnpublishedFile file, final long location, final int checksum) {
        expandAll();
        // The file is closed whenever no page needs it.
        if (file.open == null || file.open.pages == 0 && !files.contains(file.open)) {
            PageDecoder.prepare();
            file.open = new OpenFile(file.snapshot, file.opener.get(), OpenFile.Kind.UNPUBLISHED, null);
            files.add(file.open);
        }
        setLocation(pageId, file.open, location, checksum);
    }

    synchronized OpenFile addScratch(final StorageFile file) {
        final OpenFile scratch = new OpenFile("scratch", file, OpenFile.Kind.SCRATCH, null);
        if (isClosed) {
            file.close();
        } else {
            files.add(scratch);
        }
        return scratch;
    }

    /** Points pages at their copies, which lie consecutively in {@code file} starting at {@code position}. */
    synchronized void move(final IntArrayList pageIds, final OpenFile file, final long position) {
        long next = position;
        for (int i = 0; i < pageIds.size() && !isClosed; i++) {
            final int pageId = pageIds.getInt(i);
            final int entry = PageRecord.entry(locationOf(pageId));
            setLocation(pageId, file, PageRecord.location(next, entry), checksumOf(pageId));
            next += PageRecord.length(entry);
        }
        closeUnused();
    }

    private void setLocation(final int pageId, final OpenFile file, final long location, final int checksum) {
        final Extent extent = extentFor(pageId);
        extent.subtractUsage(pageId & EXTENT_MASK);
        file.pages++;
        extent.set(pageId, file, location, checksum);
    }

    /** Drops the locations of the pages that fail the predicate, and closes the files that no page needs any more. */
    synchronized void retainIf(final IntPredicate isNeeded) {
        expandAll();
        final Extent[] all = extents;
        for (int index = 0; index < all.length; index++) {
            for (int i = 0; all[index] != null && i < EXTENT_PAGES; i++) {
                final OpenFile file = all[index].files[i];
                if (file != null && !isNeeded.test(index << EXTENT_SHIFT | i)) {
                    all[index].subtractUsage(i);
                    all[index].files[i] = null;
                }
            }
        }
        closeUnused();
    }

    synchronized void closeUnused() {
        for (int i = files.size() - 1; i >= 0; i--) {
            if (files.get(i).pages == 0 && !files.get(i).isCopyTarget) {
                CloseHelper.quietClose(files.remove(i).file);
            }
        }
    }

    synchronized void close() {
        isClosed = true;
        dropRestored();
        extents = new Extent[extents.length];
        files.forEach(file -> file.file.close());
        files.clear();
    }

    /** Reads and verifies a page at {@code address} without locking. Returns false on any failure. */
    boolean tryRead(final int pageId, final long address) {
        final long startNs = System.nanoTime();
        final boolean isRead = read(pageId, address, null);
        if (System.nanoTime() - startNs > DEVICE_READ_NS) {
            prefetchCredit = PREFETCHES_PER_DEVICE_READ;
        }
        return isRead;
    }

    /**
     * Retries under the lock after {@link #tryRead} has failed.
     *
     * @return true if the page was read, or false if it is no longer wanted.
     * @throws DamagedPageException if the page is still wanted and cannot be read.
     */
    synchronized boolean retryRead(final int pageId, final long address, final BooleanSupplier isWanted) {
        final OpenFile file = fileOf(pageId);
        final Findings findings = new Findings(file == null ? "" : file.snapshot);
        boolean isRead = false;
        for (int attempt = 0; attempt < ATTEMPTS && !isRead && isWanted.getAsBoolean(); attempt++) {
            isRead = read(pageId, address, findings);
        }
        if (!isRead && isWanted.getAsBoolean()) {
            isRead = readRepaired(file, pageId, address);
        }
        if (isRead || !isWanted.getAsBoolean()) {
            return isRead;
        }
        if (file == null) {
            throw new IllegalStateException("page " + pageId + " is neither in memory nor in a snapshot");
        }
        damage = findings;
        isDamaged |= isFatal.getAsBoolean();
        throw new DamagedPageException("page " + pageId + " in " + file.file.path() + " is damaged: " + findings.list().get(0).message());
    }

    /** Records that a spilled page cannot be read, so that the state is rebuilt from the snapshots and the log. */
    synchronized DamagedPageException onSpillDamaged(final int pageId, final String failure) {
        final Findings findings = new Findings("scratch");
        findings.add("spill file", 0, pageId, failure);
        damage = findings;
        isDamaged |= isFatal.getAsBoolean();
        return new DamagedPageException("page " + pageId + " in the spill file is damaged: " + failure + "; check the disk of the snapshots");
    }

    private boolean readRepaired(final OpenFile file, final int pageId, final long address) {
        final long location = locationOf(pageId);
        if (file == null || file.origin == null || !PageRecord.isValid(location, pageSize)) {
            return false;
        }
        final RepairingFile repairing = file.origin.afterFailure(file.file);
        final UnsafeBuffer record = new UnsafeBuffer(new byte[PageRecord.length(location)]);
        try {
            repairing.read(PageRecord.position(location), record, 0, record.capacity());
        } catch (final StorageException ex) {
            // The caller reports the first failure, and the store then tells damage from a transient error.
            return false;
        } finally {
            repairing.closeParity();
        }
        new UnsafeBuffer(address, record.capacity()).putBytes(0, record.byteArray());
        return PageDecoder.read(pageId, location, checksumOf(pageId), address, address, pageSize, null);
    }

    /** Returns a published snapshot's page file if it is open, or else null. It stays this object's to close. */
    public synchronized StorageFile pageFileOf(final String snapshot) {
        return files.stream().filter(file -> file.origin != null && file.snapshot.equals(snapshot)).map(file -> file.file).findAny().orElse(null);
    }

    /** Opens a snapshot's page file again, because a repaired copy has taken its name. That frees the space of the damaged one. */
    public synchronized void reopen(final String snapshot) {
        for (final OpenFile file : files) {
            if (file.origin != null && file.snapshot.equals(snapshot)) {
                final StorageFile damaged = file.file;
                file.file = file.origin.io().open(file.origin.dir().resolve(PageFile.FILE_NAME), OpenMode.READ);
                CloseHelper.quietClose(damaged);
            }
        }
    }

    void prefetch(final int pageId) {
        // Until a restored chain is expanded, a lookup enters the monitor, where a virtual thread could lose its carrier.
        final boolean isCheap = restored.isEmpty() || !VirtualThreads.isCurrent();
        final Extent extent = prefetchCredit > 0 && isCheap ? extentOf(pageId) : null;
        final OpenFile file = extent == null ? null : extent.files[pageId & EXTENT_MASK];
        if (file == null) {
            return;
        }
        final long location = extent.locations[pageId & EXTENT_MASK];
        if (prefetched[pageId % PREFETCHES_REMEMBERED] != location) {
            prefetched[pageId % PREFETCHES_REMEMBERED] = location;
            prefetchCredit--;
            file.file.prefetch(PageRecord.position(location), PageRecord.length(location));
        }
    }

    private boolean read(final int pageId, final long address, final Findings findings) {
        final Extent extent = extentOf(pageId);
        final OpenFile file = extent == null ? null : extent.files[pageId & EXTENT_MASK];
        if (file == null) {
            return false;
        }
        final long location = extent.locations[pageId & EXTENT_MASK];
        final String failure = PageRecord.isValid(location, pageSize) ? readRecord(file.file, location, address) :
            "its entry names an unknown encoding or an impossible length";
        if (failure != null && findings != null) {
            findings.add(PageFile.FILE_NAME, PageRecord.position(location), pageId, failure);
        }
        return failure == null && PageDecoder.read(pageId, location, extent.checksums[pageId & EXTENT_MASK], address, address, pageSize, findings);
    }

    /** Reads a page's stored bytes to {@code address}. Returns an error message, or null on success. */
    String readRecord(final StorageFile file, final long location, final long address) {
        final long position = PageRecord.position(location);
        final int length = PageRecord.length(location);
        final ByteBuffer buffer = FrameBuffer.wrap(address, length);
        try {
            return file.read(position, buffer) == length ? null : "the file ends before the page";
        } catch (final StorageException ex) {
            return ex.getMessage();
        }
    }

    OpenFile fileOf(final int pageId) {
        final Extent extent = extentOf(pageId);
        return extent == null ? null : extent.files[pageId & EXTENT_MASK];
    }

    long locationOf(final int pageId) {
        final Extent extent = extentOf(pageId);
        return extent == null ? 0 : extent.locations[pageId & EXTENT_MASK];
    }

    int checksumOf(final int pageId) {
        final Extent extent = extentOf(pageId);
        return extent == null ? 0 : extent.checksums[pageId & EXTENT_MASK];
    }

    private Extent extentOf(final int pageId) {
        final Extent[] all = extents;
        final int index = pageId >>> EXTENT_SHIFT;
        if (index >= all.length) {
            return null;
        }
        final Extent extent = all[index];
        return extent != null ? extent : expand(index);
    }

    private Extent extentFor(final int pageId) {
        final int index = pageId >>> EXTENT_SHIFT;
        if (index >= extents.length) {
            extents = Arrays.copyOf(extents, Math.max(index + 1, 2 * extents.length));
        }
        if (extents[index] == null) {
            extents[index] = new Extent();
        }
        return extents[index];
    }
}
