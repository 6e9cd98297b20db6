package io.cairn.bench.peers.service;

import io.cairn.bench.process.Programs;
import org.agrona.IoUtil;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The PEM files for mutual TLS on the loopback, which both Cairn and etcd accept. {@code openssl} creates them. */
record Certificates(Path directory) {
    static final String AUTHORITY = "ca";
    static final String MEMBER = "member";
    static final String CLIENT = "write";

    static Certificates create(final Path directory) {
        IoUtil.ensureDirectoryExists(directory.toFile(), "certificates");
        final Certificates files = new Certificates(directory);
        files.issue(AUTHORITY);
        for (final String role : List.of(MEMBER, CLIENT)) {
            files.issue(role, "-CA", files.certificate(AUTHORITY).toString(), "-CAkey", files.key(AUTHORITY).toString(),
                "-addext", "basicConstraints=critical,CA:FALSE", "-addext", "subjectAltName=IP:127.0.0.1,DNS:localhost");
        }
        return files;
    }

    private void issue(final String role, final String... options) {
        final List<String> command = new ArrayList<>(List.of("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
            "-nodes", "-days", "365", "-keyout", key(role).toString(), "-out", certificate(role).toString(), "-subj", "/OU=" + role + "/CN=" + role));
        command.addAll(List.of(options));
        try {
            Programs.require(command.toArray(String[]::new));
        } catch (final IOException ex) {
            throw new UncheckedIOException("cannot create certificates: " + ex.getMessage() + "; put openssl 3 or newer on the PATH", ex);
        }
    }

    Path certificate(final String role) {
        return directory.resolve(role + ".pem");
    }

    Path key(final String role) {
        return directory.resolve(role + ".key");
    }
}
