package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.Parity;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A hand-driven single node on a simulated disk and a virtual clock, with the digest that it had after each write. */
final class BackupRig implements AutoCloseable {
    static final Path DATA = Path.of("/data");
    static final Path BACKUP = Path.of("/backup");

    /** The three ways to reach a node. */
    enum Source {
        ENGINE, DIRECTORY, SESSION
    }

    final SimulatedStorageIo io = new SimulatedStorageIo(1);
    final NavigableMap<Long, Long> digests = new TreeMap<>();
    final Map<String, String> settings = new TreeMap<>();
    StorageEngine engine;
    long timeMs = 1_700_000_000_000L;
    long wallErrorMs;
    private Path directory;
    private long looks;
    private long written;

    EngineContext context(final StorageIo disk, final Path dir) {
        final EngineContext context = tinyContext(disk, dir).clocks(() -> timeMs + wallErrorMs, () -> timeMs * 1_000_000L + looks++);
        settings.forEach(context::set);
        return context;
    }

    static EngineContext tinyContext(final StorageIo disk, final Path dir) {
        return new EngineContext().dataDirectory(dir).storageIo(disk).handDriven(3).profile("small").set("threading.mode", "invoker")
            .set("durability", "group").set("wal.segment.size", "64k").set("wal.record.max", "8k").set("wal.segments.ahead", "1")
            .set("state.page.size", "4k").set("state.extent.size", "64k").set("state.memory.max", "8m").set("ingress.ring.size", "128k")
            .set("reply.ring.size", "128k").set("client.inflight.max", "16").set("error.log.size", "16k").set("snapshot.trigger.bytes", "0")
            .set("snapshot.trigger.ratio", "0").set("snapshot.rate", "0").set("log.trailing.entries", "1000000");
    }

    void launch(final Path dir) {
        stop();
        timeMs += 10;
        directory = dir;
        engine = StorageEngine.launch(context(io, dir));
    }

    void stop() {
        CloseHelper.close(engine);
        engine = null;
    }

    void step() {
        timeMs++;
        engine.doWork();
    }

    long put(final int count) {
        return put(count, 600);
    }

    /** @return the index of the last write. */
    long put(final int count, final int valueLength) {
        final UnsafeBuffer value = new UnsafeBuffer(new byte[valueLength]);
        try (AsyncKeyValue client = engine.newClient()) {
            for (int i = 0; i < count; i++) {
                timeMs += 10;
                value.putLong(0, ++written, ByteOrder.BIG_ENDIAN);
                assertTrue(client.put(AsyncKeyValue.DEFAULT_TABLE, value, 0, Long.BYTES, value, 0, valueLength) >= 0);
                while (client.poll((id, status, index, body, offset, length) -> assertEquals(ReplyStatus.OK, status), 1) == 0) {
                    step();
                }
                final StorageEngine.Digest digest = engine.digest(false);
                digests.put(digest.index(), digest.value());
            }
        }
        return engine.appliedIndex();
    }

    SnapshotManifest snapshot() {
        final CompletableFuture<SnapshotManifest> taken = engine.takeSnapshot();
        while (!taken.isDone()) {
            step();
        }
        return taken.join();
    }

    Backup backup() {
        return EngineInternals.clock(EngineInternals.newBackup(io, BACKUP), () -> timeMs + wallErrorMs);
    }

    Backup.Report take(final Backup backup, final Source source) {
        return take(backup, source, engine, directory, this::step);
    }

    static Backup.Report take(final Backup backup, final Source source, final StorageEngine engine, final Path directory, final Runnable step) {
        switch (source) {
            case ENGINE -> EngineAccess.takeBackup(backup, engine, false, step);
            case DIRECTORY -> backup.take(directory);
            default -> EngineAccess.takeBackup(backup, engine, true, step);
        }
        return backup.report();
    }

    long digestOf(final StorageIo disk, final Path dir) {
        try (StorageEngine restored = StorageEngine.launch(context(disk, dir))) {
            return restored.digest(false).value();
        }
    }

    /** Restores onto a new disk, starts a node there, compares its digest with the recorded one, and returns the index. */
    long verified(final Function<EngineContext, Backup.Restored> restore) {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(2)) {
            final long index = restore.apply(context(disk, DATA)).index();
            assertEquals(digests.floorEntry(index).getValue(), digestOf(disk, DATA), "digest at entry " + index);
            return index;
        }
    }

    void assertRestores(final long index) {
        assertEquals(index, verified(context -> backup().restoreUntil(context, null, index)));
    }

    static void assertRefused(final String expected, final Runnable action) {
        final String message = assertThrows(RuntimeException.class, action::run).getMessage();
        assertTrue(message.contains(expected), message);
    }

    List<Path> files(final Path dir, final String suffix) {
        return io.files().stream().filter(file -> file.startsWith(dir) && file.toString().endsWith(suffix)).sorted().toList();
    }

    /** Copies the files of a directory, as cp -r does. */
    static void copyTree(final SimulatedStorageIo from, final Path source, final StorageIo to, final Path target) {
        for (final Path file : from.files().stream().filter(each -> each.startsWith(source)).toList()) {
            final Path copy = target.resolve(source.relativize(file));
            to.createDirectories(copy.getParent());
            FileBytes.writeAll(to, copy, from.bytesOf(file));
            to.forceDirectory(copy.getParent());
        }
    }

    static Map<Path, Long> fingerprints(final SimulatedStorageIo disk, final Predicate<Path> isIncluded) {
        return disk.files().stream().filter(isIncluded).collect(Collectors.toMap(file -> file, disk::fingerprint));
    }

    /** Damages a file of a snapshot, and deletes the snapshot's parity. */
    void flipBeyondRepair(final Path file, final long offset) {
        Parity.delete(io, file.getParent());
        flip(file, offset);
    }

    void flip(final Path file, final long offset) {
        io.damage(file, (int)offset, (byte)~io.byteAt(file, (int)offset));
    }

    @Override
    public void close() {
        CloseHelper.closeAll(engine, io);
    }
}
