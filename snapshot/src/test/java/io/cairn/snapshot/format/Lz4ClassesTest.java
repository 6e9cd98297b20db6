package io.cairn.snapshot.format;

import net.jpountz.lz4.LZ4Factory;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

final class Lz4ClassesTest {
    private static Object problemWithout(final String removed) throws IOException, ReflectiveOperationException {
        final URL[] path =
            Stream.of(Lz4Classes.class, LZ4Factory.class).map(type -> type.getProtectionDomain().getCodeSource().getLocation()).toArray(URL[]::new);
        try (URLClassLoader minimized = new URLClassLoader(path, ClassLoader.getPlatformClassLoader()) {
            @Override
            protected Class<?> findClass(final String name) throws ClassNotFoundException {
                if (name.matches(removed)) {
                    throw new ClassNotFoundException(name);
                }
                return super.findClass(name);
            }
        }) {
            return minimized.loadClass(Lz4Classes.class.getName()).getMethod("problem").invoke(null);
        }
    }

    @Test
    void shouldNameTheMissingClassOnlyIfNoImplementationIsLeft() throws IOException, ReflectiveOperationException {
        assertNull(Lz4Classes.problem());
        assertNull(problemWithout(".*LZ4(HC)?JNI.*"));
        assertEquals("the class net.jpountz.lz4.LZ4JavaSafeCompressor is missing, and snapshots need it for LZ4 compression: " + Lz4Classes.REMEDY,
            problemWithout(".*LZ4(HC)?(JNI|Java).*ompressor"));
    }
}
