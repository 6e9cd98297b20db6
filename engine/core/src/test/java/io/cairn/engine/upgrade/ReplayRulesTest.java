package io.cairn.engine.upgrade;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.ReleaseRuleFixture;
import io.cairn.engine.fixture.ReleaseRuleFixture.Result;
import io.cairn.engine.replay.LogReplay;
import io.cairn.engine.replay.LogReplayContext;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.fsm.rules.ReplayRules;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Each of the {@link ReplayRules} has a log that a release wrote with {@link ReleaseRuleFixture}, and that gives another result without the rule. */
@Timeout(120)
final class ReplayRulesTest {
    @TempDir
    private Path dir;

    /** The logs of single nodes, with the release that wrote each and the rule that it needs. */
    enum NodeLog {
        UNSWEPT_EXPIRIES("7fa6afe", "sweepsExpiries"),
        UNNOTED_WRITE("8997e29c", "notesUnindexedWrites"),
        REFUSED_BATCH("8997e29c", "appliesLargeBatches"),
        EQUAL_EXPIRY_IDS("8997e29c", "raisesExpiryIds"),
        TIMER_IN_NO_OP("0.3.0", "firesTimersInEveryEntry"),
        TIMER_IN_OPEN("0.3.0", "allowsTimersInOpen"),
        CONSECUTIVE_TABLE_IDS("0.6.0", "derivesTableIdsFromNames"),
        UNCHECKED_PUT("0.6.0", "refusesUncheckedPuts"),
        UNGUARDED_CERTIFICATE("0.6.0", "guardsIndexCertificates"),
        REFUSED_COUNT("0.7.0", "countsAlongEdges"),
        REFUSED_VALUE("0.7.0", "appliesLongValues"),
        REUSED_SEQUENCE_NUMBER("0.6.0", "checksNamedSessions"),
        TIMELESS_SESSION_NAME("0.7.0", "forgetsSessionNames"),
        EMPTIED_INDEX_TABLE("0.7.0", "guardsIndexTable");

        private final String release;
        private final String rule;

        NodeLog(final String release, final String rule) {
            this.release = release;
            this.rule = rule;
        }
    }

    /** The same for the logs of clusters, with the level at which each ends. */
    enum ClusterLog {
        PLAIN_SESSION_IDS("7fa6afe", FeatureLevel.BASE, "tiesSessionIdsToHistory"),
        /** 7fa6afe began this log, as the case {@code session-before-upgrade}. */
        SESSION_ACROSS_UPGRADE("0.6.0", FeatureLevel.ADMITTED_TIMERS, "keepsPlainSessionIds"),
        LONG_RANGE_DELETE("7fa6afe", FeatureLevel.BASE, "searchesWholeRangeForExpiries", "upgradesPageFormat");

        private final String release;
        private final int level;
        private final List<String> rules;

        ClusterLog(final String release, final int level, final String... rules) {
            this.release = release;
            this.level = level;
            this.rules = List.of(rules);
        }
    }

    private static String nameOf(final Enum<?> log) {
        return log.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private Result unpack(final Enum<?> log, final String release) throws IOException {
        ReleasedDataTest.unpack("rules/" + release + "-" + nameOf(log), dir);
        return Result.read(dir);
    }

    private static Result resultOf(final ReadView view) {
        try (view) {
            return Result.of(view);
        }
    }

    @Test
    void shouldHaveALogForEveryRule() {
        final Stream<String> guarded =
            Stream.concat(Stream.of(NodeLog.values()).map(log -> log.rule), Stream.of(ClusterLog.values()).flatMap(log -> log.rules.stream()));
        final Stream<Method> rules = Stream.of(ReplayRules.class.getDeclaredMethods()).filter(method -> Modifier.isPublic(method.getModifiers()));

        assertEquals(rules.map(Method::getName).sorted().toList(), guarded.sorted().toList());
    }

    @ParameterizedTest
    @EnumSource
    void shouldReplayTheLogOfANodeToTheStateThatItsReleaseHad(final NodeLog log) throws IOException {
        final Result released = unpack(log, log.release);
        final LogReplayContext context = new LogReplayContext().dataDirectory(dir.resolve("node")).from(LogReplayContext.FROM_NOTHING);
        if (ReleaseRuleFixture.machine(nameOf(log)) != null) {
            context.stateMachine(ReleaseRuleFixture.machine(nameOf(log)));
        }
        try (LogReplay replay = LogReplay.open(context)) {
            while (replay.index() < released.index()) {
                assertTrue(replay.next());
            }
            assertEquals(released, resultOf(replay.readView(0)), log.rule);
        }

        try (StorageEngine engine = StorageEngine.launch(ReleaseRuleFixture.node(dir, nameOf(log)))) {
            final Result upgraded = resultOf(engine.readView());
            assertEquals(released.userRows(), upgraded.userRows(), log.rule);
            // The upgrade starts the sweep.
            if (log != NodeLog.UNSWEPT_EXPIRIES) {
                assertEquals(released.rawRows(), upgraded.rawRows(), log.rule);
            }
            assertEquals(0, engine.errorCount());
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldReplayTheLogOfAClusterToTheStateThatItsReleaseHad(final ClusterLog log) throws IOException {
        final Result released = unpack(log, log.release);
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, ReleaseRuleFixture.MEMBERS, ReleaseRuleFixture.MEMBERS)) {
            for (int id = 0; id < ReleaseRuleFixture.MEMBERS; id++) {
                // Keeps the level, so that no sweep removes a row that the replay has wrongly left.
                cluster.advertise(id, log.level);
                cluster.launch(id);
            }
            cluster.driveUntil("the log is replayed", () -> cluster.member(0).appliedIndex() > released.index());
            cluster.awaitEqualStates();

            assertEquals(released.rawRows(), resultOf(EngineAccess.view(cluster.member(0))).rawRows(), log.rules.toString());
        }
    }
}
