package io.cairn.bench.peers;

import io.cairn.bench.CairnBench;
import io.cairn.bench.process.Programs;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.PauseEffect;
import io.cairn.bench.report.Result;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import static io.cairn.bench.peers.StallingMachine.STALL_NS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Checks that {@code run} never takes a store's own stalls for pauses of the machine, which may have real ones meanwhile. */
@Tag("full")
final class OwnStallsTest {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @EnumSource
    void shouldKeepTheTailOfOwnStallsBetweenThePauses(final StallingMachine.Stall stall) throws IOException {
        final Result result = run(stall);
        final PauseEffect effect = PauseEffect.of(result);
        final long allNs = result.latency().p99();
        final String figures = "p99 " + allNs + " ns, " + effect;

        assumeTrue(effect.limitCores() == 0, "the test itself was throttled");
        final long betweenNs = effect.share() > 0 ? effect.betweenNs().getOrDefault("p99", 0L) : allNs;
        assertTrue(betweenNs > STALL_NS / 2, figures);
        // Real pauses may decide a tail that is longer than the stalls.
        assertFalse(effect.decides("p99") && allNs <= STALL_NS, figures);
    }

    /** The JVM is a new one, so that its collections are short and stop no other test. */
    private Result run(final StallingMachine.Stall stall) throws IOException {
        final Path json = directory.resolve("out.json");
        final Path output = directory.resolve("output");
        final List<String> command = new ArrayList<>(List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx256m",
            "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED",
            "-D" + StallingMachine.PROPERTY + "=" + stall, "-cp", System.getProperty("java.class.path"), CairnBench.class.getName(), "run",
            "--machine", StallingMachine.class.getName(), "--commands", EvenNumbers.Requests.class.getName(), "--json", json.toString(),
            "--data-dir", directory.resolve("data").toString()));
        command.addAll(List.of("--profile small --durability os --threads 2 --rate 2k --duration 3200ms --warmup 0 --runs 1".split(" ")));
        final Process process = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile()).start();

        assertEquals(0, Programs.await(process, Duration.ofMinutes(3)), Files.readString(output));
        return Document.fromJson(Json.read(Files.readString(json))).results().get(0);
    }
}
