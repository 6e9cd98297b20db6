package io.cairn.engine.client;

/** The answer to a query, and the position of the state that gave it. A stream from that position delivers all that happened since. */
public record PositionedAnswer(MachineClient.Answer answer, StreamPosition position) {
}
