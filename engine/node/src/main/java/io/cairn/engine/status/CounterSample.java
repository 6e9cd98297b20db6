package io.cairn.engine.status;

import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.status.CountersReader;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The value of one counter at one point in time.
 *
 * @param counter the counter that was read.
 * @param agent the agent of a per-agent counter; otherwise null.
 * @param nodeId the id of the node.
 * @param value the value, in the counter's unit.
 */
public record CounterSample(EngineCounter counter, AgentKind agent, int nodeId, long value) {
    private static final Comparator<CounterSample> ORDER =
        Comparator.comparing(CounterSample::counter).thenComparing(CounterSample::agent, Comparator.nullsFirst(Comparator.naturalOrder()));

    /** Returns the counter's label, followed by the agent's for a per-agent counter. */
    public String label() {
        return agent == null ? counter.label() : counter.label() + "." + agent.label();
    }

    static List<CounterSample> all(final CountersReader reader) {
        final List<CounterSample> samples = new ArrayList<>();
        addAll(reader, samples);
        final CountersReader further = CountersDescriptor.furtherCounters(reader);
        if (further != null) {
            addAll(further, samples);
        }
        samples.sort(ORDER);
        return samples;
    }

    private static void addAll(final CountersReader reader, final List<CounterSample> samples) {
        final UnsafeBuffer key = new UnsafeBuffer(0, 0);
        // Identify counters by type id. The labels in the file are for other tools, and their stored lengths cannot be trusted.
        for (int counterId = 0; counterId <= reader.maxCounterId(); counterId++) {
            final int state = reader.getCounterState(counterId);
            if (state == CountersReader.RECORD_UNUSED) {
                break;
            }
            final EngineCounter counter = EngineCounter.ofTypeId(reader.getCounterTypeId(counterId));
            if (state == CountersReader.RECORD_ALLOCATED && counter != null) {
                final int keyOffset = CountersReader.metaDataOffset(counterId) + CountersReader.KEY_OFFSET;
                key.wrap(reader.metaDataBuffer(), keyOffset, CountersReader.MAX_KEY_LENGTH);
                samples.add(new CounterSample(counter, CountersDescriptor.agent(key), key.getInt(0), reader.getCounterValue(counterId)));
            }
        }
    }
}
