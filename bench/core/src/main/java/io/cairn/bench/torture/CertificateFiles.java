package io.cairn.bench.torture;

import io.cairn.engine.CairnClientContext;
import io.cairn.engine.net.tls.CertificateAuthority;
import io.cairn.engine.net.tls.TlsRole;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The PEM files of a torture run: one bundle of CAs, and a file with certificate and key for each member and for each role of clients. Owned by the
 * thread that controls the run; any thread may call {@link #apply}.
 */
final class CertificateFiles {
    private final Path directory;
    private final Path bundle;
    private final Map<String, TlsRole> roleByName = new LinkedHashMap<>();
    private CertificateAuthority issuer = new CertificateAuthority();

    /** Creates the bundle and the clients' certificates in an existing directory. */
    CertificateFiles(final Path directory) {
        this.directory = directory;
        bundle = directory.resolve("ca.pem");
        removeOldAuthority();
        List.of(TlsRole.READ, TlsRole.WRITE, TlsRole.ADMIN).forEach(role -> roleByName.put(role.organizationalUnit(), role));
        renewAll();
    }

    /** Issues a certificate to a new member, and returns its options for {@code cairn node}. */
    List<String> addMember(final int member) {
        roleByName.put(nameOf(member), TlsRole.MEMBER);
        renew(member, Instant.now().plus(CertificateAuthority.LONG_VALIDITY));
        return arguments(nameOf(member));
    }

    List<String> operatorArguments() {
        return arguments(TlsRole.ADMIN.organizationalUnit());
    }

    private List<String> arguments(final String name) {
        return List.of("--cacert=" + bundle, "--cert=" + fileOf(name), "--key=" + fileOf(name));
    }

    CairnClientContext apply(final CairnClientContext context, final TlsRole role) {
        return context.tls(bundle, fileOf(role.organizationalUnit()), fileOf(role.organizationalUnit()));
    }

    void renew(final int member, final Instant expiry) {
        issue(nameOf(member), expiry);
    }

    void renewAll() {
        roleByName.keySet().forEach(name -> issue(name, Instant.now().plus(CertificateAuthority.LONG_VALIDITY)));
    }

    /** Appends a new CA to the bundle. It issues all further certificates. */
    void addNewAuthority() {
        final String old = issuer.certificate();
        issuer = new CertificateAuthority();
        replace(bundle, old + issuer.certificate());
    }

    void removeOldAuthority() {
        replace(bundle, issuer.certificate());
    }

    private void issue(final String name, final Instant expiry) {
        final CertificateAuthority.Issued issued = issuer.issue("CN=" + name + ",OU=" + roleByName.get(name).organizationalUnit(), expiry);
        replace(fileOf(name), issued.certificate() + issued.key());
    }

    private static String nameOf(final int member) {
        return "member-" + member;
    }

    private Path fileOf(final String name) {
        return directory.resolve(name + ".pem");
    }

    private static void replace(final Path file, final String text) {
        try {
            Files.move(Files.writeString(file.resolveSibling(file.getFileName() + ".new"), text), file, StandardCopyOption.ATOMIC_MOVE);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }
}
