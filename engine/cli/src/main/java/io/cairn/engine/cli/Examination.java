package io.cairn.engine.cli;

import io.cairn.engine.JvmFlags;
import io.cairn.engine.cli.DoctorCommand.Finding;
import io.cairn.engine.config.ProcessLimits;
import io.cairn.engine.net.driver.DriverDirectory;
import io.cairn.wal.platform.OperatingSystem;
import org.agrona.SystemUtil;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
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
final class Examination {
    private static final long SOCKET_BUFFER_MIN = 2L << 20;
    private static final long OPEN_FILES_MIN = 4_096;
    private static final long MAP_COUNT_MIN = 65_530;
    private static final long FREE_BYTES_MIN = 1L << 30;
    private static final int CORES_MIN = 2;
    private static final int TEXT_BYTES_MAX = 64 * 1024;

    private final Path system;
    private final Path directory;
    private final ProcessLimits limits;
    private final List<Finding> findings = new ArrayList<>();

    /** @param system the directory that contains {@code proc} and {@code sys}; the root directory except in tests. */
    Examination(final Path system, final Path directory) {
        this.system = system;
        this.directory = directory;
        limits = ProcessLimits.of(system);
    }

    List<Finding> findings() {
        findings.clear();
        java();
        cores();
        if (!OperatingSystem.CURRENT.hasLinuxInterfaces()) {
            note("system", System.getProperty("os.name"), false, "Linux for production: this system is supported for development only");
            return List.copyOf(findings);
        }
        memory();
        sharedMemory();
        hugePages();
        clockSource();
        governor();
        socketBuffer("receive buffer", "rmem_max");
        socketBuffer("send buffer", "wmem_max");
        mapCount();
        openFiles();
        fileSystem();
        temporaryDirectory();
        return List.copyOf(findings);
    }

    private void note(final String check, final String found, final boolean isWell, final String advice) {
        findings.add(new Finding(check, found, isWell ? null : advice));
    }

    private void java() {
        final boolean hasFlags = JvmFlags.missing().isEmpty();
        note("java", Runtime.version() + (hasFlags ? ", flags present" : ", flags missing"), hasFlags,
            "start through engine/bin/cairn, or pass " + String.join(" ", JvmFlags.missing()));
    }

    private void cores() {
        final int cores = limits.cores();
        note("cores", cores + (cores < limits.machineCores() ? " for this process, of " + limits.machineCores() : ""), cores >= CORES_MIN,
            "at least two cores, or the profile small: busy threads would compete for the core");
    }

    private void memory() {
        meminfo("MemTotal").ifPresent(total -> {
            final long available = Math.min(meminfo("MemAvailable").orElse(total), limits.freeBytes());
            final String most = limits.isMemoryLimited() ?
                written(limits.memoryBytes()) + " for this process (the machine has " + written(total) + ")" : written(total);
            note("memory", most + " of which " + written(available) + " available", available >= FREE_BYTES_MIN,
                limits.isMemoryLimited() ? "a higher memory limit, or a cache that fits (cairn profile explain state.cache.size): a process that "
                    + "exceeds the limit is killed" : "free memory, or bound the cache with state.cache.size: it lives off the heap, beside -Xmx");
        });
        meminfo("SwapTotal").ifPresent(swap -> {
            final long swappiness = number("proc/sys/vm/swappiness").orElse(0);
            note("swap", SystemUtil.formatSize(swap) + ", swappiness " + swappiness, swap == 0 || swappiness <= 10,
                "sysctl vm.swappiness=1: a swapped-out page of the state costs a disk read");
        });
    }

    private static String written(final long bytes) {
        return SystemUtil.formatSize(bytes >> 20 << 20);
    }

    /** Checks that /dev/shm has room for Aeron's message buffers. */
    private void sharedMemory() {
        final File memory = system.resolve("dev/shm").toFile();
        if (memory.isDirectory()) {
            final long usable = memory.getUsableSpace();
            note("shared memory", written(memory.getTotalSpace()) + " at " + memory + " of which " + written(usable) + " free",
                usable >= DriverDirectory.MEMBER_ROOM_BYTES, "docker run --shm-size=1g, or a memory volume there: a cluster member needs " +
                    written(DriverDirectory.MEMBER_ROOM_BYTES) + ", a client " + written(DriverDirectory.CLIENT_ROOM_BYTES) +
                    ", and with less their messages go through files on a disk");
        }
    }

    private OptionalLong meminfo(final String name) {
        for (final String line : text("proc/meminfo").orElse("").split("\n")) {
            if (line.startsWith(name + ":")) {
                return OptionalLong.of(Long.parseLong(line.replaceAll("[^0-9]", "")) << 10);
            }
        }
        return OptionalLong.empty();
    }

