package io.cairn.bench.peers.cluster;

import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.pause.CallSample;
import io.cairn.fsm.Event;
import org.HdrHistogram.Histogram;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.NanoClock;

import java.util.function.Consumer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Generates the commands of {@link BookMachine}, and times its events. An order is a function of its number, so both products get the same ones. No
 * two open orders near the spread share a trader, which therefore identifies the order in an event. Owned by the generator thread.
 */
final class OrderFlow implements Consumer<Event> {
    /** What the next commands are. */
    enum Stage {
        /** Add customer records. */
        RECORDS,
        /** Orders far from the spread, which rest for good. */
        DEPTH,
        /** Orders around the spread, which trade or expire. */
        TRADING
    }

    /** The series of {@link #sample}. */
    static final int EVENTS = 0;
    static final int TIMERS = 1;

    private static final int TRADERS = 1 << 20;
    private static final int MID_PRICE = 50_000;
    private static final int NEAR_PRICES = 16;
    private static final int FAR_PRICES = 1_024;
    private static final int QUANTITY_MAX = 100;
    private static final int LIFETIME_MS_MIN = 5;
    private static final int LIFETIMES = 496;
    private static final long MIXER = 0x9E3779B97F4A7C15L;
    private static final long NANOS_PER_MILLI = 1_000_000;

    /** From when an order was due until its first event arrived. */
    final Histogram eventDelays = LatencyRecorder.newHistogram();
    /** From an order's deadline until the event of its expiry arrived, less the shortest time that any event took from its timestamp. */
    final Histogram timerDelays = LatencyRecorder.newHistogram();
    final CallSample sample = new CallSample(1);

    private final NanoClock clock;
    /** By trader: whether the first event is still to come, when the order was due, and its deadline while it rests, or else 0. */
    private final boolean[] isUnreported = new boolean[TRADERS];
    private final long[] dueNs = new long[TRADERS];
    private final long[] deadlineMs = new long[TRADERS];
    private final short[] lifetimeMs = new short[TRADERS];
    private Stage stage = Stage.RECORDS;
    private long number;
    /** The orders that are unreported or wait for their expiry. */
    private long openCount;
    private long firstNumber;
    private long startNs;
    private long rate = 1;
    /** The least difference between an event's arrival and its timestamp. It translates the members' clock into this one. */
    private long clockOffsetNs = Long.MAX_VALUE;

    OrderFlow(final NanoClock clock) {
        this.clock = clock;
    }

    void stage(final Stage next) {
        stage = next;
    }

    /** Begins a phase whose first order is due now. */
    void beginPhase(final long ordersPerSecond) {
        startNs = clock.nanoTime();
        rate = ordersPerSecond;
        firstNumber = number;
    }

    /** Returns the length of the next command. */
    int length() {
        return stage == Stage.RECORDS ? BookMachine.FILL_LENGTH : BookMachine.ORDER_LENGTH;
    }

    /** Encodes the next command, which stays the same until {@link #onSent}. */
    void encode(final MutableDirectBuffer buffer, final int offset) {
        if (stage == Stage.RECORDS) {
            return;
        }
        final boolean isTrading = stage == Stage.TRADING;
        final int side = draw(0, 2);
        final int distance = isTrading ? draw(1, NEAR_PRICES) - NEAR_PRICES / 4 : NEAR_PRICES + draw(1, FAR_PRICES);
        lifetimeMs[trader()] = (short) (isTrading ? LIFETIME_MS_MIN + draw(2, LIFETIMES) : 0);
        buffer.putInt(offset + BookMachine.TYPE, side + (isTrading ? BookMachine.BUY_FOR : BookMachine.BUY), LITTLE_ENDIAN);
        buffer.putInt(offset + BookMachine.TRADER, trader(), LITTLE_ENDIAN);
        buffer.putInt(offset + BookMachine.QUANTITY, 1 + draw(3, QUANTITY_MAX), LITTLE_ENDIAN);
        buffer.putInt(offset + BookMachine.PRICE, side == BookMachine.BUY ? MID_PRICE - distance : MID_PRICE + distance, LITTLE_ENDIAN);
        buffer.putLong(offset + BookMachine.LIFETIME_MS, lifetimeMs[trader()], LITTLE_ENDIAN);
    }

    private int draw(final int field, final int bound) {
        final long product = (4 * number + field) * MIXER;
        return (int) (((product ^ product >>> Integer.SIZE) * MIXER >>> Integer.SIZE) % bound);
    }

    /** The multiplier is odd, so every trader has a turn before any has another. */
    private int trader() {
        return (int) (number * MIXER) & TRADERS - 1;
    }

    void onSent() {
        if (stage != Stage.RECORDS) {
            if (isUnreported[trader()] || deadlineMs[trader()] != 0) {
                throw new IllegalStateException("the events are " + TRADERS + " orders behind: lower the rate");
            }
            isUnreported[trader()] = true;
            dueNs[trader()] = startNs + (long) ((number - firstNumber) * 1e9 / rate);
            openCount++;
            number++;
        }
    }

    /** Takes an event, whose key is {@code TRADER/KIND} and whose value ends with the quantity that still rests. */
    @Override
    public void accept(final Event event) {
        final long nowNs = clock.nanoTime();
        clockOffsetNs = Math.min(clockOffsetNs, nowNs - event.timestampMs() * NANOS_PER_MILLI);
        int trader = 0;
        int at = 0;
        while (event.key()[at] != '/') {
            trader = 10 * trader + event.key()[at++] - '0';
        }
        if (isUnreported[trader]) {
            isUnreported[trader] = false;
            openCount--;
            record(EVENTS, dueNs[trader], nowNs);
        }
        final boolean hasRested = event.key()[at + 1] == 'r';
        final boolean hasExpired = event.key()[at + 1] == 'e';
        final boolean isGone = event.value()[event.value().length - 2] == ' ' && event.value()[event.value().length - 1] == '0';
        if (hasExpired) {
            if (deadlineMs[trader] == 0 || event.timestampMs() < deadlineMs[trader]) {
                throw new IllegalStateException("the order of trader " + trader + " expired early or twice");
            }
            record(TIMERS, deadlineMs[trader] * NANOS_PER_MILLI + clockOffsetNs, nowNs);
        }
        if (hasRested && lifetimeMs[trader] != 0) {
            deadlineMs[trader] = event.timestampMs() + lifetimeMs[trader];
            openCount++;
        } else if (isGone && deadlineMs[trader] != 0) {
            deadlineMs[trader] = 0;
            openCount--;
        }
    }

    private void record(final int series, final long sinceNs, final long nowNs) {
        (series == EVENTS ? eventDelays : timerDelays).recordValue(Math.max(0, Math.min(nowNs - sinceNs, LatencyRecorder.HIGHEST_NS)));
        sample.record(series, sinceNs, nowNs - sinceNs);
    }

    /** Returns the number of orders of which an event must still come. */
    long openCount() {
        return openCount;
    }
}
