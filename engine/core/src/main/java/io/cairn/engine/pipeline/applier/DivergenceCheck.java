package io.cairn.engine.pipeline.applier;

import io.cairn.engine.divergence.EffectHash;
import io.cairn.engine.divergence.OwnHashes;
import io.cairn.engine.divergence.RangeHash;
import io.cairn.engine.node.storage.DivergedMarker;
import io.cairn.engine.node.storage.NodeSettings;
import io.cairn.engine.node.storage.NodeState;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.Reply;
import io.cairn.wal.LogCursor;
import io.cairn.wal.layout.RecordDescriptor;

/**
 * The Applier's part of the {@linkplain io.cairn.engine.divergence check for divergence}: hashes the effects of each entry, and stops the member if
 * the log says that a majority had others. It does nothing on a single node or for the key-value machine. Owner: the Applier.
 */
final class DivergenceCheck {
    private final boolean isCustomMember;
    private final OwnHashes hashes;
    private final EffectHash effects;
    private final DivergedMarker marker;
    private final RangeHash majority = new RangeHash();
    private boolean isActive;

    DivergenceCheck(final NodeSettings settings, final OwnHashes hashes) {
        this.hashes = hashes;
        isCustomMember = settings.member() && !settings.isKeyValue();
        effects = new EffectHash(hashes);
        marker = new DivergedMarker(settings.storageIo(), settings.dataDirectory());
    }

    /** Entries are applied to this state from now on. */
    void use(final NodeState state) {
        // Under any name, the key-value machine buffers puts, and writes them to its tables at times that differ between members.
        isActive = isCustomMember && !(state.machine() instanceof KeyValueStateMachine);
        if (isActive) {
            state.tables().listen(effects);
            effects.restart(state.index());
        }
    }

    /**
     * Zeroes the last reply before its buffer is used again. A machine may leave gaps in a reply, such as padding, and these must not show what
     * this member answered before.
     */
    void erase(final Reply reply) {
        if (isActive && reply.length() > 0) {
            reply.buffer().setMemory(reply.offset(), reply.length(), (byte)0);
        }
    }

    /** Whether a reply fits, or how much of it, depends on {@code reply.ring.size}, which may differ between members. */
    private static boolean mayBeShortened(final Reply reply) {
        return reply.length() > reply.capacity() / 2 || reply.status() == ApplyStatus.RESULT_TOO_LONG || reply.status() == ApplyStatus.REPLY_TOO_LONG;
    }

    void beforeEntry(final long index) {
        if (isActive) {
            effects.beginEntry(index);
        }
    }

    /** @throws io.cairn.engine.client.EngineException if this member has diverged. */
    void afterEntry(final LogCursor entry, final Reply reply) {
        if (!isActive) {
            return;
        }
        final int type = entry.type();
        effects.endEntry(type == RecordDescriptor.COMMAND ? reply : null);
        if (mayBeShortened(reply)) {
            effects.restart(entry.index());
        } else if (type == RecordDescriptor.TICK && (entry.flags() & EntryDescriptor.FLAG_MARK) != 0) {
            effects.mark(entry.index(), entry.term());
        } else if (type == RecordDescriptor.TICK && (entry.flags() & EntryDescriptor.FLAG_MAJORITY) != 0 &&
            entry.payloadLength() == RangeHash.LENGTH) {
            majority.decode(entry.buffer(), entry.payloadOffset());
            final String range = hashes.compare(majority);
            if (range != null) {
                throw marker.create(range);
            }
        }
    }
}
