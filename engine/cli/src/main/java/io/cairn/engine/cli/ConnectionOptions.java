package io.cairn.engine.cli;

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

/**
 * {@code --secret-file}, the TLS options and {@code --mtu}, for every command that talks to a cluster.
 */
final class ConnectionOptions {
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

    /** Reads the length of a datagram. */
    static final class Mtu implements ITypeConverter<Integer> {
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

    /** @return bytes, or {@link Datagrams#BY_NETWORK}. */
    int mtuLength() {
        return mtuLength;
    }

    /** @param members HOST:PORT, separated by commas. */
    CairnClientContext context(final String members) {
        tls.check(spec.commandLine());
        final CairnClientContext context = tls.apply(new CairnClientContext().cluster(members).mtu(mtuLength));
        return secretFile == null ? context : context.authenticator(SharedSecret.ofFile(secretFile));
    }

    /** Refuses these options where the command line names no cluster. */
    void refuseIfGiven(final CommandLine command) {
        final String given = secretFile != null ? "--secret-file" : mtuLength != Datagrams.BY_NETWORK ? "--mtu" : tls.firstGiven();
        if (given != null) {
            throw new ParameterException(command, given + " is for a cluster: name it with --cluster");
        }
    }
}
