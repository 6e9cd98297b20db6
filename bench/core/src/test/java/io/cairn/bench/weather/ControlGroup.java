package io.cairn.bench.weather;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The CPU control group of one member, of version 1 or 2. It is named for the trial's directory, so that any process can find it. */
record ControlGroup(Path path) {
    private static final Path VERSION_1 = Path.of("/sys/fs/cgroup/cpu");
    private static final int PERIOD_US = 100_000;
    /** The kernel's minimum. */
    private static final int QUOTA_MIN_US = 1_000;

    static ControlGroup of(final Path trialDirectory, final int id) {
        return new ControlGroup((Files.isDirectory(VERSION_1) ? VERSION_1 : VERSION_1.getParent()).resolve(trialDirectory.getFileName() + "-" + id));
    }

    void create() throws IOException {
        Files.createDirectory(path);
    }

    /** Returns the words that start the command behind them in this group. */
    List<String> launcher() {
        return List.of("sh", "-ec", "echo $$ >\"$0\"; exec \"$@\"", path.resolve("cgroup.procs").toString());
    }

    void limit(final double cores) throws IOException {
        write(Long.toString(Math.max(QUOTA_MIN_US, Math.round(cores * PERIOD_US))));
    }

    void liftLimit() throws IOException {
        write(path.startsWith(VERSION_1) ? "-1" : "max");
    }

    private void write(final String quota) throws IOException {
        Files.writeString(path.resolve(path.startsWith(VERSION_1) ? "cpu.cfs_quota_us" : "cpu.max"), quota);
    }

    boolean hasThrottled() throws IOException {
        return Files.readAllLines(path.resolve("cpu.stat")).stream().anyMatch(line -> line.matches("nr_throttled [1-9].*"));
    }

    /** Call this once the group's processes have ended. */
    void remove() throws IOException {
        Files.deleteIfExists(path);
    }
}
