package io.cairn.engine.cli.cluster;

import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.pipeline.report.TransferCounts;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;

/** Formats the status of a cluster as a text table or as JSON. */
final class ClusterReport {
    private static final String UNREACHABLE = "UNREACHABLE";
    private static final List<String> TITLES = List.of(
        "id", "endpoint", "role", "term", "leader", "commit", "applied", "lag", "log", "snapshot", "faulty", "sessions", "digest", "machine");

    private ClusterReport() {
    }

    static String json(final ClusterConsole.View view, final Map<Integer, AdminReply> digests) {
        final ClusterConfiguration configuration = view.configuration();
        final Json json = new Json().object()
            .put("clusterId", configuration == null || configuration.clusterId() == 0 ? null : Long.toHexString(configuration.clusterId()))
            .array("members");
        for (final ClusterConsole.MemberResult member : view.members()) {
            json.object().put("id", member.id() < 0 ? null : member.id()).put("endpoint", member.endpoint());
            if (member.status() == null) {
                json.put("incarnation", null).put("role", UNREACHABLE);
                List.of("term", "leader", "first", "last", "commit", "applied", "snapshotIndex", "faultyRanges", "sessions", "transfers", "digest")
                    .forEach(name -> json.put(name, null));
            } else {
                put(json, member.status(), digests.get(member.id()));
            }
            json.put("machine", member.properties().get(AdminReply.MACHINE)).put(
                "machineVersion", numericProperty(member, AdminReply.MACHINE_VERSION))
                .put("machineVersionSupported", numericProperty(member, AdminReply.MACHINE_VERSION_SUPPORTED))
                .put("build", member.properties().get(AdminReply.BUILD)).endObject();
        }
        json.endArray().object("differingSettings");
        differingSettings(view).forEach((name, values) -> {
            json.object(name);
            values.forEach((id, value) -> json.put(Integer.toString(id), value));
            json.endObject();
        });
        return json.endObject().endObject().toString();
    }

    /** Returns the settings whose values differ between members, keyed by setting name and then by member id. */
    private static Map<String, Map<Integer, String>> differingSettings(final ClusterConsole.View view) {
        final Map<String, Map<Integer, String>> settings = new TreeMap<>();
        for (final ClusterConsole.MemberResult member : view.members()) {
            member.properties().forEach((name, value) -> {
                if (name.startsWith(AdminReply.SETTING)) {
                    settings.computeIfAbsent(name.substring(AdminReply.SETTING.length()), any -> new TreeMap<>()).put(member.id(), value);
                }
            });
        }
        settings.values().removeIf(values -> Set.copyOf(values.values()).size() == 1);
        return settings;
    }

    private static String formatDifference(final String name, final Map<Integer, String> values) {
        final Map<String, List<Integer>> members = new LinkedHashMap<>();
        values.forEach((id, value) -> members.computeIfAbsent(value.isEmpty() ? "unset" : value, any -> new ArrayList<>()).add(id));
        final StringJoiner line = new StringJoiner(", ", "setting " + name + " differs: ", "\n");
        members.forEach((value, ids) -> line.add(value + " on " + ids));
        return line.toString();
    }

    private static void put(final Json json, final MemberStatus status, final AdminReply digest) {
        json.put("incarnation", Long.toHexString(status.incarnation())).put("role", status.role().name()).put("term", status.term());
        json.put("leader", status.leader() < 0 ? null : status.leader());
        json.put("first", status.firstIndex())
            .put("last", status.lastIndex())
            .put("commit", status.commitIndex())
            .put("applied", status.appliedIndex());
        json.put("snapshotIndex", status.snapshotIndex()).put("faultyRanges", status.faultyRanges()).put("sessions", status.sessions());
        final TransferCounts transfers = status.transfers();
        json.object("transfers").put("snapshotsSent", transfers.snapshotsSent()).put("snapshotBytesSent", transfers.snapshotBytesSent())
            .put("incrementsSent", transfers.incrementsSent()).put("incrementBytesSent", transfers.incrementBytesSent())
            .put("snapshotsInstalled", transfers.snapshotsInstalled()).put("incrementsInstalled", transfers.incrementsInstalled()).endObject();
        if (digest == null) {
            json.put("digest", null);
        } else {
            json.object("digest").put("index", digest.index()).put("value", String.format("%016x", digest.digest())).endObject();
        }
        json.put("featureLevel", status.configuration().featureLevel());
    }

    static String text(final ClusterConsole.View view, final Map<Integer, AdminReply> digests) {
        final List<List<String>> rows = new ArrayList<>();
        rows.add(TITLES);
        final ClusterConsole.MemberResult leader = view.leader();
        for (final ClusterConsole.MemberResult member : view.members()) {
            rows.add(row(member, leader, digests.get(member.id())));
        }
        final StringBuilder text = new StringBuilder();
        for (final List<String> row : rows) {
            final StringBuilder line = new StringBuilder();
            for (int column = 0; column < row.size(); column++) {
                final int at = column;
                final int width = rows.stream().mapToInt(other -> other.get(at).length()).max().orElse(0);
                line.append(String.format("%-" + Math.max(1, width) + "s  ", row.get(column)));
            }
            text.append(line.toString().stripTrailing()).append('\n');
        }
        return text.append(formatNotes(view)).toString();
    }

