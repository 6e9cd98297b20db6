package io.cairn.snapshot.format;

import java.util.List;

/**
 * The part of a manifest against which a snapshot's files are verified.
 *
 * @param name the snapshot's directory name.
 * @param header the header that its page files must start with.
 * @param files all files except the manifest, in manifest order.
 */
public record SnapshotLayout(String name, PageHeader header, List<StoredFile> files) {
    /** The newest snapshot format. Each snapshot records its format in the manifest and in both page files. */
    public static final int FORMAT_VERSION = 3;

    /** From this format on, pages are stored as variable-length {@linkplain PageRecord records}, and a chain need not end in a full snapshot. */
    public static final int RECORDS_VERSION = 3;
    /**
     * The format that every release can read. It has only pages of page format 1, places a full snapshot's pages by id, and has no {@code replaces}
     * key.
     */
    public static final int FIRST_VERSION = 1;
    /** The manifest's file name within a snapshot directory. */
    public static final String MANIFEST_NAME = "MANIFEST";

    /** An empty marker file in a snapshot that was received only because a newer one needs its pages. It is not listed in the manifest. */
    public static final String PART_NAME = "PART";

    /** Returns the named file. If the manifest does not list it, adds a finding and returns null. */
    public StoredFile file(final String fileName, final Findings findings) {
        for (final StoredFile file : files) {
            if (file.name().equals(fileName)) {
                return file;
            }
        }
        findings.add(MANIFEST_NAME, 0, -1, "it names no file " + fileName);
        return null;
    }
}
