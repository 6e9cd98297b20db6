package io.cairn.fsm.kv;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueBatch;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.Limits;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineFixture;
import io.cairn.fsm.Reply;
import io.cairn.fsm.command.CommandChanges;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.lease.LeaseRules;
import io.cairn.fsm.page.FrozenRoot;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.fsm.space.DirtyPageBound;
import org.agrona.DirectBuffer;
import org.agrona.collections.MutableLong;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class LeaseTableTest {
    private static final long A = LeaseRules.idOf(1);
    private static final long B = LeaseRules.idOf(2);
    private static final long TTL_MS = 2_000;

    private final MachineFixture fixture = new MachineFixture(4_096, 1 << 14);
    private final Reply reply = new Reply().wrap(MachineFixture.buffer(1 << 16), 0, 1 << 16);
    private final UnsafeBuffer bytes = MachineFixture.buffer(1 << 16);
    private final KeyValueCommands commands = new KeyValueCommands();
    private final LogEntry entry = new LogEntry().rules(FeatureLevel.LEASES, 0);
    private final Set<String> evicted = new TreeSet<>();
    private long index;
    private long term = 1;

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void shouldRemoveTheKeysAndRefuseWritesOnceALeaseHasExpired() {
        apply(LeaseCommands.grant(A, TTL_MS));
        assertEquals(ApplyStatus.OK, putLeased("k", A));
        run(1_000);
        assertEquals(ApplyStatus.OK, apply(LeaseCommands.renew(A)));
        run(TTL_MS - 100);
        assertTrue(exists("k"));
        run(100);
        assertEquals(Set.of("k"), evicted);
        assertFalse(exists("k"));
        assertEquals(ApplyStatus.NOT_MATCHED, putLeased("k", A));
        assertEquals(ApplyStatus.NOT_FOUND, apply(LeaseCommands.renew(A)));
        assertFalse(fixture.machine().hasTimers());
        assertEquals(0, fixture.tables().table(LeaseTable.NAME).size());
    }

    @Test
    void shouldNotCountAnOutageOrTheClockOfANewLeader() {
        apply(LeaseCommands.grant(A, TTL_MS));
        fixture.advance(100 * TTL_MS);
        tick();
        term++;
        fixture.advance(100 * TTL_MS);
        tick();
        run(TTL_MS - LeaseRules.STEP_MAX_MS - 100);
        assertEquals(1, fixture.machine().leaseCount());
        run(100);
        assertEquals(0, fixture.machine().leaseCount());
    }

    @Test
    void shouldEndALeaseAlthoughTheLeaderKeepsChanging() {
        apply(LeaseCommands.grant(A, TTL_MS));
        for (int i = 0; i < 5; i++) {
            assertEquals(1, fixture.machine().leaseCount());
            run(500);
            term++;
            tick();
            fixture.restart();
        }
        assertEquals(0, fixture.machine().leaseCount());
    }

    @Test
    void shouldEndAllLeasesInANewHistory() {
        apply(LeaseCommands.grant(A, TTL_MS));
        fixture.advance(LeaseRules.STEP_MS - 1);
        apply(LeaseCommands.grant(B, LeaseRules.TTL_MAX_MS));
        putLeased("k", B);
        fixture.machine().tick(entry.wrap(++index, ++term, fixture.timestampMs(), null, 0, 0).startHistory());
        assertEquals(0, fixture.machine().leaseCount());
        assertFalse(exists("k"));
    }

    @Test
    void shouldRemoveManyKeysOverSeveralEntriesWhileTheLeaseCountsAsEnded() {
        apply(LeaseCommands.grant(A, TTL_MS));
        for (int i = 0; i < 200; i++) {
            putLeased("k" + i, A);
        }
        assertEquals(ApplyStatus.OK, apply(LeaseCommands.revoke(A)));
        assertEquals(Limits.EXPIRIES_PER_ENTRY_MAX, evicted.size());
        fixture.restart();
        assertEquals(3, fixture.machine().ticksDue(fixture.timestampMs(), 16));
        assertEquals(ApplyStatus.NOT_FOUND, apply(LeaseCommands.renew(A)));
        assertEquals(ApplyStatus.NOT_MATCHED, putLeased("late", A));
        tick();
        assertEquals(200, evicted.size());
        assertFalse(fixture.machine().hasTimers());
    }

    @Test
    void shouldLimitTheBytesOfKeysThatAnEntryRemoves() {
        apply(LeaseCommands.grant(A, TTL_MS));
        for (int i = 0; i < 5; i++) {
            putLeased(String.valueOf(i).repeat(Limits.KEY_BYTES_MAX), A);
        }
        assertEquals(5, keysOf(A).size());
        apply(LeaseCommands.revoke(A));
        assertEquals(2, evicted.size());
        tick();
        tick();
        assertEquals(0, fixture.machine().leaseCount());
    }

    @Test
    void shouldValidateCommandsAndKeepTheirEncoding() {
        assertEquals("10000a00640001000100000000000060d007000000000000", HexFormat.of().formatHex(LeaseCommands.grant(A, TTL_MS)));
        for (final byte[] bad : new byte[][] {LeaseCommands.grant(A, TTL_MS - 1), LeaseCommands.grant(A, LeaseRules.TTL_MAX_MS + 1),
            LeaseCommands.renew(7), LeaseCommands.revoke(Long.MAX_VALUE), LeaseCommands.list(A, 0)}) {
            assertEquals(ApplyStatus.MALFORMED, fixture.machine().validate(new UnsafeBuffer(bad), 0, bad.length));
        }
        final UnsafeBuffer renewal = new UnsafeBuffer(LeaseCommands.renew(A));
        assertEquals(FeatureLevel.LEASES, fixture.machine().featureLevel(renewal, 0, renewal.capacity()));
        assertTrue(fixture.machine().pagesBound(renewal, 0, renewal.capacity()) < 0, "a full state accepts renewals");
        final int length = new KeyValueBatch().begin(bytes, 0).ifLeaseAlive(A).length();
        assertEquals(FeatureLevel.LEASES, fixture.machine().featureLevel(bytes, 0, length));
        assertEquals(ApplyStatus.OK, apply(LeaseCommands.grant(A, TTL_MS)));
        assertEquals(ApplyStatus.NOT_MATCHED, apply(LeaseCommands.grant(A, TTL_MS)));
    }

    /** The model knows each key's owner. Every command also stays within the bound that reserves its disk space. */
    @Test
    @Tag("full")
    void shouldAgreeWithAModelOfOwners() {
        final Random random = new Random(1);
        final Map<String, Long> owners = new HashMap<>();
        final Map<Long, Long> renewedMs = new HashMap<>();
        long nextId = A;
        for (int step = 0; step < 6_000; step++) {
            fixture.advance(random.nextInt(8));
            final long id = Math.max(A, nextId - random.nextInt(6));
            final String key = (1_000 + random.nextInt(2_000)) + "-".repeat(200);
            final int choice = random.nextInt(200);
            evicted.clear();
            final int status = choice < 2 ? apply(LeaseCommands.grant(++nextId, TTL_MS)) : choice < 10 ? apply(LeaseCommands.renew(id)) :
                choice < 11 ? apply(LeaseCommands.revoke(id)) : choice < 25 ? putPlain(key) : choice < 35 ? deleteRange(key) : putLeased(key, id);
            for (final String gone : evicted) {
                assertTrue(fixture.timestampMs() - renewedMs.get(owners.remove(gone)) >= TTL_MS || choice == 10, "removed too early");
            }
            if (status == ApplyStatus.OK && choice <= 10) {
                renewedMs.put(choice < 2 ? nextId : id, choice == 10 ? 0 : fixture.timestampMs());
            } else if (status == ApplyStatus.OK && choice < 35) {
                owners.remove(key);
            } else if (status == ApplyStatus.OK) {
                assertTrue(fixture.timestampMs() - renewedMs.get(id) < TTL_MS + 2 * LeaseRules.STEP_MS, "alive too long");
                owners.put(key, id);
            }
            if (step % 500 == 0) {
                fixture.restart();
                assertEquals(Set.copyOf(owners.keySet().stream().filter(owned -> owners.get(owned) == id).toList()), keysOf(id));
            }
        }
        evicted.clear();
        run(4 * TTL_MS);
        assertEquals(owners.keySet(), evicted);
        assertFalse(fixture.machine().hasTimers());
    }

    @Test
    void shouldAskForAnEntryOnlyWhenLeaseTimeMustAdvance() {
        assertEquals(Long.MAX_VALUE, fixture.machine().nextTimerMs());
        apply(LeaseCommands.grant(A, TTL_MS));
        assertEquals(fixture.timestampMs() + LeaseRules.STEP_MS, fixture.machine().nextTimerMs());
        assertEquals(ApplyStatus.NOT_FOUND, apply(LeaseCommands.revoke(B)));
    }

    /** Otherwise a member that restarts would end the lease at another entry than its peers. */
    @Test
    void shouldEndALeaseAtTheSameEntryAfterARestart() {
        apply(LeaseCommands.grant(A, TTL_MS));
        fixture.restart();
        run(TTL_MS - 100);
        assertEquals(1, fixture.machine().leaseCount());
        run(100);
        assertEquals(0, fixture.machine().leaseCount());
    }

    @Test
    void shouldShareTheLimitOfAnEntryAmongLeasesAndExpiredKeys() {
        final int keys = Limits.EXPIRIES_PER_ENTRY_MAX * 3 / 4;
        apply(LeaseCommands.grant(A, TTL_MS));
        apply(LeaseCommands.grant(B, TTL_MS));
        for (int i = 0; i < keys; i++) {
            putLeased("a" + i, A);
            putLeased("b" + i, B);
        }
        apply(bytes, commands.encodePut(bytes, 0, 0, key("t"), 0, 1, key("t"), 0, 1, TTL_MS));
        run(TTL_MS);
        assertEquals(Limits.EXPIRIES_PER_ENTRY_MAX - 1, evicted.size(), "the first lease counts as one");
        tick();
        assertEquals(2 * keys + 1, evicted.size());
    }

    @Test
    void shouldLetAClientRelyOnTwoThirdsOfTheTimeToLive() {
        assertEquals(2_000, LeaseRules.certainMs(3_000));
        assertTrue(LeaseRules.TTL_MIN_MS - LeaseRules.certainMs(LeaseRules.TTL_MIN_MS) > LeaseRules.STEP_MAX_MS);
    }

    private Set<String> keysOf(final long id) {
        final Set<String> keys = new TreeSet<>();
        for (long position = 0; position >= 0; position = reply.buffer().getLong(0)) {
            final UnsafeBuffer query = new UnsafeBuffer(LeaseCommands.keys(id, position));
            fixture.machine().query(query, 0, query.capacity(), fixture.timestampMs(), reply.reset());
            assertEquals(ApplyStatus.OK, reply.status());
            for (int at = Long.BYTES; at < reply.length(); at += 2 * Integer.BYTES + reply.buffer().getInt(at + Integer.BYTES)) {
                keys.add(reply.buffer().getStringAscii(at + Integer.BYTES));
            }
        }
        return keys;
    }

    private int putLeased(final String name, final long id) {
        final UnsafeBuffer key = key(name);
        return apply(bytes, new KeyValueBatch().begin(bytes, 0).putUntil(0, key, 0, key.capacity(), key, 0, 1, id).ifLeaseAlive(id).length());
    }

    private int putPlain(final String name) {
        return apply(bytes, commands.encodePut(bytes, 0, 0, key(name), 0, name.length(), key(name), 0, 1, NO_EXPIRY));
    }

    private int deleteRange(final String name) {
        return apply(
            bytes, commands.encodeDeleteRange(bytes, 0, 0, key(name), 0, name.length(), key(name + "!"), 0, name.length() + 1, Integer.MAX_VALUE));
    }

    private boolean exists(final String name) {
        fixture.machine().query(bytes, 0, commands.encodeGet(bytes, 0, 0, key(name), 0, name.length()), fixture.timestampMs(), reply.reset());
        return reply.status() == ApplyStatus.OK;
    }

    private int apply(final byte[] command) {
        return apply(new UnsafeBuffer(command), command.length);
    }

    private int apply(final DirectBuffer command, final int length) {
        assertEquals(ApplyStatus.OK, fixture.machine().validate(command, 0, length));
        final long baseEpoch = fixture.tables().freeze().epoch();
        final DirtyPageBound bound = new DirtyPageBound(fixture.arena().pageSize(), tableId -> false)
            .forState(fixture.tables().census(), fixture.arena().livePages(), fixture.machine().timerPagesBound());
        final long pagesMax = bound.command(command, 0, length) + (fixture.machine().nextTimerMs() <= fixture.timestampMs() ? bound.expiry() : 0);
        fixture.machine().apply(entry.wrap(++index, term, fixture.timestampMs(), command, 0, length), reply.reset());
        final FrozenRoot root = fixture.tables().freeze();
        final MutableLong dirtyPages = new MutableLong();
        fixture.tables().forEachPage(root, baseEpoch, (pageId, address, epoch, type) -> dirtyPages.increment());
        assertTrue(dirtyPages.get() <= pagesMax, "entry " + index + " dirtied " + dirtyPages + " pages of " + pagesMax);
        collectEvicted();
        return reply.status();
    }

    private void run(final long durationMs) {
        for (long passedMs = 0; passedMs < durationMs; passedMs += 100) {
            fixture.advance(100);
            tick();
        }
    }

    private void tick() {
        fixture.machine().tick(entry.wrap(++index, term, fixture.timestampMs(), null, 0, 0));
        collectEvicted();
    }

    private void collectEvicted() {
        final Bytes details = new Bytes().wrap(entry.details().buffer(), 0, entry.details().length());
        final CommandChanges changes = new CommandChanges().wrap(new Bytes(), details);
        while (changes.next()) {
            evicted.add(new String(changes.key().toArray(), US_ASCII));
        }
    }

    private static UnsafeBuffer key(final String name) {
        return new UnsafeBuffer(name.getBytes(US_ASCII));
    }
}