    private static List<String> row(final ClusterConsole.MemberResult member, final ClusterConsole.MemberResult leader, final AdminReply digest) {
        final MemberStatus status = member.status();
        if (status == null) {
            final String id = member.id() < 0 ? "?" : Integer.toString(member.id());
            return List.of(id, member.endpoint(), UNREACHABLE, "", "", "", "", "", "", "", "", "", "", "");
        }
        return List.of(
            Integer.toString(status.id()),
            member.endpoint(),
            status.role().name(),
            Long.toString(status.term()),
            status.leader() < 0 ? "-" : Integer.toString(status.leader()),
            Long.toString(status.commitIndex()),
            Long.toString(status.appliedIndex()),
            leader == null ? "-" : Long.toString(Math.max(0, leader.status().commitIndex() - status.appliedIndex())),
            status.firstIndex() + ".." + status.lastIndex(),
            status.snapshotIndex() == 0 ? "-" : Long.toString(status.snapshotIndex()),
            Integer.toString(status.faultyRanges()),
            Long.toString(status.sessions()),
            digest == null ? "-" : String.format(Locale.ROOT, "%016x@%d", digest.digest(), digest.index()),
            formatMachine(member));
    }

    /** Formats the state machine's name and active version, plus the version that the member supports if it differs. */
    private static String formatMachine(final ClusterConsole.MemberResult member) {
        final Long version = numericProperty(member, AdminReply.MACHINE_VERSION);
        final Long supported = numericProperty(member, AdminReply.MACHINE_VERSION_SUPPORTED);
        final String name = member.properties().getOrDefault(AdminReply.MACHINE, "-");
        final boolean reportsVersions = version != null && supported != null;
        final boolean isVersioned = reportsVersions && (version != 0 || supported != 0);
        if (!isVersioned) {
            return name;
        }
        return name + " v" + version + (supported.equals(version) ? "" : " (supports v" + supported + ")");
    }

    private static Long numericProperty(final ClusterConsole.MemberResult member, final String property) {
        final String value = member.properties().get(property);
        return value == null ? null : Long.valueOf(value);
    }

    private static String transfers(final int id, final TransferCounts counts) {
        final StringBuilder text = new StringBuilder();
        if (counts.snapshotBytesSent() + counts.incrementBytesSent() > 0) {
            text.append(String.format(Locale.ROOT, "member %d: has sent %,d whole snapshots (%,d bytes) and %,d increments (%,d bytes)%n", id,
                counts.snapshotsSent(), counts.snapshotBytesSent(), counts.incrementsSent(), counts.incrementBytesSent()));
        }
        if (counts.snapshotsInstalled() + counts.incrementsInstalled() > 0) {
            text.append(String.format(
                Locale.ROOT, "member %d: was sent %,d whole snapshots and %,d increments%n", id, counts.snapshotsInstalled(),
                counts.incrementsInstalled()));
        }
        return text.toString();
    }

    private static String pendingChange(final Membership membership) {
        if (membership.isStaging()) {
            return "a change waits until members " + Membership.text(membership.target() & ~membership.voters()) +
                " have caught up and stored it: 'cairn cluster abandon' gives it up\n";
        }
        return membership.isJoint() ? "a change waits until majorities of both " + Membership.text(membership.voters()) + " and " +
            Membership.text(membership.outgoing()) + " have stored it\n" : "";
    }

    /** Formats the feature level in effect, and one line for each program that members run. */
    private static String builds(final ClusterConsole.View view) {
        final Map<String, List<Integer>> members = new LinkedHashMap<>();
        view.reachable().forEach(member -> members
            .computeIfAbsent(member.properties().getOrDefault(AdminReply.BUILD, "of an unknown build"), any -> new ArrayList<>()).add(member.id()));
        final StringJoiner lines = new StringJoiner("\n", "", "\n");
        lines.add("feature level in effect: " + view.configuration().featureLevel());
        members.forEach((build, ids) -> lines.add("Cairn " + build + " runs on " + ids));
        return lines.toString();
    }

    private static String formatNotes(final ClusterConsole.View view) {
        final StringBuilder text = new StringBuilder();
        final ClusterConfiguration configuration = view.configuration();
        if (configuration != null) {
            final Membership membership = configuration.membership();
            text.append("cluster ").append(configuration.clusterId() == 0 ? "not founded" : Long.toHexString(configuration.clusterId()))
                .append(": ").append(membership).append('\n').append(pendingChange(membership))
                .append(builds(view));
        }
        differingSettings(view).forEach((name, values) -> text.append(formatDifference(name, values)));
        for (final ClusterConsole.MemberResult member : view.members()) {
            if (member.status() != null) {
                text.append(transfers(member.id(), member.status().transfers()));
            }
            final String remark = ClusterConsole.describe(member);
            if (!remark.isEmpty()) {
                text.append("member ").append(member.id() < 0 ? member.endpoint() : member.id()).append(": ").append(remark).append('\n');
            }
        }
        return text.toString();
    }
}
