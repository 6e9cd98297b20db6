package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.Escapes;
import io.cairn.engine.cli.command.Json;
import io.cairn.fsm.lease.LeaseRules;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Arrays;

import static java.nio.charset.StandardCharsets.US_ASCII;

/**
 * The third column of an escaped line, which only a row that expires has: {@code \expires=2026-12-01T00:00:00Z}, or {@code \lease=} and a
 * hexadecimal id. Neither is a valid escape. So no value is mistaken for the column, and a release that does not know it refuses the line.
 */
final class ExpiryColumn {
    /** The expiry of a row without the column. */
    static final long NEVER = Long.MAX_VALUE;

    private static final String EXPIRES = "\\expires=";
    private static final String LEASE = "\\lease=";
    private static final byte[] EXPIRES_BYTES = EXPIRES.getBytes(US_ASCII);
    private static final byte[] LEASE_BYTES = LEASE.getBytes(US_ASCII);

    private ExpiryColumn() {
    }

    /** Appends a tab and the column, unless the row never expires. The expiry of a lease's key is the lease's id. */
    static void write(final long expiryMs, final ByteArrayOutputStream line) {
        if (expiryMs != NEVER) {
            line.write('\t');
            line.writeBytes(
                (LeaseRules.isId(expiryMs) ? LEASE + Long.toHexString(expiryMs) : EXPIRES + Instant.ofEpochMilli(expiryMs)).getBytes(US_ASCII));
        }
    }

    /** Writes the same as a member of a row's object, with the names that {@code cairn watch} uses. */
    static void put(final long expiryMs, final Json row) {
        if (expiryMs == NEVER) {
            return;
        }
        if (LeaseRules.isId(expiryMs)) {
            row.put("lease", Long.toHexString(expiryMs));
        } else {
            row.put("expiryMs", expiryMs);
        }
    }

    /** Returns where the value that begins at {@code start} ends: at the tab before the column, or else at the end of the line. */
    static int valueEnd(final byte[] line, final int start, final int end) {
        int tab = end - 1;
        while (tab >= start && line[tab] != '\t') {
            tab--;
        }
        return tab >= start && (startsWith(line, tab + 1, end, EXPIRES_BYTES) || startsWith(line, tab + 1, end, LEASE_BYTES)) ? tab : end;
    }

    private static boolean startsWith(final byte[] line, final int start, final int end, final byte[] prefix) {
        return Arrays.equals(line, start, Math.min(end, start + prefix.length), prefix, 0, prefix.length);
    }

    /** Returns the expiry in a column that {@link #valueEnd} has found. */
    static long parse(final byte[] line, final int start, final int end) throws IOException {
        final String column = new String(line, start, end - start, US_ASCII).stripTrailing();
        final boolean isLease = column.startsWith(LEASE);
        final String text = column.substring((isLease ? LEASE : EXPIRES).length());
        try {
            final long expiryMs = isLease ? Long.parseLong(text, 16) : Instant.parse(text).toEpochMilli();
            if (expiryMs > 0 && isLease == LeaseRules.isId(expiryMs)) {
                return expiryMs;
            }
        } catch (final DateTimeException | ArithmeticException | NumberFormatException ex) {
            throw invalid(text, ex);
        }
        throw invalid(text, null);
    }

    private static IOException invalid(final String text, final Exception cause) {
        return new IOException("'" + Escapes.abbreviate(text.getBytes(US_ASCII), 0, text.length()) + "' is not an expiry; write the column as " +
            EXPIRES + "2026-12-01T00:00:00Z, or remove it", cause);
    }
}
