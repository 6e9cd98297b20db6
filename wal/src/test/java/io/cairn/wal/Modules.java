package io.cairn.wal;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** The modules of a checkout, from its root pom. A test that had a list of its own would pass without checking a new module. */
public final class Modules {
    private static final Pattern MODULE = Pattern.compile("<module>([^<]+)</module>");

    private Modules() {
    }

    /** Returns their directories, relative to {@code root}. */
    public static List<String> of(final Path root) throws IOException {
        return MODULE.matcher(Files.readString(root.resolve("pom.xml"))).results().map(found -> found.group(1)).toList();
    }
}
