package io.cairn.fsm;

import org.agrona.MutableDirectBuffer;

import java.util.List;

/** Gives {@link StateMachine#restore} access to the files that a {@link MachineSnapshot} wrote. The engine has already verified their checksums. */
public interface SnapshotSource {
    /** A source without files, for machines that keep their entire state in the tables. */
    SnapshotSource EMPTY = new Empty();

    /** Returns the file names in sorted order. */
    List<String> names();

    /** Returns the length of a file in bytes, or -1 if the snapshot has no such file. */
    long length(String name);

    /**
     * Reads up to {@code length} bytes, starting at {@code position} in the named file, into {@code target} at {@code offset}.
     *
     * @return the number of bytes read, or -1 at the end of the file.
     */
    int read(String name, long position, MutableDirectBuffer target, int offset, int length);

    /** Returns the path of a file, for a machine that opens or hard-links it directly. The machine must not modify the file. */
    String path(String name);

    /** The implementation of {@link #EMPTY}, which has no files. */
    final class Empty implements SnapshotSource {
        private Empty() {
        }

        @Override
        public List<String> names() {
            return List.of();
        }

        @Override
        public long length(final String name) {
            return -1;
        }

        @Override
        public int read(final String name, final long position, final MutableDirectBuffer target, final int offset, final int length) {
            return -1;
        }

        @Override
        public String path(final String name) {
            throw new IllegalArgumentException("no file " + name + " in a snapshot without files");
        }
    }
}
