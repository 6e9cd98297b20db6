package io.cairn.engine.net.tls;

import io.aeron.ExclusivePublication;
import io.aeron.Publication;
import org.agrona.DirectBuffer;

/** Offers TLS frames to an Aeron publication. Owned by the thread that uses the publication. */
public final class PublicationSink implements FrameSink {
    private ExclusivePublication publication;
    private long result;

    /** Points this sink at a publication, and returns the sink. */
    public PublicationSink wrap(final ExclusivePublication value) {
        publication = value;
        result = Publication.BACK_PRESSURED;
        return this;
    }

    /** Returns the result of the last offer since {@link #wrap}, or {@link Publication#BACK_PRESSURED} if there was none. */
    public long result() {
        return result;
    }

    @Override
    public int frameBytesMax() {
        return publication.maxPayloadLength();
    }

    @Override
    public boolean offer(final DirectBuffer header, final DirectBuffer payload, final int offset, final int length) {
        result = publication.offer(header, 0, header.capacity(), payload, offset, length);
        if (result == Publication.ADMIN_ACTION) {
            result = publication.offer(header, 0, header.capacity(), payload, offset, length);
        }
        return result > 0;
    }
}
