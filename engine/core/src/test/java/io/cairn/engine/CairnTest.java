package io.cairn.engine;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.embedded.EmbeddedKeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.micrometer.CairnMetrics;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The {@link Cairn} facade: opening and closing, temporary stores, delegation to the store, and Micrometer metrics. */
final class CairnTest {
    private static final byte[] KEY = {1};

    @Test
    void shouldKeepWhatWasPutAndReleaseItsDirectory(@TempDir final Path dir) {
        try (Cairn cairn = Cairn.open(dir)) {
            cairn.put(KEY, new byte[] {2});
            assertEquals(1, (long)cairn.transaction(tx -> (long)tx.table(cairn).get(KEY).length));
        }
        final Cairn cairn = Cairn.open(dir);
        assertEquals(Set.of(new Row(KEY.clone(), new byte[] {2})), new HashSet<>(cairn.scan(KeyRange.all())));
        assertNotEquals(new Row(KEY, new byte[] {2}, 5), cairn.getRow(KEY));
        cairn.close();
        cairn.close();
        assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, () -> cairn.get(KEY)).status());
    }

    @Test
    void shouldLeaveNothingOfATemporaryStore(@TempDir final Path elsewhere) throws IOException {
        final Path directory;
        System.setProperty("cairn.wal.dir", elsewhere.toString());
        System.setProperty("cairn.directory", "the application's own");
        try (Cairn cairn = Cairn.temporary(); Cairn other = Cairn.temporary()) {
            cairn.put(KEY, KEY);
            assertNull(other.get(KEY));
            assertEquals(List.of("the system property cairn.directory is not a key of Cairn, and is ignored"), cairn.engine().warnings());
            directory = cairn.engine().backupSource().settings().dataDirectory();
            assertTrue(Files.isDirectory(directory.resolve("wal")));
        } finally {
            System.clearProperty("cairn.wal.dir");
            System.clearProperty("cairn.directory");
        }
        assertFalse(Files.exists(directory));
        try (Stream<Path> files = Files.list(elsewhere)) {
            assertEquals(List.of(), files.toList());
        }
    }

    /** The interface's own version of these throws, or loses a guarantee. */
    @Test
    void shouldPassOnEverythingThatTheStoreImplementsItself() throws NoSuchMethodException {
        // The defaults of these are constants, or return the store itself.
        final Set<String> sufficientDefaults = Set.of("name", "id", "store");
        for (final Method method : KeyValueStore.class.getMethods()) {
            final Class<?> ofStore = EmbeddedKeyValueStore.class.getMethod(method.getName(), method.getParameterTypes()).getDeclaringClass();
            final Class<?> ofCairn = Cairn.class.getMethod(method.getName(), method.getParameterTypes()).getDeclaringClass();
            assertEquals(ofStore.isInterface() || sufficientDefaults.contains(method.getName()), ofCairn.isInterface(), method.toString());
        }
    }

    /** Opens a temporary store and exits without closing it. */
    public static void main(final String[] arguments) {
        final Cairn cairn = Cairn.temporary();
        cairn.put(KEY, KEY);
        System.exit(Files.exists(cairn.engine().backupSource().settings().dataDirectory()) ? 0 : 1);
    }

    @Test
    @Tag("full")
    @Timeout(60)
    void shouldDeleteATemporaryStoreAtExit(@TempDir final Path dir) throws IOException, InterruptedException {
        final Process process = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED", "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + dir,
            "-cp", System.getProperty("java.class.path"), CairnTest.class.getName()).redirectError(ProcessBuilder.Redirect.DISCARD).start();
        try {
            assertEquals(0, process.waitFor());
        } finally {
            process.destroyForcibly();
        }
        try (Stream<Path> files = Files.list(dir)) {
            assertEquals(List.of(), files.filter(file -> file.getFileName().toString().startsWith("cairn-")).toList());
        }
    }

    @Test
    void shouldReportTheEngineThatWasBoundLast() {
        final SimpleMeterRegistry registry = new SimpleMeterRegistry();
        registry.config().commonTags("service", "shop");
        final CairnMetrics first;
        try (Cairn cairn = Cairn.temporary()) {
            first = new CairnMetrics(cairn.engine());
            first.bindTo(registry);
        }
        final int count = registry.getMeters().size();
        try (Cairn cairn = Cairn.temporary(); CairnMetrics second = new CairnMetrics(cairn.engine())) {
            second.bindTo(registry);
            first.close();
            assertEquals(count, registry.getMeters().size());
            final long index = IntStream.range(0, 20).mapToLong(i -> cairn.put(KEY, KEY)).max().orElseThrow();
            Members.await(() -> registry.get("cairn.applied.index").gauge().value() >= index);
        }
        assertEquals(List.of(), registry.getMeters());
    }

    @Test
    void shouldGiveMetersTheBaseUnitWithWhichTheirNamesEnd() {
        final SimpleMeterRegistry registry = new SimpleMeterRegistry();
        try (Cairn cairn = Cairn.temporary()) {
            new CairnMetrics(cairn.engine()).bindTo(registry);
        }
        final Set<String> units = new HashSet<>();
        for (final Meter meter : registry.getMeters()) {
            final Meter.Id id = meter.getId();
            if (id.getType() != Meter.Type.TIMER && id.getBaseUnit() != null) {
                assertTrue(id.getName().endsWith("." + id.getBaseUnit()), id.getName());
                units.add(id.getBaseUnit());
            }
        }
        assertEquals(Set.of("bytes", "seconds"), units);
        assertNull(registry.get("cairn.applied.index").gauge().getId().getBaseUnit());
    }

    @Test
    void shouldReportItsStatusToMicrometerAlsoAfterTheClose() {
        final SimpleMeterRegistry registry = new SimpleMeterRegistry();
        final Cairn cairn = Cairn.temporary();
        try (cairn) {
            new CairnMetrics(cairn.engine()).bindTo(registry);
            final long index = cairn.put(KEY, KEY);
            cairn.sync();
            Members.await(() -> cairn.engine().status().isReady() && registry.get("cairn.applied.index").gauge().value() >= index &&
                registry.get("cairn.fsync.duration").functionTimer().count() > 0 && registry.get("cairn.forces").functionCounter().count() > 0);
        }
        assertTrue(cairn.engine().status().isHealthy());
        assertEquals("the node is starting, or has been closed", cairn.engine().status().reason());
    }
}
