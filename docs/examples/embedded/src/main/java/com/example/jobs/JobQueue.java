package com.example.jobs;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.TypedTable;

import java.util.List;

/** A durable job queue. The table keeps its index by state up to date. Thread-safe. */
public final class JobQueue {
    /** The states of an unfinished job. */
    public enum State { WAITING, RUNNING }

    /** A claimed job. */
    public record Job(long id, String task) {
    }

    private record Task(State state, String text) {
    }

    private static final Codec<Task> TASK = Codec.STRING.<Task>map(task -> task.state() + " " + task.text(),
        stored -> new Task(State.valueOf(stored.split(" ", 2)[0]), stored.split(" ", 2)[1])).named("task");
    private static final Index<Task, String> BY_STATE = Index.of("state", KeyCodec.STRING, task -> task.state().name());

    private final KeyValueStore store;
    private final TypedTable<String, Long> counters;
    private final TypedTable<Long, Task> tasks;

    public JobQueue(final KeyValueStore store) {
        this.store = store;
        counters = store.table("counters", KeyCodec.STRING, Codec.DECIMAL);
        tasks = store.table("jobs", KeyCodec.LONG, TASK, List.of(BY_STATE));
    }

    /** Adds a job and returns its id. */
    public long submit(final String task) {
        final long id = counters.increment("job-id", 1);
        tasks.put(id, new Task(State.WAITING, task));
        return id;
    }

    /** Claims the oldest waiting jobs, at most one for each free slot. No two callers get the same job. */
    public List<Job> claim(final int freeSlots) {
        return store.transaction(tx -> tasks.by(BY_STATE).in(tx).scan(BY_STATE.equalTo("WAITING").atMost(freeSlots)).stream().map(row -> {
            tasks.in(tx).put(row.getKey(), new Task(State.RUNNING, row.getValue().text()));
            return new Job(row.getKey(), row.getValue().text());
        }).toList());
    }

    /** Removes a claimed job. */
    public void finish(final Job job) {
        tasks.delete(job.id());
    }

    /** Returns the tasks of the jobs in one state, oldest first. */
    public List<String> list(final State state) {
        return tasks.by(BY_STATE).findAll(state.name()).stream().map(row -> row.getValue().text()).toList();
    }

    /** Returns the number of unfinished jobs. */
    public long size() {
        return tasks.count();
    }
}
