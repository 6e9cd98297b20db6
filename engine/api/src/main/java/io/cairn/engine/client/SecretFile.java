package io.cairn.engine.client;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * How the bytes of a file become a secret, and which secrets the same text gives when another system saves it.
 *
 * <p>{@link #secret} and {@link #root} must not change: a member signs with their results, and a peer of an earlier release that has the same file
 * accepts nothing else.
 */
final class SecretFile {
    private static final String BYTE_ORDER_MARK = "\uFEFF";
    private static final List<Charset> ENCODINGS = List.of(UTF_8, UTF_16LE, UTF_16BE);
    private static final List<String> LINE_ENDS = List.of("\n", "\r\n", "\r");
    /** One letter in UTF-16LE, and the zero byte of the one before it. */
    private static final int TRIMMED_BYTES_MAX = 3;

    private SecretFile() {
    }

    /** Returns the bytes without the white space around them. */
    static byte[] secret(final byte[] file) {
        // ISO 8859-1 maps bytes to characters one to one, so binary secrets survive.
        return new String(file, ISO_8859_1).trim().getBytes(ISO_8859_1);
    }

    /** Returns the bytes from which keys are derived: the secret's text in UTF-8, or the secret itself if it is not text. */
    static byte[] root(final byte[] secret) {
        final String text = text(secret);
        return text == null ? secret : text.getBytes(UTF_8);
    }

    /** Returns the secret of the file's text in each encoding and with each line end; none if the file is not text. */
    static List<byte[]> secretsOfSameText(final byte[] file) {
        final String text = text(file);
        if (text == null || text.trim().getBytes(UTF_8).length < SharedSecret.SECRET_BYTES_MIN) {
            return List.of();
        }
        final List<byte[]> secrets = new ArrayList<>();
        for (final String lineEnd : LINE_ENDS) {
            final String saved = text.replaceAll("\r\n?|\n", lineEnd);
            secrets.add(secret(saved.getBytes(UTF_8)));
            for (final Charset encoding : ENCODINGS) {
                final byte[] secret = secret((BYTE_ORDER_MARK + saved).getBytes(encoding));
                // In UTF-16 both bytes of some letters look like white space. A secret that has lost several of them could be guessed.
                if (secret.length >= (BYTE_ORDER_MARK + saved).trim().getBytes(encoding).length - TRIMMED_BYTES_MAX) {
                    secrets.add(secret);
                }
            }
        }
        return secrets;
    }

    /** Returns null for invalid text. Replacement characters would map many binary secrets to the same guessable key. */
    private static String text(final byte[] bytes) {
        try {
            for (final Charset encoding : ENCODINGS) {
                final byte[] mark = BYTE_ORDER_MARK.getBytes(encoding);
                if (bytes.length > mark.length && Arrays.equals(mark, Arrays.copyOf(bytes, mark.length))) {
                    // Restore the high zero byte of the last UTF-16LE character, which was trimmed as white space.
                    final int missing = encoding == UTF_16LE ? bytes.length & 1 : 0;
                    return encoding.newDecoder().decode(ByteBuffer.wrap(Arrays.copyOfRange(bytes, mark.length, bytes.length + missing))).toString();
                }
            }
            return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
        } catch (final CharacterCodingException ex) {
            return null;
        }
    }
}
