package io.cairn.engine.sim;

import io.cairn.engine.sim.StoredSnapshots.Element;
import io.cairn.engine.sim.StoredSnapshots.StoredPage;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.snapshot.parity.ParityLayout;
import io.cairn.wal.io.SimulatedStorageIo;

import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/** Damages pages in snapshot files. A member detects this only when its cache loads the page or a snapshot copies it. Single-threaded. */
final class PageDamage {
    static final int PAGE_BYTES = 512;
    /** A bad sector makes an aligned range of this length unreadable. */
    static final int UNREADABLE_BYTES = 4096;
    private static final int PAGES_MAX = 6;
    /**
     * Bit flips target this many bytes at the end of a page. They hold keys and values, so an undetected flip changes a result without breaking the
     * tree.
     */
    private static final int TAIL_BYTES = 32;
    /** This many bytes at the end of an encoded page record are copied literally from the page. */
    private static final int ENCODED_TAIL_BYTES = 5;

    private final SimulatedStorageIo disk;
    private final SplittableRandom random;
    private final Coverage coverage;
    private final StoredSnapshots snapshots;
    private final List<Element> chain;

    PageDamage(final SimulatedStorageIo disk, final Path dir, final SplittableRandom random, final Coverage coverage) {
        this.disk = disk;
        this.random = random;
        this.coverage = coverage;
        snapshots = new StoredSnapshots(disk, dir);
        chain = snapshots.newestChain();
    }

    /** Damages a few pages, mostly in the newest snapshot and in the one that will be cleaned next. Returns false if no page was found. */
    boolean inject(final boolean isUnreadable) {
        final List<Element> all = snapshots.all();
        boolean isDamaged = false;
        for (int left = chain.isEmpty() ? 0 : 1 + random.nextInt(PAGES_MAX); left > 0; left--) {
            isDamaged |= damage(switch (random.nextInt(3)) {
                case 0 -> chain.get(0);
                case 1 -> chain.get(chain.size() - 1);
                default -> all.get(random.nextInt(all.size()));
            }, isUnreadable);
        }
        return isDamaged;
    }

    /** Damages one run in a file of the newest chain, as far as its parity must repair. Returns false if there is no such file. */
    boolean damageWithinParity() {
        final Element element = chain.isEmpty() ? null : chain.get(random.nextInt(chain.size()));
        if (element == null || !disk.files().contains(parityOf(element))) {
            return false;
        }
        final Path file = random.nextBoolean() ? element.dir().resolve(PageFile.FILE_NAME) : anyFileOf(element);
        final int size = (int)disk.sizeOf(file);
        final int length = 1 + random.nextInt(Math.min(size, disk.damageRunBytes()));
        final int from = random.nextInt(size - length + 1);
        switch (random.nextInt(disk.damageRunBytes() < UNREADABLE_BYTES ? 3 : 4)) {
            case 0 -> disk.damageSize(file, size - length);
            case 1 -> DiskDamage.flipBit(disk, file, from, random);
            case 2 -> IntStream.range(from, from + length).forEach(at -> disk.damage(file, at, (byte)0));
            default -> disk.damageUnreadable(file, from, length);
        }
        return true;
    }

    /** Deletes all parity, which leaves what a release without it would have written. Returns false if there is no snapshot. */
    boolean removeParity() {
        snapshots.all().forEach(this::removeParity);
        return !chain.isEmpty();
    }

    private void removeParity(final Element element) {
        if (disk.files().contains(parityOf(element))) {
            disk.damageByLoss(parityOf(element));
        }
    }

    private static Path parityOf(final Element element) {
        return element.dir().resolve(ParityLayout.FILE_NAME);
    }

    private Path anyFileOf(final Element element) {
        final List<Path> files = disk.files().stream().filter(path -> path.startsWith(element.dir()) && disk.sizeOf(path) > 0).toList();
        return files.get(random.nextInt(files.size()));
    }

    /** Flips one bit beyond repair in the newest chain, in a page or anywhere in one of its files. Returns false if there was nothing to damage. */
    boolean flipBitInNewestChain() {
        if (chain.isEmpty()) {
            return false;
        }
        final Element element = chain.get(random.nextBoolean() ? chain.size() - 1 : random.nextInt(chain.size()));
        removeParity(element);
        if (random.nextInt(3) > 0) {
            return damage(element, false);
        }
        final Path file = anyFileOf(element);
        DiskDamage.flipBit(disk, file, random.nextInt((int)disk.sizeOf(file)), random);
        return true;
    }

    private boolean damage(final Element element, final boolean isUnreadable) {
        final List<StoredPage> pages = snapshots.pages(element);
        if (pages.isEmpty()) {
            return false;
        }
        final Path file = element.dir().resolve(PageFile.FILE_NAME);
        final StoredPage page = pages.get(random.nextInt(pages.size()));
        // Half of the damage is beyond repair, so that the member must recover in another way.
        if (page.checksum() % 2 == 0) {
            removeParity(element);
        }
        if (isUnreadable) {
            disk.damageUnreadable(file, page.position(), page.length());
        } else {
            final int tailBytes = Math.min(page.length(), page.encoding() == PageRecord.RAW ? TAIL_BYTES : ENCODED_TAIL_BYTES);
            DiskDamage.flipBit(disk, file, page.position() + page.length() - 1 - random.nextInt(tailBytes), random);
            coverage.add(page.encoding() == PageRecord.LZ4 ? Coverage.Event.COMPRESSED_PAGE_FLIPPED : Coverage.Event.UNCOMPRESSED_PAGE_FLIPPED);
        }
        coverage.add(Coverage.Event.PAGE_DAMAGED_AHEAD_OF_CLEANING, chain.size() > 1 && element == chain.get(chain.size() - 1) ? 1 : 0);
        return true;
    }
}
