package io.cairn.engine.rpc.protocol;

import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.node.changes.LogChanges;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.fsm.Bytes;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import java.util.HexFormat;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Clients of version 2 of the schema silently skip a batch that they cannot decode, so they must never get one. */
final class ChangesWriterTest {
    private static final byte[] KEY = {1};
    /** From index 5, wait 500 ms, all tables, no prefix. */
    private static final UnsafeBuffer OLD_REQUEST = new UnsafeBuffer(
        HexFormat.of().parseHex("10000300ca000200" + "0500000000000000" + "f4010000" + "ffffffff" + "0000"));

    private static ChangesReply reply(final WriteBatch... batches) {
        final ChangesWriter writer = new ChangesWriter(true, 1 << 20);
        final ChangesRequest request = ChangesRequest.decode(OLD_REQUEST, 0, OLD_REQUEST.capacity());
        writer.begin(request, request.selection(), new LogChanges(null, new PipelinePositions(0, 0), 5));
        for (int i = 0; i < batches.length; i++) {
            writer.onCommand(5 + i, 1, 0, batches[i].buffer(), 0, batches[i].lengthBytes());
        }
        return ChangesReply.decode(new UnsafeBuffer(writer.reply().encode()));
    }

    @Test
    void shouldDropCountConditionsAndStopBeforeAnUnknownOperation() {
        final ChangesReply reply = reply(new WriteBatch().ifCount(KEY, KEY, 0).put(KEY, KEY).delete(KEY), new WriteBatch().increment(KEY, 1));
        final ChangesReply.Entry entry = reply.entry(0);
        final WriteBatch plain = new WriteBatch().put(KEY, KEY).delete(KEY);
        assertArrayEquals(
            new Bytes().wrap(plain.buffer(), 0, plain.lengthBytes()).toArray(),
            new Bytes().wrap(reply.entries(), entry.commandOffset(), entry.commandLength()).toArray());
        assertEquals(reply.entries().capacity(), entry.end());
        assertEquals(6, reply.nextIndex());
    }

    @Test
    void shouldDropTooManyConditionsAndRefuseTooManyWrites() {
        final WriteBatch reads = new WriteBatch();
        final WriteBatch writes = new WriteBatch();
        for (int i = 0; i < 4_097; i++) {
            reads.ifAbsent(KEY);
            writes.delete(KEY);
        }
        final ChangesReply reply = reply(reads.delete(KEY), writes);

        assertEquals(new WriteBatch().delete(KEY).lengthBytes(), reply.entry(0).commandLength());
        assertEquals(6, reply.nextIndex());
        assertTrue(reply(writes).text().startsWith("entry 5 is a batch of more than 4096 writes"));
    }

    @Test
    void shouldRefuseAtAnUnknownOperation() {
        final ChangesReply reply = reply(new WriteBatch().deleteRange(KEY, KEY));
        assertEquals(ChangesReply.REFUSED, reply.code());
        assertTrue(reply.text().contains("entry 5") && reply.text().contains("upgrade the client"), reply.text());
    }
}
