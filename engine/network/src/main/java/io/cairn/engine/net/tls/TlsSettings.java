package io.cairn.engine.net.tls;

import java.nio.file.Path;
import java.util.Objects;
import javax.net.ssl.SSLContext;

/**
 * Where a member or client gets its certificates: either from three PEM files or from the application's {@code SSLContext}. The unused components are
 * null.
 *
 * @param caFile the trusted CAs.
 * @param certificateFile the certificate, followed by any intermediate CAs.
 * @param keyFile the private key.
 */
public record TlsSettings(Path caFile, Path certificateFile, Path keyFile, SSLContext context) {
    /** Creates settings with PEM files, which are reloaded when they change. */
    public static TlsSettings ofFiles(final Path caFile, final Path certificateFile, final Path keyFile) {
        return new TlsSettings(
            Objects.requireNonNull(caFile, "caFile"),
            Objects.requireNonNull(certificateFile, "certificateFile"),
            Objects.requireNonNull(keyFile, "keyFile"),
            null);
    }

    /** Creates settings with a context whose key and trust managers the application controls. */
    public static TlsSettings of(final SSLContext context) {
        return new TlsSettings(null, null, null, Objects.requireNonNull(context, "context"));
    }

    /** Reads the files once, and throws an {@code EngineException} that names the cause if they cannot be used. */
    public void check() {
        new CredentialSource(this, false, null).current();
    }
}
