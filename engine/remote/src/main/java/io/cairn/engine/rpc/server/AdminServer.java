package io.cairn.engine.rpc.server;

import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.codec.admin.ChangesRequestDecoder;
import io.cairn.engine.codec.admin.VersionRequestDecoder;
import io.cairn.engine.gateway.AdminHandler;
import io.cairn.engine.pipeline.replication.MemberControl;
import io.cairn.engine.pipeline.replication.PendingChange;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.raft.Proposal;
import io.cairn.engine.rpc.protocol.AdminCodec;
import io.cairn.engine.rpc.protocol.AdminFrames;
import io.cairn.engine.rpc.protocol.ChangesRequest;
import io.cairn.engine.rpc.protocol.VersionReply;
import io.cairn.engine.rpc.protocol.VersionRequest;
import io.cairn.snapshot.SnapshotManifest;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Dispatches the administrative requests that remote clients address to the engine, on the Sequencer thread. Quick requests are answered here. Those
 * that read the disk or take long go to a service with its own thread.
 *
 * @param snapshots starts a snapshot in the background.
 * @param versionReads holds the requests for new versions until this member is up to date.
 */
public record AdminServer(
    MemberControl control,
    Supplier<CompletableFuture<SnapshotManifest>> snapshots,
    CompactionService compactions,
    DigestService digests,
    ChangeService changes,
    VersionService versions,
    PendingReads versionReads,
    Supplier<Map<String, String>> properties) implements AdminHandler, AutoCloseable {
    private static final String NOT_LEADER = "this member does not lead";
    /** After this time, another member is more likely to have a version's entry. */
    private static final long CATCH_UP_NS = TimeUnit.MILLISECONDS.toNanos(500);

    @Override
    public void onRequest(final DirectBuffer buffer, final int offset, final int length, final Answer answer) {
        if (length == DigestService.REQUEST_LENGTH) {
            digests.submit(buffer.getByte(offset) != 0, answer::complete);
            return;
        }
        switch (AdminFrames.templateId(buffer, offset, length)) {
            case ChangesRequestDecoder.TEMPLATE_ID -> changes.submit(ChangesRequest.decode(buffer, offset, length), control, (AdminExchange)answer);
            case VersionRequestDecoder.TEMPLATE_ID -> onVersionRequest(VersionRequest.decode(buffer, offset, length), (AdminExchange)answer);
            default -> administer(AdminCodec.decodeRequest(buffer, offset, length), answer);
        }
    }

    @Override
    public void close() {
        CloseHelper.closeAll(changes, versions);
    }

    private void onVersionRequest(final VersionRequest request, final AdminExchange exchange) {
        final String client = exchange.client().source();
        if (request == null || request.versionId() != 0) {
            versions.submit(request, client, exchange::complete);
        } else if (request.has(VersionRequest.LINEARIZABLE)) {
            versionReads.awaitReadIndex(control.beginRead(), CATCH_UP_NS, isCurrent -> {
                if (isCurrent) {
                    versions.submit(request, client, exchange::complete);
                } else {
                    exchange.complete(VersionReply.empty(VersionReply.ELSEWHERE, ChangeService.UNCONFIRMED).encode());
                }
            });
        } else {
            // The service refuses the request if its entry is still missing.
            versionReads.awaitApplied(request.indexMin(), CATCH_UP_NS, isCurrent -> versions.submit(request, client, exchange::complete));
        }
    }

    private void administer(final AdminRequest request, final Answer answer) {
        final MemberStatus status = control.status();
        switch (request == null ? 0 : request.operation()) {
            case AdminRequest.STATUS ->
                answer.complete(AdminCodec.encode(new AdminReply(AdminReply.OK, status, 0, 0, status.notice(), properties.get())));
            case AdminRequest.MARK -> control.requestDigestMark(index ->
                reply(answer, index < 0 ? AdminReply.NOT_LEADER : AdminReply.OK, status, index, 0, index < 0 ? NOT_LEADER : ""));
            case AdminRequest.DIGEST -> control.digests().request(request.index(), digest -> reply(
                answer, digest.refusal().isEmpty() ? AdminReply.OK : AdminReply.REFUSED, status, digest.index(), digest.value(), digest.refusal()));
            case AdminRequest.CHANGE -> control.changeMembership(new PendingChange(
                edits(request), request.force(), (text, code) -> reply(answer, code(code), status, 0, 0, text)));
            // Raft does not know the commands of this duty cycle yet, and would let a target that lacks them campaign and lose.
            case AdminRequest.TRANSFER -> control.submit(() -> {
                final int verdict = control.transferLeadership(request.member());
                final String whom = request.member() < 0 ? "" : "member " + request.member() + " is not one, or does not answer: ";
                reply(answer, code(verdict), status, 0, 0, code(verdict) == AdminReply.REFUSED ? whom + text(verdict) : text(verdict));
            });
            case AdminRequest.SNAPSHOT -> snapshots.get().whenComplete((manifest, failure) -> reply(
                answer,
                failure == null ? AdminReply.OK : AdminReply.REFUSED,
                status,
                manifest == null ? 0 : manifest.index(),
                0,
                failure == null ? "" : String.valueOf(failure.getMessage())));
            case AdminRequest.COMPACT -> answer.complete(AdminCodec.encode(compactions.begin(status)));
            case AdminRequest.COMPACTION -> answer.complete(AdminCodec.encode(compactions.progress(status)));
            default -> reply(answer, AdminReply.REFUSED, status, 0, 0, "this member does not know the request: upgrade it to the client's release");
        }
    }

    private static void reply(
        final Answer answer, final int code, final MemberStatus status, final long index, final long digest, final String text) {
        answer.complete(AdminCodec.encode(new AdminReply(code, status, index, digest, text)));
    }

    private static List<PendingChange.Edit> edits(final AdminRequest request) {
        return request.edits().stream().map(edit -> new PendingChange.Edit(edit.action(), edit.id(), edit.endpoint())).toList();
    }

    private static int code(final int verdict) {
        return switch (verdict) {
            case Proposal.ACCEPTED -> AdminReply.OK;
            case Proposal.NOT_LEADER -> AdminReply.NOT_LEADER;
            case Proposal.TERM_NOT_COMMITTED, Proposal.CHANGE_PENDING -> AdminReply.TRY_AGAIN;
            default -> AdminReply.REFUSED;
        };
    }

    private static String text(final int verdict) {
        return switch (verdict) {
            case Proposal.ACCEPTED -> "";
            case Proposal.NOT_LEADER -> NOT_LEADER;
            case Proposal.NOT_A_VOTER, Proposal.NOT_HEARD -> "leadership can be transferred only to another voter that is reachable";
            case Proposal.CHANGE_PENDING -> "a membership change waits for its new voters: let it finish, or run 'cairn cluster abandon'";
            default -> "the leader is new and has committed nothing yet: try again";
        };
    }

    /** Starts the threads for watches, iterators and backups. If a pinned Sequencer started them on demand, they would inherit its core. */
    public void prestartThreads() {
        try {
            changes.keepThread();
            versions.keepThread();
        } catch (final OutOfMemoryError noThread) {
            // The first request tries again.
        }
    }
}
