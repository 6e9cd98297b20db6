package io.cairn.engine.client.typed;

import java.util.Objects;
import java.util.regex.Pattern;

/** The rule for the name of a codec, which a store records between spaces (docs/formats/codecs.md). */
public final class CodecNames {
    private CodecNames() {
    }

    /** Returns the name if it is valid. */
    public static String check(final String name) {
        if (!Pattern.matches("[!-~]{1,200}", Objects.requireNonNull(name, "name"))) {
            throw new IllegalArgumentException("'" + name + "' cannot name a codec; use 1 to 200 printable ASCII characters without spaces");
        }
        return name;
    }
}
