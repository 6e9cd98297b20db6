package io.cairn.engine.net.auth;

import io.cairn.engine.raft.Membership;

import java.util.concurrent.atomic.AtomicReferenceArray;

/** The current session keys for each member. The handshake thread publishes immutable values, and the threads that sign and verify read them. */
final class MacKeys {
    /**
     * The keys that verify one member's messages. The previous key stays valid because streams can overtake each other during a key change.
     *
     * @param current the newest key.
     * @param previous the key before it, or null if there was none.
     */
    record Heard(MacKey current, MacKey previous) {
        /** Returns the key with this session id, or null if neither key has it. */
        MacKey numbered(final long number) {
            if (number == current.number()) {
                return current;
            }
            return previous != null && number == previous.number() ? previous : null;
        }

        boolean has(final MacKey key) {
            return key != null && (key == current || key == previous);
        }
    }

    private final AtomicReferenceArray<MacKey> own = new AtomicReferenceArray<>(Membership.MEMBERS_MAX);
    private final AtomicReferenceArray<Heard> heard = new AtomicReferenceArray<>(Membership.MEMBERS_MAX);

    /** Returns the key that signs messages to the member, or null if none has been agreed. */
    MacKey own(final int member) {
        return own.get(member);
    }

    void own(final int member, final MacKey key) {
        own.set(member, key);
    }

    /** Returns the keys that verify messages from the member, or null if it has not started a session. */
    Heard heard(final int member) {
        return heard.get(member);
    }

    void hear(final int member, final MacKey key) {
        final Heard before = heard.get(member);
        heard.set(member, new Heard(key, before == null ? null : before.current()));
    }
}
