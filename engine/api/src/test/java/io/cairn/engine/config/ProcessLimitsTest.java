package io.cairn.engine.config;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Control groups as kernels show them, and the defaults that follow. */
class ProcessLimitsTest {
    private static final long MIB = 1L << 20;

    @TempDir
    private Path system;

    private void given(final String path, final String text) throws IOException {
        Files.createDirectories(system.resolve(path).getParent());
        Files.writeString(system.resolve(path), text);
    }

    @BeforeEach
    void machine() throws IOException {
        given("proc/meminfo", "MemTotal:       24683520 kB\nMemFree:        1 kB\n");
    }

    private static EffectiveConfiguration concluded(final ProcessLimits limits, final String profile) {
        return EffectiveConfiguration.builder().systemProperties(new Properties()).limits(limits).profile(profile).conclude();
    }

    @Test
    void shouldTakeTheNarrowestOfNestedGroupsOfTheSecondVersion() throws IOException {
        given("proc/self/cgroup", "0::/pod/app\n");
        given("proc/self/mountinfo", "30 22 0:5 / /proc rw - proc proc rw\n41 31 0:38 / /sys/fs/cgroup rw,relatime - cgroup2 cgroup2 rw\n");
        given("sys/fs/cgroup/pod/app/memory.max", "max\n");
        given("sys/fs/cgroup/pod/memory.max", Long.toString(600 * MIB));
        given("sys/fs/cgroup/pod/memory.current", Long.toString(200 * MIB));
        given("sys/fs/cgroup/pod/memory.stat", "anon 1\ninactive_file " + 40 * MIB + "\nactive_file " + 60 * MIB + "\n");
        final ProcessLimits limits = ProcessLimits.of(system);
        assertEquals(600 * MIB, limits.memoryBytes());
        assertEquals(500 * MIB, limits.freeBytes());
    }

    @Test
    void shouldCountNeitherSwapNorMemoryAboveTheHighLimitAsFree() throws IOException {
        assertEquals(ProcessLimits.UNLIMITED, new FreeMemory(system).bytes());
        given("proc/meminfo", "MemAvailable:   1024000 kB\nSwapFree:   102400 kB\n");
        given("proc/self/cgroup", "0::/pod/app\n");
        given("proc/self/mountinfo", "41 31 0:38 / /sys/fs/cgroup rw,relatime - cgroup2 cgroup2 rw\n");
        final FreeMemory free = new FreeMemory(system);
        assertEquals(1_000 * MIB, free.bytes());
        given("sys/fs/cgroup/pod/memory.max", Long.toString(600 * MIB));
        given("sys/fs/cgroup/pod/memory.current", Long.toString(200 * MIB));
        given("sys/fs/cgroup/pod/memory.stat", "inactive_file " + 20 * MIB + "\nactive_file " + 30 * MIB + "\nslab_reclaimable " + MIB);
        assertEquals(451 * MIB, free.bytes());
        given("sys/fs/cgroup/pod/app/memory.high", Long.toString(300 * MIB));
        given("sys/fs/cgroup/pod/app/memory.current", Long.toString(100 * MIB));
        assertEquals(200 * MIB, free.bytes());
    }

    @Test
    void shouldLimitMemoryAndSwapTogetherInTheFirstVersion() throws IOException {
        given("proc/meminfo", "MemAvailable:   1024000 kB\nSwapFree:   102400 kB\n");
        given("proc/self/cgroup", "4:memory:/\n");
        given("proc/self/mountinfo", "41 31 0:38 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n");
        final String statistics = "active_file 1\ntotal_active_file " + 50 * MIB + "\nhierarchical_memory_limit " + 600 * MIB + "\n";
        given("sys/fs/cgroup/memory/memory.stat", statistics);
        given("sys/fs/cgroup/memory/memory.usage_in_bytes", Long.toString(200 * MIB));
        assertEquals(450 * MIB, new FreeMemory(system).bytes());
        given("sys/fs/cgroup/memory/memory.stat", statistics + "hierarchical_memsw_limit " + 620 * MIB + "\n");
        given("sys/fs/cgroup/memory/memory.memsw.usage_in_bytes", Long.toString(260 * MIB));
        assertEquals(410 * MIB, new FreeMemory(system).bytes());
    }

    @Test
    void shouldCallAvailableWhatBothTheMachineAndTheGroupHaveLeft() throws IOException {
        assertEquals(0, ProcessLimits.availableBytes(system));
        given("proc/meminfo", "MemTotal:       24683520 kB\nMemAvailable:   512000 kB\n");
        assertEquals(500 * MIB, ProcessLimits.availableBytes(system));
        given("proc/self/cgroup", "0::/app\n");
        given("proc/self/mountinfo", "41 31 0:38 / /sys/fs/cgroup rw,relatime - cgroup2 cgroup2 rw\n");
        given("sys/fs/cgroup/app/memory.max", Long.toString(600 * MIB));
        assertEquals(500 * MIB, ProcessLimits.availableBytes(system));
        given("sys/fs/cgroup/app/memory.current", Long.toString(200 * MIB));
        assertEquals(400 * MIB, ProcessLimits.availableBytes(system));
    }

    @Test
    void shouldTakeTheThrottlingLimitWhenItIsTheLowest() throws IOException {
        given("proc/self/cgroup", "0::/slice/app\n");
        given("proc/self/mountinfo", "41 31 0:38 / /sys/fs/cgroup rw,relatime - cgroup2 cgroup2 rw\n");
        given("sys/fs/cgroup/slice/app/memory.max", Long.toString(600 * MIB));
        given("sys/fs/cgroup/slice/app/memory.high", "max\n");
        assertEquals(600 * MIB, ProcessLimits.of(system).memoryBytes());
        given("sys/fs/cgroup/slice/memory.high", Long.toString(400 * MIB));
        assertEquals(400 * MIB, ProcessLimits.of(system).memoryBytes());
    }

