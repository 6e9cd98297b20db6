package io.cairn.snapshot.format;

/**
 * One defect found in a snapshot.
 *
 * @param file the path within the snapshot's directory.
 * @param offset the byte offset of the damage: exact if a single flipped bit explains it, otherwise the start of the damaged block.
 * @param page the id of the damaged page, or -1.
 * @param message a description of the defect.
 */
public record Finding(String file, long offset, int page, String message) {
}
