package io.cairn.engine.cluster.membership;

import io.cairn.engine.net.peer.Hello;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ListCurrencyTest {
    private static final long MEMBERS = 0b111;
    private static final int LEADER = 1;

    private final ListCurrency currency = new ListCurrency();

    /** This member's log ends in term 5, and its configuration is entry 10. */
    private boolean isCurrentAfter(final int from, final long logTerm, final long configurationIndex) {
        final Hello hello = new Hello();
        hello.from = from;
        hello.logTerm = logTerm;
        hello.configurationIndex = configurationIndex;
        currency.onHello(hello, from == LEADER, 5, 10);
        return currency.isCurrent(MEMBERS);
    }

    @Test
    void shouldBecomeCurrentOnlyWithTheLeadersConfiguration() {
        assertFalse(isCurrentAfter(2, 5, 10));
        assertFalse(isCurrentAfter(LEADER, 5, 11));
        assertTrue(isCurrentAfter(LEADER, 5, 10));
    }

    @Test
    void shouldDoubtItsListOnlyIfAListedPeerHasANewerOne() {
        currency.confirm();
        assertTrue(isCurrentAfter(2, 6, 10), "an election");
        assertTrue(isCurrentAfter(2, 4, 12), "a change that was never committed");
        assertTrue(isCurrentAfter(7, 6, 20), "a peer that is not listed");
        assertFalse(isCurrentAfter(2, 6, 20));
        assertTrue(isCurrentAfter(LEADER, 5, 10));
    }
}
