package io.cairn.engine.rpc.protocol;

import io.cairn.engine.raft.ClusterConfiguration;
import org.agrona.DirectBuffer;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;

/**
 * Encodes and decodes the body of CONNECTED, CLOSED and HEARTBEAT: {@code u16 length, bytes, members}. The members are text, {@code id=HOST:PORT}
 * separated by commas, with an empty endpoint if it is unknown. A member that is listed by name may have a second entry,
 * {@code @id=ADDRESS:PORT}, with the address at which the sender reaches it.
 *
 * <p>This is not on the data path, so it allocates.
 */
public final class ConnectionBody {
    private static final int LENGTH_BYTES = 2;
    private static final int MEMBER_ID_MAX = 1_023;
    private static final String ADDRESS_MARK = "@";

    private ConnectionBody() {
    }

    /**
     * Encodes a body.
     *
     * @param first the member's authentication proof in CONNECTED, the reason text in CLOSED, or nothing in HEARTBEAT.
     * @param configuration the members, or null to withhold them from the client.
     */
    public static byte[] encode(final byte[] first, final ClusterConfiguration configuration) {
        return encode(first, configuration, Map.of());
    }

    /** @param addresses the present ADDRESS:PORT of members, by their endpoint in the configuration. */
    public static byte[] encode(final byte[] first, final ClusterConfiguration configuration, final Map<String, String> addresses) {
        final byte[] members = members(configuration, addresses).getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(LENGTH_BYTES + first.length + members.length).order(ByteOrder.LITTLE_ENDIAN)
            .putShort((short)first.length).put(first).put(members).array();
    }

    private static String members(final ClusterConfiguration configuration, final Map<String, String> addresses) {
        final StringBuilder text = new StringBuilder();
        for (long rest = configuration == null ? 0 : configuration.membership().members(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            final String endpoint = configuration.endpoint(id);
            text.append(text.isEmpty() ? "" : ",").append(id).append('=').append(endpoint == null ? "" : endpoint);
            if (endpoint != null && addresses.containsKey(endpoint)) {
                text.append(',').append(ADDRESS_MARK).append(id).append('=').append(addresses.get(endpoint));
            }
        }
        return text.toString();
    }

    /** Returns the proof or reason that precedes the member list. It is empty or truncated if the body is malformed. */
    public static byte[] prefix(final DirectBuffer body) {
        final byte[] first = new byte[prefixLength(body)];
        if (first.length > 0) {
            body.getBytes(LENGTH_BYTES, first);
        }
        return first;
    }

    private static int prefixLength(final DirectBuffer body) {
        if (body.capacity() < LENGTH_BYTES) {
            return 0;
        }
        return Math.min(body.getShort(0, ByteOrder.LITTLE_ENDIAN) & 0xFFFF, body.capacity() - LENGTH_BYTES);
    }

    /** Returns the members' endpoints by id, with an empty string for an unknown endpoint. Malformed entries are skipped. */
    public static Map<Integer, String> members(final DirectBuffer body) {
        return entries(body, "");
    }

    /** Returns the members' present addresses by id, as far as the sender reports them. */
    public static Map<Integer, String> addresses(final DirectBuffer body) {
        return entries(body, ADDRESS_MARK);
    }

    private static Map<Integer, String> entries(final DirectBuffer body, final String mark) {
        final Map<Integer, String> members = new TreeMap<>();
        final int from = LENGTH_BYTES + prefixLength(body);
        if (from >= body.capacity()) {
            return members;
        }
        for (final String member : body.getStringWithoutLengthUtf8(from, body.capacity() - from).split(",")) {
            final int equals = member.indexOf('=');
            final int id = equals <= 0 || !member.startsWith(mark) ? -1 : parse(member.substring(mark.length(), equals));
            if (id >= 0 && id <= MEMBER_ID_MAX) {
                members.put(id, member.substring(equals + 1));
            }
        }
        return members;
    }

    private static int parse(final String text) {
        try {
            return Integer.parseInt(text);
        } catch (final NumberFormatException ex) {
            return -1;
        }
    }
}
