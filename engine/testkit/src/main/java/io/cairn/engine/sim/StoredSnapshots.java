package io.cairn.engine.sim;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.wal.io.SimulatedStorageIo;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Parses the snapshots on a simulated disk. It resolves chains independently of the production catalog, so that a bug there cannot mislead the
 * checks. It verifies no checksums, and skips anything too damaged to parse. Single-threaded.
 */
final class StoredSnapshots {
    private static final int INDEX_BLOCK_BYTES = 4_096;
    private static final int INDEX_PAYLOAD_BYTES = 4_088;
    private static final Pattern NUMBER = Pattern.compile("\\d{1,8}");

    private final SimulatedStorageIo disk;
    private final Set<Path> files;
    private final TreeMap<String, Element> elements = new TreeMap<>();

    /** A published snapshot directory, with its manifest as key-value pairs. */
    record Element(String name, Path dir, Map<String, String> manifest) {
        long index() {
            return SnapshotNames.index(name);
        }

        boolean isIncremental() {
            return manifest.containsKey("base");
        }

        private int number(final String key) {
            final String text = manifest.getOrDefault(key, "");
            return NUMBER.matcher(text).matches() ? Integer.parseInt(text) : 0;
        }
    }

    /** The location, encoding and checksum of one page in a snapshot's page file. */
    record StoredPage(int position, int length, int encoding, int checksum) {
    }

    StoredSnapshots(final SimulatedStorageIo disk, final Path dir) {
        this.disk = disk;
        files = Set.copyOf(disk.files());
        for (final Path file : files) {
            final Path own = file.getParent();
            if (file.endsWith(SnapshotManifest.FILE_NAME) && dir.equals(own.getParent()) && SnapshotNames.isSnapshot(own.getFileName().toString())) {
                final Map<String, String> manifest = new HashMap<>();
                Rows.text(disk.bytesOf(file)).lines().filter(line -> line.contains("="))
                    .forEach(line -> manifest.put(line.substring(0, line.indexOf('=')), line.substring(line.indexOf('=') + 1)));
                elements.put(own.getFileName().toString(), new Element(own.getFileName().toString(), own, manifest));
            }
        }
    }

    /** Returns all snapshot directories, oldest first. */
    List<Element> all() {
        return List.copyOf(elements.values());
    }

    /** Returns the newest complete snapshot chain, newest element first; empty if there is none. */
    List<Element> newestChain() {
        return newestChainWithout(List.of());
    }

    /** Returns the newest complete snapshot chain that contains none of the excluded directories; empty if there is none. */
    List<Element> newestChainWithout(final List<Element> excluded) {
        return elements.descendingMap().values().stream().map(this::chain)
            .filter(chain -> !chain.isEmpty() && Collections.disjoint(chain, excluded)).findFirst().orElse(List.of());
    }

    private List<Element> chain(final Element top) {
        final List<Element> chain = new ArrayList<>(List.of(top));
        Element element = top;
        while (element.isIncremental() && !element.name().equals(top.manifest().get("oldest"))) {
            element = elements.get(element.manifest().get("base"));
            if (element == null || chain.size() > elements.size()) {
                return List.of();
            }
            chain.add(element);
        }
        return chain;
    }

    /** Returns the pages stored in a snapshot directory, in the order of its page file. */
    List<StoredPage> pages(final Element element) {
        final List<StoredPage> pages = new ArrayList<>();
        final ByteBuffer index = ByteBuffer.wrap(disk.bytesOf(element.dir().resolve(PageIndex.FILE_NAME))).order(ByteOrder.LITTLE_ENDIAN);
        final Path pageFile = element.dir().resolve(PageFile.FILE_NAME);
        final long fileLength = files.contains(pageFile) ? disk.sizeOf(pageFile) : 0;
        final boolean hasEntries = element.manifest().containsKey("live-stored-bytes");
        final int stride = hasEntries ? Long.BYTES : Integer.BYTES;
        final int bitmapBytes = (element.number("page-count") + Long.SIZE - 1) / Long.SIZE * Long.BYTES;
        final int first = PageHeader.LENGTH + (element.isIncremental() ? 2 : 1) * bitmapBytes;
        final int count = element.number("stored-pages");
        final int rawEntry = PageRecord.entry(PageRecord.RAW, element.number("page-size"));
        int position = PageFile.HEADER_LENGTH;
        for (int rank = 0; rank < count; rank++) {
            final int at = first + rank * stride;
            final int entry = hasEntries ? indexWord(index, at + Integer.BYTES) : rawEntry;
            final int length = PageRecord.length(entry);
            if (length == 0 || position + length > fileLength) {
                break;
            }
            pages.add(new StoredPage(position, length, PageRecord.encoding(entry), indexWord(index, at)));
            position += length;
        }
        return pages;
    }

    /** Returns the free space that it takes to copy the live pages of a chain, oldest file first, if each file is deleted once it is copied. */
    long cleaningBytes(final List<Element> chain) {
        final BitSet unplaced = chain.isEmpty() ? null : bitmap(chain.get(0), 0);
        long neededBytes = 0;
        for (final Element element : chain) {
            final BitSet stored = bitmap(element, element.isIncremental() ? 1 : 0);
            long liveBytes = 0;
            long deadBytes = 0;
            int pageId = -1;
            for (final StoredPage page : pages(element)) {
                pageId = stored.nextSetBit(pageId + 1);
                liveBytes += unplaced.get(pageId) ? page.length() : 0;
                deadBytes += unplaced.get(pageId) ? 0 : page.length();
            }
            unplaced.andNot(stored);
            neededBytes = Math.max(liveBytes, neededBytes - deadBytes);
        }
        return neededBytes;
    }

    /** Returns a snapshot's live pages (0), or the pages that an incremental one stores (1). */
    private BitSet bitmap(final Element element, final int number) {
        final ByteBuffer index = ByteBuffer.wrap(disk.bytesOf(element.dir().resolve(PageIndex.FILE_NAME))).order(ByteOrder.LITTLE_ENDIAN);
        final long[] words = new long[(element.number("page-count") + Long.SIZE - 1) / Long.SIZE];
        for (int i = 0; i < words.length; i++) {
            final int at = PageHeader.LENGTH + (number * words.length + i) * Long.BYTES;
            words[i] = Integer.toUnsignedLong(indexWord(index, at)) | (long)indexWord(index, at + Integer.BYTES) << Integer.SIZE;
        }
        return BitSet.valueOf(words);
    }

    /** Reads an int from the payload of a page index, skipping block trailers. Returns 0 past the end of the file. */
    private static int indexWord(final ByteBuffer index, final int payloadOffset) {
        final int offset = payloadOffset / INDEX_PAYLOAD_BYTES * INDEX_BLOCK_BYTES + payloadOffset % INDEX_PAYLOAD_BYTES;
        return offset + Integer.BYTES <= index.capacity() ? index.getInt(offset) : 0;
    }
}
