package io.cairn.engine.cli.cluster;

import io.cairn.engine.ClusterRecovery;
import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.cli.command.Subcommand;
import io.cairn.engine.cli.options.ConfigurationOptions;
import io.cairn.engine.cli.options.ConnectionOptions;
import io.cairn.engine.cli.options.DurationNs;
import io.cairn.engine.cli.options.MemberList;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Implements the {@code cairn cluster} commands, which inspect and change a cluster's membership. */
@Command(
    name = "cluster",
    description = "Shows and changes the members of a cluster.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
        "",
        "A member that does not respond is shown by status, and is an error for digest and snapshot. Changes return when complete: a new member",
        "votes once it has caught up. One command may add and remove several: cairn cluster replace --add 3=HOST:PORT --remove 0."
    })
public final class ClusterGroup extends Subcommand {
    @Option(names = "--cluster", scope = ScopeType.INHERIT, paramLabel = "HOST:PORT,...",
        description = "One or more members; the others are discovered.")
    private String cluster;

    @Mixin
    private ConnectionOptions connection;

    @Option(names = "--timeout", scope = ScopeType.INHERIT, paramLabel = "DURATION", converter = DurationNs.class,
        description = "Time limit (default: 8s for queries, 60s for changes, more if all members are slow). " +
            "A query waits a quarter of it for each member, at least 2s, and all of it if none answers.")
    private Long timeoutNs;

    private static final long STATUS_TIMEOUT_NS = 8_000_000_000L;
    private static final long CHANGE_TIMEOUT_NS = 60_000_000_000L;

    private void requireEndpoints() {
        if (cluster == null) {
            throw usageError("name some members with --cluster HOST:PORT,...");
        }
        parse(() -> MemberList.checkEndpoints(cluster));
    }

    private ClusterConsole open(final long otherwiseNs) {
        requireEndpoints();
        final long limitNs = timeoutNs == null ? otherwiseNs : timeoutNs;
        // A query takes up to four rounds, so each gets a quarter of the timeout. A change polls repeatedly, so it waits only briefly for a member
        // that is down.
        final ClusterConsole console = new ClusterConsole(cluster, connection, limitNs, otherwiseNs == STATUS_TIMEOUT_NS ? limitNs / 4 : 0);
        return timeoutNs == null ? console.extendIfSlow() : console.awaitLostMembers();
    }

    private ClusterConsole openForEachMember() {
        requireEndpoints();
        if (timeoutNs == null) {
            return ClusterConsole.forEachMember(cluster, connection, CHANGE_TIMEOUT_NS);
        }
        return ClusterConsole.forEachMember(cluster, connection, timeoutNs).awaitLostMembers();
    }

    @Command(name = "status", description = "Shows every member: role, term, log, snapshot, lag, sessions, machine, and the settings that differ.")
    void status(@Option(names = "--digest", description = "Include digests even if that reads a large state.") final boolean digest) {
        try (ClusterConsole console = open(STATUS_TIMEOUT_NS)) {
            new ClusterInspection(console, root).status(digest);
        }
    }

    @Command(name = "members", description = "Lists the members, one per line, with endpoint and kind: voter or learner.")
    void members() {
        try (ClusterConsole console = open(STATUS_TIMEOUT_NS)) {
            final ClusterConsole.View view = console.queryOneCluster();
            final ClusterConfiguration configuration = view.configuration();
            view.requireReply();
            final Membership membership = configuration.membership();
            final Json json = new Json().object().array("members");
            for (long rest = membership.members(); rest != 0; rest &= rest - 1) {
                final int id = Long.numberOfTrailingZeros(rest);
                final String kind = membership.isVoter(id) ? "voter" : "learner";
                final String endpoint = configuration.endpoint(id);
                json.object().put("id", id).put("endpoint", endpoint).put("kind", kind)
                    .put("incarnation", Long.toHexString(membership.incarnation(id))).endObject();
                root.printText(id + "\t" + endpoint + "\t" + kind);
            }
            root.printJson(json.endArray().endObject());
        }
    }

    @Command(name = "add", description = "Adds a running member; it votes once it has caught up.")
    void add(
        @Parameters(paramLabel = "N=HOST:PORT") final String member,
        @Option(names = "--learner",
            description = "Add as a learner: it receives the log and serves reads, but does not vote.") final boolean learner,
        @Option(names = "--force", description = "Proceed even if the new member is not reachable yet.") final boolean force) {
        if (learner && force) {
            throw usageError("--learner needs a running member: start it first");
        }
        change(parseEdits(learner ? MemberChange.ADD_LEARNER : MemberChange.ADD, List.of(member)), force);
    }

