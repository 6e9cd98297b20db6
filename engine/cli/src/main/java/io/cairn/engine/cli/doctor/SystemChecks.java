package io.cairn.engine.cli.doctor;

import io.cairn.engine.JvmFlags;
import io.cairn.engine.cli.doctor.DoctorCommand.Finding;
import io.cairn.engine.config.ProcessLimits;
import io.cairn.engine.net.driver.DriverDirectory;
import io.cairn.wal.platform.KernelFiles;
import io.cairn.wal.platform.OpenFileLimit;
import io.cairn.wal.platform.OperatingSystem;
import io.cairn.wal.platform.UnpackDirectory;
import org.agrona.SystemUtil;

import java.io.File;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Checks the operating system's settings and resources for {@code cairn doctor}. Checks whose data is unavailable, such as in a container or outside
 * Linux, are skipped.
 */
final class SystemChecks {
    private static final long SOCKET_BUFFER_MIN = 2L << 20;
    private static final long OPEN_FILES_MIN = 4_096;
    private static final long MAP_COUNT_MIN = 65_530;
    private static final long FREE_BYTES_MIN = 1L << 30;
    private static final int CORES_MIN = 2;

    private final Path systemRoot;
    private final Path directory;
    private final ProcessLimits limits;
    private final List<Finding> findings = new ArrayList<>();

    /** @param systemRoot the directory that contains {@code proc} and {@code sys}; the root directory except in tests. */
    SystemChecks(final Path systemRoot, final Path directory) {
        this.systemRoot = systemRoot;
        this.directory = directory;
        limits = ProcessLimits.of(systemRoot);
    }

    List<Finding> findings() {
        findings.clear();
        checkJava();
        checkCores();
        if (!OperatingSystem.CURRENT.hasLinuxInterfaces()) {
            addFinding("system", System.getProperty("os.name"), false, "Linux for production: this system is supported for development only");
            return List.copyOf(findings);
        }
        checkMemory();
        checkSharedMemory();
        checkHugePages();
        checkClockSource();
        checkCpuGovernor();
        checkSocketBuffer("receive buffer", "rmem_max");
        checkSocketBuffer("send buffer", "wmem_max");
        checkMapCount();
        checkOpenFiles();
        checkFileSystem();
        checkTemporaryDirectory();
        return List.copyOf(findings);
    }

    private void addFinding(final String check, final String found, final boolean isOk, final String advice) {
        findings.add(new Finding(check, found, isOk ? null : advice));
    }

    private void checkJava() {
        final boolean hasFlags = JvmFlags.missing().isEmpty();
        addFinding("java", Runtime.version() + (hasFlags ? ", flags present" : ", flags missing"), hasFlags,
            "start through engine/bin/cairn, or pass " + String.join(" ", JvmFlags.missing()));
    }

    private void checkCores() {
        final int cores = limits.cores();
        addFinding("cores", cores + (cores < limits.machineCores() ? " for this process, of " + limits.machineCores() : ""), cores >= CORES_MIN,
            "at least two cores, or the profile small: busy threads would compete for the core");
    }

    private void checkMemory() {
        meminfo("MemTotal").ifPresent(total -> {
            final long available = Math.min(meminfo("MemAvailable").orElse(total), limits.freeBytes());
            final String most = limits.isMemoryLimited() ?
                formatSize(limits.memoryBytes()) + " for this process (the machine has " + formatSize(total) + ")" : formatSize(total);
            addFinding("memory", most + " of which " + formatSize(available) + " available", available >= FREE_BYTES_MIN,
                limits.isMemoryLimited() ? "a higher memory limit, or a cache that fits (cairn profile explain state.cache.size): a process that "
                    + "exceeds the limit is killed" : "free memory, or bound the cache with state.cache.size: it lives off the heap, beside -Xmx");
        });
        meminfo("SwapTotal").ifPresent(swap -> {
            final long swappiness = readNumber("proc/sys/vm/swappiness").orElse(0);
            addFinding("swap", SystemUtil.formatSize(swap) + ", swappiness " + swappiness, swap == 0 || swappiness <= 10,
                "sysctl vm.swappiness=1: a swapped-out page of the state costs a disk read");
        });
    }

    private static String formatSize(final long bytes) {
        return SystemUtil.formatSize(bytes >> 20 << 20);
    }

