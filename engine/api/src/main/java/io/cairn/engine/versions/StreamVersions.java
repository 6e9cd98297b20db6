package io.cairn.engine.versions;

/** A state machine with storage of its own, which can keep a state of it for a stream. */
public interface StreamVersions {
    /**
     * Pins the current state, for scans only. Any thread may call it, and must close the result.
     *
     * @param appliedIndex an entry that the machine has applied. The version reports it as its index, but may include later entries.
     */
    Version pinForStream(long appliedIndex);
}
