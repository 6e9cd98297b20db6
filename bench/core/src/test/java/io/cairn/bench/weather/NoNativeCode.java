package io.cairn.bench.weather;

import io.cairn.engine.status.EngineCounter;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Mounts the temporary and working directory {@code noexec}, so that no library can be unpacked and loaded. */
final class NoNativeCode implements Fault {
    @Override
    public void wrap(final ProcessBuilder trial, final Path directory) {
        trial.command().addAll(0, List.of("sh", "-ec", "mount -t tmpfs -o noexec tmpfs \"$0\"; cd \"$0\"; exec \"$@\"", Setup.TEMPORARY));
    }

    @Override
    public boolean hasTakenEffect(final Setup setup) throws IOException {
        return setup.ids().allMatch(id -> setup.counter(id, EngineCounter.FALLBACKS) > 0)
            && Files.readAllLines(Path.of("/proc/self/maps")).stream().noneMatch(mapping -> mapping.matches(".* r-xp .*(jffi|lz4-java).*"));
    }
}
