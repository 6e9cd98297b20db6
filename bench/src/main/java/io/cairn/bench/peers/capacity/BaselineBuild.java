package io.cairn.bench.peers.capacity;

import io.cairn.bench.cli.DataDirectory;
import io.cairn.bench.peers.service.StoreWorker;
import io.cairn.bench.process.ClassPaths;

import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipFile;

/** Runs this build's {@link StoreWorker} against another build of Cairn, to compare two versions. */
public final class BaselineBuild {
    /** One class from each Cairn module that a store needs, used to check a class path for completeness. */
    private static final List<String> CLASSES = List.of(
        "io/cairn/engine/StorageEngine.class", "io/cairn/snapshot/SnapshotManifest.class", "io/cairn/fsm/StateMachine.class",
        "io/cairn/wal/WriteAheadLog.class", "io/cairn/engine/raft/RaftCore.class", "io/cairn/engine/client/Codec.class",
        "io/cairn/engine/net/Endpoints.class", "io/cairn/engine/pipeline/Pipeline.class", "io/cairn/engine/replay/LogReplay.class",
        "io/cairn/engine/embedded/EmbeddedTable.class", "io/cairn/engine/rpc/client/RemoteLink.class");

    private BaselineBuild() {
    }

    /**
     * Returns the Cairn class files that a class path lacks. The worker would load those from the current build, which would then be compared with
     * itself.
     *
     * @param classPath a class path in the format of {@code java -cp}.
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

    /** Returns true if the benchmark classes share a jar or directory with the engine. That engine would then shadow the other build. */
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

    /**
     * Returns the worker's class path: the current benchmark classes (to shadow a release's own), then the other build, then this JVM's class path
     * for libraries.
     */
    static String workerClassPath(final String classPath) {
        return String.join(
            File.pathSeparator, location(StoreWorker.class), location(DataDirectory.class), classPath, ClassPaths.of("cairn"));
    }

    private static String location(final Class<?> type) {
        try {
            return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()).toString();
        } catch (final URISyntaxException ex) {
            throw new IllegalStateException("the location of " + type + " is no path", ex);
        }
    }
}
