package io.cairn.wal.platform;

/**
 * Who may use a file or directory.
 *
 * @param mode the bits that {@code chmod} sets.
 * @param groupId the group that those bits refer to.
 */
public record UnixPermissions(int mode, int groupId) {
}
