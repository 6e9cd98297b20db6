package io.cairn.bench.peers.capacity;

import io.cairn.bench.cli.DataDirectory;
import io.cairn.bench.peers.service.StoreWorker;

import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipFile;

/** Another build of Cairn, on which this benchmark's {@link StoreWorker} runs. */
public final class Baseline {
    /** One class of each module that a store needs. */
    private static final List<String> CLASSES = List.of(
        "io/cairn/engine/StorageEngine.class", "io/cairn/snapshot/SnapshotVerifier.class", "io/cairn/fsm/StateMachine.class",
        "io/cairn/wal/WriteAheadLog.class");

    private Baseline() {
    }

    /**
     * What a class path lacks. The worker would take that from the current build, and so compare it with itself.
     *
     * @param classPath as for {@code java -cp}.
     * @return names of class files; empty if all of Cairn is there.
     */
    public static List<String> missingClasses(final String classPath) {
        final List<String> missing = new ArrayList<>(CLASSES);
        for (final String entry : classPath.split(File.pathSeparator)) {
            final File file = new File(entry);
            final File[] jars = "*".equals(file.getName()) ? file.getAbsoluteFile().getParentFile().listFiles() : null;
            Stream.of(jars == null ? new File[] {file} : jars).filter(each -> jars == null || each.getName().endsWith(".jar"))
                .forEach(each -> missing.removeIf(name -> contains(each, name)));
        }
        return missing;
    }

    /** Whether the benchmark's classes share a jar or directory with the engine's, which would then hide those of any other build. */
    public static boolean isHidden() {
        return Stream.of(StoreWorker.class, DataDirectory.class)
            .anyMatch(type -> CLASSES.stream().anyMatch(name -> contains(new File(location(type)), name)));
    }

    private static boolean contains(final File entry, final String name) {
        if (entry.isDirectory()) {
            return Files.exists(entry.toPath().resolve(name));
        }
        try (ZipFile jar = new ZipFile(entry)) {
            return jar.getEntry(name) != null;
        } catch (final IOException notAJar) {
            return false;
        }
    }

    /** The benchmark's classes come first, because a release has its own; this program's class path last, for the libraries of the benchmark. */
    static String workerClassPath(final String classPath) {
        return String.join(
            File.pathSeparator, location(StoreWorker.class), location(DataDirectory.class), classPath, System.getProperty("java.class.path"));
    }

    private static String location(final Class<?> type) {
        try {
            return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()).toString();
        } catch (final URISyntaxException ex) {
            throw new IllegalStateException("the location of " + type + " is no path", ex);
        }
    }
}
