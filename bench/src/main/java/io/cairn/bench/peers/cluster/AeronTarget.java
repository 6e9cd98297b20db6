package io.cairn.bench.peers.cluster;

import io.aeron.Publication;
import io.aeron.cluster.client.AeronCluster;
import io.aeron.cluster.client.EgressListener;
import io.aeron.cluster.codecs.EventCode;
import io.aeron.logbuffer.BufferClaim;
import io.aeron.logbuffer.Header;
import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.Target;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.ChangeDetails;
import io.cairn.fsm.KeyValueCommands;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.AgentInvoker;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/**
 * A load target that sends to Aeron Cluster. It encodes commands directly into the publication's log buffer, and runs the client's media driver on
 * the calling thread. Owned by the generator thread.
 */
final class AeronTarget implements Target, EgressListener {
    private final AgentInvoker driver;
    private final AgentInvoker conductor;
    private final AeronErrors errors;
    private final KeyBytes bytes;
    /** Null if the commands are puts. */
    private final OrderFlow orders;
    private final Bytes events = new Bytes();
    private final Bytes anyPrefix = new Bytes().wrap(new UnsafeBuffer(new byte[0]), 0, 0);
    private final KeyValueCommands commands = new KeyValueCommands();
    private final int commandLength;
    private final BufferClaim claim = new BufferClaim();
    private AeronCluster client;
    /** Receives the replies during a {@link #poll}. */
    private Completions completions;
    private long valueVersion;

    AeronTarget(final AgentInvoker driver, final AgentInvoker conductor, final AeronErrors errors, final MemberSettings settings) {
        this.driver = driver;
        this.conductor = conductor;
        this.errors = errors;
        bytes = settings.bytes();
        orders = settings.book() == null ? null : settings.book().flow();
        commandLength = encodePut(new ExpandableArrayBuffer(), 0, 0);
    }

    /** Connects the client that this target sends through, and returns it. */
    AeronCluster connect(final AeronCluster.Context context) {
        client = AeronCluster.connect(context.egressListener(this));
        return client;
    }

    private int encodePut(final MutableDirectBuffer buffer, final int offset, final int key) {
        return commands.encodePut(
            buffer, offset, AsyncKeyValue.DEFAULT_TABLE, bytes.key(key), 0, bytes.keyBytes(), bytes.value(
            key, ++valueVersion), 0, bytes.valueBytes(), NO_EXPIRY);
    }

    @Override
    public int submit(final int operation, final int key, final int slot) {
        if (operation != LoadOperation.PUT) {
            throw new IllegalArgumentException("only puts are measured, not " + LoadOperation.name(operation));
        }
        final long position = client.tryClaim(Long.BYTES + (orders == null ? commandLength : orders.length()), claim);
        if (position > 0) {
            final int offset = claim.offset() + AeronCluster.SESSION_HEADER_LENGTH;
            claim.buffer().putLong(offset, slot, ByteOrder.LITTLE_ENDIAN);
            if (orders == null) {
                encodePut(claim.buffer(), offset + Long.BYTES, key);
            } else {
                orders.encode(claim.buffer(), offset + Long.BYTES);
                orders.onSent();
            }
            claim.commit();
            return ACCEPTED;
        }
        if (position == Publication.BACK_PRESSURED || position == Publication.ADMIN_ACTION) {
            return BACK_PRESSURED;
        }
        throw new IllegalStateException("Aeron Cluster takes no command: " + Publication.errorString(position));
    }

    @Override
    public int poll(final Completions handler, final int limit) {
        errors.check();
        completions = handler;
        conductor.invoke();
        driver.invoke();
        int polled = 0;
        int last = 1;
        while (polled < limit && last > 0) {
            last = client.pollEgress();
            polled += last;
        }
        return polled;
    }

    @Override
    public void onMessage(
        final long clusterSessionId,
        final long timestamp,
        final DirectBuffer buffer,
        final int offset,
        final int length,
        final Header header) {
        final long number = buffer.getLong(offset, ByteOrder.LITTLE_ENDIAN);
        if (number >= 0) {
            completions.onCompletion((int) number, OK);
        } else {
            ChangeDetails.forEachEvent(events.wrap(buffer, offset + Long.BYTES, length - Long.BYTES), anyPrefix, -number, timestamp, orders);
        }
    }

    @Override
    public void onSessionEvent(
        final long correlationId,
        final long clusterSessionId,
        final long leadershipTermId,
        final int leaderMemberId,
        final EventCode code,
        final String detail) {
        if (code != EventCode.OK) {
            throw new IllegalStateException("Aeron Cluster ended the client's session: " + code + " " + detail);
        }
    }
}