    /** Checks that /dev/shm has room for Aeron's message buffers. */
    private void checkSharedMemory() {
        final File memory = systemRoot.resolve("dev/shm").toFile();
        if (memory.isDirectory()) {
            final long usable = memory.getUsableSpace();
            addFinding("shared memory", formatSize(memory.getTotalSpace()) + " at " + memory + " of which " + formatSize(usable) + " free",
                usable >= DriverDirectory.MEMBER_FREE_BYTES, "docker run --shm-size=1g, or a memory volume there: a cluster member needs " +
                    formatSize(DriverDirectory.MEMBER_FREE_BYTES) + ", a client " + formatSize(DriverDirectory.CLIENT_FREE_BYTES) +
                    ", and with less their messages go through files on a disk");
        }
    }

    private OptionalLong meminfo(final String name) {
        return present(KernelFiles.meminfoBytes(systemRoot, name));
    }

    private void checkHugePages() {
        readText("sys/kernel/mm/transparent_hugepage/enabled").ifPresent(modes -> {
            final String mode = modes.replaceAll(".*\\[(.*)].*", "$1").strip();
            addFinding("huge pages", mode, !"never".equals(mode),
                "echo madvise > /sys/kernel/mm/transparent_hugepage/enabled: state.huge.pages has no effect otherwise");
        });
    }

    private void checkClockSource() {
        readText("sys/devices/system/clocksource/clocksource0/current_clocksource").ifPresent(source -> addFinding("clock source", source,
            !"hpet".equals(source) && !"acpi_pm".equals(source),
                "tsc or the hypervisor's clock source: this one costs about a microsecond per read"));
    }

    private void checkCpuGovernor() {
        readText("sys/devices/system/cpu/cpu0/cpufreq/scaling_governor").ifPresent(governor -> addFinding("frequency governor", governor,
            "performance".equals(governor), "cpupower frequency-set -g performance: cores that slow down when idle wake up slowly"));
    }

    private void checkSocketBuffer(final String check, final String name) {
        readNumber("proc/sys/net/core/" + name).ifPresent(bytes -> addFinding(check, "net.core." + name + "=" + bytes, bytes >= SOCKET_BUFFER_MIN,
            "sysctl net.core." + name + "=" + SOCKET_BUFFER_MIN + ": a member of a cluster drops datagrams when bursts do not fit"));
    }

    private void checkMapCount() {
        readNumber("proc/sys/vm/max_map_count").ifPresent(maps -> addFinding("memory mappings", "vm.max_map_count=" + maps, maps >= MAP_COUNT_MIN,
            "sysctl vm.max_map_count=262144: every segment and every extent is a mapping"));
    }

    private void checkOpenFiles() {
        final long limit = OpenFileLimit.read(systemRoot);
        if (limit != OpenFileLimit.UNKNOWN) {
            addFinding("open files", limit == KernelFiles.NONE ? "unlimited" : Long.toString(limit), limit >= OPEN_FILES_MIN,
                "ulimit -n 65536: every segment and every client needs a file descriptor");
        }
    }

    private void checkFileSystem() {
        Path existing = directory;
        while (existing != null && !Files.exists(existing)) {
            existing = existing.getParent();
        }
        if (existing == null) {
            return;
        }
        try {
            final FileStore store = Files.getFileStore(existing);
            final String advice = FileSystemAdvice.forDirectory(existing, store.type());
            addFinding("file system", store.type() + " at " + existing, advice == null, advice);
            final long usable = store.getUsableSpace();
            addFinding("free space", SystemUtil.formatSize(usable >> 20 << 20), usable >= FREE_BYTES_MIN,
                "at least 1g, and four times the compressed data: on a short volume a node gives up any fallback, then slows and refuses writes");
            addFinding("directory", existing.equals(directory) ? directory.toString() : directory + " (will be created)", Files.isWritable(existing),
                "a directory this user may write to, or chown " + existing);
        } catch (final IOException ex) {
            addFinding("file system", existing.toString(), false, "a directory that can be read: " + ex.getMessage());
        }
    }

    private void checkTemporaryDirectory() {
        final Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
        final String fault = UnpackDirectory.fault(temporary);
        addFinding("temporary files", temporary.toString(), fault == null,
            "-Djava.io.tmpdir=DIR in CAIRN_JVM_OPTS: native libraries are unpacked and loaded there, but " + fault);
    }

    private Optional<String> readText(final String path) {
        return Optional.of(KernelFiles.text(systemRoot.resolve(path))).filter(text -> !text.isEmpty());
    }

    private OptionalLong readNumber(final String path) {
        return present(KernelFiles.number(systemRoot.resolve(path)));
    }

    private static OptionalLong present(final long number) {
        return number == KernelFiles.NONE ? OptionalLong.empty() : OptionalLong.of(number);
    }
}
