package io.cairn.engine.sim;

import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A deliberate bug for mutation testing of the simulator: one piece of production source is replaced by another. The simulator must detect every
 * defect within a limited number of seeds, which shows that its faults and checks cover that code.
 *
 * <p>Most defects must be caught within 60 seeds. Those that need several rare events get up to 400 seeds that favour them. A change to the product
 * can give the first seed a different run, so when the output shows more than one seed tried, record the new one with {@link #startingAt}.
 *
 * @param name      the name of the bug, which describes the wrong behaviour.
 * @param source    the file to change, relative to the {@code src/main/java} of whichever module has it.
 * @param from      the text to replace, which must occur exactly once in the file.
 * @param to        the replacement text.
 * @param seedsMax  the maximum number of seeds to run before the defect counts as missed.
 * @param where     selects the seeds whose fault mix can trigger the bug. Other seeds are skipped and do not count towards {@code seedsMax}.
 * @param firstSeed the seed at which the search starts. A seed that detected the bug before is likely to detect it again after code changes.
 * @param reduction the faults and features that are disabled in this defect's runs.
 */
record Defect(String name, String source, String from, String to, int seedsMax, Predicate<FaultMix> where, int firstSeed, Reduction reduction) {
    private static final String RAFT = "io/cairn/engine/raft/";
    private static final String REPLICATION = "io/cairn/engine/pipeline/replication/";
    private static final String SNAPSHOT = "io/cairn/snapshot/";
    private static final String CACHE = SNAPSHOT + "cache/";
    private static final String EMBEDDED = "io/cairn/engine/embedded/";
    private static final String PIPELINE = "io/cairn/engine/pipeline/";

    Defect(final String name, final String source, final String from, final String to, final int seedsMax) {
        this(name, source, from, to, seedsMax, mix -> true);
    }

    Defect(final String name, final String source, final String from, final String to, final int seedsMax, final Predicate<FaultMix> where) {
        this(name, source, from, to, seedsMax, where, 1, Reduction.WITHOUT_VARIANTS);
    }

    private Defect startingAt(final int seed) {
        return new Defect(name, source, from, to, seedsMax, where, seed, reduction);
    }

    /** Returns a copy whose runs enable variants, for a bug in code that only a {@link Variant} reaches. */
    private Defect withVariants() {
        return new Defect(name, source, from, to, seedsMax, where, firstSeed, Reduction.NONE);
    }

    /** Returns a copy whose runs test {@link Alarms}. */
    private Defect withTimers() {
        return new Defect(name, source, from, to, seedsMax, where, firstSeed, reduction.withTimers(true));
    }

    /** Returns true if the mix has no crashes, disk faults or page cache, which could interrupt the long sequence of events that a bug needs. */
    private static boolean isCalm(final FaultMix mix) {
        final FaultMix.Moments moments = mix.moments();
        return mix.crashMeanNs() + mix.diskFaultMeanNs() + mix.fullMeanNs() + moments.blackoutMeanNs() == 0 &&
            moments.afterVote() + moments.afterAcknowledgement() + moments.youngLeader() == 0 && mix.cache().cachePages() == 0;
    }

    /** Returns true if partitions often isolate a leader that has clients, and the other members quickly elect a new leader. */
    private static boolean isDeposingLeaders(final FaultMix mix) {
        return isCalm(mix) && mix.members() == 3 && !mix.isChanging() && mix.clients() >= 6 && mix.timeoutMaxMs() < 200 &&
            mix.latencyNs() < 2 * Timeline.MS && mix.loss() < 0.05 && mix.pauseMeanNs() == 0 && mix.bounds().slowAgent() < 0 &&
            mix.partitionMeanNs() > 0 && mix.partitionMeanNs() < 400 * Timeline.MS;
    }

    /** Returns true if one of three members often loses writes that were not fsynced, and another lags behind the leader. */
    private static boolean isLosingPages(final FaultMix mix) {
        return mix.variant().isLostPages() && !"group".equals(mix.durability()) && mix.members() == 3 && mix.weak() != 0 && mix.spares() == 0 &&
            mix.damageShare() == 0 && mix.moments().blackoutMeanNs() > 0 && mix.moments().blackoutMeanNs() < 700 * Timeline.MS &&
            mix.timeoutMaxMs() < 250 && mix.variant().passingErrorMeanNs() == 0;
    }

    /** Returns true if a volume's snapshot files are few and large, so that its margin alone is too small for cleaning one. */
    private static boolean hasLargeFiles(final FaultMix mix) {
        final DrawnSettings settings = DrawnSettings.draw(mix);
        return !settings.keepsFallback(false) && settings.thresholdDivisor() == 64 && settings.values().containsKey("snapshot.trigger.bytes") &&
            "4".equals(settings.values().get("snapshot.chain.max"));
    }

    /** Returns a copy that must be detected within {@code seeds} seeds, or within its own limit if that is lower. */
    Defect within(final int seeds) {
        return new Defect(name, source, from, to, Math.min(seeds, seedsMax), where, firstSeed, reduction);
    }

    /** Returns every defect that the simulator must detect. */
    static List<Defect> all() {
        return Stream.of(common(), ofVariants(), ofDiskSpace(), ofLeaseClients(), ofTimers(), ofSlowPaths(), ofRemoteWatches(), ofDigests(), rare())
            .flatMap(List::stream).toList();
    }

    private static List<Defect> common() {
        return List.of(
            new Defect("commit-an-earlier-term-by-counting", RAFT + "Leader.java", "held >= termStartIndex", "held >= 0", 60),
            new Defect("vote-twice-in-a-term", RAFT + "Elections.java",
                "(state.vote == RaftState.NONE || state.vote == message.from) &&", "", 60).startingAt(2),
            new Defect("vote-for-a-shorter-log", RAFT + "RaftState.java",
                "otherTerm > lastTerm || otherTerm == lastTerm && otherIndex >= lastIndex", "otherTerm >= 0", 60).startingAt(31),
            new Defect("win-with-half-of-the-votes", RAFT + "Quorum.java",
                "> Long.bitCount(voters) / 2", ">= Long.bitCount(voters) / 2", 60),
            new Defect("commit-what-one-member-holds", RAFT + "Quorum.java", "scratch[(count - 1) / 2]", "scratch[count - 1]", 60),
            new Defect("count-only-the-new-members-while-joint", RAFT + "Quorum.java",
                "membership.isJoint() ? Math.min(incoming, majorityValue(membership.outgoing(), values)) : incoming", "incoming", 60).startingAt(33),
            new Defect("forget-the-vote-over-a-restart", RAFT + "RaftCore.java", "state.vote = storedVote;", "state.vote = NONE;", 60).startingAt(18),
            new Defect("never-store-a-promise", PIPELINE + "syncer/SyncerAgent.java",
                "stableStore.store(requests.hardState.request().term(), requests.hardState.request().vote());", "", 60),
            new Defect("acknowledge-before-the-force-as-follower", RAFT + "Follower.java",
                "Math.min(state.durableIndex, matchedIndex)", "matchedIndex", 60),
            new Defect("acknowledge-before-the-force-as-leader", PIPELINE + "sequencer/SequencerAgent.java",
                "durability == Durability.GROUP ? log.durablePosition() : syncBarrier.acknowledgeablePosition(syncerRequests)",
                "log.appendedPosition()", 60).startingAt(2),
            new Defect("believe-a-force-of-before-the-cut", RAFT + "RaftState.java", "durableIndex = Math.min(durableIndex, index);", "", 60)
                .startingAt(2),
            new Defect("acknowledge-a-tail-that-was-not-compared", RAFT + "Follower.java",
                "Math.min(state.durableIndex, matchedIndex)", "state.durableIndex", 60).startingAt(31),
            new Defect("keep-entries-that-contradict-the-leader", RAFT + "Follower.java", "            return -index;", "            continue;", 60)
                .startingAt(2),
            new Defect("skip-the-consistency-check", RAFT + "Follower.java",
                "index <= state.lastIndex && state.termAt(index) == term", "index <= state.lastIndex", 60).startingAt(92),
            new Defect("apply-before-the-commit", PIPELINE + "sequencer/SequencerAgent.java",
                "positions.committed.set(commitIndex);", "positions.committed.set(tail.lastIndex());", 60),
            new Defect("execute-a-retry-again", PIPELINE + "applier/EntryApplication.java",
                "if (verdict == SessionTable.NEW) {", "if (verdict == SessionTable.NEW || verdict == SessionTable.DUPLICATE) {", 60),
            new Defect("answer-a-query-before-its-index-is-applied", PIPELINE + "applier/QueryServer.java",
                "QueryDescriptor.readIndex(buffer, offset) > applied || ", "", 60).startingAt(12),
            new Defect("answer-a-query-that-was-never-confirmed", PIPELINE + "applier/QueryServer.java",
                "ticket != 0 && !isConfirmed(ticket)", "false", 60),
            new Defect("expire-sessions-by-a-clock-of-ones-own", PIPELINE + "applier/ApplierAgent.java",
                "expireSessions(state.timestampMs,", "expireSessions(state.timestampMs + clock.nanoTime() / 1_000_000 % 500,", 60).startingAt(5),
            new Defect("answer-a-read-before-what-it-was-confirmed-for-is-applied", PIPELINE + "applier/QueryServer.java",
                "positions.readConfirmed.get() >= ticket && positions.readIndex.get() <= applied", "positions.readConfirmed.get() >= ticket", 60),
            new Defect("look-at-the-wall-clock-for-elections", PIPELINE + "sequencer/SequencerAgent.java",
                "return nanoClock.nanoTime() - lastPollNs >= intervalNs;", "return epochClock.time() != lastPollMs;", 60).startingAt(7),
            new Defect("lead-by-a-wall-clock-of-ones-own", PIPELINE + "clock/LogClock.java",
                "if (isNew || !isKnown && !isFromOwnLog) {", "if (false) {", 60).startingAt(3),
            new Defect("let-log-time-run-after-the-wall-clock", PIPELINE + "clock/LogClock.java", "elapsedNs / CORRECTION", "elapsedNs / 2", 60),
            new Defect("forget-how-wrong-the-wall-clock-is", PIPELINE + "sequencer/SequencerAgent.java",
                "new ClockFile(settings.storageIo(), settings.dataDirectory()).read()", "0", 60).startingAt(9),
            new Defect("lose-the-time-that-a-member-was-off", PIPELINE + "clock/LogClock.java",
                "isWallTrusted ? Math.max(timestampMs, epochMs + storedOffsetMs) : timestampMs", "timestampMs", 60).startingAt(9),
            new Defect("remove-nothing-when-told-to-cut", PIPELINE + "syncer/SyncerAgent.java",
                "log.truncateSuffix(requests.truncation.request());", "", 60).startingAt(2),
            new Defect("stay-full-when-the-disk-has-room-again", "io/cairn/wal/SegmentAllocator.java",
                "!diskFull || hasSpaceAgain()", "!diskFull", 400, mix -> mix.fullMeanNs() > 0 && mix.crashMeanNs() == 0).startingAt(1_096),
            new Defect("take-a-payload-that-changed-on-the-way", REPLICATION + "Replicator.java",
                "damaged = Crc32c.compute(buffer, at + RecordDescriptor.HEADER_LENGTH, length) != crc;", "damaged = false;", 60).startingAt(13),
            new Defect("take-a-message-that-changed-on-the-way", "io/cairn/engine/net/peer/MessageCodec.java",
                "return Crc32c.compute(scratch, 0, prefixLength) == found;", "return true;", 60).startingAt(20),
            new Defect("drop-the-session-table-from-the-snapshot", "io/cairn/fsm/session/SessionTable.java",
                "for (boolean isOn = rows.firstSession(); isOn;", "for (boolean isOn = false; isOn;", 60),
            new Defect("apply-twice-after-a-restart", "io/cairn/engine/storage/NodeStorage.java",
                "!applierCursor.seek(appliedIndex + 1)", "!applierCursor.seek(Math.max(log.firstIndex(), appliedIndex))", 60),
            new Defect("keep-session-ids-across-a-restore", "io/cairn/fsm/session/SessionTable.java",
                "if (historyId != ids.historyId()) {", "if (ids.historyId() == 0) {", 60, mix -> mix.features().isRestore()).startingAt(21),
            new Defect("acknowledge-a-write-of-a-lost-session", PIPELINE + "applier/EntryApplication.java",
                "if (verdict == SessionTable.DUPLICATE) {",
                "if (reply.status() == ApplyStatus.SESSION_EXPIRED) { reply.only(ApplyStatus.OK); reply.appendLong(0); } " +
                    "else if (verdict == SessionTable.DUPLICATE) {", 60, mix -> mix.features().isRestore() && mix.sessionTimeoutMs() > 10_000)
                .startingAt(6),
            new Defect("stream-a-command-that-had-no-effect", "io/cairn/engine/node/changes/LogChanges.java",
                "isCommand && outcomes.tookEffect()", "isCommand", 60, mix -> mix.features().isWatch()).startingAt(4),
            new Defect("back-up-a-member-without-a-read-index", "io/cairn/engine/node/backup/source/NodeSource.java",
                "isMember && !isStaleAllowed", "false", 60, mix -> mix.features().backupMeanNs() > 0).startingAt(6),
            new Defect("leave-expired-keys-to-the-periodic-tick", PIPELINE + "sequencer/TickSchedule.java",
                "admission.ticksDue() == 0 ||", "true ||", 60, mix -> mix.features().isExpiryBurst()).startingAt(32),
            new Defect("count-an-outage-as-lease-time", "io/cairn/fsm/kv/LeaseTable.java", "stepTimestampMs, LeaseRules.STEP_MAX_MS)",
                "stepTimestampMs, LeaseRules.TTL_MAX_MS)", 20, mix -> LeaseScenario.isPartOf(mix) && mix.variant().isSingleNode()).withVariants()
                .startingAt(139),
            new Defect("write-under-a-lock-without-its-fence", "io/cairn/engine/lease/queue/QueueEntry.java",
                "batch.ifPresent(tableId, key).ifLeaseAlive(leaseId)", "batch", 40, LeaseScenario::isPartOf).withVariants().startingAt(21),
            new Defect("evict-a-dirty-page", CACHE + "CachedPages.java", "(isIdleOnly || state != CLEAN)", "isIdleOnly", 60,
                mix -> mix.cache().cachePages() > 0).startingAt(2),
            new Defect("leave-a-changed-page-clean", "io/cairn/fsm/page/PageArena.java", "memory.modify(pageId);", "", 60,
                mix -> mix.cache().cachePages() > 0).startingAt(2),
            // With seed 2, the stale pages make a tree whose digest never ends.
            new Defect("clean-a-page-that-changed-after-it-was-written", CACHE + "CachedPages.java", "(entry & WRITTEN) != 0 &&",
                "(entry & STATE) != CLEAN &&", 60, mix -> mix.cache().cachePages() > 0).startingAt(11),
            new Defect("forget-the-file-of-a-cached-page", CACHE + "CachedPages.java",
                "entry > 0 ? (entry & STATE) == CLEAN : PageEntry.isOnDisk(entry)",
                "PageEntry.isOnDisk(entry)", 60, mix -> mix.cache().cachePages() > 0).startingAt(2),
            new Defect("serve-a-page-without-its-checksum", SNAPSHOT + "format/PageDecoder.java", "computed != checksum", "false", 60,
                // Exclude other kinds of corruption: without the checksum, a corrupt offset could crash the JVM.
                mix -> mix.hasPageDamage() && mix.cache().pageFlipMeanNs() > 0 && mix.damageShare() == 0 && mix.bounds().rotMeanNs() == 0)
                .startingAt(125),
            new Defect("freeze-the-trees-without-the-buffered-puts", "io/cairn/fsm/ReadViews.java",
                "flush();\n        final long epoch", "final long epoch", 60,
                // Only puts without a time to live are buffered, and on a single node only while its state exceeds the cache.
                mix -> mix.members() > 1 && mix.variant().isPermanentKeys() && !mix.variant().isUpgrade()).withVariants().startingAt(42),
            new Defect("skip-the-log-after-a-rebuild", PIPELINE + "applier/StateReplacement.java", "state.use(next, next.index());",
                "state.use(next, Math.max(state.index, next.index()));", 60, FaultMix::hasPageDamage).startingAt(182));
    }

    private static List<Defect> ofVariants() {
        return Stream.of(
            new Defect("change-pages-under-a-readers-pin", "io/cairn/fsm/page/CurrentRoot.java", "arena.freezeFor(taken.pins);", "", 60,
                mix -> mix.bounds().viewMeanNs() != 0),
            new Defect("evict-a-dirty-page-from-the-2q-queue", CACHE + "CachedPages.java",
                "entry > 0 && (entry & STATE) == CLEAN && replace(pageId, entry, absentEntry(TRIED))",
                "entry > 0 && replace(pageId, entry, absentEntry(TRIED))", 60, mix -> mix.variant().isSingleNode() && mix.variant().isLargeState())
                .startingAt(2),
            new Defect("read-past-the-write-buffer-on-the-callers-thread", EMBEDDED + "live/LiveReader.java",
                "state.bufferedValue(version, tableId, key)", "null", 60,
                mix -> mix.variant().isSingleNode() && mix.variant().isPermanentKeys() && mix.cache().cachePages() > 0).startingAt(50),
            new Defect("reply-to-a-local-write-before-the-fsync", PIPELINE + "local/CycleArbiter.java",
                "request.waiter(Thread.currentThread());",
                "var all = ((io.cairn.engine.pipeline.link.CommandPath) path).positions(); all.committed.set(all.appended.get());", 60,
                mix -> mix.variant().isSingleNode() && "group".equals(mix.durability())).startingAt(2),
            new Defect("resume-a-stream-after-an-undone-entry", "io/cairn/engine/node/changes/LogChanges.java",
                "termsBeforeStart.excludes(nextIndex - 1, lastTerm)", "false", 60, PowerLossScenario::isPartOf).startingAt(2),
            new Defect("append-a-local-write-with-a-stale-log-time", PIPELINE + "sequencer/SequencerAgent.java",
                "if (isNewMillisecond()) {", "if (false) {", 60, mix -> mix.variant().isSingleNode()).startingAt(12),
            new Defect("read-past-the-stores-asynchronous-write", PIPELINE + "sequencer/RequestAdmission.java",
                "write.readerChannel().lastAppendedIndex(index);", "", 60, mix -> mix.variant().isSingleNode()).startingAt(2),
            new Defect("lose-the-reply-of-a-local-write", PIPELINE + "local/LocalWrites.java", "write.tryCopy(reply)", "true", 60,
                mix -> mix.variant().hasCallerClients() && !mix.variant().isUpgrade()).startingAt(2),
            new Defect("commit-a-transaction-over-a-phantom", "io/cairn/engine/transaction/ReadSet.java",
                "ranges.get(i).addCondition(batch, ", "ranges.get(i).addCondition(new WriteBatch(), ", 60, mix -> mix.variant().isSingleNode())
                .startingAt(2),
            new Defect("remove-a-snapshot-that-cannot-be-opened-as-unfinished", SNAPSHOT + "catalog/SnapshotCatalogReader.java",
                "        final Findings found = new Findings(name, repairs);",
                "final Findings found = new Findings(name); final Path own = dir.resolve(name); " +
                    "try { SnapshotVerifier.readManifest(io, own, new Findings(name)); } catch (final io.cairn.wal.io.StorageException e) { " +
                    "io.list(own).forEach(file -> io.delete(own.resolve(file))); io.delete(own); return; }", 60,
                mix -> mix.variant().isSingleNode() && mix.variant().passingErrorMeanNs() > 0 && mix.trailingEntries() <= 100).startingAt(263),
            new Defect("take-a-refused-log-for-one-that-ends-there", "io/cairn/wal/LogReader.java",
                "return stopAtDamage(judged.refusal());", "", 60, mix -> mix.variant().isSingleNode() && !mix.variant().isUpgrade()).startingAt(12),
            new Defect("keep-the-warnings-of-a-log-from-a-copy", "io/cairn/engine/node/backup/source/SegmentLogSource.java",
                "scan.warnings());", "List.of());", 60, mix -> mix.variant().isSingleNode() && !mix.variant().isUpgrade()).startingAt(12),
            new Defect("refuse-every-checkpoint", "io/cairn/engine/node/backup/write/CheckpointWriter.java",
                "absolute.startsWith(own.toAbsolutePath().normalize())", "true", 60,
                mix -> mix.variant().isSingleNode() && !mix.variant().isUpgrade() && mix.variant().passingErrorMeanNs() == 0).startingAt(8),
            new Defect("lead-on-with-a-sick-disk", RAFT + "SickMember.java", "successor == RaftState.NONE ||", "true ||", 60,
                mix -> mix.variant().isSickDisk() && !mix.variant().isUpgrade() && mix.members() >= 3 && mix.weak() == 0).startingAt(39),
            new Defect("promote-a-learner-that-has-not-stored-the-change", RAFT + "Promotions.java",
                "peer.isCaughtUp && peer.match >= state.configurationIndex", "peer.isCaughtUp", 60,
                mix -> mix.variant().isSickDisk() && mix.spares() > 0 && mix.weak() == 0).startingAt(166),
            new Defect("answer-a-moved-member-at-its-old-address", "io/cairn/engine/cluster/membership/NewerConfigurations.java",
                "addresses[id].isNewerThan(clusterId, logTerm, index) ?", "false ?", 60,
                mix -> mix.variant().isMoving() && mix.spares() > 0 && mix.members() >= 3 && mix.weak() == 0 && !mix.features().isRestore()),
            new Defect("keep-the-old-address-after-a-restore", REPLICATION + "MembershipController.java",
                "configuration.membership().members() == 1L << selfId && !ownHello", "false && !ownHello", 60,
                mix -> mix.variant().isMoving() && mix.features().isRestore() && mix.members() > 1).startingAt(6),
            new Defect("count-the-vote-of-a-member-that-may-have-lost-pages", RAFT + "Quorum.java", "isMajority(voters, granted & ~unverified)",
                "isMajority(voters, granted)", 400, Defect::isLosingPages).startingAt(35_770),
            new Defect("replay-under-the-version-of-the-code", PIPELINE + "applier/EntryApplication.java",
                "appliedSessions;\n        entry.rules(sessions.featureLevel(), sessions.machineVersion());",
                "appliedSessions;\n        entry.rules(sessions.featureLevel(), machine.version());", 60, mix -> mix.variant().isUpgrade())
                .startingAt(18),
            new Defect("switch-the-version-before-all-members-have-it", PIPELINE + "sequencer/UpgradeEntries.java",
                "peers.commonVersion(configurations.current().membership().members(), nowNs)", "ownVersion", 60,
                mix -> mix.variant().isUpgrade() && mix.members() > 1).startingAt(60))
            .map(Defect::withVariants).toList();
    }

    /** Returns the defects in snapshot compression, snapshot cleaning, the fallback snapshot and the handling of a full disk. */
    private static List<Defect> ofDiskSpace() {
        final Predicate<FaultMix> hasVolume = mix -> mix.variant().hasVolume() && mix.variant().isSingleNode();
        final Predicate<FaultMix> hasLongChains = mix -> hasVolume.test(mix) || mix.variant().isLargeState() && mix.variant().isSingleNode();
        final Predicate<FaultMix> staysUp = hasVolume.and(
            mix -> mix.crashMeanNs() + mix.diskFaultMeanNs() + mix.moments().blackoutMeanNs() + mix.variant().passingErrorMeanNs() == 0);
        final Predicate<FaultMix> restarts = mix -> mix.crashMeanNs() > 0 && mix.crashMeanNs() < 500 * Timeline.MS;
        return Stream.of(
            new Defect("drop-the-oldest-file-while-it-has-live-pages", SNAPSHOT + "write/Cleaning.java", "filter(depth -> keptBytes[depth] > 0)",
                "filter(depth -> keptBytes[depth] > 0 && (depth < keptBytes.length - 1 || copiedBytes == 0))", 60, hasVolume.and(restarts))
                .startingAt(65),
            new Defect("copy-a-page-without-its-encoding", SNAPSHOT + "chain/ChainPages.java", "isRecord ? PageRecord.entry(location)",
                "isRecord ? PageRecord.entry(PageRecord.RAW, length)", 60, hasLongChains).startingAt(10),
            new Defect("share-a-file-with-the-fallback", SNAPSHOT + "catalog/SnapshotCatalog.java", "!Collections.disjoint(chain, other)", "false",
                60, hasLongChains.and(restarts)).startingAt(75),
            new Defect("give-up-a-fallback-that-was-asked-for", PIPELINE + "snapshotter/SnapshotSchedule.java",
                "LogRetention.fallbackMode(configuration)",
                "io.cairn.snapshot.plan.FallbackMode.valueOf(LogRetention.fallbackMode(configuration).isRenewed() ? \"OPTIONAL\" : \"NONE\")",
                60, hasVolume.and(mix -> DrawnSettings.draw(mix).keepsFallback(false))).startingAt(53),
            new Defect("refuse-deletes-on-a-full-volume", PIPELINE + "sequencer/GrowthRule.java",
                "needs.isGrowth() && (lacksRoomToGrow(needs)", "(lacksRoomToGrow(needs)", 60, hasVolume).startingAt(10),
            new Defect("charge-a-scattered-batch-like-a-sorted-one", "io/cairn/fsm/space/DirtyPageBound.java",
                "return leaves + sharedPages + newPages + branches +", "return newPages +", 60,
                hasVolume.and(mix -> mix.variant().hasLargeBatches())).startingAt(65),
            new Defect("reserve-no-room-for-the-next-snapshot", SNAPSHOT + "plan/SpaceTerms.java",
                "use.snapshotBytes() + use.overheadBytes + model.reserveBytes(stepBytes)", "0", 60, hasVolume).startingAt(106),
            new Defect("reserve-no-room-for-cleaning", SNAPSHOT + "plan/SpaceTerms.java",
                "model.reserveBytes(stepBytes)", "0", 60, staysUp.and(Defect::hasLargeFiles)).startingAt(7_922),
            new Defect("stay-full-until-data-is-deleted", SNAPSHOT + "plan/DiskBudget.java", "terms.isLow && (wasFull || !isReclaiming)",
                "terms.isLow || wasFull && use.shrunkBytes() == 0", 60,
                // Another program must fill the volume for a while. Any restart, delete or expiry afterwards hides the bug.
                staysUp.and(mix -> mix.fullMeanNs() > 0 && mix.clients() <= 2 && mix.variant().isPermanentKeys())).startingAt(658_403),
            new Defect("let-commands-pass-without-a-reservation", PIPELINE + "snapshotter/DiskSpace.java",
                "chargedBytes = ledger.charges.totalBytes.get();", "chargedBytes = Long.MAX_VALUE / 2;", 60, hasVolume).startingAt(10),
            new Defect("count-dead-pages-against-the-capacity", SNAPSHOT + "plan/FileByFileCleaning.java", "use.usedBytes - use.machineBytes",
                "use.liveStoredBytes - use.machineBytes", 60, hasVolume).startingAt(395))
            .map(Defect::withVariants).toList();
    }

    private static List<Defect> ofLeaseClients() {
        return List.of(
            ofLeaseClient("call-a-lease-valid-beyond-its-time-to-live", "Lease", "LeaseRules.certainMs(ttlMs)", "ttlMs * 11 / 10", 4),
            ofLeaseClient("count-a-lease-from-the-reply", "Lease", "onRenewal(sentNs, answer, failure)",
                "onRenewal(failure == null ? scheduler.nanoTime() : sentNs, answer, failure)", 4),
            ofLeaseClient("give-up-a-failed-unlock", "LocksTable", "deleteLater(entry, ex);", "", 3_022),
            ofLeaseClient("take-the-entry-of-another-waiter", "LockWaiter", "!entry.isFirstOf(keys)", "keys.isEmpty()", 22_729),
            ofLeaseClient("acquire-a-lock-while-in-doubt", "LockWaiter", "lock.state() == Lease.State.VALID", "!lease.isLost()", 218),
            ofLeaseClient("call-a-lagging-cache-current", "PrefixFollower", ".index() > appliedIndex", ".index() < 0", 4),
            ofLeaseClient("hide-a-broken-lock-from-its-holder", "FencedLock", " && entry.isFirstOf(QueueRequests.keysOf(answer))", "", 139));
    }

    private static Defect ofLeaseClient(final String name, final String type, final String from, final String to, final int firstSeed) {
        return new Defect(name, "io/cairn/engine/lease/" + type + ".java", from, to, 100, LeaseScenario::isPartOf).withVariants()
            .startingAt(firstSeed);
    }

    private static List<Defect> ofTimers() {
        final String timers = "io/cairn/fsm/Timers.java";
        return Stream.of(
            new Defect("starve-a-timer-while-commands-arrive", PIPELINE + "sequencer/TickSchedule.java", " || isCustomTickDue(nowMs, term)", "", 60,
                mix -> isCalm(mix) && mix.clients() <= 3 && mix.latencyNs() < Timeline.MS).startingAt(551),
            new Defect("lose-the-events-of-a-timer", "io/cairn/engine/node/changes/LogChanges.java",
                "(isCommand || handler.wantsDetails())", "isCommand", 60),
            new Defect("lose-the-event-that-starts-a-block", PIPELINE + "outcome/Outcomes.java",
                "|| roll(index, length))", "|| roll(index, length) && detailsLength == 0)", 60).startingAt(20),
            new Defect("write-a-machines-files-on-the-snapshotter", PIPELINE + "snapshotter/LocalSnapshots.java",
                ".machineExecutor(machineThread)", "", 60).startingAt(12),
            new Defect("log-ticks-without-admission", PIPELINE + "sequencer/TickAdmission.java", "if (!mayFire()) {", "if (true) {", 20,
                mix -> mix.variant().hasVolume() && mix.variant().isSingleNode()).withVariants().startingAt(10),
            new Defect("fire-a-timer-early", timers, "firstMs <= tickMs", "firstMs <= tickMs + 1", 60),
            new Defect("forget-timers-at-a-restart", timers, "table.size() / 2", "0", 60))
            .map(Defect::withTimers).toList();
    }

    private static List<Defect> ofSlowPaths() {
        final Predicate<FaultMix> isSlow = mix -> mix.variant().isSlowPath();
        return Stream.of(
            new Defect("let-heartbeats-wait-behind-entries", RAFT + "KeepAlive.java", "isDue = isActive;", "isDue = false;", 10, isSlow),
            new Defect("log-commands-without-a-bound", PIPELINE + "sequencer/CommitWindow.java", "return limit.isReached();", "return false;", 10,
                isSlow),
            new Defect("keep-the-log-for-a-minute-after-a-transfer", PIPELINE + "snapshotter/CatchUpRetention.java",
                "matchIndex != 0 && matchIndex != seenMatchIndex[peer]", "false", 10, isSlow))
            .map(defect -> defect.withVariants().startingAt(22)).toList();
    }

    private static List<Defect> ofRemoteWatches() {
        final String rpc = "io/cairn/engine/rpc/";
        final Predicate<FaultMix> hasMirrors = mix -> mix.variant().isRemoteWatch() && mix.features().isWatch();
        return Stream.of(
            new Defect("drop-a-pushed-batch", rpc + "server/LiveWatches.java", "recent.tryRead(watch.nextIndex, lastIndex,",
                "recent.tryRead(lastIndex % 64 == 0 ? lastIndex + 1 : watch.nextIndex, lastIndex,", 20, hasMirrors),
            new Defect("go-on-after-a-lost-batch", rpc + "client/MemberWatches.java", "reply.fromIndex() != fromIndex", "false", 40, hasMirrors),
            new Defect("repeat-a-pushed-batch", rpc + "client/ChangeFeed.java", "entry.index() < nextIndex", "false", 20,
                hasMirrors),
            new Defect("push-past-a-full-buffer", rpc + "client/MemberWatches.java", "feed.nextIndex() < fromIndex", "false", 20, hasMirrors),
            new Defect("push-to-a-client-that-does-not-read", rpc + "server/LiveWatches.java", " && watch.replies.isReady()", "", 20, hasMirrors),
            new Defect("push-a-command-that-had-no-effect", PIPELINE + "applier/ApplierAgent.java",
                "type == RecordDescriptor.COMMAND && application.tookEffect()", "type == RecordDescriptor.COMMAND", 20, hasMirrors))
            .map(Defect::withVariants).toList();
    }

    private static List<Defect> ofDigests() {
        final String conditions = "io/cairn/fsm/kv/Conditions.java";
        final Predicate<FaultMix> hasAccounts = mix -> mix.variant().isSingleNode() && !mix.variant().isLargeState() && !mix.variant().hasVolume();
        return Stream.of(
            new Defect("miss-a-changed-value", conditions, " && digestOfValue(batch) == expected.valueDigest()", "", 20, hasAccounts)
                .startingAt(12),
            new Defect("miss-a-changed-value-in-a-range", conditions, "found.matches(expected)", "found.rows() == expected.rows()", 20, hasAccounts),
            new Defect("miss-a-phantom-at-the-end-of-a-range", conditions,
                "if (found.rows() == expected.rows() || ", "if (found.rows() == expected.rows()) { break; } else if (", 20, hasAccounts)
                .startingAt(17))
            .map(Defect::withVariants).toList();
    }

    private static List<Defect> rare() {
        return List.of(
            new Defect("serve-a-read-without-a-round-of-heartbeats", RAFT + "Reads.java",
                "            isRoundNeeded = true;\n", "            confirm(issuedTicket, state.commitIndex);\n", 400,
                mix -> isDeposingLeaders(mix) && mix.isClockDrifting() && mix.variant().isApplication() && !mix.variant().isUpgrade() &&
                    mix.variant().passingErrorMeanNs() == 0).withVariants().startingAt(5_718_948),
            new Defect("leave-a-round-open-when-a-member-leaves", RAFT + "Leader.java",
                "reads.onConfiguration(changed & ~(1L << state.selfId));", "", 400,
                // The second of two members must be removed while the leader waits for a heartbeat round to confirm a read.
                mix -> isCalm(mix) && mix.isChanging() && mix.members() == 2 && mix.spares() == 0 && mix.clients() >= 6 &&
                    mix.partitionMeanNs() + mix.pauseMeanNs() == 0 && mix.latencyNs() > Timeline.MS).startingAt(192_065),
            new Defect("read-on-in-a-log-that-began-afresh", "io/cairn/engine/node/changes/LogChanges.java",
                "nextIndex <= last && nextIndex < cursor.discardedBelow()", "false", 400,
                // A deposed leader must receive a snapshot while its log still ends in uncommitted commands.
                mix -> isCalm(mix) && mix.members() == 3 && mix.clients() >= 6 && mix.features().isMixedWrites() && mix.trailingEntries() == 0 &&
                    mix.partitionMeanNs() > 0 && mix.partitionMeanNs() < 400 * Timeline.MS).startingAt(6_892_837),
            new Defect("truncate-instead-of-repair", "io/cairn/wal/MemberRecovery.java",
                "final long promised = Math.max(evidence.durableIndex(), mark);", "final long promised = 0;", 400,
                // The data loss is detectable only if a disk's first corruption is one flipped bit, after its member has acknowledged entries.
                mix -> mix.weak() != 0 && mix.members() >= 5 && "group".equals(mix.durability()) && mix.damageShare() > 0.5 &&
                    mix.blankShare() < 0.4 && mix.crashMeanNs() <= 500 * Timeline.MS && mix.crashMeanNs() > 200 * Timeline.MS &&
                    mix.snapshotEntries() > 60 && mix.bounds().rotMeanNs() == 0 && !mix.hasPageDamage() && mix.timeoutMaxMs() < 200 &&
                    mix.partitionMeanNs() + mix.pauseMeanNs() == 0 && mix.latencyNs() < 2 * Timeline.MS && mix.moments().afterVote() == 0)
                .startingAt(1_262_801),
            new Defect("reuse-a-page-under-a-pin", "io/cairn/fsm/page/PageReclaimer.java",
                "if (holder == null)", "if (true)", 400,
                mix -> isCalm(mix) && mix.bounds().viewMeanNs() > 100 * Timeline.MS && mix.snapshotEntries() < 40 && mix.clients() >= 4)
                .startingAt(2_747));
    }
}
