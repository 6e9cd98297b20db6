package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.Escapes;

import java.util.Locale;

/** The values of {@code kv load --cells}. */
enum Separator {
    TAB('\t'),
    COMMA(','),
    SEMICOLON(';'),
    /** There are no cells: the first tab ends the key, and quotes are data. */
    NONE('\t');

    private final char character;

    Separator(final char character) {
        this.character = character;
    }

    char character() {
        return character;
    }

    private String word() {
        return this == NONE ? "tab" : name().toLowerCase(Locale.ROOT);
    }

    /**
     * Says that a line lacks this separator, with the remedies that fit the line.
     *
     * @param titleLines the number of lines up to this one if no row precedes it, and otherwise 0.
     */
    String describeMissing(final byte[] line, final long titleLines) {
        String remedy = "put one after the key, even if the value is empty";
        for (final Separator other : new Separator[] {COMMA, SEMICOLON, TAB}) {
            for (int i = 0; other.character != character && i < line.length; i++) {
                if (line[i] == other.character) {
                    remedy = "use --cells=" + other.word() + " if that separates them";
                    break;
                }
            }
        }
        return "'" + Escapes.abbreviate(line, 0, line.length) + "' has no " + word() + " between key and value; " + remedy +
            (titleLines == 0 ? "" : ", or use --skip=" + titleLines + " if it is a title");
    }
}
