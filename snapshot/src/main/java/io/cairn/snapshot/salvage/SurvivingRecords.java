package io.cairn.snapshot.salvage;

import io.cairn.fsm.page.PageDescriptor;
import io.cairn.snapshot.format.Checksums;
import io.cairn.snapshot.format.PageDecoder;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.snapshot.format.StoredFile;
import org.agrona.collections.IntArrayList;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;
import java.util.BitSet;

/**
 * The records of one page file that can be located and verified. Lost entries of the page index are derived from the records, and count only if
 * all checksums then combine to the one in the manifest. Not thread-safe.
 */
final class SurvivingRecords {
    /** The pages that are known to be live in this snapshot. */
    final BitSet live;

    private final PageHeader header;
    private final DamagedFile file;
    private final UnsafeBuffer bytes;
    private final UnsafeBuffer page;
    /** The pages that this file may store. Older files have no current version of those. */
    private final BitSet claimed;
    /** By rank; the location is 0 if it is unknown. */
    private final long[] locations;
    private final int[] checksums;
    private int[] pageIds;
    /** The ranks that have failed. Each further attempt would read a whole column of the parity. */
    private final BitSet lost = new BitSet();

    /** The buffers are those of a {@link RecordScanner}. */
    SurvivingRecords(
        final DamagedFile file, final PageHeader header, final StoredFile stated, final IndexRemains index, final UnsafeBuffer bytes,
        final UnsafeBuffer page) {
        this.file = file;
        this.header = header;
        this.bytes = bytes;
        this.page = page;
        locations = new long[header.storedPages()];
        checksums = new int[locations.length];
        live = index.live();
        final BitSet stored = index.stored();
        pageIds = stored == null ? null : stored.stream().toArray();
        if (!header.isDense()) {
            for (int rank = 0; pageIds != null && rank < pageIds.length; rank++) {
                locate(rank, PageFile.position(pageIds[rank], header.pageSize()), index);
            }
        } else if (!locateAll(index, stated)) {
            locateEnds(index, stated);
        }
        claimed = stored == null ? readIds() : stored;
        Arrays.stream(pageIds).forEach(live::set);
    }

    private int locate(final int rank, final long position, final IndexRemains index) {
        locations[rank] = index.hasEntry(rank) ? PageRecord.location(position, index.entry(rank)) : 0;
        checksums[rank] = index.checksum(rank);
        return PageRecord.length(locations[rank]);
    }

    private boolean locateAll(final IndexRemains index, final StoredFile stated) {
        final RecordScanner scanner = new RecordScanner(header, bytes, page);
        long position = PageFile.HEADER_LENGTH;
        int folded = Checksums.fold(0, PageFile.headerChecksum(header));
        for (int rank = 0; rank < locations.length; rank++) {
            if (locate(rank, position, index) == 0) {
                bytes.setMemory(0, bytes.capacity(), (byte)0);
                file.read(position, bytes, (int)Math.max(0, Math.min(2L * header.pageSize(), stated.lengthBytes() - position)));
                final int entry = scanner.entry();
                if (entry == 0) {
                    return false;
                }
                locations[rank] = PageRecord.location(position, entry);
                checksums[rank] = Checksums.of(bytes, 0, PageRecord.length(entry));
            }
            position += PageRecord.length(locations[rank]);
            folded = Checksums.fold(folded, checksums[rank]);
        }
        return position == stated.lengthBytes() && folded == stated.checksum();
    }

    /** Locates the records before the first lost entry, and those after the last. */
    private void locateEnds(final IndexRemains index, final StoredFile stated) {
        Arrays.fill(locations, 0);
        long position = PageFile.HEADER_LENGTH;
        for (int rank = 0; rank < locations.length && index.hasEntry(rank); rank++) {
            position += locate(rank, position, index);
        }
        position = stated.lengthBytes();
        for (int rank = locations.length - 1; rank >= 0 && index.hasEntry(rank); rank--) {
            position -= PageRecord.length(index.entry(rank));
            locate(rank, position, index);
        }
    }

    /** Takes the ids from the records, and drops the unreadable ones. Any id between their neighbours may be theirs. */
    private BitSet readIds() {
        final BitSet possible = new BitSet();
        final IntArrayList ids = new IntArrayList();
        boolean isAfterGap = false;
        for (int rank = 0; rank < locations.length; rank++) {
            final boolean isRead = load(rank);
            if (isRead) {
                final int id = PageDescriptor.pageId(page.addressOffset());
                possible.set(isAfterGap ? possible.length() : id, id + 1);
                locations[ids.size()] = locations[rank];
                checksums[ids.size()] = checksums[rank];
                ids.addInt(id);
            }
            isAfterGap = !isRead;
        }
        possible.set(possible.length(), header.pageCount(), isAfterGap);
        pageIds = ids.toIntArray();
        return possible;
    }

    boolean claims(final int pageId) {
        return claimed.get(pageId);
    }

    /** Returns a page, or null if it is lost. */
    byte[] read(final int pageId) {
        final int rank = Arrays.binarySearch(pageIds, pageId);
        if (rank < 0 || lost.get(rank)) {
            return null;
        }
        if (!load(rank) || PageDescriptor.pageId(page.addressOffset()) != pageId) {
            lost.set(rank);
            return null;
        }
        final byte[] content = new byte[header.pageSize()];
        page.getBytes(0, content);
        return content;
    }

    private boolean load(final int rank) {
        final long location = locations[rank];
        if (!PageRecord.isValid(location, header.pageSize())) {
            return false;
        }
        final int length = PageRecord.length(location);
        file.read(PageRecord.position(location), bytes, length);
        return Checksums.of(bytes, 0, length) == checksums[rank] &&
            PageDecoder.decode(PageRecord.encoding(location), bytes.addressOffset(), length, page.addressOffset(), header.pageSize());
    }
}
