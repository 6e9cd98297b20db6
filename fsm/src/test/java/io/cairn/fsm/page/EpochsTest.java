package io.cairn.fsm.page;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

final class EpochsTest {
    private final Epochs epochs = new Epochs();
    private final Epochs.Epoch root = new Epochs.Epoch(null, null);

    @Test
    void shouldKeepAPinnedRootWhenAnEarlierReaderEndsItsReleaseLate() {
        epochs.pin(root);
        epochs.unpin(root, false);
        epochs.pin(root);
        epochs.watch(root);

        epochs.reportIfReleased(root);

        assertNull(epochs.takeReleased());
        epochs.unpin(root, false);
        assertSame(root, epochs.takeReleased());
    }

    @Test
    void shouldReportARootOnceWhenAFailedPinOutlastsTheLastReader() {
        epochs.pin(root);
        epochs.watch(root);
        epochs.pin(root);
        epochs.unpin(root, false);
        assertNull(epochs.takeReleased());

        epochs.unpin(root, false);
        assertSame(root, epochs.takeReleased());
        epochs.pin(root);
        epochs.unpin(root, false);
        assertNull(epochs.takeReleased());
    }
}
