package io.cairn.engine.pipeline.link;

import io.cairn.engine.pipeline.local.LocalWrite;

/** Runs the queries of a custom state machine on their callers' threads. Thread-safe. */
public interface MachineReader {
    /** Answers the query in a blocking request, which is then done. Returns false, with the request unchanged, if it must use the pipeline. */
    boolean tryQuery(LocalWrite query);
}
