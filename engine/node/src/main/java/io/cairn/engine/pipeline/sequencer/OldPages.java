package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.space.SpaceLedger;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.state.StateAdmission;

/**
 * Has the Applier free the pages that have left the state, for a command that would fit without them. The last frozen state keeps them until it is
 * replaced, and a view until it is closed. The Applier is asked again only after a new entry or a closed view. Owner: the Sequencer.
 */
final class OldPages {
    private final SpaceLedger ledger;
    private final StateAdmission state;
    private final NodeStorage storage;
    private final EarlierEntries earlier;
    /** The last request's number, and the last entry and the pins that it was made for. */
    private long askedNumber;
    private long askedIndex;
    private int askedPins;

    OldPages(final SpaceLedger ledger, final StateAdmission state, final NodeStorage storage, final EarlierEntries earlier) {
        this.ledger = ledger;
        this.state = state;
        this.storage = storage;
        this.earlier = earlier;
    }

    /** Returns true if the command would fit without them, and the Applier has not yet freed all that it can. */
    boolean mayMakeRoom(final CommandNeeds needs) {
        return (ledger.charges.answeredShortages < askedNumber || isRequestOutdated(needs)) && wouldFit(needs);
    }

    /** Asks the Applier, if that may help. It does so after the earlier entries, because they may add to these pages. */
    void request(final CommandNeeds needs) {
        if (!earlier.areUnfinished() && isRequestOutdated(needs) && wouldFit(needs)) {
            askedIndex = earlier.lastIndex(needs);
            askedPins = pins();
            askedNumber = ledger.requestOldPages();
        }
    }

    private boolean isRequestOutdated(final CommandNeeds needs) {
        return earlier.lastIndex(needs) != askedIndex || pins() < askedPins;
    }

    private boolean wouldFit(final CommandNeeds needs) {
        return state.mayFitWithoutOldVersions(needs.pages, needs.growth);
    }

    private int pins() {
        return storage.state().tables().arena().pinsHeld();
    }
}
