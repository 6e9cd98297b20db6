package io.cairn.engine.cluster.membership;

import io.cairn.engine.net.Endpoints;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.fsm.rules.FeatureLevel;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Encodes and decodes a {@link ClusterConfiguration} for configuration entries and snapshot manifests. The layout is little-endian:
 *
 * <pre>
 *   0             4           8            16         24         32       40               48          56
 *   | version i32 | count i32 | voters i64 | outgoing | learners | target | targetLearners | clusterId | count × member
 *   member: id i32 | endpoint length i32 | incarnation i64 | endpoint (UTF-8, HOST:PORT)
 * </pre>
 *
 * <p>The sets are bit masks by member id. The list contains the members that have an incarnation or an endpoint, by ascending id.
 *
 * <p>Version 5 adds {@code historyId i64 | featureLevel i32} after {@code clusterId}. A cluster at {@link FeatureLevel#BASE} writes version 4.
 *
 * <p>Version 6 adds the mask {@code readmitted i64} after {@code featureLevel}. It is written only if that mask is not empty, and only from feature
 * level 4 on. Below that level, only the memory of the leader that began a readmission has the mask.
 */
public final class ConfigurationCodec {
    /** Marks the first configuration record of a recovered cluster. Session ids issued before this record are invalid after it. */
    public static final int FLAG_NEW_HISTORY = 1;

    private static final int VERSION = 6;
    private static final int VERSION_WITHOUT_READMITTED = 5;
    private static final int VERSION_WITHOUT_LEVEL = 4;
    /** The last format version that has no cluster id. */
    private static final int VERSION_WITHOUT_CLUSTER = 3;
    private static final int MASKS_OFFSET = 8;
    private static final int MASKS = 5;
    private static final int CLUSTER_ID_OFFSET = MASKS_OFFSET + MASKS * Long.BYTES;
    private static final int HISTORY_ID_OFFSET = CLUSTER_ID_OFFSET + Long.BYTES;
    private static final int LEVEL_OFFSET = HISTORY_ID_OFFSET + Long.BYTES;
    private static final int READMITTED_OFFSET = LEVEL_OFFSET + Integer.BYTES;
    private static final int HEADER_LENGTH = READMITTED_OFFSET + Long.BYTES;
    private static final int MEMBER_LENGTH = 16;

    private ConfigurationCodec() {
    }

    public static byte[] encode(final ClusterConfiguration configuration) {
        final Membership membership = configuration.membership();
        final byte[][] endpoints = new byte[Membership.MEMBERS_MAX][];
        final boolean isBase = configuration.featureLevel() == FeatureLevel.BASE && configuration.historyId() == configuration.clusterId();
        final boolean hasReadmitted = membership.readmitted() != 0 && configuration.featureLevel() >= FeatureLevel.LEASES;
        final int version = isBase ? VERSION_WITHOUT_LEVEL : hasReadmitted ? VERSION : VERSION_WITHOUT_READMITTED;
        int count = 0;
        int length = headerLength(version);
        for (int id = 0; id < endpoints.length; id++) {
            final String endpoint = configuration.endpoint(id);
            if (endpoint != null || membership.incarnation(id) != 0) {
                endpoints[id] = (endpoint == null ? "" : endpoint).getBytes(StandardCharsets.UTF_8);
                count++;
                length += MEMBER_LENGTH + endpoints[id].length;
            }
        }
        final UnsafeBuffer buffer = new UnsafeBuffer(new byte[length]);
        buffer.putInt(0, version, LITTLE_ENDIAN);
        buffer.putInt(4, count, LITTLE_ENDIAN);
        final long[] masks = {
            membership.voters(), membership.outgoing(), membership.learners(), membership.target(), membership.targetLearners()};
        for (int i = 0; i < MASKS; i++) {
            buffer.putLong(MASKS_OFFSET + i * Long.BYTES, masks[i], LITTLE_ENDIAN);
        }
        buffer.putLong(CLUSTER_ID_OFFSET, configuration.clusterId(), LITTLE_ENDIAN);
        if (hasReadmitted) {
            buffer.putLong(READMITTED_OFFSET, membership.readmitted(), LITTLE_ENDIAN);
        }
        if (!isBase) {
            buffer.putLong(HISTORY_ID_OFFSET, configuration.historyId(), LITTLE_ENDIAN);
            buffer.putInt(LEVEL_OFFSET, configuration.featureLevel(), LITTLE_ENDIAN);
        }
        int offset = headerLength(version);
        for (int id = 0; id < endpoints.length; id++) {
            if (endpoints[id] != null) {
                buffer.putInt(offset, id, LITTLE_ENDIAN);
                buffer.putInt(offset + 4, endpoints[id].length, LITTLE_ENDIAN);
                buffer.putLong(offset + 8, membership.incarnation(id), LITTLE_ENDIAN);
                buffer.putBytes(offset + MEMBER_LENGTH, endpoints[id]);
                offset += MEMBER_LENGTH + endpoints[id].length;
            }
        }
        return buffer.byteArray();
    }

    /** @throws IllegalArgumentException if the bytes are not a valid configuration. */
    public static ClusterConfiguration decode(final byte[] bytes) {
        return decode(new UnsafeBuffer(bytes), 0, bytes.length);
    }

    /** @throws IllegalArgumentException if the bytes are not a valid configuration, or its feature level is too high for this program. */
    public static ClusterConfiguration decode(final DirectBuffer buffer, final int start, final int length) {
        final int version = length < Integer.BYTES ? 0 : buffer.getInt(start, LITTLE_ENDIAN);
        final int headerLength = headerLength(version);
        if (length < headerLength || version < VERSION_WITHOUT_CLUSTER || version > VERSION) {
            throw new IllegalArgumentException("a configuration of " + length + " bytes is none of version " + VERSION);
        }
        final int count = buffer.getInt(start + 4, LITTLE_ENDIAN);
        if (count < 0 || count > Membership.MEMBERS_MAX) {
            throw new IllegalArgumentException("a configuration lists " + count + " members, more than " + Membership.MEMBERS_MAX);
        }
        final long[] masks = new long[MASKS];
        for (int i = 0; i < MASKS; i++) {
            masks[i] = buffer.getLong(start + MASKS_OFFSET + i * Long.BYTES, LITTLE_ENDIAN);
        }
        Membership membership = Membership.ofMasks(masks[0], masks[1], masks[2], masks[3], masks[4])
            .withReadmitted(version == VERSION ? buffer.getLong(start + READMITTED_OFFSET, LITTLE_ENDIAN) : 0);
        final String[] endpoints = new String[Membership.MEMBERS_MAX];
        int offset = headerLength;
        int before = -1;
        for (int i = 0; i < count; i++) {
            if (length - offset < MEMBER_LENGTH) {
                throw new IllegalArgumentException("a configuration ends within the list of its members");
            }
            final int id = buffer.getInt(start + offset, LITTLE_ENDIAN);
            final int endpointLength = buffer.getInt(start + offset + 4, LITTLE_ENDIAN);
            if (id <= before || id >= Membership.MEMBERS_MAX) {
                throw new IllegalArgumentException("a configuration lists member " + id + " after member " + before);
            }
            if (endpointLength < 0 || endpointLength > Endpoints.LENGTH_MAX || endpointLength > length - offset - MEMBER_LENGTH) {
                throw new IllegalArgumentException("a configuration has an endpoint of " + endpointLength + " bytes");
            }
            membership = membership.withIncarnation(id, buffer.getLong(start + offset + 8, LITTLE_ENDIAN));
            if (endpointLength > 0) {
                final byte[] endpoint = new byte[endpointLength];
                buffer.getBytes(start + offset + MEMBER_LENGTH, endpoint);
                endpoints[id] = Endpoints.decode(endpoint);
                if (endpoints[id] == null) {
                    throw new IllegalArgumentException("a configuration has an endpoint of member " + id + " that is not valid text");
                }
            }
            before = id;
            offset += MEMBER_LENGTH + endpointLength;
        }
        if (offset != length) {
            throw new IllegalArgumentException("a configuration has " + (length - offset) + " bytes too many");
        }
        ClusterConfiguration configuration = ClusterConfiguration.of(membership)
            .withClusterId(version > VERSION_WITHOUT_CLUSTER ? buffer.getLong(start + CLUSTER_ID_OFFSET, LITTLE_ENDIAN) : 0);
        for (int id = 0; id < endpoints.length; id++) {
            configuration = endpoints[id] == null ? configuration : configuration.withEndpoint(id, endpoints[id]);
        }
        return version > VERSION_WITHOUT_LEVEL ? withLevelAndHistory(configuration, buffer, start) : configuration;
    }

    private static ClusterConfiguration withLevelAndHistory(final ClusterConfiguration configuration, final DirectBuffer buffer, final int start) {
        final int level = buffer.getInt(start + LEVEL_OFFSET, LITTLE_ENDIAN);
        if (level < FeatureLevel.BASE || level > FeatureLevel.CURRENT) {
            throw new UnknownLevelException(level);
        }
        final long singleHistoryId = configuration.clusterId() == 0 ? buffer.getLong(start + HISTORY_ID_OFFSET, LITTLE_ENDIAN) : 0;
        return configuration.withFeatureLevel(level).withSingleHistoryId(singleHistoryId);
    }

    private static int headerLength(final int version) {
        return switch (version) {
            case VERSION_WITHOUT_CLUSTER -> CLUSTER_ID_OFFSET;
            case VERSION_WITHOUT_LEVEL -> HISTORY_ID_OFFSET;
            case VERSION_WITHOUT_READMITTED -> READMITTED_OFFSET;
            default -> HEADER_LENGTH;
        };
    }

    /** Has a class of its own, so that the tools show its message instead of an internal error. */
    private static final class UnknownLevelException extends IllegalArgumentException {
        private static final long serialVersionUID = 1L;

        UnknownLevelException(final int level) {
            super("the data has feature level " + level + ", this program knows " + FeatureLevel.CURRENT + "; use a newer program");
        }
    }
}
