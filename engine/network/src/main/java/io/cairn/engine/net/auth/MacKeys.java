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
    record ReceiveKeys(MacKey current, MacKey previous) {
        /** Returns the key with this session id, or null if neither key has it. */
        MacKey bySessionId(final long number) {
            if (number == current.sessionId()) {
                return current;
            }
            return previous != null && number == previous.sessionId() ? previous : null;
        }

        boolean contains(final MacKey key) {
            return key != null && (key == current || key == previous);
        }
    }

    private final AtomicReferenceArray<MacKey> sendKeys = new AtomicReferenceArray<>(Membership.MEMBERS_MAX);
    private final AtomicReferenceArray<ReceiveKeys> receiveKeys = new AtomicReferenceArray<>(Membership.MEMBERS_MAX);

    /** Returns the key that signs messages to the member, or null if none has been agreed. */
    MacKey sendKey(final int member) {
        return sendKeys.get(member);
    }

    void sendKey(final int member, final MacKey key) {
        sendKeys.set(member, key);
    }

    /** Returns the keys that verify messages from the member, or null if it has not started a session. */
    ReceiveKeys receiveKeys(final int member) {
        return receiveKeys.get(member);
    }

    void addReceiveKey(final int member, final MacKey key) {
        final ReceiveKeys before = receiveKeys.get(member);
        receiveKeys.set(member, new ReceiveKeys(key, before == null ? null : before.current()));
    }
}
