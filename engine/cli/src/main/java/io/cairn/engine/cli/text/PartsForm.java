package io.cairn.engine.cli.text;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Escapes;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.client.typed.KeyParts;

import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * The form of a number, a boolean, a UUID or an instant, and of a tuple, whose parts are separated by commas. Nested tuples are flat, as their stored
 * bytes are. The text never needs further escapes, so a field is the same text.
 *
 * @param subject the start of a message, such as "table 'users' has keys of long".
 */
record PartsForm(List<Part> parts, String subject) implements TextForm {
    private static final HexFormat HEX = HexFormat.of().withPrefix("\\x");

    /** Returns null unless the name is that of a built-in key codec, or of a tuple of them. */
    static PartsForm named(final String name, final String subject) {
        final List<Part> parts = new ArrayList<>();
        return readName(name, 0, parts) == name.length() ? new PartsForm(List.copyOf(parts), subject) : null;
    }

    /** Adds the parts of the codec whose name begins at {@code start}. Returns where the name ends, or -1 if it is unknown. */
    private static int readName(final String name, final int start, final List<Part> parts) {
        int end = start;
        while (end < name.length() && Character.isLetter(name.charAt(end))) {
            end++;
        }
        final String word = name.substring(start, end);
        final int count = "pair".equals(word) ? 2 : "triple".equals(word) ? 3 : 0;
        if (count == 0) {
            final Part part = Part.named(word);
            return part != null && parts.add(part) ? end : -1;
        }
        for (int i = 0; i < count; i++) {
            end = name.startsWith(i == 0 ? "(" : ",", end) ? readName(name, end + 1, parts) : -1;
        }
        return name.startsWith(")", end) ? end + 1 : -1;
    }

    @Override
    public byte[] parse(final byte[] text, final Use use) {
        if (use == Use.PREFIX) {
            checkPrefix(text);
        }
        // Stored strings end with a NUL, so such a text is a stored key. A comma in it would divide it into other parts.
        if (KeyParts.hasZero(text)) {
            throw refusal(text);
        }
        final boolean endsAfterPart = use == Use.PREFIX && text.length > 0 && text[text.length - 1] == ',';
        final int length = endsAfterPart ? text.length - 1 : text.length;
        final ByteArrayOutputStream stored = new ByteArrayOutputStream();
        int count = 0;
        int start = 0;
        while (start <= length && count < parts.size()) {
            int end = start;
            while (end < length && text[end] != ',') {
                end++;
            }
            try {
                parts.get(count++).parse(text, start, end - start, stored);
            } catch (final IllegalArgumentException | DateTimeException ex) {
                throw refusal(text);
            }
            start = end + 1;
        }
        final boolean isWhole = count == parts.size();
        if (start <= length || use == Use.WHOLE && !isWhole) {
            throw refusal(text);
        }
        // As in KeyCodec.withPrefix, a string that ends the key may go on. Any other part must be equal, as in KeyCodec.startingWith.
        final boolean isOpen = use == Use.PREFIX && isWhole && !endsAfterPart && parts.get(count - 1) instanceof Part.Text;
        return isOpen ? Arrays.copyOf(stored.toByteArray(), stored.size() - KeyParts.END_BYTES) : stored.toByteArray();
    }

    /** A string alone could mean the whole first part or, as for any other key, its start. A delete with the wrong one would not be noticed. */
    private void checkPrefix(final byte[] text) {
        if (parts.size() == 1) {
            throw new CliFailure(subject + ", which have no prefix; give a range with bounds, such as --from " + example());
        }
        if (parts.get(0) instanceof Part.Text && IntStream.range(0, text.length).noneMatch(i -> text[i] == ',')) {
            final String shown = Escapes.abbreviate(text, 0, text.length);
            throw new CliFailure(subject + ", so the prefix '" + shown + "' is ambiguous; end it with a comma if it is the whole first part, or " +
                "use --escaped if the first part only begins with it");
        }
    }

    private CliFailure refusal(final byte[] text) {
        final boolean hasText = parts.stream().anyMatch(Part.Text.class::isInstance);
        return new CliFailure(subject + ", and '" + Escapes.abbreviate(text, 0, text.length) + "' is not one; write it like " +
            example() + (hasText ? " (in a part, \\x2c is a comma and \\\\ a backslash)" : "") + ", or use --escaped for the stored bytes");
    }

    private String example() {
        return parts.stream().map(Part::example).collect(Collectors.joining(","));
    }

    @Override
    public byte[] parseField(final byte[] field, final Use use) {
        return parse(field, use);
    }

    @Override
    public byte[] parseFile(final byte[] content) {
        throw new CliFailure(subject + "; give a VALUE like " + example() + ", or use --escaped if the file has the stored bytes");
    }

    @Override
    public void print(final byte[] stored, final ByteArrayOutputStream target) {
        if (!tryPrint(stored, Use.WHOLE, target)) {
            throw new CliFailure(
                subject + ", but the stored bytes '" + Escapes.abbreviate(stored, 0, stored.length) + "' are not one; use --escaped or --json");
        }
    }

    private boolean tryPrint(final byte[] stored, final Use use, final ByteArrayOutputStream target) {
        final ByteBuffer in = ByteBuffer.wrap(stored);
        try {
            for (int i = 0; i < parts.size() && (use == Use.WHOLE || in.hasRemaining()); i++) {
                if (i > 0) {
                    target.write(',');
                }
                parts.get(i).print(in, target);
            }
            return !in.hasRemaining();
        } catch (final IllegalArgumentException | BufferUnderflowException | ArithmeticException otherBytes) {
            return false;
        }
    }

    /** Returns null if the bytes have no text. An empty text is left to mean no bound, although a first part may be empty too. */
    private String text(final byte[] stored, final Use use) {
        final ByteArrayOutputStream text = new ByteArrayOutputStream();
        return tryPrint(stored, use, text) && (text.size() > 0 || stored.length == 0) ? text.toString(UTF_8) : null;
    }

    @Override
    public String field(final byte[] stored, final Use use) {
        final String text = text(stored, use);
        return text == null ? HEX.formatHex(stored) : text;
    }

    @Override
    public void put(final Json json, final String name, final byte[] stored, final Use use) {
        final String text = text(stored, use);
        if (text == null) {
            PlainForm.putEscaped(json, name, stored);
        } else {
            json.put(name, text);
        }
    }

    @Override
    public boolean isVerbatim() {
        return false;
    }

    @Override
    public void requireDecimal() {
        throw new CliFailure(subject + ", but incr stores decimal text; use cas with values like " + example());
    }
}
