package io.cairn.snapshot.catalog;

import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotManifest.PageImage;
import io.cairn.snapshot.SnapshotManifest.SnapshotBase;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.BitFlip;
import io.cairn.snapshot.format.SnapshotLayout;
import io.cairn.wal.io.system.MemoryChecksum;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

import static io.cairn.snapshot.format.Checksums.hex;

/**
 * Encodes a manifest as ASCII text with one {@code key=value} per line in a fixed order. The last line, {@code checksum=}, covers all bytes before
 * it.
 *
 * <p>Parsing is strict: the parsed manifest is rendered again and must match the input. Each manifest therefore has exactly one encoding, and even a
 * change of letter case, a leading zero or a space is detected.
 */
public final class ManifestText {
    static final int LENGTH_MAX = 64 << 20;
    private static final String TITLE = "# Cairn snapshot. Do not edit: the last line is a checksum of all lines before it.\n";
    private static final String CHECKSUM_KEY = "checksum=";

    private final String text;
    private int position;
    private int lineNumber;

    private ManifestText(final String text) {
        this.text = text;
    }

    /** Encodes a manifest, including its checksum line. */
    public static byte[] render(final SnapshotManifest manifest) {
        final StringBuilder out = new StringBuilder(1024);
        out.append(TITLE);
        line(out, "format", manifest.formatVersion());
        line(out, "index", manifest.index());
        line(out, "term", manifest.term());
        line(out, "timestamp-ms", manifest.timestampMs());
        line(out, "created-ms", manifest.createdMs());
        line(out, "created", Instant.ofEpochMilli(manifest.createdMs()).toString());
        line(out, "wal-chain", hex(manifest.walChain()));
        line(out, "cluster-id", manifest.clusterId());
        line(out, "machine", manifest.machineName());
        line(out, "machine-version", manifest.machineVersion());
        line(out, "configuration", HexFormat.of().formatHex(manifest.configuration()));
        final PageImage pages = manifest.pages();
        line(out, "epoch", pages.epoch());
        line(out, "catalog-root", pages.catalogRoot());
        line(out, "page-size", pages.pageSize());
        line(out, "page-count", pages.pageCount());
        line(out, "live-pages", pages.livePages());
        line(out, "stored-pages", pages.storedPages());
        final boolean hasRecords = manifest.layout().header().hasRecords();
        if (hasRecords) {
            line(out, "live-stored-bytes", manifest.liveStoredBytes());
        }
        final SnapshotBase base = manifest.base().orElse(null);
        line(out, "kind", base == null ? "full" : "incremental");
        if (base != null) {
            line(out, "base", base.name());
            line(out, "base-epoch", base.epoch());
            line(out, "base-checksum", hex(base.manifestChecksum()));
            if (hasRecords) {
                line(out, "oldest", manifest.oldest());
            }
        }
        if (manifest.replaced() != null) {
            line(out, "replaces", manifest.replaced().name());
            line(out, "replaces-checksum", hex(manifest.replaced().manifestChecksum()));
        }
        line(out, "files", manifest.files().size());
        for (final SnapshotFile file : manifest.files()) {
            line(out, "file", file.name() + ' ' + file.lengthBytes() + ' ' + hex(file.checksum()) + (file.linked() ? " linked" : " own"));
        }
        line(out, "checksum", hex(checksumOf(out.toString().getBytes(StandardCharsets.US_ASCII), out.length())));
        return out.toString().getBytes(StandardCharsets.US_ASCII);
    }

    /** Like {@link #render}, but rejects a manifest that would be too long to read back. */
    public static byte[] renderBounded(final SnapshotManifest manifest) {
        final byte[] text = render(manifest);
        if (text.length > LENGTH_MAX) {
            throw new SnapshotException(
                "the manifest of " + manifest.name() + " would have " + text.length + " bytes: the machine brings too many files");
        }
        return text;
    }

