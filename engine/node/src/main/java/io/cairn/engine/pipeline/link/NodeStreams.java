package io.cairn.engine.pipeline.link;

import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.versions.RevocableVersions;

/** The versions that a node holds for streams, and what the Sequencer and the Applier tell each other about their pages. */
public final class NodeStreams {
    public final RevocableVersions versions = new RevocableVersions(RevocableVersions.NODE_IDLE_MAX);

    /** True while a command needs pages that streams may hold. The Sequencer sets it at each check, and the Applier clears it when it acts. */
    public volatile boolean arePagesWanted;
    /** True from before versions are taken until their pages are free. Writer: Applier. */
    public volatile boolean isFreeing;
    /** Written before the agents start. */
    private Wakeup applierWakeup;

    public void connect(final Wakeup applier) {
        applierWakeup = applier;
    }

    /** Asks for the pages of streams, for a command that would otherwise be refused. Returns false if they have none to give. */
    public boolean requestPages(final long appliedIndex) {
        if (versions.isEmpty() || !versions.holdsBefore(appliedIndex)) {
            return isFreeing;
        }
        arePagesWanted = true;
        applierWakeup.signal();
        return true;
    }

    /** Makes the Applier free the pages of versions that another thread has taken. */
    public void onTaken() {
        applierWakeup.signal();
    }
}
