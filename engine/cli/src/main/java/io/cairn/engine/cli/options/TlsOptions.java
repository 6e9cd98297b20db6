package io.cairn.engine.cli.options;

import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ClusterContext;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;

import java.nio.file.Path;
import java.util.List;

/** The options {@code --cacert}, {@code --cert} and {@code --key}, shared by all commands that use the network. */
public final class TlsOptions {
    @Option(names = "--cacert", scope = ScopeType.INHERIT, paramLabel = "FILE", description = "PEM file with the trusted CAs, for TLS.")
    public Path caFile;

    @Option(names = "--cert", scope = ScopeType.INHERIT, paramLabel = "FILE", description = "PEM file with the own certificate; its OU is the role.")
    public Path certificateFile;

    @Option(names = "--key", scope = ScopeType.INHERIT, paramLabel = "FILE", description = "PEM file with the private key of that certificate.")
    public Path keyFile;

    /** Returns the name of the first of these options that was given, or null if none was. */
    public String firstGivenOption() {
        return caFile != null ? "--cacert" : certificateFile != null ? "--cert" : keyFile != null ? "--key" : null;
    }

    /**
     * Checks that either all three options or none were given.
     *
     * @throws ParameterException if only some were given.
     */
    public void check(final CommandLine command) {
        final String missing = caFile == null ? "--cacert" : certificateFile == null ? "--cert" : keyFile == null ? "--key" : null;
        if (missing != null && firstGivenOption() != null) {
            throw new ParameterException(command, missing + " is missing: mutual TLS needs --cacert, --cert and --key");
        }
    }

    /** Enables TLS on a client's context if the options were given, and returns the context. */
    public CairnClientContext apply(final CairnClientContext context) {
        return caFile == null ? context : context.tls(caFile, certificateFile, keyFile);
    }

    /** Enables TLS on a member's context if the options were given, and returns the context. */
    public ClusterContext apply(final ClusterContext context) {
        return caFile == null ? context : context.tls(caFile, certificateFile, keyFile);
    }

    /** Returns these options as command-line arguments for a child process. */
    public List<String> arguments() {
        return caFile == null ? List.of() : List.of("--cacert=" + caFile, "--cert=" + certificateFile, "--key=" + keyFile);
    }
}
