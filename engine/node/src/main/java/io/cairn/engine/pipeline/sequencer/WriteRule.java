package io.cairn.engine.pipeline.sequencer;

/** One limit on what may be logged. The {@link WriteGate} keeps the account, the time and the order of waiting for all. Owner: the Sequencer. */
interface WriteRule {
    /** Only compares: it keeps no timer, and reserves nothing. */
    Verdict check(CommandNeeds needs, Reserved reserved);

    /** Reports that the entry is refused, by this rule's verdict or because its wait has lasted too long. Returns the status of the reply. */
    default int refuse(final CommandNeeds needs, final Reserved reserved) {
        throw new IllegalStateException("this rule only delays");
    }
}
