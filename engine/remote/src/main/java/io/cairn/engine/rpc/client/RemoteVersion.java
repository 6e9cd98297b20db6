package io.cairn.engine.rpc.client;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.rpc.protocol.VersionReply;
import io.cairn.engine.rpc.protocol.VersionRequest;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A point-in-time view that a member of a remote cluster pins for this client. Its queries follow the rules of {@link KnownTables}. Thread-safe,
 * except for queries that are sent ahead.
 */
final class RemoteVersion implements Version {
    private static final byte[] NO_QUERY = new byte[0];

    private final MemberVersion memberVersion;
    private final KnownTables tables;
    private final Runnable driver;
    private final long index;
    private final StreamPosition position;
    /** True if the member has said that it may take this version away. */
    final boolean isRevocable;
    /** The requests that were sent ahead, by their queries. */
    private Map<ByteBuffer, MemberVersion.Request> ahead = Map.of();

    private RemoteVersion(final MemberVersion memberVersion, final KnownTables tables, final VersionReply opened, final Runnable driver) {
        this.memberVersion = memberVersion;
        this.tables = tables;
        this.driver = driver;
        index = opened.index();
        position = opened.position();
        isRevocable = VersionReply.REVOCABLE.equals(opened.text());
    }

    /** @param flags those of a {@link VersionRequest}. */
    static Version open(final MemberVersion memberVersion, final KnownTables tables, final long leastIndex, final int flags, final Runnable driver) {
        return new RemoteVersion(memberVersion, tables, awaitOpen(memberVersion, memberVersion.send(leastIndex, flags, NO_QUERY), driver), driver);
    }

    /**
     * Opens a version and runs its first scan with one request. Returns null if that fails for any reason but the caller's own deadline.
     *
     * @param scan its table must be confirmed in the version's history, because the member may keep no version for a lookup.
     */
    static FirstPage tryScan(
        final MemberVersion memberVersion, final KnownTables tables, final int flags, final byte[] scan, final Runnable driver,
        final Runnable whileWaiting) {
        final int scanFlags = scan.length == 0 ? 0 : VersionRequest.LAST_IF_COMPLETE;
        try {
            final VersionReply reply = awaitOpen(memberVersion, memberVersion.send(0, flags | scanFlags, scan), () -> {
                driver.run();
                whileWaiting.run();
            });
            return new FirstPage(new RemoteVersion(memberVersion, tables, reply, driver), new Answer(reply.status(), reply.body()));
        } catch (final KeyValueException ex) {
            if (ex.status() == ReplyStatus.UNKNOWN) {
                throw ex;
            }
            return null;
        } catch (final EngineException ex) {
            return null;
        }
    }

    private static VersionReply awaitOpen(final MemberVersion memberVersion, final MemberVersion.Request request, final Runnable driver) {
        try {
            return memberVersion.await(request, driver);
        } catch (final RuntimeException ex) {
            memberVersion.end();
            throw ex;
        }
    }

    /** Returns false if the first page had the whole range. */
    boolean isHeld() {
        return memberVersion.isHeld();
    }

    @Override
    public long index() {
        return index;
    }

    @Override
    public StreamPosition position() {
        return position;
    }

    @Override
    public Answer query(final byte[] query) {
        return check(query, await(memberVersion.send(0, query)));
    }

    @Override
    public Answer query(final byte[] query, final List<byte[]> following) {
        final MemberVersion.Request request = sendOnce(query);
        final Map<ByteBuffer, MemberVersion.Request> next = new HashMap<>();
        following.forEach(each -> next.put(ByteBuffer.wrap(each), sendOnce(each)));
        ahead = next;
        return check(query, await(request));
    }

    /** Returns the answer, or an error in its place if it may be from the wrong table. A query changes nothing, so it is enough to check now. */
    private Answer check(final byte[] query, final Answer answer) {
        final UnsafeBuffer request = new UnsafeBuffer(query);
        final int refusal = confirmTables(request);
        final int status = refusal != ApplyStatus.OK ? refusal :
            tables.onReply(request, 0, query.length, answer.status(), bodyOf(answer), memberVersion.holderHistoryId());
        return status == answer.status() ? answer : new Answer(status, new UnsafeBuffer(NO_QUERY));
    }

    private static Bytes bodyOf(final Answer answer) {
        return new Bytes().wrap(answer.body(), 0, answer.body().capacity());
    }

    private int confirmTables(final UnsafeBuffer request) {
        final long historyId = memberVersion.holderHistoryId();
        int status = ApplyStatus.OK;
        while (status == ApplyStatus.OK) {
            final int tableId = tables.findUnconfirmed(request, 0, request.capacity(), historyId);
            if (tableId == KnownTables.NONE) {
                break;
            }
            final Answer found = await(memberVersion.send(0, tables.lookup(tableId)));
            status = tables.confirm(tableId, historyId, found.status(), bodyOf(found));
        }
        return status;
    }

    private MemberVersion.Request sendOnce(final byte[] query) {
        final MemberVersion.Request sent = ahead.get(ByteBuffer.wrap(query));
        return sent != null ? sent : memberVersion.send(0, query);
    }

    private Answer await(final MemberVersion.Request request) {
        final VersionReply reply = memberVersion.await(request, driver);
        return new Answer(reply.status(), reply.body());
    }

    @Override
    public boolean isRemote() {
        return true;
    }

    @Override
    public void failFast() {
        memberVersion.failFast();
    }

    @Override
    public void close() {
        memberVersion.end();
    }
}
