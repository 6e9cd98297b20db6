package io.cairn.engine.sim;

import io.cairn.engine.sim.StoredSnapshots.Element;
import io.cairn.engine.sim.StoredSnapshots.StoredPage;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.wal.io.SimulatedStorageIo;

import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;

/** Damages pages in snapshot files. A member detects this only when its cache loads the page or a snapshot copies it. Single-threaded. */
final class PageDamage {
    static final int PAGE_BYTES = 512;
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

    /** Flips one bit in the newest snapshot chain, in a page or anywhere in one of its files. Returns false if there was nothing to damage. */
    boolean flipBitInNewestChain() {
        if (chain.isEmpty()) {
            return false;
        }
        final Element element = chain.get(random.nextBoolean() ? chain.size() - 1 : random.nextInt(chain.size()));
        if (random.nextInt(3) > 0) {
            return damage(element, false);
        }
        final List<Path> files = disk.files().stream().filter(path -> path.startsWith(element.dir())).toList();
        final Path file = files.get(random.nextInt(files.size()));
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
