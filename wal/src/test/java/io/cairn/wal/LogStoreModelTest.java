package io.cairn.wal;

import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.StorageException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

import static io.cairn.wal.LogMisuseTest.assertMisuse;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Compares a {@link LogStore} with a list through random calls, wrong ones too, full disks and crashes. {@code -Dseeds=N} runs more seeds. */
final class LogStoreModelTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void shouldMatchAListThroughRandomCallsAndCrashes(final boolean refusesRenames) {
        final int seeds = Integer.getInteger("seeds", 60);
        int crashes = 0;
        int refusals = 0;
        for (int seed = 1; seed <= seeds; seed++) {
            try (RandomCalls model = new RandomCalls(seed)) {
                final Calls calls = new Calls(model, refusesRenames);
                model.run(calls);
                crashes += model.crashes;
                refusals += calls.refusals;
            }
        }
        assertTrue(crashes > seeds && refusals > 0, crashes + " crashes, " + refusals + " refusals for space");
    }

    private static final class Calls implements RandomCalls.Subject {
        private final RandomCalls model;
        private final SplittableRandom random;
        private final Map<String, byte[]> values = new HashMap<>();
        /** True if the disk is at times too full to name a segment, as XFS can be. */
        private final boolean refusesRenames;
        private boolean isRefusing;
        private LogStore store;
        private boolean syncsAppends;
        private int refusals;
        /** Applies the call that a crash has interrupted to the model, if the reopened store shows its effect. */
        private Runnable settle = () -> { };

        Calls(final RandomCalls model, final boolean refusesRenames) {
            this.refusesRenames = refusesRenames;
            this.model = model;
            random = model.random;
        }

        @Override
        public void open() {
            syncsAppends = random.nextBoolean();
            model.disk.capacityBytes(1L << 30);
            model.disk.faults((number, operation, path) -> isRefusing && isNaming(operation, path) ? StorageException.Kind.NO_SPACE : null);
            store = LogStore.open(RandomCalls.DIR, new LogStore.Options().storageIo(model.disk).syncAppends(syncsAppends)
                .segmentBytes(16 << 10 << random.nextInt(3)).epochClockMs(() -> model.nowMs));
            settle.run();
            settle = () -> { };
            assertEquals(model.first, store.firstIndex());
            model.acceptEnd(store.lastIndex());
            assertArrayEquals(model.entries.toArray(), store.read(model.first, Integer.MAX_VALUE).toArray());
            assertEquals(values.keySet(), store.valueNames());
            values.forEach((name, value) -> assertArrayEquals(value, store.getValue(name)));
        }

        private static boolean isNaming(final SimulatedOperation operation, final Path path) {
            return operation == SimulatedOperation.RENAME && path.toString().endsWith(SegmentNames.SUFFIX) && path.toString().contains("spare-");
        }

        @Override
        public void close() {
            store.close();
            assertMisuse(() -> store.append(new byte[1]));
            assertMisuse(() -> store.get(model.first));
        }

        @Override
        public void step() {
            isRefusing ^= refusesRenames && random.nextInt(30) == 0;
            final long index = model.index();
            switch (random.nextInt(20)) {
                case 0, 1 -> deleteFrom(index);
                case 2 -> deleteBefore(index);
                case 3 -> reset(random.nextBoolean() ? index : 1 + random.nextInt(500));
                case 4, 5 -> changeValue("value " + random.nextInt(4), random.nextInt(4) == 0 ? null : model.bytes(LogStore.VALUE_BYTES_MAX));
                case 6 -> {
                    store.sync();
                    model.durable = model.last();
                }
                case 7 -> store.shrink();
                case 8 -> model.disk.capacityBytes(
                    random.nextBoolean() ? 1L << 30 : model.disk.files().stream().mapToLong(model.disk::sizeOf).sum() + random.nextInt(40_000));
                case 9, 10 -> read(index, random.nextInt(20), random.nextInt(5_000));
                case 11 -> assertArrayEquals(model.at(index), store.get(index));
                case 12, 13 -> append(index);
                default -> append(model.last() + 1);
            }
            settle = () -> { };
            assertEquals(model.first, store.firstIndex());
            assertEquals(model.last(), store.lastIndex());
        }

        private void append(final long index) {
            final List<byte[]> batch = new ArrayList<>();
            for (int i = random.nextInt(10); i >= 0; i--) {
                batch.add(model.bytes(random.nextInt(25) == 0 ? 90_000 : 900));
            }
            final long next = model.last() + 1;
            if (index != next && !(model.entries.isEmpty() && isPossible(index))) {
                assertMisuse(() -> store.appendAt(index, batch));
                return;
            }
            settle = () -> {
                if (store.firstIndex() == index && index != next) {
                    model.restartAt(index);
                }
                if (model.last() + 1 == index) {
                    model.entries.addAll(batch);
                }
            };
            final ByteBuffer[] buffers = batch.stream().map(ByteBuffer::wrap).toArray(ByteBuffer[]::new);
            final boolean isAppended = hasSpaceFor(() -> assertEquals(
                index + batch.size() - 1, index == next && random.nextBoolean() ? store.append(buffers) : store.appendAt(index, batch)));
            settle.run();
            if (!isAppended) {
                model.dropFrom(index == next ? index : model.first);
            } else if (syncsAppends) {
                model.durable = model.last();
            }
        }

        private static boolean isPossible(final long index) {
            return index >= 1 && index <= LogPositions.INDEX_MAX;
        }

        private boolean hasSpaceFor(final Runnable call) {
            try {
                call.run();
                return true;
            } catch (final WalException refusal) {
                assertEquals(WalException.Kind.NO_SPACE, refusal.kind(), refusal::getMessage);
                assertTrue(isRefusing || model.disk.usableSpaceBytes(RandomCalls.DIR) < 1 << 20, refusal::getMessage);
                refusals++;
                return false;
            }
        }

        private void deleteFrom(final long index) {
            if (index < model.first || index > model.last() + 1) {
                assertMisuse(() -> store.deleteFrom(index));
                return;
            }
            settle = () -> {
                if (store.lastIndex() == index - 1) {
                    model.dropFrom(index);
                }
            };
            store.deleteFrom(index);
            model.dropFrom(index);
        }

        private void deleteBefore(final long index) {
            if (index > model.last() + 1) {
                assertMisuse(() -> store.deleteBefore(index));
                return;
            }
            settle = () -> {
                if (store.firstIndex() == index) {
                    model.dropBefore(index);
                }
            };
            store.deleteBefore(index);
            model.dropBefore(Math.max(model.first, index));
        }

        private void reset(final long index) {
            if (!isPossible(index)) {
                assertMisuse(() -> store.reset(index));
                return;
            }
            // On a full disk, the entries are deleted first.
            settle = () -> {
                if (store.lastIndex() < store.firstIndex() && (store.firstIndex() == index || store.firstIndex() == model.last() + 1)) {
                    model.restartAt(store.firstIndex());
                }
            };
            model.restartAt(hasSpaceFor(() -> store.reset(index)) ? index : model.last() + 1);
        }

        private void changeValue(final String name, final byte[] value) {
            settle = () -> {
                if (Arrays.equals(value, store.getValue(name))) {
                    values.compute(name, (same, old) -> value);
                }
            };
            if (value == null) {
                store.removeValue(name);
            } else {
                store.putValue(name, value);
            }
            values.compute(name, (same, old) -> value);
            assertArrayEquals(value, store.getValue(name));
        }

        private void read(final long from, final int countMax, final int bytesMax) {
            if (from < model.first || from > model.last() + 1) {
                assertMisuse(() -> store.read(from, countMax));
                return;
            }
            final List<byte[]> expected = new ArrayList<>();
            long bytes = 0;
            for (long index = from; index <= model.last() && expected.size() < countMax; index++) {
                bytes += model.at(index).length;
                if (bytes > bytesMax && index > from) {
                    break;
                }
                expected.add(model.at(index));
            }
            assertArrayEquals(expected.toArray(), store.read(from, countMax, bytesMax).toArray());
        }
    }
}
