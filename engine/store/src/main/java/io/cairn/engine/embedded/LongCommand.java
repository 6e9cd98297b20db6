package io.cairn.engine.embedded;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.ring.LongMessages;
import io.cairn.wal.layout.Crc32c;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/** Copies a command that is too long for the ingress ring into the engine's {@link LongMessages}. Reused, and owned by its client's thread. */
final class LongCommand {
    private final ClientChannel channel;
    /** Null except between {@link #begin} and {@link #finish}. */
    private UnsafeBuffer payload;
    /** The length of the last command if it found no room, and otherwise 0. */
    private int waitingBytes;
    private long id;
    private int crc;

    LongCommand(final ClientChannel channel) {
        this.channel = channel;
    }

    /** Allocates the {@link #payload}. Returns 0, or the status with which the command is refused. */
    int begin(final int payloadLength) {
        waitingBytes = payloadLength;
        if (isBlocked()) {
            return ReplyStatus.BACK_PRESSURED;
        }
        payload = LongMessages.tryAllocate(payloadLength);
        return payload == null ? ReplyStatus.TOO_LARGE : 0;
    }

    /** Returns true while the last command would again find no room. */
    boolean isBlocked() {
        if (waitingBytes == 0 || channel.longCommands().admits(waitingBytes)) {
            waitingBytes = 0;
            return false;
        }
        channel.onBackPressured();
        return true;
    }

    UnsafeBuffer payload() {
        return payload;
    }

    /** Copies the command to the end of the payload, and hands that to the engine. The ring must then get the {@link #id}, or {@link #cancel}. */
    void finish(final DirectBuffer command, final int offset, final int length) {
        payload.putBytes(payload.capacity() - length, command, offset, length);
        crc = Crc32c.compute(payload, 0, payload.capacity());
        id = channel.longCommands().add(payload);
        payload = null;
    }

    void cancel() {
        channel.longCommands().remove(id);
    }

    long id() {
        return id;
    }

    int crc() {
        return crc;
    }
}
