package io.cairn.wal;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * The appended and durable positions of the log, each on its own cache line and encoded as {@code generation << 48 | index}. The Sequencer writes
 * {@code appended} and the Syncer writes {@code durable}. During a truncation the Sequencer is paused and the Syncer writes both. Any thread may read
 * them, with acquire semantics.
 */
final class LogPositions extends LogPositionsRhsPadding {
    static final int GENERATION_SHIFT = 48;
    static final int GENERATION_MASK = 0x7FFF;
    static final long INDEX_MASK = (1L << GENERATION_SHIFT) - 1;

    private static final VarHandle APPENDED;
    private static final VarHandle DURABLE;

    /** The first index after the latest reset, or 0. Written before the positions of that reset. */
    private volatile long discardedBelow;

    static {
        try {
            final MethodHandles.Lookup lookup = MethodHandles.lookup();
            APPENDED = lookup.findVarHandle(LogPositionsAppended.class, "appended", long.class);
            DURABLE = lookup.findVarHandle(LogPositionsDurable.class, "durable", long.class);
        } catch (final ReflectiveOperationException failure) {
            throw new ExceptionInInitializerError(failure);
        }
    }

    static long position(final long generation, final long index) {
        return (generation & GENERATION_MASK) << GENERATION_SHIFT | index;
    }

    static long index(final long position) {
        return position & INDEX_MASK;
    }

    static long generation(final long position) {
        return position >>> GENERATION_SHIFT;
    }

    /** Returns the first index after the latest reset of the log, or 0 if there has been no reset since it was opened. */
    long discardedBelow() {
        return discardedBelow;
    }

    void discardedBelow(final long index) {
        discardedBelow = index;
    }

    long appended() {
        return (long)APPENDED.getAcquire(this);
    }

    void appended(final long position) {
        APPENDED.setRelease(this, position);
    }

    void appendedVolatile(final long position) {
        APPENDED.setVolatile(this, position);
    }

    long durable() {
        return (long)DURABLE.getAcquire(this);
    }

    void durable(final long position) {
        DURABLE.setRelease(this, position);
    }
}

class LogPositionsLhsPadding {
    byte p000, p001, p002, p003, p004, p005, p006, p007, p008, p009, p010, p011, p012, p013, p014, p015;
    byte p016, p017, p018, p019, p020, p021, p022, p023, p024, p025, p026, p027, p028, p029, p030, p031;
    byte p032, p033, p034, p035, p036, p037, p038, p039, p040, p041, p042, p043, p044, p045, p046, p047;
    byte p048, p049, p050, p051, p052, p053, p054, p055, p056, p057, p058, p059, p060, p061, p062, p063;
}

class LogPositionsAppended extends LogPositionsLhsPadding {
    /** The last published entry. Within a generation it never decreases. */
    long appended;
}

class LogPositionsMidPadding extends LogPositionsAppended {
    byte p100, p101, p102, p103, p104, p105, p106, p107, p108, p109, p110, p111, p112, p113, p114, p115;
    byte p116, p117, p118, p119, p120, p121, p122, p123, p124, p125, p126, p127, p128, p129, p130, p131;
    byte p132, p133, p134, p135, p136, p137, p138, p139, p140, p141, p142, p143, p144, p145, p146, p147;
    byte p148, p149, p150, p151, p152, p153, p154, p155, p156, p157, p158, p159, p160, p161, p162, p163;
}

class LogPositionsDurable extends LogPositionsMidPadding {
    /**
     * The last fsynced entry. Once the log is open, it never decreases within a generation, and never exceeds {@link LogPositionsAppended#appended}
     * of the same generation.
     */
    long durable;
}

class LogPositionsRhsPadding extends LogPositionsDurable {
    byte p200, p201, p202, p203, p204, p205, p206, p207, p208, p209, p210, p211, p212, p213, p214, p215;
    byte p216, p217, p218, p219, p220, p221, p222, p223, p224, p225, p226, p227, p228, p229, p230, p231;
    byte p232, p233, p234, p235, p236, p237, p238, p239, p240, p241, p242, p243, p244, p245, p246, p247;
    byte p248, p249, p250, p251, p252, p253, p254, p255, p256, p257, p258, p259, p260, p261, p262, p263;
}
