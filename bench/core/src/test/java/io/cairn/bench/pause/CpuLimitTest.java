package io.cairn.bench.pause;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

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
    void shouldReadTheLowestLimitOfVersion2AmongTheAncestors() throws IOException {
        write("proc/self/cgroup", "0::/pods/pod/container\n");
        write("proc/self/status", "Name:\tjava\nCpus_allowed:\t0000ff00,0000000f\nCpus_allowed_list:\t0-3,40-47\n");
        write("sys/fs/cgroup/pods/cpu.max", "max 100000\n");
        write("sys/fs/cgroup/pods/pod/cpu.max", "50000 100000\n");
        write("sys/fs/cgroup/pods/pod/cpu.stat", "usage_usec 9\nnr_periods 40\nnr_throttled 3\nthrottled_usec 1200\nnr_bursts 0\n");
        write("sys/fs/cgroup/pods/pod/container/cpu.max", "200000 100000\n");

        final CpuLimit limit = CpuLimit.find(system);

        assertEquals(0.5, limit.cores());
        assertEquals(12, limit.processors());
        assertEquals(1_200_000, throttledNs(limit));
    }

    @Test
    void shouldReadVersion1InAContainerWhoseMountIsItsGroup() throws IOException {
        write("proc/self/cgroup", "5:cpuset:/docker/1\n4:cpu,cpuacct:/docker/1\n0::/\n");
        write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "150000\n");
        write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
        write("sys/fs/cgroup/cpu/cpu.stat", "nr_periods 40\nnr_throttled 3\nthrottled_time 1234567\n");

        final CpuLimit limit = CpuLimit.find(system);

        assertEquals(1.5, limit.cores());
        assertEquals(1_234_567, throttledNs(limit));
    }

    @Test
    void shouldFindNoneWithoutAQuotaOrItsFiles() throws IOException {
        assertNull(CpuLimit.find(system));

        write("proc/self/cgroup", "1:cpu:/\n");
        write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
        write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
        assertNull(CpuLimit.find(system));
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
