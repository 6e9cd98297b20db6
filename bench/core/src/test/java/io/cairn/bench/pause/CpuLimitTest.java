package io.cairn.bench.pause;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class CpuLimitTest {
    private static final long MS = 1_000_000;

    @TempDir
    private Path system;

    private void write(final String file, final String text) throws IOException {
        Files.createDirectories(system.resolve(file).getParent());
        Files.writeString(system.resolve(file), text);
    }

    private static long throttledNs(final CpuLimit limit) {
        try (KernelCounter counter = limit.openThrottledTime()) {
            return limit.throttledUnitNs() * counter.read();
        }
    }

    @Test
    void shouldWatchEveryLimitedGroupOfVersion2WhereverItIsMounted() throws IOException {
        write("proc/self/cgroup", "0::/pods/pod/container\n");
        write("proc/self/mountinfo", "41 31 0:38 / /groups rw - cgroup2 cgroup2 rw\n");
        write("proc/self/status", "Name:\tjava\nCpus_allowed:\t0000ff00,0000000f\nCpus_allowed_list:\t0-3,40-47\n");
        write("groups/pods/cpu.max", "max 100000\n");
        write("groups/pods/pod/cpu.max", "200000 100000\n");
        write("groups/pods/pod/cpu.stat", "usage_usec 9\nnr_periods 40\nnr_throttled 3\nthrottled_usec 1200\nnr_bursts 0\n");
        write("groups/pods/pod/container/cpu.max", "50000 100000\n");
        write("groups/pods/pod/container/cpu.stat", "throttled_usec 7\n");

        final List<CpuLimit> limits = CpuLimit.findAll(system);

        assertEquals(List.of(0.5, 2.0), limits.stream().map(CpuLimit::cores).toList());
        assertEquals(12, limits.get(0).processors());
        try (Throttling throttling = new Throttling(limits)) {
            assertEquals(0, throttling.poll());
            write("groups/pods/pod/cpu.stat", "throttled_usec 4200\n");
            write("groups/pods/pod/container/cpu.stat", "throttled_usec 8\n");
            assertEquals(3 * MS, throttling.poll());
            assertEquals(1, throttling.limitIndex());
            write("groups/pods/pod/container/cpu.stat", "throttled_usec 2008\n");
            assertEquals(2 * MS, throttling.poll());
            assertEquals(0, throttling.limitIndex());
        }
    }

    @Test
    void shouldReadVersion1InAContainerWhoseMountIsItsGroup() throws IOException {
        write("proc/self/cgroup", "5:cpuset:/docker/1\n4:cpu,cpuacct:/docker/1\n0::/\n");
        write("proc/self/mountinfo", "35 31 0:32 /docker/1 /sys/fs/cgroup/cpu ro - cgroup cgroup rw,cpu,cpuacct\n");
        write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "150000\n");
        write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
        write("sys/fs/cgroup/cpu/cpu.stat", "nr_periods 40\nnr_throttled 3\nthrottled_time 1234567\n");

        final CpuLimit limit = CpuLimit.findAll(system).get(0);

        assertEquals(1.5, limit.cores());
        assertEquals(1_234_567, throttledNs(limit));
    }

    @Test
    void shouldFindNoneWithoutAQuotaOrItsFiles() throws IOException {
        assertEquals(List.of(), CpuLimit.findAll(system));

        write("proc/self/cgroup", "1:cpu:/\n");
        write("proc/self/mountinfo", "35 31 0:32 / /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu\n");
        write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
        write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
        assertEquals(List.of(), CpuLimit.findAll(system));
    }

    /** The last three are busy threads that use up their quota beside a sleeping one that is on time. */
    @ParameterizedTest
    @CsvSource({"2, 50, 60, 30, 30", "2, 50, 30, 30, 30", "2, 50, 4, 30, 4", "2, 50, 70, 20, 50", "1, 50, 50, 30, 50",
        "64, 50, 50, 0, 50", "2, 50, 150, 0, 75", "64, 200, 600, 0, 75"})
    void shouldTellThePauseFromTheSumOverProcessors(
        final int processors, final long quotaMs, final long throttledMs, final long lateMs, final long pauseMs) {
        assertEquals(pauseMs * MS, new CpuLimit(system, true, quotaMs * MS, 100 * MS, processors).pauseNs(throttledMs * MS, lateMs * MS));
    }
}
