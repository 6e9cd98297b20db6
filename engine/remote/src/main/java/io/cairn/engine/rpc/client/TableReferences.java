package io.cairn.engine.rpc.client;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.Limits;
import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.CreateTableDecoder;
import io.cairn.fsm.codec.DropTableDecoder;
import io.cairn.fsm.codec.GrantLeaseDecoder;
import io.cairn.fsm.codec.LeaseKeysDecoder;
import io.cairn.fsm.codec.ListLeasesDecoder;
import io.cairn.fsm.codec.ListTablesDecoder;
import io.cairn.fsm.codec.MessageHeaderDecoder;
import io.cairn.fsm.codec.RenewLeaseDecoder;
import io.cairn.fsm.codec.RevokeLeaseDecoder;
import io.cairn.fsm.codec.TableByNameDecoder;
import io.cairn.fsm.command.CommandReader;
import org.agrona.DirectBuffer;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntPredicate;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/** Finds the tables that an encoded command or query refers to. One that the key-value machine cannot decode refers to none. Not thread-safe. */
final class TableReferences {
    /** Returned instead of a table id if there is none. */
    static final int NONE = -1;

    private final CommandReader reader = new CommandReader(Limits.KEY_BYTES_MAX);

    /** Returns true if the header is that of a request whose reply has table ids. */
    static boolean asksForIds(final DirectBuffer request, final int offset, final int length) {
        final int templateId = length < MessageHeaderDecoder.ENCODED_LENGTH ? NONE :
            request.getShort(offset + MessageHeaderDecoder.templateIdEncodingOffset(), LITTLE_ENDIAN);
        return templateId == TableByNameDecoder.TEMPLATE_ID || templateId == CreateTableDecoder.TEMPLATE_ID ||
            templateId == ListTablesDecoder.TEMPLATE_ID;
    }

    /** Returns the names, by id, of the tables in the reply to a request that {@link #asksForIds}. It is empty if either is invalid. */
    Map<Integer, String> names(final DirectBuffer request, final int offset, final int length, final Bytes reply) {
        final int templateId = reader.read(request, offset, length, Limits.VALUE_BYTES_CAP);
        final KeyValueReplies replies = new KeyValueReplies().wrap(reply.buffer(), reply.offset(), reply.length());
        if (templateId == ListTablesDecoder.TEMPLATE_ID) {
            return listedNames(replies);
        }
        return templateId < 0 || reply.length() != Integer.BYTES ? Map.of() : Map.of(replies.tableId(), nameOf(reader.key()));
    }

    private static String nameOf(final Bytes name) {
        return name.buffer().getStringWithoutLengthAscii(name.offset(), name.length());
    }

    private static Map<Integer, String> listedNames(final KeyValueReplies replies) {
        final Map<Integer, String> names = new TreeMap<>();
        try {
            while (replies.nextRow()) {
                names.put(replies.rowTableId(), nameOf(replies.rowKey(new Bytes())));
            }
            return names;
        } catch (final IndexOutOfBoundsException ofAnotherMachine) {
            return Map.of();
        }
    }

    /** Returns the first table id in a request that passes the test, or {@link #NONE}. Does not allocate. */
    int find(final DirectBuffer request, final int offset, final int length, final IntPredicate test) {
        final int templateId = reader.read(request, offset, length, Limits.VALUE_BYTES_CAP);
        return switch (templateId) {
            case BatchDecoder.TEMPLATE_ID -> reader.findBatchTable(test);
            case CreateTableDecoder.TEMPLATE_ID, DropTableDecoder.TEMPLATE_ID, TableByNameDecoder.TEMPLATE_ID, ListTablesDecoder.TEMPLATE_ID,
                GrantLeaseDecoder.TEMPLATE_ID, RenewLeaseDecoder.TEMPLATE_ID, RevokeLeaseDecoder.TEMPLATE_ID, ListLeasesDecoder.TEMPLATE_ID,
                LeaseKeysDecoder.TEMPLATE_ID -> NONE;
            default -> templateId >= 0 && test.test(reader.tableId()) ? reader.tableId() : NONE;
        };
    }
}
