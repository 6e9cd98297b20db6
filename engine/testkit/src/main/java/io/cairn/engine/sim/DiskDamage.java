package io.cairn.engine.sim;

import io.cairn.wal.WalInspector;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.layout.RecordDescriptor;

import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Injects damage into a simulated disk: bit flips, lost and misdirected writes, and files that are deleted, truncated, zeroed or swapped.
 * Single-threaded.
 */
final class DiskDamage {
    private static final int KINDS = 8;
    private static final int KINDS_MAX = 6;
    private static final int FLIPS_MAX = 4;
    private static final int DRAWS_MAX = 20;
    private static final int SECTOR = 512;
    /** The number of bytes at the end of a log segment that bit flips often target; enough for a few records. */
    private static final int TAIL = 300;
    private static final Pattern PENDING_RENAME = Pattern.compile("(.+)~(.*)\\.cairn-rename");

    private DiskDamage() {
    }

    static void inject(final SimulatedStorageIo disk, final SplittableRandom random, final Coverage coverage) {
        for (int left = 1 + random.nextInt(KINDS_MAX); left > 0; left--) {
            injectOne(disk, random, coverage);
        }
    }

    private static void injectOne(final SimulatedStorageIo disk, final SplittableRandom random, final Coverage coverage) {
        final List<Path> files = nonEmptyFiles(disk);
        if (files.isEmpty()) {
            return;
        }
        final Path path = files.get(random.nextInt(files.size()));
        final int size = (int)disk.sizeOf(path);
        switch (random.nextInt(KINDS)) {
            case 0 -> {
                disk.damageByLoss(path);
                coverage.add(Coverage.Event.FILE_LOST);
            }
            case 1 -> {
                disk.damageSize(path, random.nextInt(size));
                coverage.add(Coverage.Event.FILE_CUT_SHORT);
            }
            case 2 -> {
                disk.damageSize(path, 0);
                disk.damageSize(path, size);
                coverage.add(Coverage.Event.FILE_ZEROED);
            }
            case 3 -> {
                disk.damageBySwap(path, files.get(random.nextInt(files.size())));
                coverage.add(Coverage.Event.FILES_SWAPPED);
            }
            case 4 -> {
                // Misdirected write: a sector was written to the wrong place.
                final Path other = files.get(random.nextInt(files.size()));
                copySector(disk, other, randomSector(disk, other, random), path, randomSector(disk, path, random));
                coverage.add(Coverage.Event.MISDIRECTED_WRITE);
            }
            case 5 -> {
                // Lost write: the sector keeps its previous contents, modelled as zeros.
                final int from = randomSector(disk, path, random);
                for (int at = from; at < Math.min(size, from + SECTOR); at++) {
                    disk.damage(path, at, (byte)0);
                }
                coverage.add(Coverage.Event.LOST_WRITE);
            }
            default -> {
                flip(disk, path, random);
                coverage.add(Coverage.Event.BYTES_FLIPPED);
            }
        }
    }

    /** Damages exactly one file, half of the time the last log segment, and returns what it has done. */
    static String injectInOneFile(final SimulatedStorageIo disk, final SplittableRandom random) {
        final List<Path> segments = segments(disk);
        final List<Path> files = nonEmptyFiles(disk);
        final Path path = segments.isEmpty() || random.nextBoolean() ? files.get(random.nextInt(files.size())) : segments.get(segments.size() - 1);
        final int size = (int)disk.sizeOf(path);
        final int end = dataEnd(disk, path);
        final int at = random.nextBoolean() ? Math.max(0, end - 1 - random.nextInt(TAIL)) : random.nextInt(random.nextBoolean() ? end : SECTOR) % end;
        switch (random.nextInt(6)) {
            case 0 -> {
                disk.damageByLoss(path);
                return path + " is lost";
            }
            case 1 -> {
                disk.damageSize(path, at);
                return path + " is shortened to " + at;
            }
            case 2, 3 -> {
                disk.damageSize(path, at);
                disk.damageSize(path, size);
                return path + " is zeroed from " + at;
            }
            default -> {
                flipBit(disk, path, at, random);
                return path + " has a flipped bit at " + at;
            }
        }
    }

