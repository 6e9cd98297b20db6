package io.cairn.engine.admin;

import io.cairn.engine.pipeline.link.MemberStatus;

import java.util.Map;

/**
 * A member's answer; every one of them says how the member is.
 *
 * @param code   of the constants.
 * @param status of the member; null where it could not say.
 * @param index  of a digest or of its mark, or of a snapshot.
 * @param text   a sentence for a person: why it was refused, or what keeps the member from its cluster.
 * @param properties what the member runs, in the reply to a status request; empty from releases of feature level 0 and 1.
 */
public record AdminReply(int code, MemberStatus status, long index, long digest, String text, Map<String, String> properties) {
    /** Property: the name of the member's state machine. */
    public static final String MACHINE = "machine";
    /** Property: the version of the machine's rules that is in force on the member. */
    public static final String MACHINE_VERSION = "machine.version";
    /** Property: the highest version that its machine implements. */
    public static final String MACHINE_VERSION_SUPPORTED = "machine.version.supported";
    /** Property: the bytes of the live pages of its state. */
    public static final String STATE_BYTES = "state.bytes";
    /** Prefix of the properties that are settings. */
    public static final String SETTING = "setting.";

    /** Done, or on its way. */
    public static final int OK = 0;
    /** Only the leader can. */
    public static final int NOT_LEADER = 1;
    /** Not now: a change is under way, the leader is new. Try again. */
    public static final int TRY_AGAIN = 2;
    /** It cannot be; the text says why. */
    public static final int REFUSED = 3;

    /** A reply without properties. */
    public AdminReply(final int code, final MemberStatus status, final long index, final long digest, final String text) {
        this(code, status, index, digest, text, Map.of());
    }
}
