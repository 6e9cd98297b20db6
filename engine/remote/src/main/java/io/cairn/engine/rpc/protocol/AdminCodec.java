package io.cairn.engine.rpc.protocol;

import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.codec.admin.AdminReplyDecoder;
import io.cairn.engine.codec.admin.AdminReplyEncoder;
import io.cairn.engine.codec.admin.AdminRequestDecoder;
import io.cairn.engine.codec.admin.AdminRequestEncoder;
import io.cairn.engine.codec.admin.MessageHeaderDecoder;
import io.cairn.engine.codec.admin.MessageHeaderEncoder;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.pipeline.report.TransferCounts;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Role;
import io.cairn.fsm.rules.FeatureLevel;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.UTF_8;

/** Encodes and decodes administrative requests and replies (schema {@code admin-messages.xml}). They are rare, so every call allocates. */
public final class AdminCodec {
    private static final int SCRATCH_LENGTH = 1024;

    private AdminCodec() {
    }

    public static byte[] encode(final AdminRequest request) {
        final ExpandableArrayBuffer buffer = new ExpandableArrayBuffer(SCRATCH_LENGTH);
        final AdminRequestEncoder encoder = new AdminRequestEncoder().wrapAndApplyHeader(buffer, 0, new MessageHeaderEncoder());
        encoder.index(request.index())
            .member(request.member())
            .operation((short)request.operation())
            .force((short)(request.force() ? 1 : 0));
        final AdminRequestEncoder.EditsEncoder edits = encoder.editsCount(request.edits().size());
        for (final AdminRequest.Edit edit : request.edits()) {
            final byte[] endpoint = edit.endpoint().getBytes(UTF_8);
            edits.next().id(edit.id()).action((short)edit.action()).putEndpoint(endpoint, 0, endpoint.length);
        }
        return AdminFrames.copy(buffer, encoder.limit());
    }

    /** Decodes a request. Returns null if the bytes are not a valid request. */
    public static AdminRequest decodeRequest(final DirectBuffer buffer, final int offset, final int length) {
        final UnsafeBuffer bytes = new UnsafeBuffer(buffer, offset, length);
        return AdminFrames.decode(bytes, AdminRequestDecoder.TEMPLATE_ID, AdminRequestDecoder.BLOCK_LENGTH, header -> {
            final AdminRequestDecoder decoder = new AdminRequestDecoder()
                .wrap(bytes, MessageHeaderDecoder.ENCODED_LENGTH, header.blockLength(), header.version());
            final List<AdminRequest.Edit> edits = new ArrayList<>();
            final int operation = decoder.operation();
            final int member = decoder.member();
            final long index = decoder.index();
            final boolean force = decoder.force() != 0;
            final AdminRequestDecoder.EditsDecoder group = decoder.edits();
            if (group.count() > Membership.MEMBERS_MAX) {
                return null;
            }
            while (group.hasNext()) {
                group.next();
                final int id = group.id();
                final int action = group.action();
                final byte[] bytesOfEndpoint = new byte[group.endpointLength()];
                group.getEndpoint(bytesOfEndpoint, 0, bytesOfEndpoint.length);
                final String endpoint = Endpoints.decode(bytesOfEndpoint);
                if (endpoint == null) {
                    return null;
                }
                edits.add(new AdminRequest.Edit(action, id, endpoint));
            }
            return new AdminRequest(operation, member, index, force, List.copyOf(edits));
        });
    }

