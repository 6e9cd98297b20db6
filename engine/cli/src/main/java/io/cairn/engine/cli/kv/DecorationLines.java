package io.cairn.engine.cli.kv;

import io.cairn.fsm.Bytes;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Detects lines in the input of {@code kv load} that surround the data: the code fence of a copied block, and a final total row. Not thread-safe. */
final class DecorationLines {
    private static final int KEY_BYTES_MAX = 40;
    private static final Pattern FENCE = Pattern.compile("\\s*(```+|~~~+)\\s*[\\w-]*\\s*");
    private static final Pattern TOTAL = Pattern.compile("(?i)\\W*((grand|sub) ?)?(totals?|totale|sum|summe|somme|gesamt)\\s*(:?\\W*|[,;].*)");

    private long fenceLine;
    private long totalLine;
    private String totalKey;

    /** Returns true if the bytes are a Markdown code fence. */
    static boolean isFence(final byte[] buffer, final int offset, final int length) {
        return length <= KEY_BYTES_MAX && FENCE.matcher(new String(buffer, offset, length, StandardCharsets.ISO_8859_1)).matches();
    }

    void add(final long lineNumber, final Bytes key) {
        final int first = key.length() == 0 || key.length() > KEY_BYTES_MAX ? 0 : key.buffer().getByte(key.offset()) | ' ';
        if ("`~\" *gst".indexOf(first) < 0) {
            totalLine = 0;
            return;
        }
        final byte[] bytes = key.toArray();
        if (isFence(bytes, 0, bytes.length)) {
            fenceLine = fenceLine == 0 ? lineNumber : fenceLine;
            return;
        }
        totalKey = new String(bytes, StandardCharsets.UTF_8);
        totalLine = TOTAL.matcher(totalKey).matches() ? lineNumber : 0;
    }

    /** Returns a warning, with a remedy, for each kind of such line that was loaded. */
    List<String> warnings() {
        final List<String> remarks = new ArrayList<>();
        if (fenceLine > 0) {
            remarks.add("line " + fenceLine + " looks like a code fence, and was loaded as a key; remove the fences from the file and the store");
        }
        if (totalLine > 1) {
            remarks.add("line " + totalLine + ", '" + totalKey + "', looks like a total row, and was loaded as data; if it is one, delete that key");
        }
        return remarks;
    }
}
