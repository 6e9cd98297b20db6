package io.cairn.bench.peers.cluster;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.Task;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.Target;
import org.agrona.concurrent.ManyToOneConcurrentArrayQueue;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A load target that submits tasks directly to the in-process SOFAJRaft leader. Owned by the generator thread; SOFAJRaft's threads deliver the
 * replies through a queue.
 */
final class JRaftTarget implements Target {
    private final Supplier<Node> leaders;
    private final Commands commands;
    private final Queue<Answer> answers;
    private final Answer[] answerBySlot;
    private final UnsafeBuffer command = new UnsafeBuffer(0, 0);
    private String lastFailure = "";
    /** The current leader, or null after a failed task, because leadership may have changed. */
    private Node leader;

    JRaftTarget(final Supplier<Node> leaders, final Commands commands, final int inFlightMax) {
        this.leaders = leaders;
        leader = leaders.get();
        this.commands = commands;
        answers = new ManyToOneConcurrentArrayQueue<>(inFlightMax);
        answerBySlot = IntStream.range(0, inFlightMax).mapToObj(Answer::new).toArray(Answer[]::new);
    }

    /** The reusable completion callback for one slot. */
    private final class Answer implements Closure {
        private final int slot;
        private Status status;

        private Answer(final int slot) {
            this.slot = slot;
        }

        @Override
        public void run(final Status outcome) {
            status = outcome;
            answers.add(this);
        }
    }

    /** Returns the error message of the last failed task, or an empty string if none has failed. */
    String lastFailure() {
        return lastFailure;
    }

    @Override
    public int submit(final int operation, final int key, final int slot) {
        if (operation != LoadOperation.PUT) {
            throw new IllegalArgumentException("only puts are measured, not " + LoadOperation.name(operation));
        }
        if (leader == null) {
            leader = leaders.get();
        }
        // Allocate a new array for each command, because the node retains it in its log.
        final byte[] bytes = new byte[commands.length()];
        command.wrap(bytes);
        commands.encode(command, 0, key, slot);
        leader.apply(new Task(ByteBuffer.wrap(bytes), answerBySlot[slot]));
        return ACCEPTED;
    }

    @Override
    public int poll(final Completions completions, final int limit) {
        int polled = 0;
        while (polled < limit) {
            final Answer answer = answers.poll();
            if (answer == null) {
                break;
            }
            final boolean isOk = answer.status.isOk();
            if (!isOk) {
                lastFailure = answer.status.getErrorMsg();
                leader = null;
            }
            completions.onCompletion(answer.slot, isOk ? OK : FAILED);
            polled++;
        }
        return polled;
    }
}
