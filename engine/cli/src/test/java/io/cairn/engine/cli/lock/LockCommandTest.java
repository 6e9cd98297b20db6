package io.cairn.engine.cli.lock;

import io.cairn.engine.cli.CairnProcess;
import io.cairn.engine.cli.CliRun;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.StoreRig;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.cairn.fsm.rules.FeatureLevel;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
@Timeout(120)
final class LockCommandTest {
    @TempDir
    private Path dir;
    private StoreRig rig;
    private Leases leases;
    private String cluster;

    @BeforeEach
    void start() {
        rig = StoreRig.remote(dir, 1);
        Members.await(() -> rig.members.status(0).configuration().featureLevel() >= FeatureLevel.LEASES);
        leases = Leases.of(rig.client);
        cluster = "--cluster=" + rig.members.endpoint(0);
    }

    @AfterEach
    void stop() {
        leases.close();
        rig.close();
    }

    @Test
    void shouldRunACommandWithItsTokenAndReturnItsCode() throws IOException, InterruptedException {
        final Path file = dir.resolve("token");
        assertEquals(7, CliRun.of("lock", cluster, "job", "--", "sh", "-c", "echo $CAIRN_LOCK_TOKEN > \"$0\"; exit 7", file.toString()).code);
        assertTrue(CliRun.refusal(1, "lock", cluster, "job", "--", dir.resolve("missing").toString()).contains("check COMMAND"));
        final Lease lease = leases.grant(Duration.ofHours(1));
        assertTrue(lease.tryLock("job", Duration.ZERO).token() > Long.parseLong(Files.readString(file).strip()));
        assertTrue(CliRun.refusal(1, "lock", cluster, "--wait=100ms", "job", "--", "true").contains("is held by another"));
        assertTrue(CliRun.refusal(75, "lock", cluster, "--wait=0", "--busy-exit-code=75", "job", "--", "true").contains("is held by another"));
        assertEquals(7, CliRun.of("lock", cluster, "--wait=0s", "-E", "75", "free", "--", "sh", "-c", "exit 7").code);
        assertTrue(CliRun.refusal(2, "lock", cluster, "--wait=5", "job", "--", "true").contains("not a time to wait"));
        assertTrue(CliRun.refusal(2, "lock", cluster, "-E", "256", "job", "--", "true").contains("0 to 255"));
        assertTrue(CliRun.refusal(2, "lock", cluster, "--ttl=1s", "job", "--", "true").contains("2s to 365d"));
    }

    @Test
    void shouldStopTheCommandWhenTheLockIsLost() throws IOException, InterruptedException {
        try (CairnProcess holder = CairnProcess.start(dir, Map.of(), "lock", cluster, "--ttl=1h", "job", "--", "sh", "-c", "echo in; sleep 600")) {
            assertEquals("in", holder.readLine());
            try (KeyValueStore store = rig.store()) {
                final KeyValueTable locks = store.table(Leases.LOCKS_TABLE);
                locks.delete(locks.scan(KeyRange.all()).get(0).key());
            }
            assertEquals(1, holder.await());
            assertNull(holder.readLine(), "no descendant keeps the pipe open");
            assertTrue(holder.errors().startsWith("cairn: lock 'job' was lost"), holder.errors());
        }
    }

    @Test
    void shouldKillACommandThatIgnoresTheSignalWhenItsKeyIsDeleted() throws IOException, InterruptedException {
        final String script = "trap '' TERM; echo $$; exec sleep 150";
        try (CairnProcess holder = CairnProcess.start(dir, Map.of(), "lock", cluster, "--ttl=1h", "job", "--", "sh", "-c", script)) {
            final ProcessHandle command = ProcessHandle.of(Long.parseLong(holder.readLine())).orElseThrow();
            final String key = CliRun.success("kv", cluster, "--table=cairn.locks", "--escaped", "scan").out.split("\t")[0];
            CliRun.success("kv", cluster, "--table=cairn.locks", "--escaped", "delete", key);
            assertEquals(1, holder.await());
            Members.await(() -> command.info().command().isEmpty());
        }
    }

