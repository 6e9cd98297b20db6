package io.cairn.engine.node.changes;

import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineContext;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueChange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

import static io.cairn.engine.fixture.StreamMirror.bytes;
import static io.cairn.engine.fixture.StreamMirror.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A mirror of one prefix of one table loses the keys whose time to live or lease has ended, with a handler's default settings. */
@Timeout(180)
final class ExpiredKeysTest {
    private static final byte[] PREFIX = bytes("a/");

    @TempDir(factory = MemoryDirectory.class)
    private Path dir;

    @Test
    void shouldMirrorAnEmbeddedStoreLiveAndAfterARestart() {
        final StreamPosition start;
        final long last;
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(dir).profile("small")); Leases leases = Leases.of(store.engine())) {
            start = store.engine().position();
            last = write(store, leases);
            assertMirrors(store.table("watched"), store.engine().subscribe(start), last);
            store.engine().takeSnapshot().join();
        }
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(dir).profile("small"))) {
            assertMirrors(store.table("watched"), store.engine().subscribe(start), last);
        }
    }

    @Test
    @Tag("full")
    void shouldMirrorAClusterBeforeAndAfterAFailover() {
        try (Members members = new Members()) {
            members.launch(dir, false, 3);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore();
                Leases leases = Leases.of(client)) {
                final StreamPosition start = client.position();
                final long last = write(store, leases);
                final KeyValueTable table = store.table("watched");
                assertMirrors(table, client.subscribe(start, table.id(), PREFIX), last);
                members.stop(members.leader());
                assertMirrors(table, client.subscribe(start, table.id(), PREFIX), last);
            }
        }
    }

    /** Returns an index by which the keys that end have been removed. */
    private static long write(final KeyValueStore store, final Leases leases) {
        final KeyValueTable table = store.createTable("watched");
        table.put(bytes("a/kept"), PREFIX);
        try (Lease lease = leases.grant(Duration.ofMinutes(1))) {
            for (final KeyValueTable each : List.of(store, table)) {
                lease.put(each, bytes("a/service"), PREFIX);
                lease.put(each, bytes("b/service"), PREFIX);
            }
        }
        store.put(bytes("a/kept"), PREFIX, Duration.ofMillis(1));
        table.put(bytes("a/token"), PREFIX, Duration.ofMillis(1));
        Members.await(() -> table.count() == 1);
        return store.put(bytes("last"), PREFIX);
    }

    private static void assertMirrors(final KeyValueTable table, final ChangeStream stream, final long last) {
        final Set<String> mirror = new TreeSet<>();
        final KeyValueChanges handler = new KeyValueChanges(table.id(), PREFIX, change -> {
            if (change.kind() == KeyValueChange.Kind.PUT) {
                mirror.add(text(change.key()));
            } else if (change.kind() == KeyValueChange.Kind.EXPIRE) {
                assertTrue(mirror.remove(text(change.key())));
            }
        });
        try (stream) {
            while (stream.nextIndex() <= last) {
                assertTrue(stream.poll(handler, 100, Duration.ofSeconds(60)) > 0);
            }
        }
        assertEquals(table.scan(KeyRange.prefix(PREFIX)).stream().map(row -> text(row.key())).toList(), List.copyOf(mirror));
    }
}
