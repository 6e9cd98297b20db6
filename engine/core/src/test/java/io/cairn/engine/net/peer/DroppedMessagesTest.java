package io.cairn.engine.net.peer;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.raft.Message;
import io.cairn.engine.status.EngineCounter;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

@Tag("full")
final class DroppedMessagesTest {
    @TempDir
    Path dir;

    @Test
    void shouldPublishWhyRaftMessagesWereDropped() {
        try (Members members = new Members()) {
            members.launch(dir, true, 2);
            members.leader();
            members.awaitEqualStates();
            final long clusterId = members.status(0).configuration().clusterId();
            final TransportChannels channels = new TransportChannels(null, true, 1 << 16, 1 << 16, 1_408);
            try (Aeron aeron = Aeron.connect(new Aeron.Context().aeronDirectoryName(dir.resolve("aeron").toString()))) {
                final ExclusivePublication control = aeron.addExclusivePublication(channels.controlChannel(0), channels.controlStreamId(0));
                final UnsafeBuffer damaged = vote(clusterId, 1);
                damaged.putByte(20, (byte)1);
                final Map<EngineCounter, UnsafeBuffer> messages = Map.of(
                    EngineCounter.RAFT_MESSAGES_DAMAGED, damaged,
                    EngineCounter.RAFT_MESSAGES_MALFORMED, vote(clusterId, -1),
                    EngineCounter.RAFT_MESSAGES_FOREIGN, vote(clusterId + 1, 1),
                    EngineCounter.RAFT_MESSAGES_REJECTED, vote(clusterId, Long.MAX_VALUE));
                messages.forEach((counter, message) -> {
                    assertEquals(0, members.counter(0, counter), counter.label());
                    Members.await(() -> control.offer(message) > 0);
                    Members.await(() -> members.counter(0, counter) == 1);
                });
            }
        }
    }

    private static UnsafeBuffer vote(final long clusterId, final long term) {
        final Message message = new Message();
        message.type = Message.VOTE;
        message.from = 1;
        message.to = 0;
        message.term = term;
        final UnsafeBuffer buffer = new UnsafeBuffer(new byte[MessageCodec.PREFIX_LENGTH]);
        new MessageCodec(clusterId).encodePrefix(message, new RecordRun().empty(), buffer, 0);
        return buffer;
    }
}
