package io.cairn.engine.pipeline.applier;

import io.cairn.engine.divergence.EffectHash;
import io.cairn.engine.divergence.OwnHashes;
import io.cairn.engine.divergence.RangeHash;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.storage.DivergedMarker;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeState;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.ChangeDetails;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.Reply;
import io.cairn.wal.LogCursor;
import io.cairn.wal.layout.RecordDescriptor;

/**
 * The Applier's part of the {@linkplain io.cairn.engine.divergence check for divergence}. It hashes the effects of each entry, and stops this member
 * if the log shows that a majority computed a different hash. It does nothing on a single node or for the key-value machine. Owner: the Applier.
 */
final class DivergenceCheck {
    private final boolean isCustomMember;
    private final OwnHashes hashes;
    private final EffectHash effects;
    private final DivergedMarker marker;
    private final RangeHash majorityHash = new RangeHash();
    /** True if the current state is checked. It changes only in {@link #useState}. */
    private boolean isActive;

    DivergenceCheck(final NodeSettings settings, final OwnHashes hashes) {
        this.hashes = hashes;
        isCustomMember = settings.member() && !settings.isKeyValue();
        effects = new EffectHash(hashes);
        marker = new DivergedMarker(settings.storageIo(), settings.dataDirectory());
    }

    /** Restarts the check on a new state. */
    void useState(final NodeState state) {
        // Exclude the key-value machine even if it is registered as a custom one: it flushes buffered puts at different times on each member.
        isActive = isCustomMember && !(state.machine() instanceof KeyValueStateMachine);
        if (isActive) {
            hashes.activate();
            state.tables().listen(effects);
            effects.restart(state.index());
        }
    }

    /**
     * Zeroes the previous reply before its buffer is reused. A state machine may leave gaps such as padding in a reply, and stale bytes there would
     * differ between members.
     */
    void eraseReply(final Reply reply) {
        if (isActive && reply.length() > 0) {
            reply.buffer().setMemory(reply.offset(), reply.length(), (byte)0);
        }
    }

    /** Returns true if the reply may have been cut short. That depends on {@code reply.ring.size}, which may differ between members. */
    private static boolean mayBeShortened(final Reply reply) {
        return reply.length() > reply.capacity() / 2 || reply.status() == ApplyStatus.RESULT_TOO_LONG || reply.status() == ApplyStatus.REPLY_TOO_LONG;
    }

    void beforeEntry(final long index) {
        if (isActive) {
            effects.beginEntry(index);
        }
    }

    /** @throws io.cairn.engine.client.EngineException if this member has diverged. */
    void afterEntry(final LogCursor entry, final Reply reply, final ChangeDetails details) {
        if (!isActive) {
            return;
        }
        final int type = entry.type();
        effects.addEvents(details);
        effects.endEntry(type == RecordDescriptor.COMMAND ? reply : null);
        if (mayBeShortened(reply)) {
            effects.restart(entry.index());
        } else if (type == RecordDescriptor.TICK && (entry.flags() & EntryDescriptor.FLAG_MARK) != 0) {
            effects.mark(entry.index(), entry.term());
        } else if (type == RecordDescriptor.TICK && (entry.flags() & EntryDescriptor.FLAG_MAJORITY) != 0 &&
            entry.payloadLength() == RangeHash.LENGTH) {
            majorityHash.decode(entry.buffer(), entry.payloadOffset());
            final String range = hashes.compare(majorityHash);
            if (range != null) {
                throw marker.create(range);
            }
        }
    }
}
