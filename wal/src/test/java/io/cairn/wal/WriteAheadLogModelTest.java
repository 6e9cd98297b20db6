package io.cairn.wal;

import io.cairn.wal.layout.Crc32c;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.SplittableRandom;

import static io.cairn.wal.LogMisuseTest.assertMisuse;
import static io.cairn.wal.LogMisuseTest.assertNoEntry;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Compares a {@link WriteAheadLog} and its cursors with a list through random calls, wrong ones too, and crashes. {@code -Dseeds=N} runs more. */
final class WriteAheadLogModelTest {
    @Test
    @Tag("full")
    void shouldMatchAListThroughRandomCallsAndCrashes() {
        final int seeds = Integer.getInteger("seeds", 100);
        int crashes = 0;
        for (int seed = 1; seed <= seeds; seed++) {
            try (RandomCalls model = new RandomCalls(seed)) {
                model.run(new Calls(model));
                crashes += model.crashes;
            }
        }
        assertTrue(crashes > seeds, crashes + " crashes");
    }

    private static final class Calls implements RandomCalls.Subject {
        private final RandomCalls model;
        private final SplittableRandom random;
        private final LogCursor[] cursors = new LogCursor[2];
        private WriteAheadLog log;
        private int payloadMax;
        private long published;
        /** Applies the call that a crash has interrupted to the model, if the reopened log shows its effect. */
        private Runnable settle = () -> { };

        Calls(final RandomCalls model) {
            this.model = model;
            random = model.random;
        }

        @Override
        public void open() {
            final WalContext context = new WalContext().dir(RandomCalls.DIR).storageIo(model.disk).segmentBytes(16 << 10 << random.nextInt(3))
                .forceMethod(ForceMethod.values()[random.nextInt(3)]).epochClockMs(() -> model.nowMs).conclude();
            payloadMax = context.recordBytesMax();
            log = new WriteAheadLog(context);
            settle.run();
            settle = () -> { };
            assertEquals(model.first, log.firstIndex());
            model.acceptEnd(log.lastIndex());
            published = model.last();
            cursors[0] = log.newCursor();
            cursors[1] = log.newCursor();
            for (long index = model.first; index <= published; index++) {
                next(cursors[0], false);
            }
        }

        @Override
        public void close() {
            log.close();
            assertNoEntry(cursors[0]);
            assertMisuse(cursors[1]::next);
            assertMisuse(log::force);
        }

        @Override
        public void step() {
            final long index = model.index();
            final LogCursor cursor = cursors[random.nextInt(cursors.length)];
            switch (random.nextInt(24)) {
                case 0, 1 -> truncate(index);
                case 2 -> release(index);
                case 3 -> reset(random.nextBoolean() ? index : random.nextInt(300));
                case 4, 5, 6 -> {
                    log.publish();
                    published = model.last();
                }
                case 7, 8 -> {
                    log.force();
                    model.durable = published;
                }
                case 9 -> {
                    assertEquals(index >= model.first && index <= published + 1, cursor.seek(index));
                    assertNoEntry(cursor);
                }
                case 10 -> {
                    cursor.release();
                    assertNoEntry(cursor);
                }
                case 11, 12, 13, 14, 15 -> {
                    cursor.peek();
                    next(cursor, random.nextBoolean());
                }
                case 16 -> append(index);
                default -> {
                    for (int i = random.nextInt(8); i >= 0; i--) {
                        append(model.last() + 1);
                    }
                }
            }
            settle = () -> { };
            assertEquals(model.first, log.firstIndex());
            assertEquals(published, log.lastIndex());
        }

        private void append(final long index) {
            final byte[] bytes = model.bytes(random.nextInt(25) == 0 ? 30_000 : 900);
            final UnsafeBuffer payload = new UnsafeBuffer(bytes);
            final int crc = Crc32c.compute(payload, 0, bytes.length);
            final int type = 1 + random.nextInt(4);
            final long term = log.lastTerm() + random.nextInt(2);
            if (index != model.last() + 1) {
                assertMisuse(() -> log.append(type, 0, index, term, 0, crc, payload, 0, bytes.length));
            } else if (bytes.length > payloadMax) {
                assertEquals(WriteAheadLog.TOO_LARGE, log.append(type, 0, index, term, 0, crc, payload, 0, bytes.length));
            } else if (random.nextInt(20) == 0) {
                assertMisuse(() -> log.append(type, 0, index, term, 0, ~crc, payload, 0, bytes.length));
            } else {
                model.entries.add(bytes);
                assertEquals(index, log.append(type, 0, index, term, 0, crc, payload, 0, bytes.length));
            }
        }

        /** Below the first index a cursor may read on in the segment that it has pinned. Elsewhere it must match the list. */
        private void next(final LogCursor cursor, final boolean isRun) {
            final long from = cursor.nextIndex();
            final boolean hasMoved = isRun ? cursor.nextRun(Long.MAX_VALUE, 4_000) : cursor.next();
            assertFalse(cursor.isFaulty());
            if (from >= model.first) {
                assertEquals(from <= published, hasMoved, "index " + from);
            }
            if (hasMoved) {
                assertTrue(cursor.verifyRecord() && (!isRun || cursor.verifyRun()));
                assertEquals(from + (isRun ? cursor.runCount() - 1 : 0), cursor.index());
                assertTrue(cursor.index() <= published);
            }
            if (hasMoved && cursor.index() >= model.first) {
                final byte[] bytes = new byte[cursor.payloadLength()];
                cursor.buffer().getBytes(cursor.payloadOffset(), bytes);
                assertArrayEquals(model.at(cursor.index()), bytes);
                assertEquals(cursor.term(), log.termAt(cursor.index()));
            }
        }

        private void truncate(final long index) {
            if (index == published + 1) {
                log.truncateSuffix(index);
                return;
            }
            if (index < model.first || index > published) {
                assertMisuse(() -> log.truncateSuffix(index));
                return;
            }
            for (final LogCursor cursor : cursors) {
                if (cursor.pinned() != null && cursor.currentIndex() >= index) {
                    assertMisuse(() -> log.truncateSuffix(index));
                    cursor.release();
                }
            }
            settle = () -> {
                if (log.lastIndex() == index - 1) {
                    model.dropFrom(index);
                }
            };
            log.truncateSuffix(index);
            model.dropFrom(index);
            published = index - 1;
        }

        private void release(final long index) {
            settle = () -> {
                assertTrue(log.firstIndex() <= Math.max(model.first, index));
                model.dropBefore(log.firstIndex());
            };
            log.releasePrefix(index);
            settle.run();
        }

        private void reset(final long index) {
            if (index < 0 || index > LogPositions.INDEX_MAX) {
                assertMisuse(() -> log.reset(index, 0, 0));
                return;
            }
            settle = () -> {
                if (log.firstIndex() == index + 1 && log.lastIndex() == index) {
                    model.restartAt(index + 1);
                }
            };
            log.reset(index, random.nextInt(5), random.nextInt());
            model.restartAt(index + 1);
            published = index;
        }
    }
}
