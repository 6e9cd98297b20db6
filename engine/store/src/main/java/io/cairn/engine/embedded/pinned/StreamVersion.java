package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.embedded.call.CallDeadline;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.page.DamagedPageException;

/**
 * The version of a stream, whose failures are those of ordinary reads. A stream needs no closing, so abandoning it causes no warning.
 *
 * @param timeoutNs limits each query; 0 for none.
 */
public record StreamVersion(Version version, long timeoutNs) implements Version {
    @Override
    public long index() {
        return version.index();
    }

    @Override
    public StreamPosition position() {
        return version.position();
    }

    @Override
    public ReadView view() {
        return version.view();
    }

    @Override
    public Answer query(final byte[] query) {
        try {
            return CallDeadline.within(timeoutNs, () -> version.query(query));
        } catch (final DamagedPageException damaged) {
            throw new KeyValueException(ReplyStatus.DAMAGED, damaged.getMessage());
        } catch (final EngineException ex) {
            throw PinnedReads.asReadFailure(ex);
        }
    }

    @Override
    public void close() {
        version.close();
    }
}
