package io.cairn.fsm.lease;

import io.cairn.fsm.codec.GrantLeaseEncoder;
import io.cairn.fsm.codec.LeaseKeysEncoder;
import io.cairn.fsm.codec.ListLeasesEncoder;
import io.cairn.fsm.codec.MessageHeaderDecoder;
import io.cairn.fsm.codec.MessageHeaderEncoder;
import io.cairn.fsm.codec.RenewLeaseEncoder;
import io.cairn.fsm.codec.RevokeLeaseEncoder;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/** Encodes the commands and queries of leases. Their replies are described in docs/formats/commands.md. */
public final class LeaseCommands {
    private LeaseCommands() {
    }

    /** Encodes a command that creates a lease. The caller draws the id at random, so that no history ever reuses one. */
    public static byte[] grant(final long leaseId, final long ttlMs) {
        final UnsafeBuffer buffer = buffer(GrantLeaseEncoder.BLOCK_LENGTH);
        new GrantLeaseEncoder().wrapAndApplyHeader(buffer, 0, new MessageHeaderEncoder()).leaseId(leaseId).ttlMs(ttlMs);
        return buffer.byteArray();
    }

    /** Encodes a command that gives a live lease its full time to live again. */
    public static byte[] renew(final long leaseId) {
        final UnsafeBuffer buffer = buffer(RenewLeaseEncoder.BLOCK_LENGTH);
        new RenewLeaseEncoder().wrapAndApplyHeader(buffer, 0, new MessageHeaderEncoder()).leaseId(leaseId);
        return buffer.byteArray();
    }

    /** Encodes a command that ends a lease. */
    public static byte[] revoke(final long leaseId) {
        final UnsafeBuffer buffer = buffer(RevokeLeaseEncoder.BLOCK_LENGTH);
        new RevokeLeaseEncoder().wrapAndApplyHeader(buffer, 0, new MessageHeaderEncoder()).leaseId(leaseId);
        return buffer.byteArray();
    }

    /** Encodes a query for up to {@code rowsMax} leases in the order of their ids, starting at {@code fromId}. */
    public static byte[] list(final long fromId, final int rowsMax) {
        final UnsafeBuffer buffer = buffer(ListLeasesEncoder.BLOCK_LENGTH);
        new ListLeasesEncoder().wrapAndApplyHeader(buffer, 0, new MessageHeaderEncoder()).leaseId(fromId).rowsMax(rowsMax);
        return buffer.byteArray();
    }

    /** Encodes a query for the keys of a lease. The position is 0 for the first page, and then the one that the previous reply gives. */
    public static byte[] keys(final long leaseId, final long position) {
        final UnsafeBuffer buffer = buffer(LeaseKeysEncoder.BLOCK_LENGTH);
        new LeaseKeysEncoder().wrapAndApplyHeader(buffer, 0, new MessageHeaderEncoder()).leaseId(leaseId).position(position);
        return buffer.byteArray();
    }

    /** Returns true if a template id is that of a command that grants, renews or revokes a lease. */
    public static boolean isCommand(final int templateId) {
        return templateId >= GrantLeaseEncoder.TEMPLATE_ID && templateId <= RevokeLeaseEncoder.TEMPLATE_ID;
    }

    /** Like {@link #isCommand(int)}, for an encoded command of the key-value machine. */
    public static boolean isCommand(final DirectBuffer command, final int offset, final int length) {
        return length >= MessageHeaderDecoder.ENCODED_LENGTH &&
            isCommand(command.getShort(offset + MessageHeaderDecoder.templateIdEncodingOffset(), LITTLE_ENDIAN));
    }

    private static UnsafeBuffer buffer(final int blockLength) {
        return new UnsafeBuffer(new byte[MessageHeaderEncoder.ENCODED_LENGTH + blockLength]);
    }
}
