package io.cairn.bench.peers.service;

import io.cairn.engine.net.tls.CertificateAuthority;
import org.agrona.IoUtil;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.List;

/** The PEM files for mutual TLS on the loopback, which both Cairn and etcd accept. */
record Certificates(Path directory) {
    static final String AUTHORITY = "ca";
    static final String MEMBER = "member";
    static final String CLIENT = "write";

    static Certificates create(final Path directory) {
        IoUtil.ensureDirectoryExists(directory.toFile(), "certificates");
        final Certificates files = new Certificates(directory);
        final CertificateAuthority authority = new CertificateAuthority();
        files.write(files.certificate(AUTHORITY), authority.certificate());
        for (final String role : List.of(MEMBER, CLIENT)) {
            final CertificateAuthority.Issued issued =
                authority.issue("CN=" + role + ",OU=" + role, Instant.now().plus(CertificateAuthority.LONG_VALIDITY));
            files.write(files.certificate(role), issued.certificate());
            files.write(files.key(role), issued.key());
        }
        return files;
    }

    private void write(final Path file, final String text) {
        try {
            // Only its owner can read a temporary file.
            Files.move(Files.writeString(Files.createTempFile(directory, null, null), text), file, StandardCopyOption.REPLACE_EXISTING);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    Path certificate(final String role) {
        return directory.resolve(role + ".pem");
    }

    Path key(final String role) {
        return directory.resolve(role + ".key");
    }
}