    /** Returns the checksum that appears in the manifest's last line. */
    public static int checksum(final SnapshotManifest manifest) {
        final byte[] bytes = render(manifest);
        return (int)Long.parseLong(new String(bytes, bytes.length - 9, 8, StandardCharsets.US_ASCII), 16);
    }

    /** Returns the name, epoch and checksum by which an incremental snapshot identifies this one as its base. */
    public static SnapshotBase reference(final SnapshotManifest manifest) {
        return new SnapshotBase(manifest.name(), manifest.pages().epoch(), checksum(manifest));
    }

    /**
     * Parses a manifest.
     *
     * @throws ManifestException if any byte differs from what {@link #render} would write. The exception carries the offset if it is known.
     */
    public static SnapshotManifest parse(final byte[] bytes) throws ManifestException {
        final String text = new String(bytes, StandardCharsets.ISO_8859_1);
        final int end = text.length() - CHECKSUM_KEY.length() - 9;
        if (end <= 0 || !text.startsWith(CHECKSUM_KEY, end) || text.charAt(text.length() - 1) != '\n') {
            throw new ManifestException(Math.max(0, end), "no checksum line at its end: truncated or damaged");
        }
        final String stated = text.substring(end + CHECKSUM_KEY.length(), text.length() - 1);
        final int computed = checksumOf(bytes, end);
        if (!stated.equals(hex(computed))) {
            throw new ManifestException(damagedOffset(end, computed, stated), "its checksum is " + hex(computed) + ", its last line says " + stated);
        }
        final ManifestText in = new ManifestText(text.substring(0, end));
        final SnapshotManifest manifest = in.read();
        final int mismatch = Arrays.mismatch(render(manifest), bytes);
        if (mismatch >= 0) {
            throw new ManifestException(mismatch, "not in the one form that is written");
        }
        return manifest;
    }

    private static int damagedOffset(final int end, final int computed, final String stated) {
        try {
            return Math.max(0, BitFlip.offset(end, computed, HexFormat.fromHexDigits(stated)));
        } catch (final IllegalArgumentException e) {
            return end;
        }
    }

    private SnapshotManifest read() throws ManifestException {
        if (!text.startsWith(TITLE)) {
            throw new ManifestException(0, "it does not begin as a snapshot's manifest does");
        }
        position = TITLE.length();
        lineNumber = 1;
        final int format = intValue("format");
        if (format < SnapshotLayout.FIRST_VERSION || format > SnapshotManifest.FORMAT_VERSION) {
            throw new ManifestException(position, true, "the snapshot has format version " + format + ", this program knows " +
                SnapshotManifest.FORMAT_VERSION + "; use a newer program");
        }
        final SnapshotManifest.Builder builder = new SnapshotManifest.Builder();
        builder.formatVersion = format;
        builder.index = longValue("index");
        builder.term = longValue("term");
        builder.timestampMs = longValue("timestamp-ms");
        builder.createdMs = longValue("created-ms");
        value("created");
        if (!SnapshotNames.isSnapshot(SnapshotNames.of(builder.index, builder.term, builder.createdMs))) {
            throw new ManifestException(position, "line " + lineNumber + ": index, term and time make no snapshot's name");
        }
        builder.walChain = hexValue("wal-chain");
        builder.clusterId = longValue("cluster-id");
        builder.machineName = value("machine");
        builder.machineVersion = intValue("machine-version");
        try {
            builder.configuration = HexFormat.of().parseHex(value("configuration"));
        } catch (final IllegalArgumentException e) {
            throw new ManifestException(position, "line " + lineNumber + ": configuration is not hexadecimal");
        }
        final long epoch = longValue("epoch");
        final int catalogRoot = intValue("catalog-root");
        final int pageSize = intValue("page-size");
        final int pageCount = intValue("page-count");
        final int livePages = intValue("live-pages");
        builder.pages = new PageImage(epoch, catalogRoot, pageSize, pageCount, livePages, intValue("stored-pages"));
        final boolean hasRecords = format >= SnapshotLayout.RECORDS_VERSION;
        builder.liveRecordBytes = hasRecords ? longValue("live-stored-bytes") : 0;
        final String kind = value("kind");
        if (kind.equals("incremental")) {
            final String name = nameValue("base");
            final long baseEpoch = longValue("base-epoch");
            builder.base = new SnapshotBase(name, baseEpoch, hexValue("base-checksum"));
            builder.oldest = hasRecords ? nameValue("oldest") : null;
        } else if (!kind.equals("full")) {
            throw new ManifestException(position, "line " + lineNumber + ": kind=" + kind + ", expected full or incremental");
        }
        if (format > SnapshotLayout.FIRST_VERSION && !hasRecords && text.startsWith("replaces=", position)) {
            builder.replaced = new SnapshotBase(nameValue("replaces"), epoch, hexValue("replaces-checksum"));
        }
        builder.files = readFiles(intValue("files"));
        return builder.build();
    }

