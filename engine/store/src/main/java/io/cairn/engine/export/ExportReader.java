package io.cairn.engine.export;

import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.fsm.Limits;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/**
 * Reads a stream written by {@link ExportWriter}, optionally compressed with gzip. Each record is verified before it is delivered.
 * Not thread-safe.
 */
public final class ExportReader {
    private static final int BUFFER_BYTES = 1 << 16;

    /** Receives the records of an export in order. */
    public interface Visitor {
        void onTable(String name);

        /** Receives a row of the table most recently passed to {@link #onTable}. */
        void onRow(Row row);
    }

    private final String name;
    private final CRC32C checksum = new CRC32C();
    private final DataInputStream in;
    private boolean hasTable;
    private long rows;
    private String salvageWarning;

    private ExportReader(final String name, final InputStream source) {
        this.name = name;
        in = new DataInputStream(new CheckedInputStream(source, checksum));
    }

    /**
     * Reads the header. The caller must close the stream.
     *
     * @param name the input's name in messages.
     */
    public static ExportReader open(final String name, final InputStream stream) throws IOException {
        try {
            final InputStream source = new BufferedInputStream(stream, BUFFER_BYTES);
            source.mark(2);
            final boolean isCompressed = (source.read() | source.read() << Byte.SIZE) == GZIPInputStream.GZIP_MAGIC;
            source.reset();
            final ExportReader reader =
                new ExportReader(name, isCompressed ? new BufferedInputStream(new GzipInput(source), BUFFER_BYTES) : source);
            reader.readHeader();
            return reader;
        } catch (final EOFException | ZipException ex) {
            throw invalid(name, ex);
        }
    }

    private static InvalidExportException invalid(final String name, final IOException cause) {
        return new InvalidExportException(name,
            (cause instanceof EOFException ? "is truncated" : "is a damaged gzip file (" + cause.getMessage() + ")") + "; copy or export it again");
    }

    /** Reads to the end of the stream, and returns the number of rows. */
    public long read(final Visitor visitor) throws IOException {
        try {
            return readRecords(visitor);
        } catch (final EOFException | ZipException ex) {
            throw invalid(name, ex);
        }
    }

    private long readRecords(final Visitor visitor) throws IOException {
        for (byte type = in.readByte(); type != ExportWriter.END; type = in.readByte()) {
            if (type == ExportWriter.TABLE) {
                final byte[] table = readField(1, Limits.TABLE_NAME_BYTES_MAX);
                endRecord();
                hasTable = true;
                visitor.onTable(new String(table, StandardCharsets.US_ASCII));
            } else {
                visitor.onRow(readRow(type));
                rows++;
            }
        }
        final long written = in.readLong();
        endRecord();
        check(written == rows);
        if (in.read() >= 0) {
            throw new InvalidExportException(name, "has more bytes after the end of the export; import each export from a file of its own");
        }
        return rows;
    }

    private void readHeader() throws IOException {
        final byte[] magic = in.readNBytes(ExportWriter.MAGIC.length);
        if (!Arrays.equals(magic, 0, magic.length, ExportWriter.MAGIC, 0, magic.length)) {
            throw new InvalidExportException(name, "was not written by 'cairn export'; use 'cairn kv load' for lines of text");
        }
        final int version = in.readInt();
        if (version != ExportWriter.VERSION && version != ExportWriter.SALVAGED_VERSION) {
            throw new InvalidExportException(
                name, "has format " + version + ", and this release reads up to " + ExportWriter.SALVAGED_VERSION + "; use a newer release");
        }
        final long index = in.readLong();
        if (version == ExportWriter.SALVAGED_VERSION) {
            salvageWarning = name + ": was salvaged from a damaged store, so acknowledged writes after its entry " + index +
                " may be missing, and so are the keys that its export named as lost";
        }
    }

    /** Returns the warning for an export of salvaged data, or null for any other. */
    public String salvageWarning() {
        return salvageWarning;
    }

    private Row readRow(final byte type) throws IOException {
        check(hasTable && (type == ExportWriter.ROW || type == ExportWriter.EXPIRING_ROW));
        final byte[] key = readField(1, Limits.KEY_BYTES_MAX);
        final byte[] value = readField(0, Limits.VALUE_BYTES_CAP);
        final long expiryMs = type == ExportWriter.ROW ? Long.MAX_VALUE : in.readLong();
        endRecord();
        check(expiryMs > 0);
        return new Row(key, value, expiryMs);
    }

    private byte[] readField(final int lengthMin, final int lengthMax) throws IOException {
        final int length = in.readInt();
        check(length >= lengthMin && length <= lengthMax);
        final byte[] field = new byte[length];
        in.readFully(field);
        return field;
    }

    private void endRecord() throws IOException {
        final int computed = (int)checksum.getValue();
        checksum.reset();
        check(in.readInt() == computed);
    }

    private void check(final boolean isIntact) throws InvalidExportException {
        if (!isIntact) {
            throw new InvalidExportException(name, "is damaged after row " + rows + "; copy or export it again");
        }
    }
}
