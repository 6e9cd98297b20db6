package io.cairn.fsm.census;

/** The answers of a state machine's admission methods for one batch. Only the status is set for an invalid one. Reused, and owned by one thread. */
public final class BatchSummary {
    public final BatchCensus census = new BatchCensus();
    public int status;
    public int featureLevel;
    public int pagesBound;
    public int pagesGrowth;
    public int ticksBound;
    public boolean fitsCluster;
}
