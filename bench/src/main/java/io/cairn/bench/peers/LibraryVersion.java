package io.cairn.bench.peers;

import java.security.CodeSource;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Determines a library's version from the name of its jar, because few libraries record it in their manifest. */
public final class LibraryVersion {
    private static final Pattern VERSION = Pattern.compile("-(\\d[^/]*)\\.jar$");

    private LibraryVersion() {
    }

    /**
     * Returns a version such as {@code 1.51.0}, or {@code (unknown version)}.
     *
     * @param type any class of the library. It is not initialized.
     */
    public static String fromJarName(final Class<?> type) {
        final CodeSource source = type.getProtectionDomain().getCodeSource();
        final Matcher name = VERSION.matcher(source == null ? "" : source.getLocation().getPath());
        return name.find() ? name.group(1) : "(unknown version)";
    }
}