    @Test
    void shouldReadTheFirstVersionAsAContainerSeesIt() throws IOException {
        given("proc/self/cgroup", "5:cpu,cpuacct:/docker/ab\n4:memory:/docker/ab\n0::/\n");
        given("proc/self/mountinfo", "35 31 0:32 /docker/ab /sys/fs/cgroup/memory ro,relatime - cgroup cgroup rw,memory\n");
        given("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
        given("sys/fs/cgroup/memory/memory.usage_in_bytes", Long.toString(100 * MIB));
        given("sys/fs/cgroup/memory/memory.stat", "cache 0\nhierarchical_memory_limit " + 512 * MIB + "\ntotal_inactive_file 0\n");
        assertEquals(512 * MIB, ProcessLimits.of(system).memoryBytes());
        assertEquals(412 * MIB, ProcessLimits.of(system).freeBytes());
    }

    @Test
    void shouldKeepTheDefaultsOfAMachineWithoutLimits() throws IOException {
        given("proc/self/cgroup", "4:memory:/\n0::/\n");
        given("proc/self/mountinfo", "35 31 0:32 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n");
        given("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
        final ProcessLimits limits = ProcessLimits.of(system);
        assertFalse(limits.isMemoryLimited());
        for (final String profile : Profile.names()) {
            final EffectiveConfiguration configuration = concluded(limits, profile);
            assertEquals(
                Profile.named(profile).values().getOrDefault("state.memory.max", "4096g"), configuration.text(ConfigKeys.STATE_MEMORY_MAX));
            assertEquals("0", configuration.text(ConfigKeys.STATE_CACHE_SIZE));
        }
    }

    @Test
    void shouldFitTheCacheIntoTheLimit() {
        final ProcessLimits limits = new ProcessLimits(600 * MIB, 600 * MIB, 2, 2);
        for (final String profile : Profile.names()) {
            final EffectiveConfiguration configuration = concluded(limits, profile);
            assertEquals("0", configuration.text(ConfigKeys.STATE_CACHE_SIZE), profile);
            assertTrue(configuration.explain(ConfigKeys.STATE_CACHE_SIZE).contains("for 600m of memory"), profile);
        }
        assertEquals(140 * MIB, limits.cacheBytes(64 * MIB));
        assertEquals(75 * MIB, limits.cacheBytes(512 * MIB));
        final EffectiveConfiguration chosen = EffectiveConfiguration.builder().systemProperties(new Properties()).limits(limits)
            .set(ConfigKeys.STATE_CACHE_SIZE, "2g").conclude();
        assertEquals("2g", chosen.text(ConfigKeys.STATE_CACHE_SIZE));
        assertEquals(List.of("state.cache.size=2g (code) is more than the memory limit of this process, 600m: the system would throttle or " +
            "kill it before the cache is full"), chosen.warnings());
    }

    @Test
    void shouldFitAProfileToTheLimitAndNotToTheMachine() {
        final EffectiveConfiguration limited = concluded(new ProcessLimits(ProcessLimits.UNLIMITED, ProcessLimits.UNLIMITED, 2, 8), "low-latency");
        assertEquals("auto", limited.text(ConfigKeys.THREADING_MODE));
        assertEquals("backoff", limited.text(ConfigKeys.IDLE_SEQUENCER));
        assertEquals("profile low-latency uses busy-spin from 3 cores on, but the process is limited to 2",
            limited.setting(ConfigKeys.IDLE_SEQUENCER).origin());
        assertEquals(List.of(), limited.warnings());
        final EffectiveConfiguration enough = concluded(new ProcessLimits(ProcessLimits.UNLIMITED, ProcessLimits.UNLIMITED, 3, 8), "low-latency");
        assertEquals("busy-spin", enough.text(ConfigKeys.IDLE_SEQUENCER));
    }

    @Test
    void shouldRoundACpuQuotaOfTheSecondVersionDown() throws IOException {
        given("proc/self/cgroup", "0::/pod/app\n");
        given("proc/self/mountinfo", "41 31 0:38 / /sys/fs/cgroup rw,relatime - cgroup2 cgroup2 rw\n");
        given("sys/fs/cgroup/pod/app/cpu.max", "max 100000\n");
        assertEquals(3, ProcessLimits.of(system, 3).cores());
        given("sys/fs/cgroup/pod/cpu.max", "210000 100000\n");
        assertEquals(2, ProcessLimits.of(system, 3).cores());
        assertEquals(8, ProcessLimits.of(system, 8).cores(), "-XX:ActiveProcessorCount wins");
        given("sys/fs/cgroup/pod/app/cpu.max", "50000 100000\n");
        assertEquals(1, ProcessLimits.of(system, 1).cores());
    }

    @Test
    void shouldRoundACpuQuotaOfTheFirstVersionDown() throws IOException {
        given("proc/self/cgroup", "5:cpu,cpuacct:/docker/ab\n");
        given("proc/self/mountinfo", "35 31 0:32 /docker/ab /sys/fs/cgroup/cpu ro,relatime - cgroup cgroup rw,cpu,cpuacct\n");
        given("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
        given("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
        assertEquals(4, ProcessLimits.of(system, 4).cores());
        given("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "350000\n");
        assertEquals(3, ProcessLimits.of(system, 4).cores());
    }
}
