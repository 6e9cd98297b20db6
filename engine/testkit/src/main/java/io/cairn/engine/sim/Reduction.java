package io.cairn.engine.sim;

import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/**
 * Removes faults and clients from a seed's run, to shrink a failure to a minimal case. The remaining faults are drawn exactly as before.
 *
 * @param without the kinds of fault to disable, named as in {@link #kinds()}.
 * @param skipped the scheduled faults to skip, numbered in the order in which they fall due.
 * @param fromNs the time before which no faults are injected.
 * @param untilNs the time at which all faults are healed.
 * @param clients the maximum number of clients.
 * @param windows whether disks follow the file rules of Windows.
 * @param timers whether the run tests {@link Alarms} in place of the key-value machine. Only these last two options add behaviour.
 */
record Reduction(Set<String> without, Set<Integer> skipped, long fromNs, long untilNs, int clients, boolean windows, boolean timers) {
    /** Keeps all faults and clients of the seed. */
    static final Reduction NONE = new Reduction(Set.of(), Set.of(), 0, Long.MAX_VALUE, Integer.MAX_VALUE, false, false);

    private static final double NS_PER_SECOND = 1e9;
    /** The components of a {@link FaultMix} that describe the cluster's shape. They are not faults, so they cannot be disabled. */
    private static final Set<String> SHAPE_COMPONENTS = Set.of(
        "members", "clients", "durability", "delayMaxNs", "latencyNs", "snapshotEntries", "timeoutMinMs", "timeoutMaxMs", "spares",
        "trailingEntries", "sessionTimeoutMs", "weak", "isChanging", "restartMaxNs", "messageBytesMax", "recordMax", "ringSize", "slowAgent",
        "valueLength", "isWindows");

    /**
     * Disables every {@link Variant}, leaving a cluster with fixed settings. Recorded seeds use this so that new variants do not change their runs.
     */
    static final Reduction WITHOUT_VARIANTS = NONE.withoutKinds(kindsOf(Variant.class));

    /** Returns the names of all kinds of fault that can be disabled. */
    static Set<String> kinds() {
        return kindsOf(FaultMix.class);
    }

    private static Set<String> kindsOf(final Class<?> mix) {
        final Set<String> kinds = new LinkedHashSet<>();
        for (final RecordComponent component : mix.getRecordComponents()) {
            if (component.getType().isRecord()) {
                kinds.addAll(kindsOf(component.getType()));
            } else if (!SHAPE_COMPONENTS.contains(component.getName())) {
                kinds.add(kind(component.getName()));
            }
        }
        return kinds;
    }

    /** Derives a fault kind's name from a record component; for example, {@code diskFaultMeanNs} becomes {@code disk-fault}. */
    private static String kind(final String component) {
        final String name = component.replaceFirst("(MeanNs|Share)$", "").replaceFirst("^is(?=[A-Z])", "");
        return name.replaceAll("(?<=[a-z])(?=[A-Z])", "-").toLowerCase(Locale.ROOT);
    }

    /** Returns a copy of the mix with this reduction applied. */
    FaultMix applyTo(final FaultMix mix) {
        return this == NONE ? mix : (FaultMix)reduce(mix);
    }

