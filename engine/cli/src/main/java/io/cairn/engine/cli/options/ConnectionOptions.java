package io.cairn.engine.cli.options;

import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.net.driver.Datagrams;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

import java.nio.file.Path;

/** The options {@code --secret-file} and {@code --mtu} and the TLS options, shared by all commands that connect to a cluster. */
public final class ConnectionOptions {
    private static final int LENGTH_MAX = 65_504;

    @Option(names = "--secret-file", scope = ScopeType.INHERIT, paramLabel = "FILE", description = "File with the cluster's secret.")
    private Path secretFile;

    @Mixin
    private TlsOptions tls;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    @Option(names = "--mtu", scope = ScopeType.INHERIT, paramLabel = "BYTES", converter = Mtu.class,
        description = "Longest UDP payload to and from the members, a multiple of 32 (default: 1216, or 8192 on the loopback).")
    private int mtuLength = Datagrams.BY_NETWORK;

    /** Parses and validates the value of {@code --mtu}. */
    public static final class Mtu implements ITypeConverter<Integer> {
        @Override
        public Integer convert(final String value) {
            final int length = value.matches("\\d{1,9}") ? Integer.parseInt(value) : -1;
            if (length < Datagrams.LENGTH_MIN || length > LENGTH_MAX) {
                throw new TypeConversionException("'" + value + "' is not a number of bytes from " + Datagrams.LENGTH_MIN + " to " + LENGTH_MAX);
            }
            if (length % Datagrams.LENGTH_UNIT != 0) {
                throw new TypeConversionException(
                    length + " is not a multiple of " + Datagrams.LENGTH_UNIT + ": use " + (length - length % Datagrams.LENGTH_UNIT));
            }
            return length;
        }
    }

    /** Returns the maximum UDP payload in bytes, or {@link Datagrams#BY_NETWORK} if {@code --mtu} was not given. */
    public int mtuLength() {
        return mtuLength;
    }

    /**
     * Builds a client context from these options.
     *
     * @param members a comma-separated list of HOST:PORT.
     */
    public CairnClientContext context(final String members) {
        tls.check(spec.commandLine());
        final CairnClientContext context = tls.apply(new CairnClientContext().cluster(members).mtu(mtuLength));
        return secretFile == null ? context : context.authenticator(SharedSecret.ofFile(secretFile));
    }

    /** Throws a usage error if any of these options was given. Called when the command line names no cluster. */
    public void rejectIfGiven(final CommandLine command) {
        final String given = secretFile != null ? "--secret-file" : mtuLength != Datagrams.BY_NETWORK ? "--mtu" : tls.firstGivenOption();
        if (given != null) {
            throw new ParameterException(command, given + " is for a cluster: name it with --cluster");
        }
    }
}
