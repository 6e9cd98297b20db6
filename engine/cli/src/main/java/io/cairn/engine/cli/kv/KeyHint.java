package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.store.KvSource;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.UUID;

import static java.nio.charset.StandardCharsets.UTF_8;

/** Explains how to write a key of a typed table, whose stored bytes are not the text that a user types (docs/formats/codecs.md). */
final class KeyHint {
    private KeyHint() {
    }

    /** Returns what to append to "no such key", or nothing if the table has no typed keys or the key already has their form. */
    static String of(final KvSource source, final String table, final int tableId, final byte[] key, final boolean isEscaped) {
        final String codec = keyCodecName(source, table, tableId);
        if (codec == null || "string".equals(codec) || "bytes".equals(codec)) {
            return "";
        }
        final String start = "; table '" + table + "' has keys of " + codec;
        final byte[] encoded = encode(codec, new String(key, UTF_8));
        if (encoded != null) {
            return start + ", so write this one as --escaped '" + HexFormat.of().withPrefix("\\x").formatHex(encoded) + "'";
        }
        return isEscaped ? "" : start + ": 'cairn kv scan --escaped' shows how to write them for --escaped";
    }

    private static String keyCodecName(final KvSource source, final String table, final int tableId) {
        try (KeyValueStore store = source.keyValueStore()) {
            final byte[] stored = store.table(KeyValueStore.CODECS_TABLE).get(table.getBytes(UTF_8));
            final String[] fields = stored == null ? new String[0] : new String(stored, UTF_8).split(" ");
            return fields.length == 4 && "1".equals(fields[0]) && Integer.toString(tableId).equals(fields[1]) ? fields[2] : null;
        } catch (final KeyValueException noRecord) {
            return null;
        }
    }

    /** Returns null unless the codec is a built-in one of a single part, and the text is one of its keys. */
    private static byte[] encode(final String codec, final String text) {
        try {
            return switch (codec) {
                case "boolean" -> text.matches("true|false") ? KeyCodec.BOOLEAN.encode(Boolean.valueOf(text)) : null;
                case "int" -> KeyCodec.INT.encode(Integer.valueOf(text));
                case "long" -> KeyCodec.LONG.encode(Long.valueOf(text));
                case "double" -> KeyCodec.DOUBLE.encode(Double.valueOf(text));
                case "uuid" -> KeyCodec.UUID.encode(UUID.fromString(text));
                case "instant" -> KeyCodec.INSTANT.encode(Instant.parse(text));
                default -> null;
            };
        } catch (final IllegalArgumentException | DateTimeException otherText) {
            return null;
        }
    }
}
