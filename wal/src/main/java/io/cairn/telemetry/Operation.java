package io.cairn.telemetry;

/** The operations that have a JFR event type. {@link EventTypes} describes each. */
public enum Operation {
    FSYNC, PAGE_READ, WRITE_STALL, SNAPSHOT, CLEANING, SEGMENT_PREPARATION, ELECTION
}
