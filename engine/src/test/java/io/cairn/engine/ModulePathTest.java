package io.cairn.engine;

import io.cairn.wal.Modules;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A JVM refuses to start if two jars on its module path share a package or a name. On a class path, no test would notice either. */
final class ModulePathTest {
    private static final Path ROOT = Path.of("..");
    private static final Pattern NAME = Pattern.compile("<cairn\\.module\\.name>([a-z.]+)<");

    private static List<String> modulesWithCode() throws IOException {
        return Modules.of(ROOT).stream().filter(module -> Files.exists(ROOT.resolve(module).resolve("src/main/java"))).toList();
    }

    @Test
    void shouldSplitNoPackageBetweenJars() throws IOException {
        final Map<Path, String> owners = new HashMap<>();
        for (final String module : modulesWithCode()) {
            final Path sources = ROOT.resolve(module).resolve("src/main/java");
            try (Stream<Path> files = Files.walk(sources)) {
                files.filter(Files::isRegularFile).map(file -> sources.relativize(file.getParent())).distinct()
                    .forEach(name -> assertNull(owners.put(name, module), name + " is also in " + module));
            }
        }
        assertFalse(owners.isEmpty());
    }

    @Test
    void shouldGiveEachJarAModuleNameOfItsOwn() throws IOException {
        final Set<String> names = new HashSet<>();
        for (final String module : modulesWithCode()) {
            final Matcher name = NAME.matcher(Files.readString(ROOT.resolve(module).resolve("pom.xml")));
            assertTrue(name.find(), module + "/pom.xml lacks the property cairn.module.name");
            assertTrue(names.add(name.group(1)), module + " has the name of another module");
        }
    }
}