    private String nameValue(final String key) throws ManifestException {
        final String name = value(key);
        if (!SnapshotNames.isSnapshot(name)) {
            throw new ManifestException(position, "line " + lineNumber + ": " + key + "=" + name + " is not a valid snapshot name");
        }
        return name;
    }

    private List<SnapshotFile> readFiles(final int count) throws ManifestException {
        final List<SnapshotFile> files = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            final String[] parts = value("file").split(" ", -1);
            if (parts.length != 4 || !SnapshotNames.isFileName(parts[0])) {
                throw new ManifestException(position, "line " + lineNumber + ": not a file's name, length, checksum and origin");
            }
            files.add(new SnapshotFile(parts[0], parseLong(parts[1]), parseHex(parts[2]), parts[3].equals("linked")));
        }
        return files;
    }

    private String value(final String key) throws ManifestException {
        lineNumber++;
        final int end = text.indexOf('\n', position);
        if (end < 0 || !text.startsWith(key, position) || text.charAt(position + key.length()) != '=') {
            throw new ManifestException(position, "line " + lineNumber + ": expected " + key + "=");
        }
        final String value = text.substring(position + key.length() + 1, end);
        position = end + 1;
        return value;
    }

    private long longValue(final String key) throws ManifestException {
        return parseLong(value(key));
    }

    private int intValue(final String key) throws ManifestException {
        final long value = parseLong(value(key));
        if (value != (int)value) {
            throw new ManifestException(position, "line " + lineNumber + ": " + key + "=" + value + " does not fit 32 bits");
        }
        return (int)value;
    }

    private int hexValue(final String key) throws ManifestException {
        return parseHex(value(key));
    }

    private long parseLong(final String value) throws ManifestException {
        try {
            return Long.parseLong(value);
        } catch (final NumberFormatException e) {
            throw new ManifestException(position, "line " + lineNumber + ": '" + value + "' is not a number");
        }
    }

    private int parseHex(final String value) throws ManifestException {
        try {
            return Integer.parseUnsignedInt(value, 16);
        } catch (final NumberFormatException e) {
            throw new ManifestException(position, "line " + lineNumber + ": '" + value + "' is not hexadecimal");
        }
    }

    private static int checksumOf(final byte[] bytes, final int length) {
        return MemoryChecksum.update(0, bytes, 0, length);
    }

    private static void line(final StringBuilder out, final String key, final Object value) {
        out.append(key).append('=').append(value).append('\n');
    }

    /** Thrown if a manifest is damaged or has an unsupported format. */
    public static final class ManifestException extends Exception {
        private static final long serialVersionUID = 1L;
        private final int offset;
        private final boolean isOtherFormat;

        ManifestException(final int offset, final String message) {
            this(offset, false, message);
        }

        ManifestException(final int offset, final boolean isOtherFormat, final String message) {
            super(message);
            this.offset = offset;
            this.isOtherFormat = isOtherFormat;
        }

        /** Returns true if the manifest is intact but has a format version that this build does not support. */
        boolean isOtherFormat() {
            return isOtherFormat;
        }

        /** Returns the offset at which parsing failed. The damage is at or before it. */
        public int offset() {
            return offset;
        }
    }
}
