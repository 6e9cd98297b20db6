package io.cairn.engine.admin;

import io.cairn.engine.pipeline.report.MemberStatus;

import java.util.Map;

/**
 * A member's reply to an {@link AdminRequest}.
 *
 * @param code {@link #OK}, {@link #NOT_LEADER}, {@link #TRY_AGAIN} or {@link #REFUSED}.
 * @param status the member's current status; null if it is unavailable.
 * @param index the log index of a digest, of its marker entry, or of a snapshot.
 * @param text a message for the operator: why the request was refused, or why the member cannot reach its cluster.
 * @param properties the member's state machine and settings, in the reply to a status request.
 */
public record AdminReply(int code, MemberStatus status, long index, long digest, String text, Map<String, String> properties) {
    /** Property: the name of the member's state machine. */
    public static final String MACHINE = "machine";
    /** Property: the state machine version in effect on the member. */
    public static final String MACHINE_VERSION = "machine.version";
    /** Property: the highest version that the member's state machine implements. */
    public static final String MACHINE_VERSION_SUPPORTED = "machine.version.supported";
    /** Property: the size of the state's live pages, in bytes. */
    public static final String STATE_BYTES = "state.bytes";
    /** Property: the version, commit and highest feature level of the member's program, as text. */
    public static final String BUILD = "build";
    /** The prefix of properties that report configuration settings. */
    public static final String SETTING = "setting.";

    /** The operation has completed or started. */
    public static final int OK = 0;
    /** Only the leader can perform the operation. */
    public static final int NOT_LEADER = 1;
    /** The operation is not possible yet, for example during a membership change or just after an election. */
    public static final int TRY_AGAIN = 2;
    /** The operation was refused; the text gives the reason. */
    public static final int REFUSED = 3;

    /** Creates a reply without properties. */
    public AdminReply(final int code, final MemberStatus status, final long index, final long digest, final String text) {
        this(code, status, index, digest, text, Map.of());
    }
}
