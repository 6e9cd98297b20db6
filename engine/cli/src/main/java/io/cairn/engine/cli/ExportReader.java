package io.cairn.engine.cli;

import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.fsm.Limits;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/**
 * Reads a file written by {@link ExportWriter}, optionally compressed with gzip. Each record is delivered only after its checksum has been verified.
 * Not thread-safe.
 */
final class ExportReader {
    private static final int BUFFER_BYTES = 1 << 16;

    /** Receives the records of an export in file order. */
    interface Visitor {
        void onTable(String name);

        /** Receives a row of the table most recently passed to {@link #onTable}. */
        void onRow(Row row);
    }

    private final Path file;
    private final CRC32C checksum = new CRC32C();
    private final DataInputStream in;
    private boolean hasTable;
    private long rows;

    private ExportReader(final Path file, final InputStream source) {
        this.file = file;
        in = new DataInputStream(new CheckedInputStream(source, checksum));
    }

    /**
     * Reads an entire export and returns its number of rows.
     *
     * @throws CliFailure if the file is not an export, or is truncated or damaged.
     */
    static long read(final Path file, final Visitor visitor) {
        try (InputStream source = open(file)) {
            return new ExportReader(file, source).read(visitor);
        } catch (final EOFException ex) {
            throw new CliFailure(file + ": is truncated; copy or export it again");
        } catch (final ZipException ex) {
            throw new CliFailure(file + ": is a damaged gzip file (" + ex.getMessage() + "); copy or export it again");
        } catch (final IOException ex) {
            throw new CliFailure(file + ": cannot be read: " + Explanation.of(ex));
        }
    }

    private static InputStream open(final Path file) throws IOException {
        final InputStream source = new BufferedInputStream(new FileInputStream(file.toFile()), BUFFER_BYTES);
        try {
            source.mark(2);
            final boolean isCompressed = (source.read() | source.read() << Byte.SIZE) == GZIPInputStream.GZIP_MAGIC;
            source.reset();
            return isCompressed ? new BufferedInputStream(new GZIPInputStream(source, BUFFER_BYTES), BUFFER_BYTES) : source;
        } catch (final IOException ex) {
            source.close();
            throw ex;
        }
    }

    private long read(final Visitor visitor) throws IOException {
        readHeader();
        for (byte type = in.readByte(); type != ExportWriter.END; type = in.readByte()) {
            if (type == ExportWriter.TABLE) {
                final byte[] name = readField(1, Limits.TABLE_NAME_BYTES_MAX);
                endRecord();
                hasTable = true;
                visitor.onTable(new String(name, StandardCharsets.US_ASCII));
            } else {
                visitor.onRow(readRow(type));
                rows++;
            }
        }
        final long written = in.readLong();
        endRecord();
        check(written == rows);
        if (in.read() >= 0) {
            throw new CliFailure(file + ": has more bytes after the end of the export; import each export from a file of its own");
        }
        return rows;
    }

    private void readHeader() throws IOException {
        final byte[] magic = in.readNBytes(ExportWriter.MAGIC.length);
        if (!Arrays.equals(magic, 0, magic.length, ExportWriter.MAGIC, 0, magic.length)) {
            throw new CliFailure(file + ": was not written by 'cairn export'; use 'cairn kv load' for lines of text");
        }
        final int version = in.readInt();
        if (version != ExportWriter.VERSION) {
            throw new CliFailure(file + ": has format " + version + ", and this release reads " + ExportWriter.VERSION + "; use a newer release");
        }
        in.readLong();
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

    private void check(final boolean isIntact) {
        if (!isIntact) {
            throw new CliFailure(file + ": is damaged after row " + rows + "; copy or export it again");
        }
    }
}
