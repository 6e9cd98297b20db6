package io.cairn.engine.net.driver;

import io.aeron.ChannelUri;
import org.agrona.SystemUtil;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.net.InetAddress;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** What the driver takes, and what a message may hold, for every length of terms and datagrams that may be set. */
final class TransportChannelsTest {
    @ParameterizedTest
    @CsvSource({
        "65536, 1408, 8192, 65536, 65536",
        "16777216, 8192, 2097152, 65536, 16777216",
        "16777216, 8960, 2097152, 131072, 16777216",
        "65536, 65504, 65536, 524288, 524288",
        "134217728, 1408, 16777216, 65536, 134217728",
        "268435456, 1408, 16777216, 65536, 268435456",
        "1073741824, 65504, 16777216, 524288, 1073741824"})
    void shouldKeepToWhatAeronCarries(
        final int logTermLength, final int mtuLength, final int messageBytesMax, final int controlTerm, final int logTerm) {
        final TransportChannels channels =
            new TransportChannels(new HostAddresses(InetAddress::getAllByName, System::nanoTime), true, 1 << 16, logTermLength, mtuLength);
        assertEquals(messageBytesMax, channels.messageBytesMax());
        assertEquals(controlTerm, termOf(channels.controlChannel(0)));
        assertEquals(logTerm, termOf(channels.logChannel(0)));
        assertEquals(logTerm, termOf(channels.clientChannel(0)));
    }

    private static long termOf(final String channel) {
        return SystemUtil.parseSize("term-length", ChannelUri.parse(channel).get("term-length"));
    }
}
