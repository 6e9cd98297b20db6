package io.cairn.snapshot.parity;

/**
 * Damage that a read has made up for from parity. The file on disk still has it.
 *
 * @param file the path within the snapshot's directory.
 * @param offset the start of the damaged block.
 */
public record Repair(String snapshot, String file, long offset) {
}
