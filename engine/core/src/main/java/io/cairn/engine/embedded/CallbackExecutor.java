package io.cairn.engine.embedded;

import io.cairn.engine.embedded.call.CallbackThreads;

/**
 * The released name of {@link CallbackThreads}. Internal.
 *
 * @hidden
 */
public final class CallbackExecutor extends CallbackThreads {
}
