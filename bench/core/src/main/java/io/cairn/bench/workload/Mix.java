package io.cairn.bench.workload;

import io.cairn.bench.report.Figures;
import io.cairn.bench.timeline.TracedOperation;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The proportions of the operations in a workload. Immutable. */
public final class Mix {
    /** The type of a call to the store. */
    public enum Operation {
        GET(false), SCAN(false), PUT(true), BATCH(true), TRANSACTION(true), DELETE(true), MULTIGET(false), PUTASYNC(true), INCREMENT(true),
        /** A put, and then an iterator that starts at its key. */
        ITERATE(true),
        /** The count of one tenant's keys. */
        COUNT(false),
        /** The calls of a custom state machine, which a workload file cannot name. */
        COMMAND(true), QUERY(false);

        final TracedOperation traced;

        Operation(final boolean isWrite) {
            traced = new TracedOperation(Figures.name(this), isWrite);
        }
    }

    private static final Operation[] OPERATIONS = Operation.values();

    private final int[] parts;
    /** The mix's only operation, or null if it has several. */
    private final Operation only;

    private Mix(final int[] parts) {
        this.parts = parts;
        only = operations().size() == 1 ? operations().get(0) : null;
    }

    static Mix parse(final String text) {
        final int[] parts = new int[OPERATIONS.length];
        for (final Notation.Share share : Notation.shares(text, "get 95%, put 5%")) {
            final String name = share.item().replaceFirst("(?<=batch)es$|s$", "").replaceFirst("^(rmw|read.modify.write)$", "transaction")
                .replaceFirst("^multi.get$", "multiget").replaceFirst("^(put.async|async.put)$", "putasync");
            Notation.require(Stream.of(OPERATIONS).limit(Operation.COMMAND.ordinal()).map(Figures::name).anyMatch(name::equals),
                "expected get, scan, put, batch, transaction, delete, multiget, putasync, increment, iterate or count, or several with percentages, "
                    + "such as get 95%, put 5%");
            final int index = Notation.choice(name, OPERATIONS).ordinal();
            Notation.require(parts[index] == 0, name + " is named twice");
            parts[index] = share.parts();
        }
        return new Mix(parts);
    }

    static Mix ofMachine(final int queryPercent) {
        final int[] parts = new int[OPERATIONS.length];
        parts[Operation.QUERY.ordinal()] = Notation.HUNDRED_PERCENT / 100 * queryPercent;
        parts[Operation.COMMAND.ordinal()] = Notation.HUNDRED_PERCENT - parts[Operation.QUERY.ordinal()];
        return new Mix(parts);
    }

    Operation draw(final SplittableRandom random) {
        if (only != null) {
            return only;
        }
        int index = 0;
        for (int rest = random.nextInt(Notation.HUNDRED_PERCENT); rest >= parts[index]; index++) {
            rest -= parts[index];
        }
        return OPERATIONS[index];
    }

    /** Returns the operations that have a non-zero share. */
    public List<Operation> operations() {
        return Stream.of(OPERATIONS).filter(operation -> parts[operation.ordinal()] > 0).toList();
    }

    /** Returns the operation's share of all calls, from 0 to 1. */
    public double share(final Operation operation) {
        return (double) parts[operation.ordinal()] / Notation.HUNDRED_PERCENT;
    }

    /** Returns the share of all calls that write, from 0 to 1. */
    public double writeShare() {
        return (double) operations().stream().filter(each -> each.traced.isWrite()).mapToInt(
            each -> parts[each.ordinal()]).sum() / Notation.HUNDRED_PERCENT;
    }

    @Override
    public String toString() {
        return operations().stream().map(operation -> new Notation.Share(Figures.name(operation), parts[operation.ordinal()]).toString())
            .collect(Collectors.joining(", "));
    }
}
