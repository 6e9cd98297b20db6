package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageFormat;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.fsm.session.SessionTable;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.store.LoadedSnapshot;
import io.cairn.snapshot.store.PageCache;
import org.agrona.CloseHelper;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Creates arenas and state machines, at startup and for each snapshot installed while the node runs. Used first by the thread that opens the node,
 * then by the Snapshotter.
 */
public final class StateFactory {
    /**
     * An arena may grow to this multiple of the admission limit, and by at least ARENA_EXTRA_BYTES_MIN bytes. Logged entries must always be applied,
     * or the node could not restart. {@link io.cairn.fsm.state.StateAdmission} explains how the log can exceed the limit.
     */
    private static final int ARENA_LIMIT_FACTOR = 8;
    private static final long ARENA_EXTRA_BYTES_MIN = 1L << 30;
    /** Caps the admission limit, so that page ids remain for growth beyond it. */
    private static final long ADMITTED_PAGES_MAX = 15L << 27;

    private final NodeSettings settings;
    private final boolean isMember;
    private final EffectiveConfiguration configuration;
    private final CacheSize cacheSize;
    /** One cache per page size, because a snapshot from a peer may use a different page size than this node. */
    private final Map<Integer, PageCache> caches = new ConcurrentHashMap<>();

    StateFactory(final NodeSettings settings) {
        this(settings, settings.member());
    }

    StateFactory(final NodeSettings settings, final boolean isMember) {
        this.isMember = isMember;
        this.settings = settings;
        configuration = settings.configuration();
        cacheSize = CacheSize.of(configuration, settings.storageIo());
    }

    PageArena newArena(final int pageSize) {
        final long admitted = admittedPages(configuration, pageSize);
        final long pagesMax = Math.min(Math.max(ARENA_LIMIT_FACTOR * admitted, admitted + ARENA_EXTRA_BYTES_MIN / pageSize), Integer.MAX_VALUE - 8L);
        final int extentPages = (int)Math.max(1, configuration.sizeBytes(ConfigKeys.STATE_EXTENT_SIZE) / pageSize);
        return caches.computeIfAbsent(pageSize, size -> newCache(size, extentPages)).newArena((int)pagesMax);
    }

    private PageCache newCache(final int pageSize, final int extentPages) {
        final PageCache cache = cacheSize.applyTo(
            new PageCache(cacheSize.bytesMax(), pageSize, extentPages * pageSize, configuration.bool(ConfigKeys.STATE_HUGE_PAGES)));
        cache.spillTo(new PageRoom(settings, () -> cache));
        return cache;
    }

    /** Creates an empty state. A cluster member uses page format 1 until its log raises the feature level. */
    Tables newTables() {
        final PageArena arena = newArena((int)configuration.sizeBytes(ConfigKeys.STATE_PAGE_SIZE));
        if (isMember) {
            PageFormat.restrictToVersion1(arena);
        }
        return new Tables(arena);
    }

    /** Restricts a member to page format 1 if its snapshot is at the base feature level, at which older members must be able to read the pages. */
    LoadedSnapshot withFormat(final LoadedSnapshot loaded) {
        final SnapshotManifest manifest = loaded.manifest();
        if (isMember && manifest.formatVersion() == 1 &&
            ConfigurationCodec.decode(manifest.configuration()).featureLevel() == FeatureLevel.BASE) {
            PageFormat.restrictToVersion1(loaded.tables().arena());
        }
        return loaded;
    }

    private static int admittedPages(final EffectiveConfiguration configuration, final int pageSize) {
        return (int)Math.min(configuration.sizeBytes(ConfigKeys.STATE_MEMORY_MAX) / pageSize, ADMITTED_PAGES_MAX);
    }

    /** Returns the page count at which writes to a state in this cache are rejected. */
    StateLimit limitOf(final PageCache cache) {
        return new StateLimit(cache, admittedPages(configuration, cache.pageSize()), Runtime.getRuntime().maxMemory());
    }

    private StateMachine newMachine() {
        try {
            final StateMachine made = settings.stateMachineSupplier().get();
            if (made == null) {
                throw new EngineException("the supplier of the state machine '" + settings.stateMachineName() + "' gave none");
            }
            return made;
        } catch (final NoClassDefFoundError ex) {
            throw new EngineException(
                "the state machine '" + settings.stateMachineName() + "' needs the class " + String.valueOf(ex.getMessage()).replace('/', '.') +
                    ", which is not on the class path: add its library to your build (for the rocksdb machine org.rocksdb:rocksdbjni)", ex);
        }
    }

    /** Attaches a session table and a new state machine to a state whose pages are ready, and returns that state. */
    NodeState complete(final NodeState state) {
        return complete(state, this::newMachine);
    }

    /** Like {@link #complete(NodeState)}, for a node's first start. */
    NodeState completeNew(final NodeState state) {
        return complete(state, this::newMachine, true);
    }

    NodeState complete(final NodeState state, final Supplier<StateMachine> machines) {
        return complete(state, machines, false);
    }

    private NodeState complete(final NodeState state, final Supplier<StateMachine> machines, final boolean isNewLog) {
        final SessionTable sessions = new SessionTable(state.tables());
        final StateMachine machine = machines.get();
        boolean isRestored = false;
        try {
            MachineVersions.check(machine, sessions.machineVersion(), "the snapshot at entry " + state.index() + " has state machine");
            final OpeningCheck check = new OpeningCheck(state, settings, isNewLog);
            machine.open(new StateMachineContext()
                .tables(state.tables()).valueBytesMax(settings.valueBytesMax()).machineVersion(sessions.machineVersion()).conclude());
            check.afterCallback();
            restore(state, machine);
            check.afterCallback();
            if (state.tables().arena().memory().isDamaged()) {
                throw new DamagedPageException("a page was found damaged while the state machine was restored");
            }
            check.finish();
            isRestored = true;
        } finally {
            if (!isRestored) {
                CloseHelper.quietClose(machine);
            }
        }
        state.complete(sessions, machine, caches.get(state.tables().arena().pageSize()));
        return state;
    }

    private static void restore(final NodeState state, final StateMachine machine) {
        try {
            machine.restore(state.source());
        } catch (final RuntimeException ex) {
            throw new RestoreException(
                "the state machine could not be restored from the snapshot at entry " + state.index() + ": " + ex.getMessage(), ex);
        }
    }

    /** Thrown if the state machine fails to restore itself from a snapshot. */
    static final class RestoreException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        RestoreException(final String message, final Throwable cause) {
            super(message, cause);
        }
    }
}
