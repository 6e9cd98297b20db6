package io.cairn.engine.net.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;

/**
 * Matches certificates against host names with an underscore. Docker Compose creates such names, and the JDK refuses them whatever the certificate
 * says. The JDK checks all other hosts during the handshake.
 */
final class HostNames {
    private static final int DNS_NAME = 2;

    private HostNames() {
    }

    /** @param host the peer's host, or null if it has none. */
    static boolean isCheckedByJdk(final String host) {
        return host != null && host.indexOf('_') < 0;
    }

    /** Requires a DNS name in the subjectAltName that equals the host, or has a wildcard for its first label (RFC 6125). */
    static void checkUnlessJdkDoes(final X509Certificate certificate, final String host) throws CertificateRefusal {
        if (host != null && !isCheckedByJdk(host) && names(certificate).stream().noneMatch(name -> matches(name, host))) {
            throw new CertificateRefusal(TlsCause.WRONG_NAME, certificate, host);
        }
    }

    private static boolean matches(final String name, final String host) {
        final int dot = host.indexOf('.');
        return name.equalsIgnoreCase(host) || dot > 0 && name.equalsIgnoreCase("*" + host.substring(dot));
    }

    private static List<String> names(final X509Certificate certificate) {
        try {
            final Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return names == null ? List.of() : names.stream().filter(name -> name.get(0).equals(DNS_NAME)).map(name -> (String)name.get(1)).toList();
        } catch (final CertificateParsingException ex) {
            return List.of();
        }
    }
}
