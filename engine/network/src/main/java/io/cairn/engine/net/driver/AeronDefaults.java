package io.cairn.engine.net.driver;

import io.aeron.Aeron;
import io.aeron.CommonContext;
import io.aeron.driver.Configuration;
import io.aeron.driver.DefaultDenyTerminationValidator;
import io.aeron.driver.MaxMulticastFlowControl;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.UnicastFlowControl;

import java.util.concurrent.TimeUnit;

/**
 * Creates the contexts of an embedded media driver and its client with Aeron's defaults. A new context takes its values from the system properties
 * {@code aeron.*}, which an application sets for its own use of Aeron. So this class resets every such value that {@link AeronNetwork} and
 * {@link DriverSockets} do not set.
 */
final class AeronDefaults {
    /** Aeron has no public constants for these defaults. */
    private static final int UNICAST_RETRANSMIT_WINDOWS = 16;
    private static final int MULTICAST_RETRANSMIT_WINDOWS = 4;
    private static final long CLIENT_SLEEP_NS = TimeUnit.MILLISECONDS.toNanos(16);

    private AeronDefaults() {
    }

    static Aeron.Context client() {
        final Aeron.Context context = new Aeron.Context();
        context.enableExperimentalFeatures(false);
        return context
            .clientName("")
            .preTouchMappedMemory(Aeron.Configuration.PRE_TOUCH_MAPPED_MEMORY_DEFAULT)
            .idleSleepDurationNs(CLIENT_SLEEP_NS)
            .resourceLingerDurationNs(Aeron.Configuration.RESOURCE_LINGER_DURATION_DEFAULT_NS)
            .closeLingerDurationNs(Aeron.Configuration.CLOSE_LINGER_DURATION_DEFAULT_NS);
    }

