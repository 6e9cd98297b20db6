package io.cairn.engine.client;

import java.util.Arrays;

import static java.nio.charset.StandardCharsets.UTF_8;

/** Strict UTF-8 conversion. The JDK's methods substitute a replacement for invalid input, which could make two different keys equal. */
final class Utf8 {
    private Utf8() {
    }

    static byte[] encode(final String text) {
        int at = 0;
        while (at < text.length()) {
            final int codePoint = text.codePointAt(at);
            if (codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE) {
                throw new IllegalArgumentException("the text has half a surrogate pair at index " + at + ": cut strings at whole characters");
            }
            at += Character.charCount(codePoint);
        }
        return text.getBytes(UTF_8);
    }

    static String decode(final byte[] bytes) {
        final String text = new String(bytes, UTF_8);
        if (text.indexOf('\uFFFD') >= 0 && !Arrays.equals(bytes, text.getBytes(UTF_8))) {
            throw new IllegalArgumentException("the stored bytes are not UTF-8: read them with the codec that wrote them");
        }
        return text;
    }
}
