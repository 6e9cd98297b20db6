package io.cairn.engine.sim;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.SnapshotSink;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.TimedStateMachine;
import io.cairn.fsm.Timers;
import io.cairn.fsm.page.BTree;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.SplittableRandom;

/**
 * A machine that sets, replaces and cancels timers, and checks each callback against its own table of the deadlines that it expects. Every reply has
 * a hash of all callbacks so far, so members must fire the same timers in the same entries. Single-threaded.
 */
final class Alarms implements TimedStateMachine {
    /** A command has an i8 first id, an i8 count, an i16 delay and an i8 number of repetitions. Padding follows, so that logs get compacted. */
    private static final int COUNT_OFFSET = 1;
    private static final int DELAY_OFFSET = 2;
    private static final int REPEATS_OFFSET = 4;
    private static final int COMMAND_LENGTH = 5;
    private static final int CANCEL = -1;
    private static final int PAGES_BOUND = 32;
    private static final String TABLE = "$alarms";
    /** The row that holds the hash, where a timer's row holds its deadline. */
    private static final long HASH_ID = Long.MIN_VALUE;

    private final UnsafeBuffer key = new UnsafeBuffer(new byte[Long.BYTES]);
    private final UnsafeBuffer row = new UnsafeBuffer(new byte[Long.BYTES + 1]);
    private Timers timers;
    private BTree expected;
    private GrowingJobs jobs;

    static ClusterSimulation<Alarms> simulation() {
        return new ClusterSimulation<>("alarms", Alarms::new).commands(Alarms::command).queries(random -> new byte[] {(byte)random.nextInt()})
            .invariant(alarms -> require(alarms.timers.count() == alarms.expected.size() - 1 + alarms.jobs.timerCount(),
                "a timer was lost, or one that has ended remains"));
    }

    /** Some commands set more timers than one tick fires, and some set deadlines that have passed. */
    private static byte[] command(final SplittableRandom random) {
        final UnsafeBuffer command = new UnsafeBuffer(new byte[COMMAND_LENGTH + random.nextInt(600)]);
        command.putByte(0, (byte)random.nextInt());
        command.putByte(COUNT_OFFSET, (byte)(random.nextInt(150) == 0 ? 70 : 1));
        command.putShort(DELAY_OFFSET, (short)(random.nextInt(random.nextBoolean() ? 20 : 400) - 3));
        command.putByte(REPEATS_OFFSET, (byte)(random.nextInt(4) == 0 ? CANCEL : random.nextInt(3)));
        return command.byteArray();
    }

    @Override
    public void open(final StateMachineContext context) {
        timers = new Timers(context);
        jobs = new GrowingJobs(context.tables(), timers);
        expected = context.tables().table(TABLE);
        if (expected == null) {
            expected = context.tables().create(TABLE);
            write(HASH_ID, 0, 0);
        }
    }

    @Override
    public Timers timers() {
        return timers;
    }

    @Override
    public int validate(final DirectBuffer command, final int offset, final int length) {
        return length == 1 || length >= COMMAND_LENGTH ? ApplyStatus.OK : ApplyStatus.MALFORMED;
    }

    @Override
    public int pagesBound(final DirectBuffer command, final int offset, final int length) {
        if (length == 1) {
            return command.getByte(offset) == GrowingJobs.START ? PAGES_BOUND : -PAGES_BOUND;
        }
        final int pages = PAGES_BOUND + command.getByte(offset + COUNT_OFFSET);
        return command.getByte(offset + REPEATS_OFFSET) == CANCEL ? -pages : pages;
    }

    @Override
    public void apply(final LogEntry entry, final Reply reply) {
        if (entry.length() == 1) {
            jobs.apply(entry);
            return;
        }
        final DirectBuffer command = entry.buffer();
        final long firstId = command.getByte(entry.offset());
        final long deadlineMs = entry.timestampMs() + command.getShort(entry.offset() + DELAY_OFFSET);
        final int repeats = command.getByte(entry.offset() + REPEATS_OFFSET);
        for (long id = firstId; id < firstId + command.getByte(entry.offset() + COUNT_OFFSET); id++) {
            if (repeats == CANCEL) {
                require(timers.cancel(id) == expected.remove(key(id), 0, Long.BYTES), "cancel() is wrong about whether a timer was set");
            } else {
                timers.schedule(id, deadlineMs);
                write(id, deadlineMs, repeats);
            }
        }
        entry.emit(key(firstId), 0, Long.BYTES, command, entry.offset(), COMMAND_LENGTH);
        reply.appendLong(read(HASH_ID));
    }

    @Override
    public void onTimer(final LogEntry entry, final long timerId, final long deadlineMs) {
        if (timerId >= GrowingJobs.FIRST_ID) {
            jobs.onTimer(entry, timerId);
            return;
        }
        require(read(timerId) == deadlineMs, "a timer fired twice, or after it was cancelled or replaced");
        require(deadlineMs <= entry.timestampMs(), "a timer fired early");
        entry.emit(key, 0, Long.BYTES, row, 0, row.capacity());
        final int repeats = row.getByte(Long.BYTES);
        if (repeats == 0) {
            expected.remove(key, 0, Long.BYTES);
        } else {
            final long nextMs = deadlineMs + Math.abs(timerId);
            timers.schedule(timerId, nextMs);
            write(timerId, Math.max(nextMs, entry.timestampMs() + 1), repeats - 1);
        }
        write(HASH_ID, (read(HASH_ID) * 31 + timerId) * 31 + entry.index(), 0);
    }

    @Override
    public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        reply.appendLong(timers.deadlineMs(request.getByte(offset)));
        reply.appendLong(read(HASH_ID));
    }

    @Override
    public MachineSnapshot snapshot() {
        // Unlike IN_TABLES, this counts as the machine's own code, which MemberHooks makes slow.
        return new MachineSnapshot() {
            @Override
            public boolean inTables() {
                return true;
            }

            @Override
            public void writeTo(final SnapshotSink sink) {
            }

            @Override
            public void close() {
            }
        };
    }

    private long read(final long id) {
        return expected.get(key(id), 0, Long.BYTES, row, 0, row.capacity()) < 0 ? Timers.NONE : row.getLong(0);
    }

    private void write(final long id, final long number, final int repeats) {
        row.putLong(0, number);
        row.putByte(Long.BYTES, (byte)repeats);
        expected.put(key(id), 0, Long.BYTES, row, 0, row.capacity());
    }

    private DirectBuffer key(final long id) {
        key.putLong(0, id);
        return key;
    }

    private static void require(final boolean condition, final String otherwise) {
        if (!condition) {
            throw new AssertionError(otherwise);
        }
    }
}
