package io.cairn.engine.sim;

import io.cairn.engine.EngineContext;

import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/** Tests {@link Alarms} under faults. In addition to the checks for any custom machine, every timer must have fired in the end. Single-threaded. */
final class TimersUnderTest implements MachineUnderTest {
    private final UserMachineUnderTest<Alarms> checks = new UserMachineUnderTest<>(Alarms.simulation());

    @Override
    public void configure(final int member, final EngineContext context) {
        checks.configure(member, context);
    }

    @Override
    public Workload newWorkload(final int client, final SplittableRandom random, final LongSupplier clock, final Coverage coverage) {
        return checks.newWorkload(client, random, clock, coverage);
    }

    @Override
    public byte[] floodCommand(final SplittableRandom random) {
        return checks.floodCommand(random);
    }

    @Override
    public boolean hasJobs() {
        return true;
    }

    @Override
    public byte[] jobsCommand(final boolean isStart) {
        return checks.unanswered(new byte[] {isStart ? GrowingJobs.START : GrowingJobs.STOP});
    }

    @Override
    public void onTickWithheld(final long index) {
        checks.onTickWithheld(index);
    }

    @Override
    public boolean isSettled() {
        return !checks.hasTimers();
    }

    @Override
    public EventHistory events() {
        return checks.events();
    }

    @Override
    public void verify(final List<Integer> members) {
        checks.verify(members);
    }

    @Override
    public long operationCount() {
        return checks.operationCount();
    }
}