    @Command(name = "remove", description = "Removes a member, running or not; a removed leader transfers leadership.")
    void remove(
        @Parameters(paramLabel = "N") final String member,
        @Option(names = "--force", description = "Proceed even if the remaining voters have no working majority.") final boolean force) {
        change(parseEdits(MemberChange.REMOVE, List.of(member)), force);
    }

    @Command(name = "promote", description = "Promotes a learner to a voter, once it has caught up.")
    void promote(
        @Parameters(paramLabel = "N") final String member,
        @Option(names = "--force", description = "Proceed even if the new voters have no working majority.") final boolean force) {
        change(parseEdits(MemberChange.PROMOTE, List.of(member)), force);
    }

    @Command(name = "replace", description = "Adds and removes any number of members in one change.")
    void replace(
        @Option(names = "--add", paramLabel = "N=HOST:PORT", required = true, description = "New member; repeatable.") final List<String> added,
        @Option(names = "--remove", paramLabel = "N", description = "Member to remove; repeatable.") final List<String> removed,
        @Option(names = "--force", description = "Proceed even if a new member is not reachable yet, or the new voters have no working majority.")
        final boolean force) {
        final List<AdminRequest.Edit> edits = parseEdits(MemberChange.ADD, added);
        edits.addAll(parseEdits(MemberChange.REMOVE, removed == null ? List.of() : removed));
        change(edits, force);
    }

    @Command(name = "abandon", description = "Gives up a change that cannot finish: the voters stay, and new members remain as learners.")
    void abandon() {
        change(List.of(new AdminRequest.Edit(MemberChange.ABANDON, 0, "")), false);
    }

    private List<AdminRequest.Edit> parseEdits(final int action, final List<String> members) {
        final List<AdminRequest.Edit> edits = new ArrayList<>();
        for (final String member : members) {
            if (action == MemberChange.ADD || action == MemberChange.ADD_LEARNER) {
                parse(() -> MemberList.parse(member)).forEach((id, endpoint) -> edits.add(new AdminRequest.Edit(action, id, endpoint)));
            } else {
                edits.add(new AdminRequest.Edit(action, id(member), ""));
            }
        }
        return edits;
    }

    /** Requests a membership change and waits until all edits are applied and the configuration is no longer joint or staging. */
    private void change(final List<AdminRequest.Edit> edits, final boolean force) {
        try (ClusterConsole console = open(CHANGE_TIMEOUT_NS)) {
            final String proposed = console.sendToLeader(AdminRequest.change(edits, force)).text();
            final Predicate<ClusterConsole.View> done =
                view -> view.leader() != null && isDone(view.leader().status().configuration(), edits, proposed);
            final ClusterConsole.View view = console.await(done);
            if (view == null) {
                throw new CliFailure("the change is still in progress after the timeout: cairn cluster status shows its progress, and " +
                    "cairn cluster abandon gives it up");
            }
            final Membership membership = view.leader().status().configuration().membership();
            root.console().printLine(root.isJson() ? ClusterReport.json(view, Map.of()) : "OK " + membership);
        }
    }

    /** Parses a member id. Returns -1 if none was given. */
    private int id(final String member) {
        return member == null ? -1 : parse(() -> MemberList.id(member));
    }

    /** @param proposed the membership that the leader has accepted, as text. After an abandonment it may still stage a readmission. */
    private static boolean isDone(final ClusterConfiguration configuration, final List<AdminRequest.Edit> edits, final String proposed) {
        final Membership membership = configuration.membership();
        if (membership.isJoint() || membership.isStaging()) {
            return edits.get(0).action() == MemberChange.ABANDON && membership.toString().equals(proposed);
        }
        return edits.stream().allMatch(edit -> switch (edit.action()) {
            case MemberChange.REMOVE -> !membership.isMember(edit.id());
            case MemberChange.ADD_LEARNER -> membership.isMember(edit.id());
            case MemberChange.ABANDON -> true;
            default -> membership.isVoter(edit.id());
        });
    }

