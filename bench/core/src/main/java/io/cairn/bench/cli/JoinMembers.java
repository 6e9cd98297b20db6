package io.cairn.bench.cli;

import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.cluster.ProcessCluster;
import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.raft.Role;
import io.cairn.engine.status.EngineCounter;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Sends admin requests to member processes without interrupting the load: the {@code runLoad} callback runs the load while a reply is pending. Used
 * only by the generator thread.
 */
record JoinMembers(ProcessCluster rig, Runnable runLoad) {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);
    /** The counters of snapshot transfers, by their names in the report. */
    private static final List<Map.Entry<String, EngineCounter>> TRANSFER_COUNTERS = List.of(
        Map.entry("snapshotsSent", EngineCounter.SNAPSHOTS_SENT), Map.entry("snapshotBytesSent", EngineCounter.SNAPSHOT_SENT_BYTES),
        Map.entry("incrementsSent", EngineCounter.INCREMENTS_SENT), Map.entry("incrementBytesSent", EngineCounter.INCREMENT_SENT_BYTES));

    int count() {
        return rig.processes().addresses().size();
    }

    MemberProcess process(final int member) {
        return rig.processes().members().get(member);
    }

    CompletableFuture<AdminReply> sendRequest(final int member, final AdminRequest request) {
        return rig.client().administer(rig.processes().addresses().get(member), request, REQUEST_TIMEOUT);
    }

    private AdminReply await(final CompletableFuture<AdminReply> answer) {
        while (!answer.isDone()) {
            runLoad.run();
        }
        return answer.join();
    }

    MemberStatus status(final int member) {
        return await(sendRequest(member, AdminRequest.withOperation(AdminRequest.STATUS))).status();
    }

    int leader() {
        return IntStream.range(0, count()).filter(member -> process(member).isAlive() && status(member).role() == Role.LEADER).findFirst()
            .orElseThrow(() -> new BenchException("there is no leader"));
    }

    /** Takes a snapshot on each running member, one at a time because they share a disk. */
    void takeSnapshots() {
        for (int member = 0; member < count(); member++) {
            if (process(member).isAlive()) {
                await(sendRequest(member, AdminRequest.withOperation(AdminRequest.SNAPSHOT)));
            }
        }
    }

    /** Asks the leader to add a member, and waits for its answer. */
    void add(final int leader, final int member, final String address) {
        await(sendRequest(leader, AdminRequest.change(List.of(new AdminRequest.Edit(MemberChange.ADD, member, address)), false)));
    }

    /** Returns the number and size of the full and incremental snapshots sent, summed over all members. */
    Map<String, Long> transferCounters() {
        final Map<String, Long> sent = new LinkedHashMap<>();
        TRANSFER_COUNTERS.forEach(counter ->
            sent.put(counter.getKey(), IntStream.range(0, count()).mapToLong(member -> rig.processes().counter(member, counter.getValue())).sum()));
        return sent;
    }

    /** Returns how much each of the {@link #transferCounters} has grown. */
    Map<String, Long> transferredSince(final Map<String, Long> before) {
        final Map<String, Long> sent = transferCounters();
        sent.replaceAll((name, value) -> value - before.get(name));
        return sent;
    }

    /** Returns the last lines of each member's standard error. */
    List<String> errorTails() {
        return rig.processes().members().stream().map(member -> "member " + member.id() + ": " + member.tail()).toList();
    }
}
