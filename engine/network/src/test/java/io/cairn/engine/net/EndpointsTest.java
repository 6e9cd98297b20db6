package io.cairn.engine.net;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class EndpointsTest {
    @ParameterizedTest
    @CsvSource({
        "node:9000, node, 9000, false", "10.0.0.1:9000, 10.0.0.1, 9000, true", "[::1]:9000, [::1], 9000, true",
        "[fe80::1%eth0]:9000, [fe80::1%eth0], 9000, true", "::1:9000, ::1, -1, false", "node, '', -1, false", "node:, node, -1, false",
        "node:70000, node, -1, false", ":9000, '', -1, false"})
    void shouldTellHostAndPort(final String endpoint, final String host, final int port, final boolean isAddress) {
        assertEquals(host, Endpoints.host(endpoint));
        assertEquals(port, Endpoints.port(endpoint));
        assertEquals(isAddress, Endpoints.isAddress(host));
        if (port >= 0) {
            assertEquals(endpoint, Endpoints.of(host, port));
            assertEquals("", Endpoints.ipv6Hint(endpoint));
        }
    }

    @Test
    void shouldPutAnAddressOfIpv6IntoBrackets() {
        assertEquals("[0:0:0:0:0:0:0:1]:24000", Endpoints.of("0:0:0:0:0:0:0:1", 24_000));
        assertTrue(Endpoints.ipv6Hint("::1:24000").endsWith("[::1]:24000"));
        assertTrue(Endpoints.ipv6Hint("fe80::1%eth0:24000").endsWith("[fe80::1%eth0]:24000"));
        assertTrue(Endpoints.ipv6Hint("2001:db8::1").endsWith("[2001:db8::1]:PORT"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://node:24000", "a:24000;b:24000", "10.0.0.1:24000 10.0.0.2:24000", "node::24000", "0:node:24000", "[::1]:x", ""})
    void shouldNotMentionIpv6ForOtherMistakes(final String endpoint) {
        assertEquals("", Endpoints.ipv6Hint(endpoint));
    }

    @Test
    void shouldCallAPortTakenOnlyWhileItIs() throws IOException {
        final String endpoint;
        try (DatagramChannel holder = DatagramChannel.open().bind(new InetSocketAddress("127.0.0.1", 0))) {
            endpoint = Endpoints.of("127.0.0.1", holder.socket().getLocalPort());
            assertTrue(BindFailure.explain(endpoint).startsWith(endpoint + " is already taken"));
        }
        assertNull(BindFailure.explain(endpoint));
    }
}
