package io.cairn.engine.memory;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.status.FlightEventsTest;
import io.cairn.wal.LogStore;
import io.cairn.wal.WalInspector;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.system.Fallbacks;
import jdk.jfr.FlightRecorder;
import jdk.jfr.Recording;

import java.io.File;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The applications that {@link JvmFootprintTest} starts. Each prints its results as properties. */
public final class JvmFootprintProgram {
    private static final int COLLECTIONS_MAX = 100;

    private JvmFootprintProgram() {
    }

    public static void main(final String[] arguments) throws Exception {
        final Path dir = Path.of(arguments[1]);
        if ("redeploy".equals(arguments[0])) {
            System.out.println("collected=" + (isCollected(deploy(dir)) && isCollected(deploy(dir))));
            return;
        }
        if ("leftovers".equals(arguments[0])) {
            findLeftovers(dir);
            return;
        }
        if ("record-later".equals(arguments[0])) {
            recordLater(dir);
            return;
        }
        run(dir, Integer.parseInt(arguments[0]), 2_000);
        System.out.println("fallbacks=" + Fallbacks.taken().stream().map(Fallbacks.Fallback::name).toList());
        System.out.println("temporary=" + Arrays.toString(new File(System.getProperty("java.io.tmpdir")).list()));
        System.out.println("dump=" + new WalInspector(new MappedStorageIo(), dir).hexDump(dir.resolve("0/wal/identity"), 0, 8).contains("CAIRNIDN"));
        final Module base = Object.class.getModule();
        System.out.println(
            "opened=" + base.getPackages().stream().filter(name -> base.isOpen(name, JvmFootprintProgram.class.getModule())).toList());
    }

    public static void run(final Path dir, final int count, final int puts) throws IOException {
        final long beforeMib = residentMib();
        final List<StorageEngine> engines = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            final StorageEngine engine = StorageEngine.launch(new EngineContext().dataDirectory(dir.resolve("" + i)).profile("small"));
            engines.add(engine);
            final KeyValueStore store = engine.keyValueStore();
            final byte[] value = new byte[3_000];
            for (int key = 0; key < puts; key++) {
                store.putAsync(new byte[] {(byte)(key >> 8), (byte)key}, value);
            }
            store.put(new byte[1], value);
            engine.takeSnapshot().join();
        }
        System.out.println("openMib=" + (residentMib() - beforeMib));
        System.out.println("errors=" + engines.stream().mapToLong(StorageEngine::errorCount).sum());
        engines.forEach(StorageEngine::close);
        System.out.println("closedMib=" + (residentMib() - beforeMib));
        final List<BufferPoolMXBean> pools = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class);
        System.out.println("buffersKib=" + (pools.stream().mapToLong(BufferPoolMXBean::getMemoryUsed).sum() >> 10));
    }

    /** Here Cairn stays loaded, as in a server's shared libraries, and only the loader of the application that used it is discarded. */
    private static void findLeftovers(final Path dir) throws IOException, InterruptedException {
        final Set<Thread> before = Thread.getAllStackTraces().keySet();
        Thread.currentThread().setContextClassLoader(new URLClassLoader(new URL[0]));
        final WeakReference<ClassLoader> application = new WeakReference<>(Thread.currentThread().getContextClassLoader());
        useSideThreads(dir);
        Thread.currentThread().setContextClassLoader(ClassLoader.getSystemClassLoader());
        System.out.println("collected=" + isCollected(application));
        final Supplier<List<String>> added =
            () -> Thread.getAllStackTraces().keySet().stream().filter(thread -> !before.contains(thread)).map(Thread::getName).toList();
        for (int i = 0; i < COLLECTIONS_MAX && !added.get().isEmpty(); i++) {
            System.gc();
            Thread.sleep(100);
        }
        System.out.println("threads=" + added.get());
    }

    /** Uses what has background work of its own, with timeouts that outlast the program. */
    public static void useSideThreads(final Path dir) {
        final byte[] key = {1};
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(dir.resolve("data")).profile("small"));
            Leases leases = Leases.of(store.engine())) {
            store.withTimeout(Duration.ofHours(1)).putAsync(key, key).join();
            store.countAsync().join();
            store.iterate(KeyRange.all()).close();
            leases.grant(Duration.ofHours(1)).onStateChange(state -> { });
            store.engine().takeSnapshot().join();
            store.engine().checkpoint(dir.resolve("checkpoint")).join();
            Cairn.openReadOnly(dir.resolve("data")).close();
        }
        try (LogStore log = LogStore.open(dir.resolve("log"))) {
            log.append(key);
        }
    }

    private static void recordLater(final Path dir) throws IOException {
        try (StorageEngine engine = StorageEngine.launch(new EngineContext().dataDirectory(dir.resolve("data")).profile("small"))) {
            engine.keyValueStore().put(new byte[1], new byte[1]);
            engine.takeSnapshot().join();
            System.out.println("initialised=" + FlightRecorder.isInitialized());
            System.out.println("loaded=" + Files.readString(dir.resolve("classes.log")).contains("OperationEvent"));
            try (Recording recording = new Recording()) {
                recording.start();
                Members.await(() -> {
                    engine.keyValueStore().put(new byte[1], new byte[1]);
                    engine.takeSnapshot().join();
                    return !FlightEventsTest.details(recording, dir, "Snapshot").isEmpty();
                });
                System.out.println("recorded=" + Files.readString(dir.resolve("classes.log")).contains("OperationEvent"));
            }
        }
    }

    private static long residentMib() throws IOException {
        try (Stream<String> lines = Files.lines(Path.of("/proc/self/status"))) {
            return lines.filter(line -> line.startsWith("RssAnon")).mapToLong(line -> Long.parseLong(line.replaceAll("\\D", ""))).sum() >> 10;
        }
    }

    /** Runs an engine on this thread, which lives on, with Cairn and its dependencies in a loader of their own. */
    private static WeakReference<ClassLoader> deploy(final Path dir) throws IOException, ReflectiveOperationException {
        final List<URL> urls = new ArrayList<>();
        for (final String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        try (URLClassLoader loader = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Thread.currentThread().setContextClassLoader(loader);
            loader.loadClass(JvmFootprintProgram.class.getName()).getMethod("run", Path.class, int.class, int.class).invoke(null, dir, 1, 10);
            loader.loadClass(JvmFootprintProgram.class.getName()).getMethod("useSideThreads", Path.class)
                .invoke(null, Files.createTempDirectory(dir, "side"));
            return new WeakReference<>(loader);
        } finally {
            Thread.currentThread().setContextClassLoader(ClassLoader.getSystemClassLoader());
        }
    }

    private static boolean isCollected(final WeakReference<ClassLoader> loader) throws InterruptedException {
        for (int i = 0; i < COLLECTIONS_MAX && !loader.refersTo(null); i++) {
            System.gc();
            Thread.sleep(100);
        }
        return loader.refersTo(null);
    }
}