    private void hugePages() {
        text("sys/kernel/mm/transparent_hugepage/enabled").ifPresent(modes -> {
            final String mode = modes.replaceAll(".*\\[(.*)].*", "$1").strip();
            note("huge pages", mode, !"never".equals(mode),
                "echo madvise > /sys/kernel/mm/transparent_hugepage/enabled: state.huge.pages has no effect otherwise");
        });
    }

    private void clockSource() {
        text("sys/devices/system/clocksource/clocksource0/current_clocksource").ifPresent(source -> note("clock source", source,
            !"hpet".equals(source) && !"acpi_pm".equals(source),
                "tsc or the hypervisor's clock source: this one costs about a microsecond per read"));
    }

    private void governor() {
        text("sys/devices/system/cpu/cpu0/cpufreq/scaling_governor").ifPresent(governor -> note("frequency governor", governor,
            "performance".equals(governor), "cpupower frequency-set -g performance: cores that slow down when idle wake up slowly"));
    }

    private void socketBuffer(final String check, final String name) {
        number("proc/sys/net/core/" + name).ifPresent(bytes -> note(check, "net.core." + name + "=" + bytes, bytes >= SOCKET_BUFFER_MIN,
            "sysctl net.core." + name + "=" + SOCKET_BUFFER_MIN + ": a member of a cluster drops datagrams when bursts do not fit"));
    }

    private void mapCount() {
        number("proc/sys/vm/max_map_count").ifPresent(maps -> note("memory mappings", "vm.max_map_count=" + maps, maps >= MAP_COUNT_MIN,
            "sysctl vm.max_map_count=262144: every segment and every extent is a mapping"));
    }

    private void openFiles() {
        for (final String line : text("proc/self/limits").orElse("").split("\n")) {
            if (line.startsWith("Max open files")) {
                final String soft = line.substring("Max open files".length()).strip().split("\\s+")[0];
                final boolean isWell = "unlimited".equals(soft) || Long.parseLong(soft) >= OPEN_FILES_MIN;
                note("open files", soft, isWell, "ulimit -n 65536: every segment and every client needs a file descriptor");
            }
        }
    }

    private void fileSystem() {
        Path existing = directory;
        while (existing != null && !Files.exists(existing)) {
            existing = existing.getParent();
        }
        if (existing == null) {
            return;
        }
        try {
            final FileStore store = Files.getFileStore(existing);
            final String advice = FileSystemAdvice.of(existing, store.type());
            note("file system", store.type() + " at " + existing, advice == null, advice);
            final long usable = store.getUsableSpace();
            note("free space", SystemUtil.formatSize(usable >> 20 << 20), usable >= FREE_BYTES_MIN,
                "at least 1g, and four times the compressed data: on a short volume a node gives up its fallback, then slows and refuses writes");
            note("directory", existing.equals(directory) ? directory.toString() : directory + " (will be created)", Files.isWritable(existing),
                "a directory this user may write to, or chown " + existing);
        } catch (final IOException ex) {
            note("file system", existing.toString(), false, "a directory that can be read: " + ex.getMessage());
        }
    }

    private void temporaryDirectory() {
        final Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
        String options = "";
        for (final String line : text("proc/self/mounts").orElse("").split("\n")) {
            final String[] fields = line.split(" ");
            final boolean isEnclosingMount = fields.length > 3 && temporary.startsWith(fields[1]);
            if (isEnclosingMount && (options.isEmpty() || !"/".equals(fields[1]))) {
                options = fields[3];
            }
        }
        final boolean isWell = !List.of(options.split(",")).contains("noexec") && Files.isWritable(temporary);
        note("temporary files", temporary.toString(), isWell,
            "-Djava.io.tmpdir=DIR in CAIRN_JVM_OPTS with a writable DIR not mounted noexec: native libraries are unpacked and loaded there");
    }

    private Optional<String> text(final String path) {
        // Use one large read. Files.readString starts with a single byte if a /proc file reports size 0, and a sysctl file then returns EOF.
        try (InputStream stream = Files.newInputStream(system.resolve(path))) {
            return Optional.of(new String(stream.readNBytes(TEXT_BYTES_MAX), StandardCharsets.UTF_8).strip());
        } catch (final IOException ex) {
            return Optional.empty();
        }
    }

    private OptionalLong number(final String path) {
        final Optional<String> text = text(path);
        return text.isPresent() && text.get().matches("\\d{1,18}") ? OptionalLong.of(Long.parseLong(text.get())) : OptionalLong.empty();
    }
}
