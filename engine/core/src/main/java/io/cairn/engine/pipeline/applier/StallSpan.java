package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.link.WriteLimit;
import io.cairn.telemetry.Operation;
import io.cairn.telemetry.Span;

/** Emits a JFR event for each pause that the {@link WriteThrottle} imposes. Owner: the Applier. */
final class StallSpan {
    private final Span span = new Span(Operation.WRITE_STALL);
    private final WriteLimit limit;

    StallSpan(final WriteLimit limit) {
        this.limit = limit;
    }

    /** @return {@code mayApply}, the throttle's decision. */
    boolean observe(final boolean mayApply) {
        if (!mayApply) {
            span.beginUnlessOpen();
        } else if (span.end()) {
            span.commit(limit.stallReason.text());
        }
        return mayApply;
    }
}
