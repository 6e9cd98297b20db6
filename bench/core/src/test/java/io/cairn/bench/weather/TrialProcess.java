package io.cairn.bench.weather;

import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.process.Programs;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

import static java.util.concurrent.TimeUnit.SECONDS;

/**
 * Runs a {@link Trial} on the jars of one build. It gets namespaces of its own for processes, mounts and the network. So its traffic stays on a
 * private loopback, and the kernel removes its processes, volumes and shared memory however it ends.
 */
final class TrialProcess {
    private static final Duration TIMEOUT = Duration.ofMinutes(6);
    /** {@code timeout} becomes the namespace's first process, and so bounds the trial even if the comparison is killed. */
    private static final List<String> ISOLATION = List.of("unshare", "--pid", "--fork", "--mount-proc", "--net", "sh", "-ec",
        "ip link set lo up; mount -t tmpfs tmpfs /dev/shm; exec timeout --foreground -v -s KILL " + TIMEOUT.toSeconds() + " \"$@\"", "trial");

    private TrialProcess() {
    }

    static Outcome run(final Scenario scenario, final Build build, final Build today, final Path logs) throws IOException {
        final Path directory = Files.createTempDirectory("cairn-weather").toRealPath();
        final Path log = Files.createDirectories(logs).resolve("trial.log");
        final Fault fault = scenario.condition().newFault();
        final Thread hook = new Thread(() -> cleanUp(fault, directory));
        Runtime.getRuntime().addShutdownHook(hook);
        try {
            final Path temporary = Files.createDirectory(directory.resolve(Setup.TEMPORARY));
            // The faults use internal classes of today's module wal, which the release may have in another package.
            final String classPath = String.join(File.pathSeparator, System.getProperty("java.class.path"), build.classPath(),
                today.checkout().resolve("wal/target/classes").toString());
            final List<String> command = MemberProcess.javaCommand(
                List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx512m", "-Djava.io.tmpdir=" + temporary),
                classPath, Trial.class.getName());
            Stream.of(scenario.label(), build.checkout(), today.checkout(), directory, logs).map(Object::toString).forEach(command::add);
            final ProcessBuilder trial = new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
            fault.wrap(trial, directory);
            trial.command().addAll(0, ISOLATION);
            final int code = Programs.await(trial.start(), TIMEOUT.plusMinutes(1));
            final String output = new String(Files.readAllBytes(log), StandardCharsets.UTF_8);
            return Outcome.find(output)
                .orElse(Outcome.notRun("no result, and exit code " + code + ": " + output.lines().reduce("", (earlier, last) -> last)));
        } catch (final IOException ex) {
            return Outcome.notRun("it cannot be set up: " + ex.getMessage());
        } finally {
            cleanUp(fault, directory);
            Runtime.getRuntime().removeShutdownHook(hook);
        }
    }

    /** {@code unshare} must end last. If a FUSE server were the last user of the mounts, it would wait for itself to unmount them. */
    private static void cleanUp(final Fault fault, final Path directory) {
        ProcessHandle.current().children().forEach(unshare -> {
            unshare.children().forEach(ProcessHandle::destroyForcibly);
            unshare.onExit().completeOnTimeout(unshare, 30, SECONDS).join();
        });
        try {
            fault.cleanUp(directory);
        } catch (final IOException ex) {
            System.err.println(".ci/compat: a trial could not be cleaned up: " + ex);
        }
        if (!Programs.succeeds(TIMEOUT, List.of("rm", "-rf", directory.toString()))) {
            System.err.println(".ci/compat: " + directory + " could not be removed");
        }
    }
}
