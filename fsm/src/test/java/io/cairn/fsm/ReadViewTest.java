package io.cairn.fsm;

import io.cairn.fsm.session.SessionTable;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

class ReadViewTest {
    private static final int KEYS = 500;
    private static final int ROUNDS = 400;

    private final KeyValueCommands commands = new KeyValueCommands();
    private final UnsafeBuffer command = MachineFixture.buffer(1024);
    private final Reply reply = new Reply().wrap(MachineFixture.buffer(1024), 0, 1024);

    @Test
    void shouldBeNullWhenNothingWasFrozen() {
        try (MachineFixture fixture = new MachineFixture(4096, 1 << 12)) {
            assertNull(fixture.views().open());
        }
    }

    @Test
    void shouldThrowWhenAClosedViewIsUsed() {
        try (MachineFixture fixture = new MachineFixture(4096, 1 << 12)) {
            fixture.freeze();
            final ReadView view = fixture.views().open();
            view.close();
            view.close();
            assertThrows(IllegalStateException.class, () -> view.scan(0, new ScanRange()));
            assertThrows(IllegalStateException.class, () -> view.query(command, 0, 8, reply));
        }
    }

    @Test
    void shouldAnswerQueriesAsTheMachineDidWhenItWasPinned() {
        try (MachineFixture fixture = new MachineFixture(4096, 1 << 12)) {
            putAll(fixture, 1);
            fixture.freeze();
            try (ReadView view = fixture.views().open()) {
                putAll(fixture, 2);
                final UnsafeBuffer key = new UnsafeBuffer(new byte[8]);
                view.query(command, 0, commands.encodeGet(command, 0, 0, key, 0, 8), reply.reset());
                assertEquals(1, reply.buffer().getLong(1));
                assertEquals(0, view.tableId(KeyValueStateMachine.DEFAULT_TABLE_NAME));
                assertEquals(-1, view.tableId(SessionTable.TABLE_NAME));
            }
        }
    }

    @Test
    void shouldKeepEachScanInPlaceWhenOthersRun() {
        withView(view -> {
            final ScanRange inner = new ScanRange().rowsMax(1);
            final ScanCursor limited = view.scan(0, new ScanRange().rowsMax(3));
            assertEquals(3, count(limited));
            int joined = 0;
            for (final ScanCursor outer = view.scan(0, new ScanRange()); outer.next() && joined <= KEYS;) {
                inner.from().wrap(outer.key(), 0, outer.keyLength());
                final ScanCursor found = view.scan(0, inner);
                assertTrue(view.scan(0, new ScanRange()).next());
                view.query(command, 0, commands.encodeScan(command, 0, 0, new ScanRange().rowsMax(1)), reply.reset());
                assertFalse(limited.next());
                assertTrue(limited.hasMore());
                joined += found.next() && found.key().getLong(0) == outer.key().getLong(0) ? 1 : 0;
            }
            assertEquals(KEYS, joined);
        });
    }

    @Test
    void shouldThrowWhenAScanWasReplacedBeforeItsEnd() {
        withView(view -> {
            final ScanRange all = new ScanRange();
            final ScanCursor first = view.scan(0, all);
            assertTrue(first.next());
            assertEquals(KEYS, count(view.scan(0, all)));
            assertThrows(IllegalStateException.class, first::key);
            assertThrows(IllegalStateException.class, first::next);
        });
    }

    @Test
    void shouldCopyTheBoundsAndReuseACursorThatHasEnded() {
        withView(view -> {
            final UnsafeBuffer prefix = new UnsafeBuffer(new byte[] {1});
            final ScanRange range = new ScanRange();
            range.prefix().wrap(prefix, 0, 1);
            final ScanCursor cursor = view.scan(0, range);
            prefix.putByte(0, (byte)0);
            assertEquals(2, count(cursor));
            assertSame(cursor, view.scan(0, range));
            assertTrue(cursor.next());
            cursor.end();
            assertSame(cursor, view.scan(0, range));
        });
    }

    @Test
    void shouldListAllTablesWhenTheConsumerLooksOneUp() {
        withView(view -> {
            final List<Integer> expected = new ArrayList<>();
            view.tables().forEach((id, name, size) -> expected.add(id));
            final List<Integer> listed = new ArrayList<>();
            view.tables().forEach((id, name, size) -> {
                listed.add(id);
                assertNull(view.tables().table("absent"));
            });
            assertEquals(expected, listed);
        });
    }

    private void withView(final Consumer<ReadView> check) {
        try (MachineFixture fixture = new MachineFixture(4096, 1 << 12)) {
            putAll(fixture, 1);
            fixture.freeze();
            try (ReadView view = fixture.views().open()) {
                check.accept(view);
            }
        }
    }

    private static int count(final ScanCursor cursor) {
        int rows = 0;
        while (cursor.next()) {
            rows++;
        }
        return rows;
    }

    /** One thread writes rounds, in each of which every key gets the round's number; every view must show one round only, that of its index. */
    @Test
    @Tag("full")
    void shouldShowOneMomentWhenAnotherThreadWrites() throws InterruptedException {
        final AtomicReference<Throwable> failure = new AtomicReference<>();
        final AtomicLong written = new AtomicLong();
        final AtomicLong seen = new AtomicLong();
        try (MachineFixture fixture = new MachineFixture(512, 1 << 16)) {
            putAll(fixture, 0);
            fixture.freeze();
            final Thread reader = new Thread(() -> {
                final UnsafeBuffer target = new UnsafeBuffer(new byte[8]);
                // Once at least: the writer may be done before this thread has its first turn.
                do {
                    try (ReadView view = fixture.views().open()) {
                        final long round = view.index() / KEYS - 1;
                        int rows = 0;
                        for (final ScanCursor cursor = view.scan(0, new ScanRange()); cursor.next(); rows++) {
                            cursor.copyValue(target, 0, 8);
                            assertEquals(round, target.getLong(0));
                        }
                        assertEquals(KEYS, rows);
                        seen.incrementAndGet();
                    }
                } while (written.get() < ROUNDS);
            });
            reader.setUncaughtExceptionHandler((thread, thrown) -> failure.set(thrown));
            reader.start();
            for (int round = 1; round <= ROUNDS && reader.isAlive(); round++) {
                putAll(fixture, round);
                fixture.freeze();
                written.set(round);
            }
            reader.join();
        }
        assertNull(failure.get(), () -> String.valueOf(failure.get()));
        assertTrue(seen.get() > 0);
    }

    private void putAll(final MachineFixture fixture, final long round) {
        final UnsafeBuffer key = new UnsafeBuffer(new byte[8]);
        final UnsafeBuffer value = new UnsafeBuffer(new byte[8]);
        value.putLong(0, round);
        for (int i = 0; i < KEYS; i++) {
            key.putLong(0, i);
            fixture.apply(command, 0, commands.encodePut(command, 0, 0, key, 0, 8, value, 0, 8, NO_EXPIRY), reply);
        }
    }
}