    @Command(name = "transfer", description = "Transfers leadership to the given member, or to the one with the longest log.")
    void transfer(@Parameters(paramLabel = "N", arity = "0..1") final String member) {
        final int target = id(member);
        try (ClusterConsole console = open(CHANGE_TIMEOUT_NS)) {
            final ClusterConsole.View before = console.await(view -> view.leader() != null);
            if (before == null) {
                throw new CliFailure("there is no leader to transfer leadership from: cairn cluster status shows who is missing");
            }
            final int from = before.leader().id();
            if (from != target) {
                console.sendToLeader(AdminRequest.transfer(target));
            }
            final ClusterConsole.View after = console.await(
                view -> view.leader() != null && (target < 0 ? view.leader().id() != from : view.leader().id() == target));
            if (after == null) {
                throw new CliFailure("the leadership transfer timed out: cairn cluster status shows the leader");
            }
            root.print(new Json().object().put("leader", after.leader().id()).endObject(), "OK leader=" + after.leader().id());
        }
    }

    @Command(name = "snapshot", description = "Takes a snapshot on every member, and waits for them; exit code 1 if one is missing.")
    void snapshot() {
        try (ClusterConsole console = openForEachMember()) {
            final ClusterConsole.View view = console.queryOneCluster();
            view.requireReply();
            final List<String> failures = new ArrayList<>();
            final Json json = new Json().object().array("snapshots");
            console.snapshot(view).forEach((endpoint, answer) -> {
                if (answer instanceof AdminReply reply && reply.code() == AdminReply.OK) {
                    json.object().put("id", reply.status().id()).put("index", reply.index()).endObject();
                    root.printText("OK member=" + reply.status().id() + " index=" + reply.index());
                } else {
                    failures.add(endpoint + ": " + (answer instanceof AdminReply reply ? reply.text() : answer));
                }
            });
            view.members().stream().filter(member -> member.status() == null && member.id() >= 0)
                .forEach(member -> failures.add("member " + member.id() + " at " + member.endpoint() + ": " + member.failureReason()));
            root.printJson(json.endArray().endObject());
            if (!failures.isEmpty()) {
                throw new CliFailure("no snapshot of " + String.join("; ", failures));
            }
        }
    }

    @Command(
        name = "recover",
        description = "Forces a new single-member cluster from a stopped member: the last resort after a majority is permanently lost.",
        footer = {
            "",
            "Works on the data directory of a stopped member. Shows what will be lost and asks for confirmation. Use the member with the longest",
            "log. The other directories cannot join the new cluster: add members with empty directories."
        })
    void recover(
        @Option(names = "--accept-loss", required = true,
            description = "Accept the loss of entries that only the lost members had.") final boolean accepts,
        @Option(names = "--data-dir", paramLabel = "DIR", required = true, description = "Data directory of the member.") final Path dataDir,
        @Option(names = "--id", paramLabel = "N", description = "New member id (default: unchanged).") final String member,
        @Mixin final ConfigurationOptions configuration,
        @Option(names = "--yes", description = "Do not ask.") final boolean yes) {
        if (!Files.isDirectory(dataDir)) {
            throw new CliFailure(dataDir + ": no such directory; name the data directory of a stopped member");
        }
        final int id = id(member);
        final ClusterRecovery recovery = ClusterRecovery.examine(configuration.context(dataDir), id);
        root.console().err().println(recovery.loss());
        if (!yes && !isConfirmedByUser()) {
            throw new CliFailure("nothing was changed");
        }
        final String identity = Long.toHexString(recovery.accept());
        root.print(new Json().object().put("id", recovery.memberId()).put("clusterId", identity).endObject(),
            "OK member=" + recovery.memberId() + " cluster=" + identity + ": start it, then add members");
    }

    private boolean isConfirmedByUser() {
        root.console().err().print("Type 'accept' to go on: ");
        root.console().err().flush();
        try {
            return "accept".equals(new BufferedReader(new InputStreamReader(root.console().in(), StandardCharsets.UTF_8)).readLine());
        } catch (final IOException ex) {
            throw new CliFailure("standard input cannot be read: " + ex.getMessage() + "; use --yes to skip the confirmation");
        }
    }

    @Command(name = "digest", description = "Prints the digest of every member's state at one entry; exit code 1 if they differ or one is missing.")
    void digest() {
        try (ClusterConsole console = open(STATUS_TIMEOUT_NS)) {
            new ClusterInspection(console, root).digest();
        }
    }
}
