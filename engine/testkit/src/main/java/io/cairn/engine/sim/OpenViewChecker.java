package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.StateDigest;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.wal.io.SimulatedCrash;
import org.agrona.CloseHelper;

import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/**
 * Holds read views of the members' states open, also across crashes and snapshot installations, and checks that their contents never change.
 * Single-threaded.
 */
final class OpenViewChecker {
    private final List<SimulatedMember> members;
    private final long meanNs;
    private final SplittableRandom random;
    private final LongSupplier clock;
    private final Coverage coverage;
    private final ReadView[] views;
    /** The engine from which each view was opened, and which holds its files open. */
    private final StorageEngine[] engines;
    private final FaultMix mix;
    private final long[] digests;
    private final long[] untilNs;

    OpenViewChecker(final SimulatedCluster.Shared shared, final FaultMix mix, final SplittableRandom random) {
        this.random = random;
        members = shared.members();
        clock = shared.timeline()::readClock;
        coverage = shared.coverage();
        // Open views less often if the state is large, because each view is scanned twice in full.
        meanNs = mix.bounds().viewMeanNs() * (mix.variant().isLargeState() || mix.variant().hasVolume() ? 10 : 1);
        final int all = mix.members() + mix.spares();
        views = new ReadView[all];
        engines = new StorageEngine[all];
        this.mix = mix;
        digests = new long[all];
        untilNs = new long[all];
    }

    /** Verifies and closes each view whose holding time has elapsed, and opens a new one. */
    void step() {
        for (int id = 0; meanNs != 0 && id < views.length; id++) {
            if (clock.getAsLong() >= untilNs[id]) {
                untilNs[id] = clock.getAsLong() + 1 + random.nextLong(2 * meanNs);
                verifyAndClose(id);
                if (members.get(id).isAwake() && members.get(id).hasState()) {
                    open(id);
                }
            }
        }
    }

    private void open(final int id) {
        ReadView view = null;
        try {
            view = EngineAccess.readersView(members.get(id).engine());
            digests[id] = StateDigest.of(view, true);
            views[id] = view;
            engines[id] = members.get(id).engine();
        } catch (final DamagedPageException ex) {
            CloseHelper.close(view);
            members.get(id).requireExplained(ex);
        } catch (final SimulatedCrash powerLost) {
            CloseHelper.close(view);
        }
    }

    private void verifyAndClose(final int id) {
        final ReadView view = views[id];
        if (view != null) {
            views[id] = null;
            final boolean isRunning = engines[id] == members.get(id).engine();
            try (view) {
                final boolean isReadable = isRunning || mix.cachePagesOf(id) == 0;
                if (isReadable && StateDigest.of(view, true) != digests[id]) {
                    throw new AssertionError(
                        "a view of the state of member " + id + " as of entry " + view.index() + " has changed while it was held");
                }
            } catch (final DamagedPageException ex) {
                members.get(id).requireExplained(ex);
            } catch (final SimulatedCrash powerLost) {
                // The member's disk has lost power, and the member crashes at its next step.
                return;
            } catch (final IllegalStateException ex) {
                // Expected after a crash: even a large cache reads old page versions from snapshot files, which the crashed process no longer has
                // open.
                if (isRunning || !String.valueOf(ex.getMessage()).endsWith("belongs to a process that died")) {
                    throw ex;
                }
                return;
            }
            coverage.add(Coverage.Event.VIEW_HELD);
        }
    }

    /** Verifies and closes all open views. */
    void end() {
        for (int id = 0; id < views.length; id++) {
            verifyAndClose(id);
        }
    }
}
