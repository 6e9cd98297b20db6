package io.cairn.engine.pipeline.sequencer;

/** Keeps a slot of {@code PendingCommands} from being reused before its entry is applied. A tick has no client, and so needs none. */
record SlotRule(int capacity) implements WriteRule {
    @Override
    public Verdict check(final CommandNeeds needs, final Reserved reserved) {
        return reserved.entries() < capacity || needs.isTick() ? Verdict.FITS : Verdict.AWAIT_SLOT;
    }
}
