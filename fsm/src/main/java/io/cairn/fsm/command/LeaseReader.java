package io.cairn.fsm.command;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.codec.GrantLeaseDecoder;
import io.cairn.fsm.codec.LeaseKeysDecoder;
import io.cairn.fsm.codec.ListLeasesDecoder;
import io.cairn.fsm.codec.RenewLeaseDecoder;
import io.cairn.fsm.codec.RevokeLeaseDecoder;
import io.cairn.fsm.lease.LeaseRules;
import org.agrona.DirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/** Decodes and validates the fixed block of a lease command or query, for {@link CommandReader}. Each starts with a lease id. Not thread-safe. */
public final class LeaseReader {
    private long leaseId;
    private long number;

    /** Returns {@link ApplyStatus#OK}, or {@link ApplyStatus#MALFORMED} if the block is invalid or the template is none of a lease. */
    int read(final int templateId, final DirectBuffer buffer, final int block, final int blockLength) {
        final int neededLength = switch (templateId) {
            case GrantLeaseDecoder.TEMPLATE_ID -> GrantLeaseDecoder.BLOCK_LENGTH;
            case RenewLeaseDecoder.TEMPLATE_ID -> RenewLeaseDecoder.BLOCK_LENGTH;
            case RevokeLeaseDecoder.TEMPLATE_ID -> RevokeLeaseDecoder.BLOCK_LENGTH;
            case ListLeasesDecoder.TEMPLATE_ID -> ListLeasesDecoder.BLOCK_LENGTH;
            case LeaseKeysDecoder.TEMPLATE_ID -> LeaseKeysDecoder.BLOCK_LENGTH;
            default -> Integer.MAX_VALUE;
        };
        if (blockLength < neededLength) {
            return ApplyStatus.MALFORMED;
        }
        leaseId = buffer.getLong(block, LITTLE_ENDIAN);
        number = switch (templateId) {
            case GrantLeaseDecoder.TEMPLATE_ID -> buffer.getLong(block + GrantLeaseDecoder.ttlMsEncodingOffset(), LITTLE_ENDIAN);
            case ListLeasesDecoder.TEMPLATE_ID -> buffer.getInt(block + ListLeasesDecoder.rowsMaxEncodingOffset(), LITTLE_ENDIAN);
            case LeaseKeysDecoder.TEMPLATE_ID -> buffer.getLong(block + LeaseKeysDecoder.positionEncodingOffset(), LITTLE_ENDIAN);
            default -> 0;
        };
        final boolean isNumberValid = templateId == GrantLeaseDecoder.TEMPLATE_ID ?
            number >= LeaseRules.TTL_MIN_MS && number <= LeaseRules.TTL_MAX_MS : number >= 0;
        return isNumberValid && LeaseRules.isId(leaseId) ? ApplyStatus.OK : ApplyStatus.MALFORMED;
    }

    public long leaseId() {
        return leaseId;
    }

    /** Returns the time to live of a grant, the row limit of a list, or the position of a query for keys. */
    public long number() {
        return number;
    }
}
