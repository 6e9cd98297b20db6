package io.cairn.snapshot.pace;

/** Attempts, paced by the caller, to verify a chain that was found damaged, and to return it to its store. Runs on the store's thread. */
public interface Recheck extends AutoCloseable {
    /** The state of an attempt. */
    enum Outcome {
        READING, FAILED, INTACT
    }

    /** Does one slice of an attempt. After a failure or an exception, the next call begins another. */
    Outcome doWork();

    /** Ends the current attempt, and closes its files. */
    @Override
    void close();
}
