package io.cairn.engine.damage;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.EngineException;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.function.Executable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

import static io.cairn.engine.fixture.VolumeRig.key;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The cases of {@link DetachedVolumeTest}. In each, the directory {@code disk} keeps a volume's files, and is mounted at {@code volume}. */
final class DetachedVolumeProgram {
    private static final String ATTACH = "mount --bind disk volume";
    private static final String DETACH = "umount -l volume";
    private static final String IS_BARE = "test -z \"$(ls -A volume)\"";
    private static final String OWN_DEVICE = "mount -t tmpfs tmpfs disk";
    private static final String SAME_DEVICE = "true";
    private static final byte[] VALUE = new byte[4000];

    private static Path root;
    private static int failureCount;

    private final Path dir;
    private final Map<String, String> places = new HashMap<>();
    private final AtomicLong skippedNs = new AtomicLong();
    private String data = "data";
    private Cairn store;
    private int rows;

    private DetachedVolumeProgram(final Path dir) {
        this.dir = dir;
    }

    public static void main(final String[] arguments) throws IOException {
        root = Path.of(arguments[0]);
        new DetachedVolumeProgram(root).shell("mount -t tmpfs tmpfs \"$PWD\"");
        for (final String device : List.of(OWN_DEVICE, SAME_DEVICE)) {
            for (final String snapshots : List.of("volume", "volume/a/b", "link")) {
                run("detached", device, snapshots, DetachedVolumeProgram::shouldKeepTheLogWhileDetached);
                run("deleted", device, snapshots, DetachedVolumeProgram::shouldWriteDeletedFilesAgainOnTheirVolume);
            }
        }
        run("other device", OWN_DEVICE, "volume", DetachedVolumeProgram::shouldAcceptAnotherDeviceOnlyWithTheNewestSnapshot);
        run("covered copy", OWN_DEVICE, "volume", DetachedVolumeProgram::shouldNotUseACopyBelowTheMountPoint);
        run("start", OWN_DEVICE, "volume/a/b", DetachedVolumeProgram::shouldRefuseAStartUntilTheLossIsAccepted);
        run("scratch", SAME_DEVICE, "snapshots", DetachedVolumeProgram::shouldStartWithANewScratchVolume);
        for (final String source : List.of("host", "host/a")) {
            run("container", OWN_DEVICE, "volume", each -> each.shouldRefuseAStartOnTheBareMountPointOfAHost(source));
        }
        run("backup", OWN_DEVICE, "data/snapshots", DetachedVolumeProgram::shouldBackUpOnlyACompleteLogWhileDetached);
        run("moved", OWN_DEVICE, "volume/a", DetachedVolumeProgram::shouldStartAfterADeletionAndAMove);
        run("log", OWN_DEVICE, "data/snapshots", each -> each.shouldGuardTheOtherDirectories("data", "volume"));
        run("data", OWN_DEVICE, "volume/data/snapshots", each -> each.shouldGuardTheOtherDirectories("volume/data", "log"));
        System.exit(failureCount);
    }

    private static void run(final String name, final String device, final String snapshots, final Consumer<DetachedVolumeProgram> body)
        throws IOException {
        final DetachedVolumeProgram each = new DetachedVolumeProgram(Files.createTempDirectory(root, "a case "));
        try {
            each.shell("mkdir disk volume", device, ATTACH, "link".equals(snapshots) ? "mkdir volume/a; ln -s volume/a link" : "true");
            each.places.put("snapshot.dir", snapshots);
            body.accept(each);
        } catch (final RuntimeException | AssertionError failure) {
            failureCount++;
            System.out.println("FAILED " + List.of(name, device, snapshots) + ": " + failure);
        } finally {
            CloseHelper.quietClose(each.store);
        }
    }

    private void shell(final String... commands) {
        final ProcessBuilder builder = new ProcessBuilder("sh", "-ec", String.join("; ", commands)).directory(dir.toFile()).inheritIO();
        assertEquals(0, assertDoesNotThrow(() -> builder.start().waitFor()), String.join("; ", commands));
    }

    private void open() {
        final EngineContext context = new EngineContext().dataDirectory(dir.resolve(data)).profile("small").set("durability", "os")
            .clocks(() -> System.currentTimeMillis() + skippedNs.get() / 1_000_000, () -> System.nanoTime() + skippedNs.get())
            .set("snapshot.trigger.interval", "0").set("snapshot.trigger.idle", "0").set("snapshot.rate", "0").set("snapshot.trigger.ratio", "0")
            .set("log.trailing.entries", "0").set("wal.segment.size", "64k").set("wal.record.max", "8k");
        places.forEach((setting, place) -> context.set(setting, dir.resolve(place).toString()));
        store = Cairn.open(context);
        for (int row = 0; row < rows; row++) {
            assertArrayEquals(VALUE, store.get(key(row)));
        }
    }

    private void put() {
        for (int i = 0; i < 40; i++) {
            store.put(key(rows++), VALUE);
        }
    }

