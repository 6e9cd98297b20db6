package io.cairn.engine.node;

import io.cairn.engine.client.EngineException;
import io.cairn.snapshot.catalog.SnapshotContext;

import java.util.ArrayList;
import java.util.List;

/**
 * Checks the Aeron and Agrona versions on the class path against those that Cairn was built for. Cairn extends classes of Aeron's media driver, which
 * change between minor versions. Without this check, a mismatch would surface later as a {@link NoSuchMethodError} on an arbitrary thread.
 */
public final class LibraryVersions {
    static final String AERON = "1.51";
    static final String AGRONA = "2.4";

    private LibraryVersions() {
    }

    /**
     * Throws if a library version is unsupported. A single node runs no Aeron and little of Agrona, so it rejects only a different major version of
     * Agrona.
     *
     * @param usesAeron true for a cluster member or a remote client.
     */
    public static void check(final boolean usesAeron) {
        final List<String> found = new ArrayList<>();
        if (usesAeron) {
            compare("aeron-client", aeronVersion("io.aeron.AeronVersion"), AERON, found);
            compare("aeron-driver", aeronVersion("io.aeron.driver.MediaDriverVersion"), AERON, found);
        }
        compare("agrona", agronaVersion(), usesAeron ? AGRONA : AGRONA.substring(0, AGRONA.indexOf('.')), found);
        if (!found.isEmpty() && !Boolean.getBoolean("io.cairn.skipVersionCheck")) {
            throw new EngineException(message(found));
        }
    }

    /** Throws if snapshots could be neither written nor read. Without this check, a store would accept writes and stop at its first snapshot. */
    public static void checkCompression() {
        final String problem = SnapshotContext.compressionProblem();
        if (problem != null) {
            throw new EngineException(problem);
        }
    }

    /** Returns a warning if Agrona's version is unsupported although {@link #check} accepted it, or else an empty list. */
    static List<String> warnings() {
        final List<String> found = new ArrayList<>();
        compare("agrona", agronaVersion(), AGRONA, found);
        return found.isEmpty() ? List.of() : List.of(message(found));
    }

    private static void compare(final String artifact, final String version, final String supported, final List<String> found) {
        if (version != null && !version.startsWith(supported + ".")) {
            found.add(artifact + " " + version);
        }
    }

    private static String message(final List<String> found) {
        return "Cairn supports Aeron " + AERON + ".x with Agrona " + AGRONA + ".x, but found " + String.join(", ", found) +
            ": import io.cairn:cairn-bom and remove other versions from your build (docs/api.md)";
    }

    /** Reads Aeron's VERSION constant by reflection, because the compiler would inline the value from build time. */
    private static String aeronVersion(final String className) {
        try {
            return (String)Class.forName(className).getField("VERSION").get(null);
        } catch (final ReflectiveOperationException | LinkageError ex) {
            return "missing or too old";
        }
    }

    /**
     * Reads Agrona's version from its module or jar manifest, because it has no version class. Returns null if the version is unknown, as in a shaded
     * jar.
     */
    private static String agronaVersion() {
        try {
            final Class<?> type = Class.forName("org.agrona.SemanticVersion");
            if (type.getModule().isNamed()) {
                return "org.agrona".equals(type.getModule().getName()) ? type.getModule().getDescriptor().rawVersion().orElse(null) : null;
            }
            return "Agrona".equals(type.getPackage().getImplementationTitle()) ? type.getPackage().getImplementationVersion() : null;
        } catch (final ClassNotFoundException ex) {
            return "missing or too old";
        }
    }
}
