package io.cairn.engine.rpc.client;

import io.cairn.engine.net.Endpoints;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * Chooses the address at which to try a member that is listed by name: the one from DNS, or the one that another member has reported. DNS may be a
 * minute out of date, and a reported address may not work from behind NAT. So the client starts with DNS, keeps the source that works, and tries the
 * other after each failure. Owned by the client's network thread.
 */
final class MemberAddresses {
    /** @param isReported true if only a member vouches for the address, which may then lead to a stranger in the client's network. */
    record Choice(String address, boolean isReported) {
    }

    private static final class Name {
        private String reported;
        private String lastChosen;
        private boolean prefersReported;
    }

    private final UnaryOperator<String> resolver;
    private final Map<String, Name> names = new HashMap<>();

    /** @param resolver turns HOST:PORT into ADDRESS:PORT or null without blocking, and refreshes its answer in the background. */
    MemberAddresses(final UnaryOperator<String> resolver) {
        this.resolver = resolver;
    }

    /** Returns where to try the member now, or null while its name is unresolved. */
    Choice choose(final String target) {
        final String resolved = resolver.apply(target);
        final Name name = names.get(target);
        final String address = name != null && name.prefersReported ? name.reported : resolved;
        if (name != null) {
            name.lastChosen = address;
        }
        return address == null ? null : new Choice(address, !address.equals(resolved));
    }

    void onReported(final String target, final String address) {
        if (Endpoints.port(address) < 1 || !Endpoints.isAddress(Endpoints.host(address))) {
            return;
        }
        final Name name = names.computeIfAbsent(target, any -> new Name());
        final boolean hasLeftChosenAddress = name.reported != null && name.reported.equals(name.lastChosen) && !address.equals(name.reported);
        name.prefersReported |= hasLeftChosenAddress;
        name.reported = address;
    }

    /** Records that the member was not found at the address, which is null if its name could not be resolved. */
    void onFailed(final String target, final Choice tried) {
        final Name name = names.get(target);
        if (name != null) {
            name.prefersReported = tried == null || !tried.address().equals(name.reported);
        }
    }

    /** Forgets the members that are no longer among the targets. */
    void retain(final List<String> targets) {
        names.keySet().retainAll(targets);
    }
}
