package io.cairn.fsm;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;

/**
 * An event that a state machine has {@linkplain LogEntry#emit emitted}. Its arrays belong to the receiver, and are compared by content.
 *
 * @param index the index of the log entry that emitted it, which all events of that entry share.
 * @param timestampMs the log time of that entry.
 * @param key the bytes by whose prefix subscribers select events.
 * @param value the bytes that describe the event.
 */
public record Event(long index, long timestampMs, byte[] key, byte[] value) {
    @Override
    public boolean equals(final Object other) {
        return other instanceof Event event && index == event.index && timestampMs == event.timestampMs && Arrays.equals(key, event.key) &&
            Arrays.equals(value, event.value);
    }

    @Override
    public int hashCode() {
        return Objects.hash(index, timestampMs, Arrays.hashCode(key), Arrays.hashCode(value));
    }

    @Override
    public String toString() {
        return "Event[index=" + index + ", timestampMs=" + timestampMs + ", key=" + HexFormat.of().formatHex(key) +
            ", value=" + HexFormat.of().formatHex(value) + "]";
    }
}
