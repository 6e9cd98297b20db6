package io.cairn.engine.net.tls;

import io.cairn.engine.client.EngineException;

import java.util.List;

/**
 * Holds the current credentials and reloads them. It compares file contents and not timestamps, because Kubernetes and other tools replace the files
 * through symbolic links. Any thread may call {@link #current}, but only one may call {@link #reload}.
 */
final class CredentialSource {
    private final TlsSettings settings;
    private List<PemFile> loaded;
    private volatile Credentials current;

    /** @throws EngineException if the files cannot be used. */
    CredentialSource(final TlsSettings settings) {
        this.settings = settings;
        loaded = settings.context() == null ? read() : null;
        current = loaded == null ? new Credentials(settings.context()) : parse(loaded);
    }

    Credentials current() {
        return current;
    }

    /**
     * Rereads the files, and returns true if they have changed and are now in use.
     *
     * @throws EngineException if they cannot be used, or would replace a certificate that peers accept with one that they refuse.
     */
    boolean reload(final boolean isMember, final long nowMs) {
        final List<PemFile> files = loaded == null ? null : read();
        if (files == null || files.equals(loaded)) {
            return false;
        }
        final Credentials next = parse(files);
        final String problem = next.ownProblem(isMember, nowMs);
        if (problem != null && current.ownProblem(isMember, nowMs) == null) {
            throw new EngineException(problem);
        }
        loaded = files;
        current = next;
        return true;
    }

    private List<PemFile> read() {
        return List.of(
            PemFile.read("CA", settings.caFile()), PemFile.read("certificate", settings.certificateFile()), PemFile.read("key", settings.keyFile()));
    }

    private static Credentials parse(final List<PemFile> files) {
        return new Credentials(files.get(0), files.get(1), files.get(2));
    }
}
