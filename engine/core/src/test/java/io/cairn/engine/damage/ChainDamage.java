package io.cairn.engine.damage;

import io.cairn.fsm.page.PageDescriptor;
import io.cairn.fsm.salvage.StoredTrees;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageDecoder;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.snapshot.store.SnapshotArchive;
import io.cairn.wal.io.MappedStorageIo;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Damages the newest chain of a stopped store beyond its parity, and undoes that when it is closed. */
final class ChainDamage implements AutoCloseable {
    private static final int RUN_LENGTH = 128 << 10;
    private static final int BLOCK_LENGTH = 4096;

    private final Map<Path, byte[]> originals = new HashMap<>();
    /** The records of the live pages, by page id. */
    private final Map<Integer, Place> places = new TreeMap<>();
    private final SplittableRandom random;
    private final int catalogRoot;

    enum Target { LEAF, BRANCH, LARGE_VALUE, PAGE_INDEX, INDEX_AND_PAGES, SCATTERED, CATALOG }

    private record Place(Path file, int position, int length, int type) {
    }

    ChainDamage(final Path dataDirectory, final long seed) throws IOException {
        random = new SplittableRandom(seed);
        final Path dir = dataDirectory.resolve("snapshots");
        final List<SnapshotManifest> chain = archive(dataDirectory).chain(null);
        catalogRoot = chain.get(0).pages().catalogRoot();
        BitSet live = null;
        for (final SnapshotManifest manifest : chain) {
            final byte[] blocks = Files.readAllBytes(dir.resolve(manifest.name()).resolve("pages.idx"));
            final ByteBuffer index = ByteBuffer.allocate(blocks.length).order(LITTLE_ENDIAN);
            IntStream.range(0, blocks.length / BLOCK_LENGTH).forEach(block -> index.put(blocks, block * BLOCK_LENGTH, BLOCK_LENGTH - Long.BYTES));
            final int bitmapLength = PageBitmap.wordCount(manifest.pages().pageCount()) * Long.BYTES;
            live = live == null ? BitSet.valueOf(index.slice(PageHeader.LENGTH, bitmapLength)) : live;
            final int storedAt = PageHeader.LENGTH + (manifest.isIncremental() ? bitmapLength : 0);
            final BitSet stored = BitSet.valueOf(index.slice(storedAt, bitmapLength));
            addPlaces(dir.resolve(manifest.name()).resolve("pages.dat"), stored, live, index.position(storedAt + bitmapLength));
        }
    }

    private static SnapshotArchive archive(final Path dataDirectory) {
        return new SnapshotArchive(new SnapshotContext().dir(dataDirectory.resolve("snapshots")).storageIo(new MappedStorageIo()).conclude());
    }

    private void addPlaces(final Path file, final BitSet stored, final BitSet live, final ByteBuffer entries) throws IOException {
        final byte[] bytes = Files.readAllBytes(file);
        final UnsafeBuffer page = new UnsafeBuffer(ByteBuffer.allocateDirect(BLOCK_LENGTH));
        int position = BLOCK_LENGTH;
        for (final int id : stored.stream().toArray()) {
            final int entry = (int)(entries.getLong() >>> Integer.SIZE);
            final int length = PageRecord.length(entry);
            page.putBytes(0, bytes, position, length);
            assertTrue(PageDecoder.decode(PageRecord.encoding(entry), page.addressOffset(), length, page.addressOffset(), BLOCK_LENGTH));
            if (live.get(id)) {
                places.putIfAbsent(id, new Place(file, position, length, page.getByte(12)));
            }
            position += length;
        }
    }

    void hit(final Target target) throws IOException {
        switch (target) {
            case LEAF -> zeroAround(any(PageDescriptor.TYPE_LEAF));
            case BRANCH -> zeroAround(any(PageDescriptor.TYPE_BRANCH));
            case LARGE_VALUE -> zeroAround(any(PageDescriptor.TYPE_OVERFLOW));
            case PAGE_INDEX -> zeroIndex(any(PageDescriptor.TYPE_LEAF));
            case INDEX_AND_PAGES -> {
                final Place leaf = any(PageDescriptor.TYPE_LEAF);
                zeroIndex(leaf);
                zeroAround(leaf);
            }
            case SCATTERED -> {
                zeroOnly(any(PageDescriptor.TYPE_BRANCH));
                zeroOnly(any(PageDescriptor.TYPE_BRANCH));
                hitRows();
            }
            default -> zeroOnly(places.get(catalogRoot));
        }
    }

    /** Destroys some leaves and overflow pages, but no branch. */
    void hitRows() throws IOException {
        for (int i = 0; i < 50; i++) {
            zeroOnly(any(i < 40 ? PageDescriptor.TYPE_LEAF : PageDescriptor.TYPE_OVERFLOW));
        }
    }

    /** Destroys all overflow pages, and nothing else. */
    void hitLargeValues() throws IOException {
        hitAll(PageDescriptor.TYPE_OVERFLOW);
    }

    void hitOneLeaf() throws IOException {
        zeroOnly(any(PageDescriptor.TYPE_LEAF));
    }

    /** Destroys all pages of a type, except the root of the catalog. */
    void hitAll(final int type) throws IOException {
        for (final Place place : placesOf(type)) {
            zeroOnly(place);
        }
    }

    /** Destroys the root of one table, and nothing else. */
    void hitRoot(final Path dataDirectory, final String table) throws IOException {
        final SnapshotArchive archive = archive(dataDirectory);
        try (StoredTrees trees = archive.openDamaged(archive.chain(null).get(0))) {
            zeroOnly(places.get(trees.tables().stream().filter(each -> each.name().equals(table)).findFirst().orElseThrow().rootId()));
        }
    }

    private List<Place> placesOf(final int type) {
        return places.values().stream().filter(place -> place.type == type && place != places.get(catalogRoot)).toList();
    }

    private Place any(final int type) {
        final List<Place> matching = placesOf(type);
        return matching.get(random.nextInt(matching.size()));
    }

    /** The run starts or ends at the page, because the parity repairs the middle of it. */
    private void zeroAround(final Place place) throws IOException {
        final boolean fitsAfter = place.position + RUN_LENGTH <= Files.size(place.file);
        final int from = fitsAfter ? place.position : place.position + place.length - RUN_LENGTH;
        if (from < 0) {
            zeroOnly(place);
        } else {
            zero(place.file, from, RUN_LENGTH);
        }
    }

    private void zeroOnly(final Place place) throws IOException {
        zero(place.file, place.position, place.length);
        zero(place.file.resolveSibling("PARITY"), 0, Integer.MAX_VALUE);
    }

    /** The parity has a whole copy of so small an index. */
    private void zeroIndex(final Place place) throws IOException {
        final Path index = place.file.resolveSibling("pages.idx");
        final int blocks = (int)Files.size(index) / BLOCK_LENGTH;
        zero(index, random.nextInt(blocks) * BLOCK_LENGTH, random.nextInt(1, blocks + 1) * BLOCK_LENGTH);
        zero(place.file.resolveSibling("PARITY"), 0, Integer.MAX_VALUE);
    }

    private void zero(final Path file, final int from, final int length) throws IOException {
        if (!originals.containsKey(file)) {
            originals.put(file, Files.readAllBytes(file));
        }
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.seek(from);
            open.write(new byte[(int)Math.min(length, open.length() - from)]);
        }
    }

    @Override
    public void close() throws IOException {
        for (final Map.Entry<Path, byte[]> original : originals.entrySet()) {
            Files.write(original.getKey(), original.getValue());
        }
    }
}