    private Object reduce(final Object mix) {
        final RecordComponent[] components = mix.getClass().getRecordComponents();
        final Object[] values = new Object[components.length];
        try {
            for (int i = 0; i < components.length; i++) {
                components[i].getAccessor().setAccessible(true);
                values[i] = reduce(components[i], components[i].getAccessor().invoke(mix));
            }
            final Constructor<?> constructor =
                mix.getClass().getDeclaredConstructor(Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
            constructor.setAccessible(true);
            return constructor.newInstance(values);
        } catch (final ReflectiveOperationException ex) {
            throw new IllegalStateException(ex);
        }
    }

    private Object reduce(final RecordComponent component, final Object value) {
        if (component.getType().isRecord()) {
            return reduce(value);
        }
        if ("clients".equals(component.getName())) {
            return Math.min((int)value, clients);
        }
        if ("isWindows".equals(component.getName())) {
            return windows;
        }
        if (SHAPE_COMPONENTS.contains(component.getName()) || !without.contains(kind(component.getName()))) {
            return value;
        }
        // The element of a new array is the zero of its type.
        return Array.get(Array.newInstance(component.getType(), 1), 0);
    }

    /** Returns true if the scheduled fault with this number should be injected. */
    boolean keepsFault(final int number, final long nowNs) {
        return nowNs >= fromNs && !skipped.contains(number);
    }

    Reduction withoutKinds(final Set<String> kinds) {
        return new Reduction(Set.copyOf(kinds), skipped, fromNs, untilNs, clients, windows, timers);
    }

    Reduction withSkipped(final Set<Integer> numbers) {
        return new Reduction(without, Set.copyOf(numbers), fromNs, untilNs, clients, windows, timers);
    }

    Reduction withTimeRange(final long newFromNs, final long newUntilNs) {
        return new Reduction(without, skipped, newFromNs, newUntilNs, clients, windows, timers);
    }

    Reduction clients(final int max) {
        return new Reduction(without, skipped, fromNs, untilNs, max, windows, timers);
    }

    Reduction onWindows(final boolean value) {
        return new Reduction(without, skipped, fromNs, untilNs, clients, value, timers);
    }

    Reduction withTimers(final boolean value) {
        return new Reduction(without, skipped, fromNs, untilNs, clients, windows, value);
    }

    /** Returns the command-line options for this reduction, each preceded by a space. */
    String options() {
        final StringBuilder text = new StringBuilder(windows ? " --windows" : "").append(timers ? " --timers" : "");
        if (!without.isEmpty()) {
            text.append(" --without ").append(String.join(",", new TreeSet<>(without)));
        }
        if (!skipped.isEmpty()) {
            text.append(" --skip ").append(ranges());
        }
        if (fromNs > 0) {
            text.append(" --faults-from ").append(seconds(fromNs));
        }
        if (untilNs < Long.MAX_VALUE) {
            text.append(" --faults-until ").append(seconds(untilNs));
        }
        if (clients < Integer.MAX_VALUE) {
            text.append(" --clients ").append(clients);
        }
        return text.toString();
    }

    private static String seconds(final long ns) {
        return String.format(Locale.ROOT, "%.3fs", ns / NS_PER_SECOND);
    }

    private String ranges() {
        final StringBuilder text = new StringBuilder();
        for (final int number : new TreeSet<>(skipped)) {
            if (!skipped.contains(number - 1)) {
                text.append(text.isEmpty() ? "" : ",").append(number);
            } else if (!skipped.contains(number + 1)) {
                text.append('-').append(number);
            }
        }
        return text.toString();
    }

    /**
     * Parses a comma-separated list of fault kinds.
     *
     * @throws IllegalArgumentException if a name is unknown.
     */
    static Set<String> parseKinds(final String names) {
        final Set<String> kinds = new TreeSet<>();
        for (final String name : names.split(",")) {
            if (!kinds().contains(name)) {
                throw new IllegalArgumentException("'" + name + "' is no kind of fault: " + String.join(", ", kinds()));
            }
            kinds.add(name);
        }
        return kinds;
    }

    /**
     * Parses a list of numbers and ranges, such as {@code 3,5-9}.
     *
     * @throws NumberFormatException if the text is malformed.
     */
    static Set<Integer> parseNumbers(final String text) {
        final Set<Integer> numbers = new TreeSet<>();
        for (final String range : text.split(",")) {
            final int dash = range.indexOf('-');
            final int from = Integer.parseInt(dash < 0 ? range : range.substring(0, dash));
            final int last = dash < 0 ? from : Integer.parseInt(range.substring(dash + 1));
            for (int number = from; number <= last; number++) {
                numbers.add(number);
            }
        }
        return numbers;
    }

    /**
     * Parses a duration such as {@code 3.2s} or {@code 150ms} into nanoseconds.
     *
     * @throws NumberFormatException if the text is malformed.
     */
    static long parseNs(final String text) {
        if (text.endsWith("ms")) {
            return Math.round(Double.parseDouble(text.substring(0, text.length() - 2)) * NS_PER_SECOND / 1_000);
        }
        return Math.round(Double.parseDouble(text.endsWith("s") ? text.substring(0, text.length() - 1) : text) * NS_PER_SECOND);
    }
}
