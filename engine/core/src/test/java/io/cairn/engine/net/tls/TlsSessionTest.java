package io.cairn.engine.net.tls;

import io.cairn.engine.client.EngineException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class TlsSessionTest {
    private static final TestCa CA = new TestCa("ca");
    private static final TestCa OTHER_CA = new TestCa("other");
    private static final String WRITER = "CN=app,OU=write";
    private static final String MEMBER = "CN=m,OU=member";
    private static final Duration DAY = Duration.ofDays(1);

    @TempDir
    private Path dir;

    private SessionPair pair(final TestCa.Identity client, final TestCa.Identity server, final boolean isBetweenMembers) {
        return new SessionPair(client.save(dir, "client", CA), server.save(dir, "server", CA), isBetweenMembers);
    }

    private SessionPair open() {
        return pair(CA.issue(WRITER), CA.member(), false).open();
    }

    @Test
    void shouldDeliverEveryMessageOnceAndInOrderUnderBackPressureAndDeclines() {
        final Random random = new Random(1);
        final List<byte[]> sent = new ArrayList<>();
        try (SessionPair pair = open()) {
            for (final int length : new int[] {0, 1, 16_379, 16_380, 16_381, SessionPair.MESSAGE_BYTES_MAX, 0, 7, 400, 70_000, 3, 32_764, 9}) {
                final byte[] message = new byte[length];
                random.nextBytes(message);
                sent.add(message);
                do {
                    pair.client.framesMax = random.nextInt(8);
                    pair.server.declines = random.nextBoolean();
                    pair.doWork();
                } while (!pair.client.send(message));
            }
            pair.client.framesMax = Integer.MAX_VALUE;
            pair.server.declines = false;
            pair.await(() -> pair.server.received.size() == sent.size());
            assertArrayEquals(sent.toArray(), pair.server.received.toArray());
            assertTrue(pair.server.send(sent.get(9)));
            pair.await(() -> !pair.client.received.isEmpty());
            assertArrayEquals(sent.get(9), pair.client.received.get(0));
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 600000", "20, 30000"})
    void shouldEncryptLittleInEachDutyCycle(final int count, final int length) {
        try (SessionPair pair = open()) {
            int sent = 0;
            for (int cycle = 0; pair.server.received.size() < count; cycle++) {
                assertTrue(cycle < 20, "each cycle makes progress");
                pair.client.session.flush(pair.client);
                while (sent < count && pair.client.send(new byte[length])) {
                    sent++;
                }
                assertTrue(pair.client.wire.stream().mapToInt(frame -> frame.length).sum() < 128 << 10);
                assertTrue(cycle > 0 || count > 1 || !pair.client.session.isFlushed(), "the rest of the long message is still to be sent");
                pair.doWork();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"lost, INTERRUPTED", "repeated, INTERRUPTED", "modified, PROTOCOL", "long, PROTOCOL"})
    @Tag("full")
    void shouldDeliverNothingAfterABadFrame(final String fault, final TlsCause cause) {
        try (SessionPair pair = open()) {
            assertTrue(pair.client.send(new byte["long".equals(fault) ? SessionPair.MESSAGE_BYTES_MAX + 1 : 600]));
            switch (fault) {
                case "lost" -> pair.client.wire.removeFirst();
                case "repeated" -> pair.client.wire.addFirst(pair.client.wire.getFirst());
                case "modified" -> pair.client.wire.getFirst()[100] ^= 1;
                default -> assertEquals("long", fault);
            }
            while (!pair.client.send(new byte[10])) {
                assertTrue(pair.client.session.flush(pair.client) > 0);
            }
            pair.awaitFailure();
            assertEquals(List.of(), pair.server.received);
            assertEquals(cause, pair.client.session.failure().cause());
            assertFalse(pair.client.send(new byte[10]));
        }
    }

    private void assertRefused(final SessionPair pair, final boolean isByServer, final TlsCause cause, final String detail) {
        try (pair) {
            final TlsFailure own = (isByServer ? pair.awaitFailure().server : pair.awaitFailure().client).session.failure();
            final TlsFailure told = (isByServer ? pair.client : pair.server).session.failure();
            assertEquals(List.of(cause, false, cause, true), List.of(own.cause(), own.isFromPeer(), told.cause(), told.isFromPeer()), own.text());
            assertTrue(own.text().contains(detail), own.text());
            assertTrue(told.text().contains("refused the certificate"), told.text());
        }
    }

    private static TestCa.Identity dated(final String subject, final Duration from, final Duration until) {
        return CA.issue(subject, TestCa.newKeys("EC"), from, until, TestCa.names("127.0.0.1"));
    }

    @Test
    @Tag("full")
    void shouldNameTheCauseOnBothSidesWhenAClientIsRefused() {
        assertRefused(pair(OTHER_CA.issue(WRITER), CA.member(), false), true, TlsCause.UNTRUSTED, "issued by 'CN=other'");
        assertRefused(pair(new TestCa("ca").issue(WRITER), CA.member(), false), true, TlsCause.UNTRUSTED, "'CN=app,OU=write'");
        assertRefused(pair(dated(WRITER, DAY.negated(), Duration.ofHours(-1)), CA.member(), false), true, TlsCause.EXPIRED, "has expired");
        assertRefused(pair(dated(WRITER, DAY, DAY.plus(DAY)), CA.member(), false), true, TlsCause.NOT_YET_VALID, "check the clocks");
        assertRefused(pair(CA.issue("CN=admin,OU=Admin,O=admin"), CA.member(), false), true, TlsCause.NO_ROLE, "OU=read");
        assertRefused(pair(CA.member(), CA.member(), false), true, TlsCause.NO_ROLE, "no client role");
        assertRefused(pair(CA.issue(WRITER, TestCa.SERVER_ONLY), CA.member(), false), true, TlsCause.KEY_USAGE, "clientAuth");
    }

    @Test
    void shouldNameTheCauseOnBothSidesWhenAMemberIsRefused() {
        final TestCa.Identity admin = CA.issue("CN=a,OU=admin", TestCa.names("127.0.0.1"));
        final TestCa.Identity elsewhere = CA.issue(MEMBER, TestCa.names("127.0.0.9", "elsewhere"));
        assertRefused(pair(admin, OTHER_CA.member(), false), false, TlsCause.UNTRUSTED, "of member 1");
        assertRefused(pair(admin, elsewhere, false), false, TlsCause.WRONG_NAME, "(127.0.0.1)");
        assertRefused(pair(admin, admin, false), false, TlsCause.NOT_MEMBER, "OU=member");
        assertRefused(pair(elsewhere, CA.member(), true), true, TlsCause.WRONG_NAME, "(127.0.0.1)");
        assertRefused(pair(admin, CA.member(), true), true, TlsCause.NOT_MEMBER, "of member 0");
        assertRefused(pair(CA.member(), dated(MEMBER, DAY.negated(), Duration.ofHours(-1)), true), false, TlsCause.EXPIRED, "has expired");
    }

    @Test
    void shouldFollowIntermediateCasAndRefuseAnExpiredRoot() {
        try (SessionPair pair = pair(new TestCa("intermediate", CA, DAY).issue("CN=a,OU=admin+OU=team"), CA.member(), false).open()) {
            assertTrue(pair.server.session.hasRole(TlsRole.ADMIN) && pair.server.session.hasRole(TlsRole.READ));
            assertFalse(pair.server.session.hasRole(TlsRole.MEMBER));
            assertEquals(23, TimeUnit.NANOSECONDS.toHours(pair.client.service.timeToExpiryNs()));
        }
        final TestCa expired = new TestCa("expired", null, Duration.ofHours(-1));
        assertRefused(
            new SessionPair(expired.issue(WRITER).save(dir, "client", CA), CA.member().save(dir, "server", CA, expired), false),
            true, TlsCause.EXPIRED, "its CA");
    }

    @Test
    @Tag("full")
    void shouldCloseASessionThatExpiresOrLosesItsCa() {
        final SessionPair expiring = open();
        expiring.server.skewMs = Duration.ofDays(11).toMillis();
        assertClosedRoutinely(expiring);

        final TestCa.Identity member = CA.member();
        final SessionPair pair = new SessionPair(OTHER_CA.issue(WRITER).save(dir, "client", CA), member.save(dir, "server", CA, OTHER_CA), false);
        pair.open();
        member.save(dir, "server", CA);
        assertClosedRoutinely(pair);
    }

    private static void assertClosedRoutinely(final SessionPair pair) {
        try (pair) {
            pair.awaitFailure();
            assertTrue(pair.server.session.failure().text().contains("has expired or lost its CA"), pair.server.session.failure().text());
            assertFalse(pair.server.session.failure().needsAttention() || pair.client.session.failure().needsAttention());
        }
    }

    @Test
    void shouldTellCasOfOneNameApart() {
        final TestCa expired = new TestCa("ca", null, Duration.ofHours(-1));
        assertRefused(
            new SessionPair(expired.issue(WRITER).save(dir, "client", CA), CA.member().save(dir, "server", expired, CA), false),
            true, TlsCause.EXPIRED, "its CA");

        final TestCa old = new TestCa("issuing", CA, Duration.ofHours(-1));
        final TestCa renewed = new TestCa("issuing", CA, DAY);
        final TlsSettings server = renewed.member().save(dir, "server", old, CA);
        try (SessionPair pair = new SessionPair(renewed.issue(WRITER).save(dir, "client", old, CA), server, false).open()) {
            assertEquals(23, TimeUnit.NANOSECONDS.toHours(pair.server.service.timeToExpiryNs()));
        }
    }

    @Test
    void shouldTakeTheExpiryFromThePathThatLastsLongest() {
        final TestCa first = new TestCa("ca", null, DAY);
        final long nowMs = System.currentTimeMillis();
        final Function<TestCa, Long> daysBeside = other -> {
            final Credentials own = new CredentialSource(first.member().save(dir, "server", first, other), true, null).current();
            return Math.round((own.ownExpiryMs(own.chain(), nowMs) - nowMs) / (double)DAY.toMillis());
        };

        assertEquals(1, daysBeside.apply(CA));
        assertEquals(5, daysBeside.apply(first.reissued(null, DAY.multipliedBy(5))));
    }

    @Test
    void shouldCheckHostNamesWithAnUnderscore() {
        final TlsSettings named = CA.issue(MEMBER, TestCa.names("App_db_1")).save(dir, "named", CA);
        final TlsSettings wildcard = CA.issue(MEMBER, TestCa.names("*.app.test")).save(dir, "wildcard", CA);
        new SessionPair(named, named, true, "app_db_1").open().close();
        new SessionPair(wildcard, wildcard, true, "db_1.app.test").open().close();
        assertRefused(new SessionPair(named, wildcard, true, "app_db_1"), false, TlsCause.WRONG_NAME, "(app_db_1)");
        assertRefused(new SessionPair(wildcard, named, true, "app_db_1"), true, TlsCause.WRONG_NAME, "(app_db_1)");
    }

    /** The JDK reads this property for each session. */
    @Test
    void shouldUseTheBufferSizesThatTheEngineAsksFor() {
        System.setProperty("jsse.SSLEngine.acceptLargeFragments", "true");
        try (SessionPair pair = open()) {
            assertTrue(pair.client.send(new byte[100_000]));
            pair.await(() -> !pair.server.received.isEmpty());
        } finally {
            System.clearProperty("jsse.SSLEngine.acceptLargeFragments");
        }
    }

    @Test
    void shouldKeepThePreviousFilesWhenAReloadFails() throws IOException {
        final TlsSettings files = CA.member().save(dir, "server", CA);
        final CredentialSource source = new CredentialSource(files, true, "127.0.0.1");
        final Credentials first = source.current();
        final long nowMs = System.currentTimeMillis();
        assertFalse(source.reload(nowMs));

        final TestCa.Identity next = CA.member();
        TestCa.write(files.certificateFile(), next.certificate());
        assertTrue(assertThrows(EngineException.class, () -> source.reload(nowMs)).getMessage().contains("does not match"));
        Files.delete(files.keyFile());
        assertTrue(assertThrows(EngineException.class, () -> source.reload(nowMs)).getMessage().contains("does not exist"));
        Map.of(
            "lacks the role member", CA.issue(WRITER),
            "has the wrong key usage", CA.issue(MEMBER, TestCa.names("127.0.0.1"), TestCa.SERVER_ONLY),
            "host name (127.0.0.1)", CA.issue(MEMBER, TestCa.names("127.0.0.9")),
            "not signed by a trusted CA", OTHER_CA.member(),
            "not valid yet", dated(MEMBER, DAY, DAY.plus(DAY))).forEach((cause, identity) -> {
                identity.save(dir, "server", CA);
                assertFalse(source.reload(nowMs));
                assertTrue(source.problem(nowMs).contains("stays in use") && source.problem(nowMs).contains(cause), source.problem(nowMs));
                assertTrue(new CredentialSource(files, true, "127.0.0.1").problem(nowMs).contains(cause), cause);
            });
        assertSame(first, source.current());

        next.save(dir, "server", CA);
        assertTrue(source.reload(nowMs));
        assertNotEquals(first.chain()[0], source.current().chain()[0]);
        assertNull(source.problem(nowMs));
    }

    @Test
    void shouldDropACaEvenIfTheNewCertificateIsBad() {
        final CredentialSource source = new CredentialSource(CA.member().save(dir, "server", CA, OTHER_CA), true, null);
        final X509Certificate[] own = source.current().chain();
        final X509Certificate[] other = new CredentialSource(OTHER_CA.member().save(dir, "other", CA), true, null).current().chain();
        final long nowMs = System.currentTimeMillis();
        CA.issue(MEMBER, TestCa.SERVER_ONLY).save(dir, "server", CA);

        assertTrue(source.reload(nowMs));
        assertFalse(source.reload(nowMs));
        assertArrayEquals(own, source.current().chain());
        assertThrows(CertificateRefusal.class, () -> source.current().validUntilMs(other, nowMs, nowMs));
    }

    private static TlsSettings contextOf(final TestCa.Identity identity) {
        return TlsSettings.of(identity.context("SunX509", CA));
    }

    @Test
    void shouldCheckNamesAndRolesWithTheApplicationsContext() {
        final TlsSettings writer = contextOf(CA.issue(WRITER));
        final TlsSettings member = contextOf(CA.member());
        try (SessionPair pair = new SessionPair(writer, member, false).open()) {
            assertTrue(pair.server.session.hasRole(TlsRole.WRITE));
            assertFalse(pair.server.session.hasRole(TlsRole.ADMIN));
            pair.await(() -> TimeUnit.NANOSECONDS.toDays(pair.server.service.timeToExpiryNs()) == 9);
        }
        assertRefused(new SessionPair(writer, contextOf(CA.issue(MEMBER, TestCa.names("x"))), false), false, TlsCause.WRONG_NAME, "127.0.0.1");
        assertRefused(new SessionPair(contextOf(OTHER_CA.issue(WRITER)), member, false), true, TlsCause.UNTRUSTED, "trusted CA");
        assertRefused(new SessionPair(member, member, false), true, TlsCause.NO_ROLE, "OU=read");
    }

    @Test
    void shouldLogRefusalsAtABoundedRate() {
        final List<String> lines = new ArrayList<>();
        final long[] nowNs = {0};
        final RefusalLog log = new RefusalLog(lines::add, () -> nowNs[0]);
        for (int i = 0; i < 100; i++) {
            log.refuse("peer " + i / 2);
        }
        assertEquals(20, lines.size());
        nowNs[0] = TimeUnit.MINUTES.toNanos(1);
        log.refuse("peer 0");
        assertEquals("peer 0 (61 earlier refusals were not logged)", lines.get(20));
        assertEquals(101, log.total());
    }
}
