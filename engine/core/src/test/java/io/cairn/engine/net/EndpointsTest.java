package io.cairn.engine.net;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.junit.jupiter.api.Assertions.assertEquals;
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
    }
}
