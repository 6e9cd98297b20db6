package io.cairn.engine.sim;

import io.cairn.engine.EngineContext;
import io.cairn.engine.history.LinearizabilityChecker;
import io.cairn.engine.history.Operation;
import io.cairn.engine.history.Verdict;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/** Tests the built-in key-value machine: the clients' history must be linearizable for each key. Single-threaded. */
final class KeyValueUnderTest implements MachineUnderTest {
    private static final long BUDGET = 400_000;

    private final List<Operation> operations = new ArrayList<>();
    private final boolean isPermanentKeys;
    private final Map<String, String> settings;
    private int undecided;
    private long countOffset;

    KeyValueUnderTest(final Variant variant) {
        this(variant, Map.of());
    }

    /** @param settings override those of the simulator. */
    KeyValueUnderTest(final Variant variant, final Map<String, String> settings) {
        this.settings = settings;
        isPermanentKeys = variant.isPermanentKeys();
    }

    @Override
    public void configure(final int member, final EngineContext context) {
        settings.forEach(context::set);
    }

    @Override
    public Workload newWorkload(final int client, final SplittableRandom random, final LongSupplier clock, final Coverage coverage) {
        return new KeyValueWorkload(client, random, clock, coverage, operations, isPermanentKeys);
    }

    @Override
    public void verify(final List<Integer> members) {
        final Verdict verdict = new LinearizabilityChecker(BUDGET).check(operations);
        undecided += verdict.undecided().size();
        if (verdict.answer() == Verdict.Answer.NOT_LINEARIZABLE) {
            throw new AssertionError("what clients saw is not linearizable: " + verdict.violation());
        }
    }

    @Override
    public void onRestored(final Rows rows) {
        countOffset += operations.size();
        operations.clear();
        rows.table(0).forEach((key, value) ->
            operations.add(new Operation(0, Operation.Kind.PUT, key, null, value.text(), 1, 0, 0, Operation.Outcome.OK, null, null)));
        countOffset -= operations.size();
    }

    @Override
    public List<Operation> history() {
        return operations;
    }

    @Override
    public long operationCount() {
        return countOffset + operations.size();
    }

    @Override
    public boolean isKeyValue() {
        return true;
    }

    @Override
    public int undecidedCount() {
        return undecided;
    }
}