    /**
     * Flips one bit in a live log segment, usually in written data. If the log is intact, the flip often hits the last record's header, where only
     * the log's durability marks distinguish corruption from a torn write.
     */
    static void flipLogBit(final SimulatedStorageIo disk, final boolean isIntact, final SplittableRandom random, final Coverage coverage) {
        final List<Path> files = segments(disk);
        if (!files.isEmpty()) {
            final Path path = files.get(random.nextBoolean() ? files.size() - 1 : random.nextInt(files.size()));
            int at = random.nextInt(offsetBound(disk, path, random));
            for (int draws = random.nextInt(DRAWS_MAX); draws > 0 && disk.byteAt(path, at) == 0; draws--) {
                at = random.nextInt(offsetBound(disk, path, random));
            }
            if (random.nextBoolean()) {
                final int distance = random.nextInt(TAIL);
                at = isIntact && distance % 5 != 0 ?
                    lastRecord(disk, path) + distance % RecordDescriptor.HEADER_LENGTH : Math.max(0, dataEnd(disk, path) - 1 - distance);
            }
            flipBit(disk, path, at, random);
            coverage.add(Coverage.Event.BIT_OF_THE_LOG_FLIPPED);
        }
    }

    /**
     * Returns the live segment files in log order. Under Windows file rules, a marker file may record a pending rename, which gives a segment its
     * name.
     */
    private static List<Path> segments(final SimulatedStorageIo disk) {
        final Map<Path, String> names = new HashMap<>();
        nonEmptyFiles(disk).forEach(path -> names.put(path, path.getFileName().toString()));
        for (final Path path : disk.files()) {
            final Matcher marker = PENDING_RENAME.matcher(path.getFileName().toString());
            if (marker.matches()) {
                names.replace(path.resolveSibling(marker.group(1)), marker.group(2));
            }
        }
        return names.keySet().stream().filter(path -> names.get(path).matches("\\d+-\\d+\\.wal"))
            .sorted(Comparator.comparing((final Path path) -> path.resolveSibling(names.get(path))).thenComparing(Comparator.naturalOrder()))
            .toList();
    }

    /** Returns the offset of the segment's last record, or 0 if the segment is empty. */
    private static int lastRecord(final SimulatedStorageIo disk, final Path path) {
        final int[] offset = new int[1];
        new WalInspector(disk, path.getParent()).forEachRecord(path, record -> {
            offset[0] = (int)record.offset();
            return true;
        });
        return offset[0];
    }

    /** Returns the offset after the segment's last non-zero byte. Damage near it is easily mistaken for a torn write. */
    private static int dataEnd(final SimulatedStorageIo disk, final Path path) {
        int end = (int)disk.sizeOf(path);
        while (end > 1 && disk.byteAt(path, end - 1) == 0) {
            end--;
        }
        return end;
    }

    /** Flips a few bits in a random file. */
    static void flip(final SimulatedStorageIo disk, final SplittableRandom random) {
        final List<Path> files = nonEmptyFiles(disk);
        if (!files.isEmpty()) {
            flip(disk, files.get(random.nextInt(files.size())), random);
        }
    }

    private static void flip(final SimulatedStorageIo disk, final Path path, final SplittableRandom random) {
        final int bound = offsetBound(disk, path, random);
        for (int i = random.nextInt(FLIPS_MAX); i >= 0; i--) {
            flipBit(disk, path, random.nextInt(bound), random);
        }
    }

    static void flipBit(final SimulatedStorageIo disk, final Path path, final int at, final SplittableRandom random) {
        disk.damage(path, at, (byte)(disk.byteAt(path, at) ^ 1 << random.nextInt(Byte.SIZE)));
    }

    private static List<Path> nonEmptyFiles(final SimulatedStorageIo disk) {
        return disk.files().stream().filter(path -> disk.sizeOf(path) > 0).toList();
    }

    /** Returns an upper bound for a random offset. It favours the start of the file, because most of a segment is unused space. */
    private static int offsetBound(final SimulatedStorageIo disk, final Path path, final SplittableRandom random) {
        final int size = (int)disk.sizeOf(path);
        return random.nextInt(4) == 0 ? size : Math.min(size, random.nextBoolean() ? 8 * 1024 : 20 * 1024);
    }

    private static int randomSector(final SimulatedStorageIo disk, final Path path, final SplittableRandom random) {
        return random.nextInt(offsetBound(disk, path, random)) & -SECTOR;
    }

    private static void copySector(
        final SimulatedStorageIo disk, final Path from, final int fromOffset, final Path to, final int toOffset) {
        final int length = (int)Math.min(SECTOR, Math.min(disk.sizeOf(from) - fromOffset, disk.sizeOf(to) - toOffset));
        for (int i = 0; i < length; i++) {
            disk.damage(to, toOffset + i, disk.byteAt(from, fromOffset + i));
        }
    }
}
