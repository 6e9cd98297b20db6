package io.cairn.engine;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.TlsMode;
import io.cairn.engine.net.tls.MemberTls;
import io.cairn.engine.net.tls.RefusalLog;
import io.cairn.engine.net.tls.TlsPeer;
import io.cairn.engine.net.tls.TlsService;
import io.cairn.engine.node.events.SecurityEvents;
import io.cairn.engine.storage.NodeStorage;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;

/**
 * Resolves {@code tls.mode} when a member starts.
 *
 * <p>Under {@code auto}, a member with a certificate never accepts clear text. If it simply required TLS, the first member of a running cluster to
 * get a certificate would cut off its peers and clients. So it requires TLS if its directory is new, or has a marker from an earlier start that
 * required it. Otherwise it refuses to start until the operator chooses a mode.
 *
 * <p>A marked directory refuses to start without certificates, so a forgotten flag cannot expose its data. An explicit {@code accept} or {@code off}
 * removes the markers.
 */
final class MemberCertificates {
    private MemberCertificates() {
    }

    /** Validates the TLS settings before the data directory is opened. */
    static void check(final ClusterContext cluster, final EffectiveConfiguration configuration) {
        final TlsMode mode = configuredMode(configuration);
        if (cluster.tlsSettings() == null && (mode == TlsMode.ACCEPT || mode == TlsMode.REQUIRE)) {
            throw new EngineException("tls.mode=" + configuration.text(ConfigKeys.TLS_MODE) + ", and member " + cluster.memberId() +
                " has no certificate: pass --cacert, --cert and --key, or call ClusterContext.tls");
        }
        if (cluster.tlsSettings() != null && mode != TlsMode.OFF) {
            cluster.tlsSettings().check();
        }
    }

    /** Returns false if the member will accept clear text regardless of the marker in its directory. */
    static boolean mayRequireTls(final ClusterContext cluster, final EffectiveConfiguration configuration) {
        return cluster.tlsSettings() != null && configuredMode(configuration) != TlsMode.OFF && configuredMode(configuration) != TlsMode.ACCEPT;
    }

    private static TlsMode configuredMode(final EffectiveConfiguration configuration) {
        return configuration.choice(ConfigKeys.TLS_MODE, TlsMode.class);
    }

    /**
     * Resolves the mode and updates the markers. The caller must start the returned TLS service.
     *
     * @param isNew true if the directory belongs to no cluster yet, or has just been recovered as the only member of a new one.
     */
    static MemberTls open(
        final ClusterContext cluster,
        final EffectiveConfiguration configuration,
        final NodeStorage storage,
        final boolean isNew,
        final SecurityEvents events) {
        final boolean isAuto = configuredMode(configuration) == TlsMode.AUTO;
        final TlsMode mode = isAuto ? resolve(cluster, storage, isNew) : configuredMode(configuration);
        final String endpoint = cluster.isSharedMemory() ? null : cluster.initialConfiguration().endpoint(cluster.memberId());
        final TlsPeer self = TlsPeer.member(Integer.toString(cluster.memberId()), endpoint);
        final TlsService service = mode == TlsMode.OFF ? null : new TlsService(cluster.tlsSettings(), self, events::log, SystemEpochClock.INSTANCE);
        final MemberTls tls = new MemberTls(service, mode == TlsMode.REQUIRE, new RefusalLog(events::onRefused, SystemNanoClock.INSTANCE));
        if (mode == TlsMode.REQUIRE) {
            storage.tlsMarker().require();
        } else if (!isAuto) {
            storage.tlsMarker().clear();
            storage.memberTlsMarker().clear();
        }
        return tls;
    }

    private static TlsMode resolve(final ClusterContext cluster, final NodeStorage storage, final boolean isNew) {
        if (cluster.tlsSettings() != null) {
            if (!isNew && !storage.tlsMarker().isRequired()) {
                throw new EngineException("member " + cluster.memberId() + " has a certificate, but did not require TLS of its clients at its " +
                    "last start: set tls.mode=require if all members and clients have certificates, and tls.mode=accept until they do");
            }
            return TlsMode.REQUIRE;
        }
        if (storage.tlsMarker().isRequired() || storage.memberTlsMarker().isRequired()) {
            throw new EngineException("member " + cluster.memberId() + " required TLS at its last start, and has no certificate now: pass " +
                "--cacert, --cert and --key, or set tls.mode=off");
        }
        return TlsMode.OFF;
    }
}
