package io.cairn.engine.cli;

import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ClusterContext;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;

import java.nio.file.Path;
import java.util.List;

/** {@code --cacert}, {@code --cert} and {@code --key}, for every command that uses the network. */
public final class TlsOptions {
    @Option(names = "--cacert", scope = ScopeType.INHERIT, paramLabel = "FILE", description = "PEM file with the trusted CAs, for TLS.")
    Path caFile;

    @Option(names = "--cert", scope = ScopeType.INHERIT, paramLabel = "FILE", description = "PEM file with the own certificate; its OU is the role.")
    Path certificateFile;

    @Option(names = "--key", scope = ScopeType.INHERIT, paramLabel = "FILE", description = "PEM file with the private key of that certificate.")
    Path keyFile;

    /** No option is given yet. */
    public TlsOptions() {
    }

    /** @return the first of these options that the command line has, or null. */
    public String firstGiven() {
        return caFile != null ? "--cacert" : certificateFile != null ? "--cert" : keyFile != null ? "--key" : null;
    }

    /** @throws ParameterException if only some of the three are given. */
    public void check(final CommandLine command) {
        final String missing = caFile == null ? "--cacert" : certificateFile == null ? "--cert" : keyFile == null ? "--key" : null;
        if (missing != null && firstGiven() != null) {
            throw new ParameterException(command, missing + " is missing: mutual TLS needs --cacert, --cert and --key");
        }
    }

    /** @return the context, with TLS if the options are given. */
    public CairnClientContext apply(final CairnClientContext context) {
        return caFile == null ? context : context.tls(caFile, certificateFile, keyFile);
    }

    /** @return the context, with TLS if the options are given. */
    public ClusterContext apply(final ClusterContext context) {
        return caFile == null ? context : context.tls(caFile, certificateFile, keyFile);
    }

    /** @return the options as arguments for another process. */
    public List<String> arguments() {
        return caFile == null ? List.of() : List.of("--cacert=" + caFile, "--cert=" + certificateFile, "--key=" + keyFile);
    }
}
