package io.cairn.engine.net.auth;

import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Random;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/**
 * What the JDK's own HMAC says is the measure.
 */
final class KeyedHashTest {
    private static final int BLOCK = 64;

    @Test
    void shouldEqualTheMacOfTheJdk() throws GeneralSecurityException {
        final Random random = new Random(3);
        final KeyedHash hash = new KeyedHash();
        for (int i = 0; i < 400; i++) {
            final byte[] key = new byte[1 + random.nextInt(BLOCK)];
            final byte[] text = new byte[random.nextInt(i % 10 == 0 ? 20_000 : 300)];
            random.nextBytes(key);
            random.nextBytes(text);
            final Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(key, "HmacSHA256"));
            final int cut = random.nextInt(text.length + 1);
            hash.begin(new MacKey(1, key)).add(new UnsafeBuffer(text), 0, cut).add(Arrays.copyOfRange(text, cut, text.length)).end();
            assertArrayEquals(mac.doFinal(text), hash.bytes());
        }
    }

    @Test
    void shouldRefuseAKeyThatItWouldHaveToShorten() {
        assertThrows(IllegalArgumentException.class, () -> new MacKey(1, new byte[BLOCK + 1]));
    }
}
