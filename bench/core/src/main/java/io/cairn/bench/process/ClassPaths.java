package io.cairn.bench.process;

import java.io.File;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses the class path of a JVM that runs one product. The benchmark's own has the libraries of all products, and each search for a class or
 * resource opens every jar before the right one. That would charge a start for jars that the product's users do not have.
 */
public final class ClassPaths {
    /** What the benchmark's own code needs in every such JVM. YCSB's jar is named {@code core}. */
    private static final String HARNESS =
        "cairn-(?!cli|engine|kafka-streams|testkit)[a-z-]+|agrona|HdrHistogram|jackson-(core|jr-objects)|core|htrace-core4";
    private static final Map<String, String> LIBRARIES = Map.of(
        "cairn", "aeron-(client|driver)|chronicle-(bytes|core)|lz4-java|slf4j-api|jffi",
        "rocksdb", "rocksdbjni",
        "lmdb", "lmdbjava|native|jnr-[a-z0-9]+|jffi|asm(-[a-z]+)?");

    private ClassPaths() {
    }

    /** Returns the part of this JVM's class path that the products need, which are {@code cairn}, {@code rocksdb} or {@code lmdb}. */
    public static String of(final String... products) {
        return select(System.getProperty("java.class.path"), products);
    }

    /** Leaves out only jars that are named as in a Maven repository, and none if the libraries have been repackaged. */
    static String select(final String classPath, final String... products) {
        final String needed = HARNESS + '|' + Stream.of(products).map(LIBRARIES::get).collect(Collectors.joining("|"));
        final List<String> entries = List.of(classPath.split(File.pathSeparator));
        if (entries.stream().noneMatch(entry -> isJarOf(entry, "agrona"))) {
            return classPath;
        }
        return entries.stream().filter(entry -> isJarOf(entry, needed) || !isJarOf(entry, ".+")).collect(Collectors.joining(File.pathSeparator));
    }

    private static boolean isJarOf(final String entry, final String artifacts) {
        return new File(entry).getName().matches('(' + artifacts + ")-\\d.*\\.jar");
    }
}