    @Test
    void shouldReleaseTheLockOnASignal() throws IOException, InterruptedException {
        try (CairnProcess holder = CairnProcess.start(dir, Map.of(), "lock", cluster, "--ttl=1h", "job", "--", "sh", "-c", "echo in; sleep 600")) {
            assertEquals("in", holder.readLine());
            holder.terminate();
            assertEquals(143, holder.await());
            assertEquals(0, leases.list().size());
        }
    }

    @Test
    void shouldPassASignalOnAndKeepTheLockUntilTheCommandEnds() throws IOException, InterruptedException {
        final Path done = dir.resolve("done");
        final String script = "trap 'echo signalled' TERM; echo in; until [ -e '" + done + "' ]; do sleep 0.1; done; exit 7";
        try (CairnProcess holder = CairnProcess.start(dir, Map.of(), "lock", cluster, "--ttl=5s", "job", "--", "sh", "-c", script)) {
            assertEquals("in", holder.readLine());
            holder.terminate();
            assertEquals("signalled", holder.readLine());
            assertNull(leases.grant(Duration.ofHours(1)).tryLock("job", Duration.ofSeconds(2)));
            Files.createFile(done);
            assertEquals(7, holder.await());
            assertEquals(1, leases.list().size());
        }
    }

    /** A signal to the process group, as from Ctrl-C or systemd, ends a wrapping shell before its worker in the same way. */
    @Test
    void shouldKeepTheLockAfterASignalUntilAnOrphanEnds() throws IOException, InterruptedException {
        final Path done = dir.resolve("done");
        final Path worker = Files.writeString(dir.resolve("worker"),
            "trap '' TERM; echo $PPID; while [ -e \"$0\" ] && [ ! -e '" + done + "' ]; do sleep 0.1; done");
        final Lease rival = leases.grant(Duration.ofHours(1));
        try (CairnProcess holder = CairnProcess.start(dir, Map.of(), "lock", cluster, "--ttl=1h", "job", "--", "sh", "-c",
            "sh -c 'sh \"$0\"; true' \"$0\"; echo orphaned; sleep 600", worker.toString())) {
            final ProcessHandle wrapper = ProcessHandle.of(Long.parseLong(holder.readLine())).orElseThrow();
            assertNull(rival.tryLock("job", Duration.ofSeconds(2)));
            wrapper.destroy();
            assertEquals("orphaned", holder.readLine());
            holder.terminate();
            assertNull(rival.tryLock("job", Duration.ofSeconds(2)));
            Files.createFile(done);
            assertEquals(143, holder.await());
        }
    }

    @Test
    void shouldListLeasesAndTheirKeys() {
        final Lease lease = leases.grant(Duration.ofHours(1));
        final String id = Long.toHexString(lease.id());
        try (KeyValueStore store = rig.store()) {
            lease.put(store.createTable("services"), bytes("a\tb"), bytes("here"));
        }
        assertTrue(CliRun.success("kv", cluster, "leases").out.matches(id + "\tttl=3600000ms\tremaining=\\d+ms\tkeys=1\n"));
        assertEquals("services\ta\\tb\n", CliRun.success("kv", cluster, "leases", id).out);
        assertTrue(CliRun.success("kv", cluster, "leases", "--json").out.contains("\"id\": \"" + id + "\""));
        assertTrue(CliRun.success("watch", cluster, "--from=1", "--limit=2").out.endsWith("\there\tlease=" + id + "\n"));
        assertTrue(CliRun.refusal(2, "kv", cluster, "leases", "17").contains("is not a lease id"));
        assertTrue(CliRun.success("kv", cluster, "revoke", id).out.startsWith("OK index="));
        assertTrue(CliRun.refusal(1, "kv", cluster, "revoke", id).contains("no such lease"));
        assertTrue(CliRun.refusal(1, "kv", cluster, "leases", id).contains("no such lease"));
    }
}
