package io.cairn.engine.cli.doctor;

import io.cairn.engine.cli.CliRun;
import io.cairn.engine.cli.doctor.DoctorCommand.Finding;
import io.cairn.engine.config.ProcessLimits;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

class SystemChecksTest {
    @TempDir
    private Path system;

    private void given(final String path, final String text) throws IOException {
        Files.createDirectories(system.resolve(path).getParent());
        Files.writeString(system.resolve(path), text);
    }

    private Map<String, Finding> findings() {
        return new SystemChecks(system, system.resolve("not/yet/made")).findings().stream()
            .collect(Collectors.toMap(Finding::check, Function.identity()));
    }

    @Test
    void shouldAdviseWhenTheSystemGetsInTheWay() throws IOException {
        given("sys/kernel/mm/transparent_hugepage/enabled", "always madvise [never]\n");
        given("proc/sys/net/core/rmem_max", "212992\n");
        given("proc/sys/net/core/wmem_max", "212992\n");
        given("proc/sys/vm/max_map_count", "1000\n");
        given("proc/sys/vm/swappiness", "60\n");
        given("proc/meminfo", "MemTotal:       2000000 kB\nMemAvailable:    500000 kB\nSwapTotal:      1000000 kB\n");
        given("proc/self/limits", "Limit            Soft Limit  Hard Limit  Units\nMax open files   1024        4096        files\n");
        given("sys/devices/system/clocksource/clocksource0/current_clocksource", "hpet\n");
        given("sys/devices/system/cpu/cpu0/cpufreq/scaling_governor", "powersave\n");
        final Map<String, Finding> findings = findings();
        for (final String check : new String[] {"huge pages", "receive buffer", "send buffer", "memory mappings", "memory", "swap", "open files",
            "clock source", "frequency governor"}) {
            assertNotNull(findings.get(check).advice(), check);
        }
        assertEquals("never", findings.get("huge pages").observed());
        assertEquals("1024", findings.get("open files").observed());
    }

    @Test
    void shouldAdviseNothingWhenTheSystemIsWell() throws IOException {
        given("sys/kernel/mm/transparent_hugepage/enabled", "always [madvise] never\n");
        given("proc/sys/net/core/rmem_max", "4194304\n");
        given("proc/meminfo", "MemTotal:       8000000 kB\nMemAvailable:    5000000 kB\nSwapTotal:      0 kB\n");
        given("proc/self/limits", "Max open files            unlimited   unlimited   files\n");
        final Map<String, Finding> findings = findings();
        for (final String check : new String[] {"huge pages", "receive buffer", "memory", "swap", "open files", "java"}) {
            assertNull(findings.get(check).advice(), check);
        }
    }

    @Test
    void shouldJudgeTheMemoryThatTheProcessMayTake() throws IOException {
        given("proc/meminfo", "MemTotal:       24683520 kB\nMemAvailable:    20000000 kB\n");
        given("proc/self/cgroup", "0::/app\n");
        given("proc/self/mountinfo", "41 31 0:38 / /sys/fs/cgroup rw - cgroup2 cgroup rw\n");
        given("sys/fs/cgroup/app/memory.max", "629145600\n");
        final Finding memory = findings().get("memory");
        assertTrue(memory.observed().startsWith("600m for this process (the machine has "), memory.observed());
        assertTrue(memory.advice().contains("memory limit"), memory.advice());
    }

    @Test
    void shouldSayWhatRoomIsWantedInSharedMemory() throws IOException {
        Files.createDirectories(system.resolve("dev/shm"));
        assertTrue(findings().get("shared memory").observed().contains(" free"));
    }

    @Test
    void shouldLeaveOutWhatTheSystemDoesNotTell() {
        final Map<String, Finding> findings = findings();
        assertNull(findings.get("huge pages"));
        assertNull(findings.get("memory"));
        assertTrue(findings.get("directory").observed().endsWith("not/yet/made (will be created)"));
    }

    @Test
    void shouldAdviseWhenTheSpinningThreadsOfAConfigurationTakeEveryCore() {
        final String fitted = CliRun.success("doctor", "--profile", "low-latency").out;
        assertTrue(fitted.contains("ok     threads  ") && fitted.contains("ok     threads of a member  "), fitted);
        final String forced = CliRun.success("doctor", "--profile", "low-latency", "--set", "cluster.driver=dedicated", "--set", "idle.driver=yield",
            "--set", "idle.sequencer=yield", "--set", "idle.applier=yield", "--set", "idle.syncer=yield", "--set", "idle.snapshotter=yield").out;
        assertEquals(ProcessLimits.current().cores() <= 4, forced.contains("-> 4 spinning threads (idle.sequencer=yield, "), forced);
        assertEquals(ProcessLimits.current().cores() <= 7, forced.contains("-> 7 spinning threads (idle.sequencer=yield, "), forced);
        assertTrue(CliRun.refusal(1, "doctor", "--profile", "smal").startsWith("cairn: unknown profile 'smal'"));
        assertTrue(CliRun.refusal(2, "doctor", "--profile", "small", "--cluster", "127.0.0.1:1").contains("leave out --cluster"));
    }

    @Test
    void shouldExitZeroWhateverItAdvises() {
        assertTrue(CliRun.success("doctor", system.toString()).out.contains("file system"));
        assertTrue(CliRun.success("doctor", "--json").out.startsWith("{\"checks\": [{\"check\": \"java\", \"ok\": true, "));
    }
}
