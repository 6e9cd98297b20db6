package com.example.jobs;

import com.example.jobs.JobQueue.Job;
import com.example.jobs.JobQueue.State;
import io.cairn.engine.Cairn;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class JobQueueTest {
    @Test
    void shouldKeepItsJobsWhenClosed(@TempDir final Path directory) {
        try (Cairn cairn = Cairn.open(directory)) {
            final JobQueue queue = new JobQueue(cairn);
            queue.submit("first");
            queue.submit("second");
            assertEquals(List.of(), queue.claim(0));
            assertEquals(List.of(new Job(1, "first")), queue.claim(1));
        }
        try (Cairn cairn = Cairn.open(directory)) {
            final JobQueue queue = new JobQueue(cairn);
            assertEquals(List.of("first"), queue.list(State.RUNNING));
            assertEquals(List.of("second"), queue.list(State.WAITING));
        }
    }

    @Test
    void shouldGiveEachJobToOneWorker() {
        try (Cairn cairn = Cairn.temporary()) {
            final JobQueue queue = new JobQueue(cairn);
            IntStream.range(0, 100).forEach(i -> queue.submit("task " + i));
            final List<Job> claimed = IntStream.range(0, 50).parallel().boxed().flatMap(worker -> queue.claim(3).stream()).toList();
            assertEquals(LongStream.rangeClosed(1, 100).boxed().toList(), claimed.stream().map(Job::id).sorted().toList());
            claimed.forEach(queue::finish);
            assertEquals(0, queue.size());
        }
    }
}
