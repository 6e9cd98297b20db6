package io.cairn.snapshot.format;

import java.util.List;

/**
 * What the files of a snapshot must be: the part of its manifest that they are checked against.
 *
 * @param name   of the snapshot.
 * @param header that its page files begin with.
 * @param files  all but the manifest, in the order of the manifest.
 */
public record SnapshotLayout(String name, PageHeader header, List<StoredFile> files) {
    /** The newest version of the directory layout and of its page files; written into the manifest and each of those. */
    public static final int FORMAT_VERSION = 3;

    /** From this version on, pages are stored as {@link PageRecord records}, and a chain need not end with a full snapshot. */
    public static final int RECORDS_VERSION = 3;
    /** The version that every release reads: pages of format 1, a full snapshot's pages at their ids, and no {@code replaces}. */
    public static final int FIRST_VERSION = 1;
    /** Name of the manifest in a snapshot's directory. */
    public static final String MANIFEST_NAME = "MANIFEST";

    /** An empty file in a snapshot that was received only because a newer one needs its pages. The manifest does not name it. */
    public static final String PART_NAME = "PART";

    /** The file of that name, or null with a finding. */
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
