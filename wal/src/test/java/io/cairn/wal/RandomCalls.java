package io.cairn.wal;

import io.cairn.wal.io.SimulatedCrash;
import io.cairn.wal.io.SimulatedStorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What the random tests of both classes share: a disk that crashes, and a list of the entries that the log must hold. */
final class RandomCalls implements AutoCloseable {
    static final Path DIR = Path.of("/log");
    private static final int STEPS = 300;

    /** The class under test. */
    interface Subject {
        /** Opens the log, and compares it with the list. */
        void open();

        void step();

        void close();
    }

    final SplittableRandom random;
    final List<byte[]> entries = new ArrayList<>();
    SimulatedStorageIo disk;
    long first = 1;
    /** The entries up to this index were acknowledged. */
    long durable;
    long nowMs;
    int crashes;
    private final long seed;

    RandomCalls(final long seed) {
        this.seed = seed;
        random = new SplittableRandom(seed);
        disk = new SimulatedStorageIo(seed).seedIds(seed).writeBackOneOf(4);
    }

    void run(final Subject subject) {
        boolean isOpen = false;
        for (int step = 0; step <= STEPS; step++) {
            try {
                nowMs += random.nextInt(20) == 0 ? 30_000 : 1;
                if (random.nextInt(15) == 0 && step < STEPS) {
                    disk.losePowerAt(disk.operations() + random.nextInt(30));
                }
                if (!isOpen) {
                    subject.open();
                    isOpen = true;
                } else if (random.nextInt(40) == 0 || step == STEPS) {
                    isOpen = false;
                    subject.close();
                    durable = last();
                    assertEquals(0, disk.openHandles());
                    assertEquals(List.of(), WalVerifier.verify(disk, DIR).findings());
                } else {
                    subject.step();
                }
            } catch (final SimulatedCrash crash) {
                isOpen = false;
                crashes++;
                try (SimulatedStorageIo crashed = disk) {
                    disk = random.nextInt(4) == 0 ? crashed.afterProcessCrash() : crashed.afterPowerLoss(random.nextLong());
                }
            } catch (final RuntimeException | AssertionError failure) {
                throw new AssertionError("seed " + seed + ", step " + step + ": " + failure, failure);
            }
        }
    }

    long last() {
        return first + entries.size() - 1;
    }

    byte[] at(final long index) {
        return index < first || index > last() ? null : entries.get((int)(index - first));
    }

    byte[] bytes(final int lengthMax) {
        final byte[] bytes = new byte[random.nextInt(lengthMax + 1)];
        random.nextBytes(bytes);
        return bytes;
    }

    /** Returns an index in the log or next to it, and sometimes an absurd one. */
    long index() {
        if (random.nextInt(20) == 0) {
            return new long[] {Long.MIN_VALUE, -1, 0, 1L << 48, Long.MAX_VALUE}[random.nextInt(5)];
        }
        return random.nextBoolean() ? last() + 2 - random.nextInt(8) : first - 2 + random.nextInt(entries.size() + 5);
    }

    void dropFrom(final long index) {
        entries.subList((int)(index - first), entries.size()).clear();
        durable = Math.min(durable, last());
    }

    void dropBefore(final long index) {
        entries.subList(0, (int)(index - first)).clear();
        first = index;
    }

    void restartAt(final long index) {
        entries.clear();
        first = index;
        durable = index - 1;
    }

    /** Checks that a recovered log has every acknowledged entry and none beyond the list, and cuts the list to it. */
    void acceptEnd(final long recoveredLast) {
        assertTrue(recoveredLast >= durable, "entry " + durable + " was acknowledged, and the log ends at " + recoveredLast);
        assertTrue(recoveredLast <= last(), "the log ends at " + recoveredLast + " instead of " + last());
        dropFrom(recoveredLast + 1);
        durable = recoveredLast;
    }

    @Override
    public void close() {
        disk.close();
    }
}