    private void putAndSnapshot() {
        put();
        // This ends the pause after a failed snapshot.
        skippedNs.addAndGet(TimeUnit.SECONDS.toNanos(20));
        store.engine().takeSnapshot().join();
    }

    private static void assertRefused(final Class<? extends Throwable> type, final String remedy, final Executable action) {
        final String message = assertThrows(type, action).getMessage();
        assertTrue(message.contains(remedy), message);
    }

    private void assertSnapshotRefused() {
        assertRefused(RuntimeException.class, "mount it again", this::putAndSnapshot);
    }

    private void shouldKeepTheLogWhileDetached() {
        open();
        putAndSnapshot();
        shell(DETACH);
        assertSnapshotRefused();
        shell(IS_BARE, ATTACH);
        putAndSnapshot();
        assertEquals(0, EngineInternals.storage(store.engine()).snapshots().damage().damagedCount());

        shell(DETACH);
        put();
        assertRefused(RuntimeException.class, "mount it again", () -> store.engine().compact().join());
        store.close();
        assertRefused(EngineException.class, "mount its disk", this::open);
        shell(IS_BARE, ATTACH);
        open();
    }

    private void shouldWriteDeletedFilesAgainOnTheirVolume() {
        open();
        putAndSnapshot();
        shell("mkdir volume/.gone; mv volume/* volume/.gone; rm -r volume/.gone");
        putAndSnapshot();
        store.close();
        open();
    }

    private void shouldAcceptAnotherDeviceOnlyWithTheNewestSnapshot() {
        open();
        shell("cp -a disk older");
        putAndSnapshot();
        shell(DETACH, "mount -t tmpfs tmpfs volume");
        assertSnapshotRefused();
        shell(IS_BARE, "cp -a older/. volume");
        assertSnapshotRefused();
        shell("mkdir new; mount -t tmpfs tmpfs new; cp -a disk/. new", DETACH, "mount --bind new volume");
        putAndSnapshot();
        store.close();
        open();
    }

    private void shouldNotUseACopyBelowTheMountPoint() {
        open();
        putAndSnapshot();
        shell(DETACH, "cp -a disk/. volume");
        assertSnapshotRefused();
    }

    /** The log is complete, so only the mount tells. */
    private void shouldRefuseAStartUntilTheLossIsAccepted() {
        open();
        store.close();
        shell(DETACH);
        assertRefused(EngineException.class, "move aside " + dir.resolve("data/wal/cairn.mounts"), this::open);
        shell(IS_BARE, "rm data/wal/cairn.mounts");
        open();
    }

    /** The log and the snapshots are on a lasting volume. */
    private void shouldStartWithANewScratchVolume() {
        data = "volume/data";
        places.put("wal.dir", "log");
        open();
        putAndSnapshot();
        store.close();
        shell(DETACH, "mkdir second", "mount --bind second volume");
        open();
        store.close();
        shell("mkdir third", "mount --bind third volume/data");
        open();
    }

    private void shouldRefuseAStartOnTheBareMountPointOfAHost(final String source) {
        final String bind = "mkdir -p " + source + "; mount --bind " + source + " volume";
        shell(DETACH, "mkdir host", "mount --bind disk host", bind);
        open();
        store.close();
        shell(DETACH, "umount host", bind);
        assertRefused(EngineException.class, "mount its disk", this::open);
        shell(IS_BARE);
    }

    private void shouldBackUpOnlyACompleteLogWhileDetached() {
        shell("mkdir data; ln -s ../volume data/snapshots");
        open();
        put();
        shell(DETACH);
        new Backup(dir.resolve("first")).take(dir.resolve(data));
        shell(ATTACH);
        store.engine().compact().join();
        store.close();
        shell(DETACH);
        assertRefused(EngineException.class, "mount its disk", () -> new Backup(dir.resolve("second")).take(dir.resolve(data)));
    }

    private void shouldStartAfterADeletionAndAMove() {
        open();
        store.close();
        shell("rm -r volume/a");
        open();
        putAndSnapshot();
        store.close();
        shell(DETACH, "mv disk/a volume");
        open();
        putAndSnapshot();
        shell("test ! -e data/wal/cairn.mounts");
    }

    private void shouldGuardTheOtherDirectories(final String dataDirectory, final String log) {
        data = dataDirectory;
        places.put("wal.dir", log);
        open();
        put();
        final StorageIo io = EngineInternals.storage(store.engine()).storageIo();
        shell(DETACH);
        assertRefused(StorageException.class, "mount it again", () -> io.createDirectories(dir.resolve("volume/data/outcomes")));
        assertRefused(StorageException.class, "mount it again", () -> io.open(dir.resolve("volume/data"), OpenMode.CREATE_NEW));
        CloseHelper.quietClose(store);
        assertRefused(EngineException.class, "mount its disk", this::open);
        shell(IS_BARE, ATTACH);
        open();
    }
}
