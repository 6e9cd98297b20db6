package io.cairn.engine.cli;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;

/** Validates key lengths before a command is sent, so that an invalid line cannot block a session. */
final class KvLimits {
    private KvLimits() {
    }

    static int checkKeyLength(final int lengthBytes) {
        if (lengthBytes == 0) {
            return ApplyStatus.KEY_EMPTY;
        }
        return lengthBytes > Limits.KEY_BYTES_MAX ? ApplyStatus.KEY_TOO_LONG : ApplyStatus.OK;
    }
}
