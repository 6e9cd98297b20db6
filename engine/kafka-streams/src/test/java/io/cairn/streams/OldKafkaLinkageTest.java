package io.cairn.streams;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Which classes the bytecode verifier loads depends on the compiler. This test is in the quick tier, which CI builds with each JDK.
 */
class OldKafkaLinkageTest {
    @Test
    void shouldPassVerificationOnTheOldestKafka() throws IOException, URISyntaxException, ClassNotFoundException {
        final List<String> names = classNames();
        assertTrue(names.contains(CairnStores.class.getName()), names::toString);
        final List<String> failures = new ArrayList<>();
        try (URLClassLoader loader = oldKafkaLoader()) {
            assertThrows(ClassNotFoundException.class, () -> loader.loadClass("org.apache.kafka.streams.state.HeadersBytesStoreSupplier"));
            for (final String name : names) {
                try {
                    Class.forName(name, true, loader);
                } catch (final LinkageError error) {
                    failures.add(name + ": " + error);
                }
            }
        }
        assertEquals(List.of(), failures);
    }

    /** The module's classes, except the variants that implement marker interfaces of newer versions. */
    private static List<String> classNames() throws IOException, URISyntaxException {
        final Path root = Path.of(CairnStores.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        try (Stream<Path> files = Files.walk(root)) {
            return files.map(file -> root.relativize(file).toString()).filter(file -> file.endsWith(".class"))
                .map(file -> file.replace(".class", "").replace('/', '.'))
                .filter(name -> !name.endsWith("WithHeaders") && !name.contains("$Hinted")).sorted().toList();
        }
    }

    private static URLClassLoader oldKafkaLoader() throws IOException {
        final List<URL> urls = new ArrayList<>();
        for (final String entry : OldKafka.classPath()) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }
}
