package com.example.jobs;

import io.cairn.engine.Cairn;

import java.nio.file.Path;

/** Opens a queue in the directory that is its argument, submits three jobs and runs two. The rest waits for the next run. */
public final class Main {
    private Main() {
    }

    public static void main(final String[] args) {
        try (Cairn cairn = Cairn.open(Path.of(args[0]))) {
            final JobQueue queue = new JobQueue(cairn);
            queue.submit("resize photos");
            queue.submit("send invoices");
            queue.submit("rebuild index");
            for (final JobQueue.Job job : queue.claim(2)) {
                System.out.println("job " + job.id() + ": " + job.task());
                queue.finish(job);
            }
            System.out.println("waiting: " + queue.list(JobQueue.State.WAITING));
        }
    }
}
