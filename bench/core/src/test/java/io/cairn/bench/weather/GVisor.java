package io.cairn.bench.weather;

import io.cairn.bench.process.Programs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/** Runs the whole trial on gVisor's kernel, which lacks some features of Linux. */
final class GVisor implements Fault {
    /** Without the overlay, data and logs are files of the host, as on a container's volume. */
    @Override
    public void wrap(final ProcessBuilder trial, final Path directory) throws IOException {
        // The sandbox runs as another user.
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        trial.command().addAll(0,
            List.of("runsc", "--root", directory.resolve("runsc").toString(), "--network=none", "--ignore-cgroups", "do", "--force-overlay=false"));
        trial.environment().put("TMPDIR", directory.resolve(Setup.TEMPORARY).toString());
    }

    @Override
    public void prepare(final Setup setup) {
        setup.lengthenElectionTimeout();
    }

    @Override
    public boolean hasTakenEffect(final Setup setup) throws IOException {
        return Programs.require("dmesg").contains("Starting gVisor");
    }
}
