package io.cairn.engine.net.tls;

import io.cairn.engine.client.EngineException;

import java.util.List;

/**
 * Holds the current credentials and reloads them. It compares file contents and not timestamps, because Kubernetes and other tools replace the files
 * through symbolic links. Any thread may call {@link #current}, but only one may call the other methods.
 */
final class CredentialSource {
    private final TlsSettings settings;
    private final boolean isMember;
    private final String host;

    /** What the files held when they were last read. */
    private OwnCertificate lastRead;

    /** The CAs of {@link #lastRead} with the certificate that was in use before it, or null until it is needed. */
    private OwnCertificate fallback;
    private volatile OwnCertificate current;

    /**
     * @param host the host for which a member's certificate must be valid, or null if there is none.
     * @throws EngineException if the files cannot be used.
     */
    CredentialSource(final TlsSettings settings, final boolean isMember, final String host) {
        this.settings = settings;
        this.isMember = isMember;
        this.host = host;
        current = settings.context() == null ? parse(read()) : new OwnCertificate(new Credentials(settings.context()), isMember, host);
        lastRead = current;
    }

    Credentials current() {
        return current.credentials();
    }

    /**
     * Rereads the files, and returns true if other credentials are now in use. A certificate that peers will refuse does not replace one that they
     * accept. A change of the CAs takes effect regardless, so that a bad certificate cannot keep a CA trusted.
     *
     * @throws EngineException if the files cannot be used.
     */
    boolean reload(final long nowMs) {
        if (settings.context() != null) {
            return false;
        }
        final List<PemFile> files = read();
        if (!files.equals(lastRead.credentials().files())) {
            lastRead = currentOrParse(files);
            fallback = null;
        }
        final OwnCertificate before = current;
        if (lastRead != current && lastRead.problem(nowMs) != null) {
            final List<PemFile> used = current().files();
            fallback = fallback != null ? fallback : currentOrParse(List.of(files.get(0), used.get(1), used.get(2)));
            current = fallback.problem(nowMs) == null ? fallback : lastRead;
        } else {
            current = lastRead;
        }
        return current != before;
    }

    /** Returns what an operator must repair in the files that were last read, or null if no problem is known. */
    String problem(final long nowMs) {
        if (lastRead != current) {
            return "the previous certificate stays in use, because " + lastRead.problem(nowMs);
        }
        // A client learns of a refusal from its calls.
        return isMember ? current.problem(nowMs) : null;
    }

    private List<PemFile> read() {
        return List.of(
            PemFile.read("CA", settings.caFile()), PemFile.read("certificate", settings.certificateFile()), PemFile.read("key", settings.keyFile()));
    }

    private OwnCertificate currentOrParse(final List<PemFile> files) {
        return files.equals(current().files()) ? current : parse(files);
    }

    private OwnCertificate parse(final List<PemFile> files) {
        return new OwnCertificate(new Credentials(files.get(0), files.get(1), files.get(2)), isMember, host);
    }
}
