package io.cairn.bench.peers.cluster;

import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * A copy-on-write snapshot of a {@link KeyValueState}. Creating it takes constant time, and the applying thread never waits for the snapshot writer.
 *
 * <p>The applying thread saves an entry's old bytes before it first overwrites them. The writer copies a range of live entries first, and then
 * overlays the saved bytes. If its copy contains any new byte of an entry, it is therefore guaranteed to find the saved old bytes.
 */
final class FrozenEntries {
    private static final int CHUNK_BYTES = 1 << 18;

    private final ByteBuffer live;
    private final int entryBytes;
    private final ConcurrentSkipListMap<Integer, byte[]> originals = new ConcurrentSkipListMap<>();
    private volatile boolean isWritten;

    FrozenEntries(final ByteBuffer live, final int entryBytes) {
        this.live = live;
        this.entryBytes = entryBytes;
    }

    /** Saves the old bytes of the entry at this offset. The applying thread must call this before overwriting the entry. */
    void preserve(final int offset) {
        if (!isWritten && offset < live.limit() && !originals.containsKey(offset)) {
            final byte[] original = new byte[entryBytes];
            live.get(offset, original);
            originals.put(offset, original);
            VarHandle.fullFence();
        }
    }

    /** Writes the entries as they were at the time of the freeze. May be called once, from any thread. */
    void writeTo(final WritableByteChannel channel) throws IOException {
        final ByteBuffer chunk = ByteBuffer.allocateDirect(Math.max(1, CHUNK_BYTES / entryBytes) * entryBytes);
        try {
            for (int offset = 0; offset < live.limit(); offset += chunk.limit()) {
                final int length = Math.min(chunk.capacity(), live.limit() - offset);
                chunk.clear().limit(length).put(0, live, offset, length);
                VarHandle.fullFence();
                for (final Map.Entry<Integer, byte[]> original : originals.subMap(offset, offset + length).entrySet()) {
                    chunk.put(original.getKey() - offset, original.getValue());
                }
                while (chunk.hasRemaining()) {
                    channel.write(chunk);
                }
            }
        } finally {
            isWritten = true;
            originals.clear();
        }
    }
}