    @SuppressWarnings("deprecation") // Aeron reads the property of applicationSpecificFeedback unless that is set.
    static MediaDriver.Context driver() {
        return new MediaDriver.Context()
            // The process and its files.
            .printConfigurationOnStart(false)
            .useWindowsHighResTimer(false)
            .enableExperimentalFeatures(false)
            .termBufferSparseFile(true)
            .performStorageChecks(true)
            .lowStorageWarningThreshold(Configuration.LOW_FILE_STORE_WARNING_THRESHOLD_DEFAULT)
            .filePageSize(Configuration.FILE_PAGE_SIZE_DEFAULT)
            .conductorBufferLength(Configuration.CONDUCTOR_BUFFER_LENGTH_DEFAULT)
            .toClientsBufferLength(Configuration.TO_CLIENTS_BUFFER_LENGTH_DEFAULT)
            .errorBufferLength(Configuration.ERROR_BUFFER_LENGTH_DEFAULT)
            .lossReportBufferLength(Configuration.LOSS_REPORT_BUFFER_LENGTH_DEFAULT)
            .resourceFreeLimit(Configuration.RESOURCE_FREE_LIMIT_DEFAULT)
            .terminationValidator(new DefaultDenyTerminationValidator())
            // Streams.
            .spiesSimulateConnection(false)
            .reliableStream(true)
            .tetherSubscriptions(true)
            .rejoinStream(true)
            .streamSessionLimit(Configuration.STREAM_SESSION_LIMIT_DEFAULT)
            .publicationTermBufferLength(Configuration.TERM_BUFFER_LENGTH_DEFAULT)
            .ipcTermBufferLength(Configuration.TERM_BUFFER_IPC_LENGTH_DEFAULT)
            .publicationTermWindowLength(0)
            .ipcPublicationTermWindowLength(0)
            .mtuLength(Configuration.MTU_LENGTH_DEFAULT)
            .ipcMtuLength(Configuration.IPC_MTU_LENGTH_DEFAULT)
            .publicationReservedSessionIdLow(Configuration.PUBLICATION_RESERVED_SESSION_ID_LOW_DEFAULT)
            .publicationReservedSessionIdHigh(Configuration.PUBLICATION_RESERVED_SESSION_ID_HIGH_DEFAULT)
            .senderWildcardPortRange(null)
            .receiverWildcardPortRange(null)
            // Timeouts.
            .timerIntervalNs(Configuration.DEFAULT_TIMER_INTERVAL_NS)
            .imageLivenessTimeoutNs(Configuration.IMAGE_LIVENESS_TIMEOUT_DEFAULT_NS)
            .publicationConnectionTimeoutNs(Configuration.PUBLICATION_CONNECTION_TIMEOUT_DEFAULT_NS)
            .publicationLingerTimeoutNs(Configuration.PUBLICATION_LINGER_DEFAULT_NS)
            .untetheredWindowLimitTimeoutNs(Configuration.UNTETHERED_WINDOW_LIMIT_TIMEOUT_DEFAULT_NS)
            .untetheredLingerTimeoutNs(Aeron.NULL_VALUE)
            .untetheredRestingTimeoutNs(Configuration.UNTETHERED_RESTING_TIMEOUT_DEFAULT_NS)
            .counterFreeToReuseTimeoutNs(Configuration.DEFAULT_COUNTER_FREE_TO_REUSE_TIMEOUT_NS)
            .conductorCycleThresholdNs(Configuration.CONDUCTOR_CYCLE_THRESHOLD_DEFAULT_NS)
            .senderCycleThresholdNs(Configuration.SENDER_CYCLE_THRESHOLD_DEFAULT_NS)
            .receiverCycleThresholdNs(Configuration.RECEIVER_CYCLE_THRESHOLD_DEFAULT_NS)
            // Flow control and retransmission.
            .unicastFlowControlSupplier((channel, streamId, registrationId) -> new UnicastFlowControl())
            .unicastFlowControlRetransmitReceiverWindowMultiple(UNICAST_RETRANSMIT_WINDOWS)
            .statusMessageTimeoutNs(Configuration.STATUS_MESSAGE_TIMEOUT_DEFAULT_NS)
            .sendToStatusMessagePollRatio(Configuration.SEND_TO_STATUS_POLL_RATIO_DEFAULT)
            .applicationSpecificFeedback(new byte[0])
            .receiverGroupTag(null)
            .receiverGroupConsideration(CommonContext.InferableBoolean.INFER)
            .nakUnicastDelayNs(Configuration.NAK_UNICAST_DELAY_DEFAULT_NS)
            .nakUnicastRetryDelayRatio(Configuration.NAK_UNICAST_RETRY_DELAY_RATIO_DEFAULT)
            .retransmitUnicastDelayNs(Configuration.RETRANSMIT_UNICAST_DELAY_DEFAULT_NS)
            .retransmitUnicastLingerNs(Configuration.RETRANSMIT_UNICAST_LINGER_DEFAULT_NS)
            .maxResend(Configuration.MAX_RESEND_DEFAULT)
            // Multicast, which Cairn does not use. Aeron validates some of these all the same.
            .multicastFlowControlSupplier((channel, streamId, registrationId) -> new MaxMulticastFlowControl())
            .multicastFlowControlRetransmitReceiverWindowMultiple(MULTICAST_RETRANSMIT_WINDOWS)
            .flowControlReceiverTimeoutNs(Configuration.FLOW_CONTROL_RECEIVER_TIMEOUT_DEFAULT_NS)
            .flowControlGroupTag(-1)
            .flowControlGroupMinSize(0)
            .nakMulticastGroupSize(Configuration.NAK_MULTICAST_GROUP_SIZE_DEFAULT)
            .nakMulticastMaxBackoffNs(Configuration.NAK_MAX_BACKOFF_DEFAULT_NS)
            .socketMulticastTtl(Configuration.SOCKET_MULTICAST_TTL_DEFAULT)
            // Name resolution.
            .resolverName(null)
            .resolverInterface(null)
            .resolverBootstrapNeighbor(null)
            .reResolutionCheckIntervalNs(Configuration.RE_RESOLUTION_CHECK_INTERVAL_DEFAULT_NS)
            .nameResolverThresholdNs(Configuration.NAME_RESOLVER_THRESHOLD_DEFAULT_NS)
            .resolverNeighborTimeoutNs(Configuration.RESOLVER_NEIGHBOR_TIMEOUT_DEFAULT_NS)
            .resolverSelfResolutionIntervalNs(Configuration.RESOLVER_SELF_RESOLUTION_INTERVAL_DEFAULT_NS)
            .resolverNeighborResolutionIntervalNs(Configuration.RESOLVER_NEIGHBOR_RESOLUTION_INTERVAL_DEFAULT_NS)
            .resolverBootstrapNeighborResolutionIntervalNs(Configuration.RESOLVER_BOOTSTRAP_NEIGHBOR_RESOLUTION_INTERVAL_DEFAULT_NS);
    }
}
