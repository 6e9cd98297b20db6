package com.example.jobs;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyCodec.Pair;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.TypedTable;

import java.util.List;

/** A durable job queue with an index by state. One transaction changes a job and its index entry, so they always agree. Thread-safe. */
public final class JobQueue {
    /** The states of an unfinished job. */
    public enum State { WAITING, RUNNING }

    /** A claimed job. */
    public record Job(long id, String task) {
    }

    private static final KeyCodec<State> STATE = KeyCodec.STRING.map(State::name, State::valueOf).named("state");

    private final KeyValueStore store;
    private final TypedTable<String, Long> counters;
    private final TypedTable<Long, String> tasks;
    /** The key is a job's state and id; the value is empty. */
    private final TypedTable<Pair<State, Long>, String> byState;

    public JobQueue(final KeyValueStore store) {
        this.store = store;
        counters = store.table("counters", KeyCodec.STRING, Codec.DECIMAL);
        tasks = store.table("tasks", KeyCodec.LONG, Codec.STRING);
        byState = store.table("tasks-by-state", KeyCodec.pair(STATE, KeyCodec.LONG), Codec.STRING);
    }

    /** Adds a job and returns its id. */
    public long submit(final String task) {
        final long id = counters.increment("job-id", 1);
        return store.transaction(tx -> {
            tasks.in(tx).put(id, task);
            byState.in(tx).put(new Pair<>(State.WAITING, id), "");
            return id;
        });
    }

    /** Claims the oldest waiting jobs, at most one for each free slot. No two callers get the same job. */
    public List<Job> claim(final int freeSlots) {
        return store.transaction(tx -> byState.in(tx).scan(STATE.startingWith(State.WAITING).atMost(freeSlots)).stream().map(entry -> {
            final long id = entry.getKey().second();
            byState.in(tx).delete(entry.getKey());
            byState.in(tx).put(new Pair<>(State.RUNNING, id), "");
            return new Job(id, tasks.in(tx).get(id));
        }).toList());
    }

    /** Removes a claimed job. */
    public void finish(final Job job) {
        store.transaction(tx -> {
            byState.in(tx).delete(new Pair<>(State.RUNNING, job.id()));
            tasks.in(tx).delete(job.id());
            return null;
        });
    }

    /** Returns the tasks of the jobs in one state, oldest first. */
    public List<String> list(final State state) {
        return store.transaction(
            tx -> byState.in(tx).scan(STATE.startingWith(state)).stream().map(entry -> tasks.in(tx).get(entry.getKey().second())).toList());
    }

    /** Returns the number of unfinished jobs. */
    public long size() {
        return tasks.count();
    }
}