    public static byte[] encode(final AdminReply reply) {
        final MemberStatus status = reply.status();
        final ExpandableArrayBuffer buffer = new ExpandableArrayBuffer(SCRATCH_LENGTH);
        final AdminReplyEncoder encoder = new AdminReplyEncoder().wrapAndApplyHeader(buffer, 0, new MessageHeaderEncoder());
        final byte[] text = AdminFrames.text(reply.text());
        // The configuration is encoded without its feature level, which follows the message as one byte.
        final int level = status.configuration().featureLevel();
        final byte[] configuration = ConfigurationCodec.encode(status.configuration().withFeatureLevel(FeatureLevel.BASE));
        encoder.incarnation(status.incarnation())
            .term(status.term())
            .firstIndex(status.firstIndex())
            .lastIndex(status.lastIndex())
            .commitIndex(status.commitIndex())
            .appliedIndex(status.appliedIndex())
            .snapshotIndex(status.snapshotIndex())
            .sessions(status.sessions())
            .index(reply.index())
            .digest(reply.digest())
            .member(status.id())
            .leader(status.leader())
            .faultyRanges(status.faultyRanges())
            .code((short)reply.code())
            .role((short)status.role().ordinal())
            .snapshotsSent(status.transfers().snapshotsSent())
            .snapshotBytesSent(status.transfers().snapshotBytesSent())
            .incrementsSent(status.transfers().incrementsSent())
            .incrementBytesSent(status.transfers().incrementBytesSent())
            .snapshotsInstalled(status.transfers().snapshotsInstalled())
            .incrementsInstalled(status.transfers().incrementsInstalled())
            .putConfiguration(configuration, 0, configuration.length)
            .putText(text, 0, text.length);
        buffer.putByte(encoder.limit(), (byte)level);
        if (reply.properties().isEmpty()) {
            return AdminFrames.copy(buffer, encoder.limit() + (level == FeatureLevel.BASE ? 0 : 1));
        }
        return AdminFrames.copy(buffer, putProperties(buffer, encoder.limit() + 1, reply.properties()));
    }

    /** Appends the properties after the feature level: an i32 count, then each name and value as an i32 length and UTF-8 bytes. */
    private static int putProperties(final ExpandableArrayBuffer buffer, final int offset, final Map<String, String> properties) {
        buffer.putInt(offset, properties.size(), LITTLE_ENDIAN);
        int at = offset + Integer.BYTES;
        for (final Map.Entry<String, String> property : properties.entrySet()) {
            at += buffer.putStringUtf8(at, property.getKey(), LITTLE_ENDIAN);
            at += buffer.putStringUtf8(at, property.getValue(), LITTLE_ENDIAN);
        }
        return at;
    }

    private static Map<String, String> properties(final byte[] payload, final int offset) {
        final Map<String, String> properties = new TreeMap<>();
        if (offset < payload.length) {
            final ByteBuffer rest = ByteBuffer.wrap(payload, offset, payload.length - offset).order(LITTLE_ENDIAN);
            for (int count = AdminFrames.length(rest); count > 0; count--) {
                properties.put(new String(AdminFrames.bytes(rest), UTF_8), new String(AdminFrames.bytes(rest), UTF_8));
            }
        }
        return Collections.unmodifiableMap(properties);
    }

    /** Decodes a reply. Returns null if the bytes are not a valid reply. */
    public static AdminReply decodeReply(final byte[] payload) {
        final UnsafeBuffer bytes = new UnsafeBuffer(payload);
        return AdminFrames.decode(bytes, AdminReplyDecoder.TEMPLATE_ID, AdminReplyDecoder.BLOCK_LENGTH, header -> {
            final AdminReplyDecoder decoder = new AdminReplyDecoder()
                .wrap(bytes, MessageHeaderDecoder.ENCODED_LENGTH, header.blockLength(), header.version());
            final byte[] configuration = new byte[decoder.configurationLength()];
            decoder.getConfiguration(configuration, 0, configuration.length);
            final byte[] text = new byte[decoder.textLength()];
            decoder.getText(text, 0, text.length);
            final String said = new String(text, UTF_8);
            final int level = decoder.limit() < payload.length ? payload[decoder.limit()] & 0xFF : FeatureLevel.BASE;
            final MemberStatus status = new MemberStatus(
                decoder.member(),
                decoder.incarnation(),
                Role.values()[decoder.role()],
                decoder.leader(),
                decoder.term(),
                decoder.firstIndex(),
                decoder.lastIndex(),
                decoder.commitIndex(),
                decoder.appliedIndex(),
                decoder.snapshotIndex(),
                decoder.faultyRanges(),
                decoder.sessions(),
                new TransferCounts(
                    decoder.snapshotsSent(), decoder.snapshotBytesSent(), decoder.incrementsSent(), decoder.incrementBytesSent(),
                    decoder.snapshotsInstalled(), decoder.incrementsInstalled()),
                ConfigurationCodec.decode(configuration).withFeatureLevel(level),
                said);
            return new AdminReply(decoder.code(), status, decoder.index(), decoder.digest(), said, properties(payload, decoder.limit() + 1));
        });
    }
}
