package io.cairn.engine.export;

import io.cairn.engine.client.KeyValueTable.Row;

import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/** Writes the format described in docs/formats/export.md. Not thread-safe. */
final class ExportWriter {
    static final byte[] MAGIC = "CAIRNEXP".getBytes(StandardCharsets.US_ASCII);
    static final int VERSION = 1;
    /** The same layout, for a state that may lack acknowledged writes. Earlier releases refuse it, because they would not say so. */
    static final int SALVAGED_VERSION = 2;
    static final byte TABLE = 1;
    static final byte ROW = 2;
    static final byte EXPIRING_ROW = 3;
    static final byte END = 4;

    private static final int BUFFER_BYTES = 1 << 16;

    private final CRC32C checksum = new CRC32C();
    private final DataOutputStream out;
    private long rows;

    /** @param index the index of the last log entry that the export includes. */
    ExportWriter(final OutputStream target, final long index, final boolean isSalvaged) throws IOException {
        out = new DataOutputStream(new CheckedOutputStream(new BufferedOutputStream(target, BUFFER_BYTES), checksum));
        out.write(MAGIC);
        out.writeInt(isSalvaged ? SALVAGED_VERSION : VERSION);
        out.writeLong(index);
    }

    /** Starts a table. All following rows belong to it. */
    void table(final String name) throws IOException {
        out.writeByte(TABLE);
        writeField(name.getBytes(StandardCharsets.US_ASCII));
        endRecord();
    }

    void row(final Row row) throws IOException {
        final boolean expires = row.expiryMs() != Long.MAX_VALUE;
        out.writeByte(expires ? EXPIRING_ROW : ROW);
        writeField(row.key());
        writeField(row.value());
        if (expires) {
            out.writeLong(row.expiryMs());
        }
        endRecord();
        rows++;
    }

    long rows() {
        return rows;
    }

    /** Writes the end record with the row count, and flushes the stream. */
    void finish() throws IOException {
        out.writeByte(END);
        out.writeLong(rows);
        endRecord();
        out.flush();
    }

    private void writeField(final byte[] field) throws IOException {
        out.writeInt(field.length);
        out.write(field);
    }

    /** Appends the record's checksum. It also covers the previous checksum, so reordered or missing records are detected. */
    private void endRecord() throws IOException {
        final int value = (int)checksum.getValue();
        checksum.reset();
        out.writeInt(value);
    }
}
