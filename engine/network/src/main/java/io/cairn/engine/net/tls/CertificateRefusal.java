package io.cairn.engine.net.tls;

import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import javax.security.auth.x500.X500Principal;

/** Thrown when a certificate is refused. The message holds details for the operator, and may be empty. */
final class CertificateRefusal extends CertificateException {
    private static final long serialVersionUID = 1;
    private static final int NAME_LENGTH_MAX = 200;

    private final TlsCause reason;
    private final String subject;

    /** @param certificate the refused certificate, or null if it is not known. */
    CertificateRefusal(final TlsCause reason, final X509Certificate certificate, final String detail) {
        super(detail);
        this.reason = reason;
        subject = certificate == null ? "" : " " + quoted(certificate.getSubjectX500Principal());
    }

    /**
     * Classifies an exception from a trust manager or the TLS engine. The JDK reports a wrong name or key usage only in the message text.
     *
     * @param certificate the peer's certificate, or null if it is not known.
     * @param host the host for which the certificate had to be valid, or null.
     * @return the refusal, or null if the error is not about the peer's certificate.
     */
    static CertificateRefusal of(final Throwable error, final X509Certificate certificate, final String host) {
        TlsCause found = null;
        for (Throwable each = error; each != null; each = each.getCause()) {
            if (each instanceof CertificateRefusal refusal) {
                return refusal;
            }
            final TlsCause cause = classify(each);
            found = cause != null && (found == null || found == TlsCause.UNTRUSTED) ? cause : found;
        }
        if (found == TlsCause.UNTRUSTED && certificate != null) {
            return untrusted(certificate);
        }
        return found == null ? null : new CertificateRefusal(found, certificate, found == TlsCause.WRONG_NAME && host != null ? host : "");
    }

    static CertificateRefusal untrusted(final X509Certificate certificate) {
        return new CertificateRefusal(TlsCause.UNTRUSTED, certificate, "issued by " + quoted(certificate.getIssuerX500Principal()));
    }

    private static TlsCause classify(final Throwable error) {
        final String message = String.valueOf(error.getMessage());
        if (error instanceof CertificateExpiredException) {
            return TlsCause.EXPIRED;
        }
        if (error instanceof CertificateNotYetValidException) {
            return TlsCause.NOT_YET_VALID;
        }
        if (!(error instanceof CertificateException || error instanceof CertPathBuilderException || error instanceof CertPathValidatorException)) {
            return message.matches(".*Empty .*certificate chain.*") ? TlsCause.UNTRUSTED : null;
        }
        if (message.matches("(No subject alternative|No name matching|Illegal given domain|Endpoint Identification).*")) {
            return TlsCause.WRONG_NAME;
        }
        return message.matches("(Extended key usage|KeyUsage) does not.*") ? TlsCause.KEY_USAGE : TlsCause.UNTRUSTED;
    }

    /** Quotes, sanitizes and shortens a name, so that it is safe to log even if an unauthenticated peer chose it. */
    static String quoted(final X500Principal name) {
        final String text = name.getName().replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", "?");
        return "'" + (text.length() > NAME_LENGTH_MAX ? text.substring(0, NAME_LENGTH_MAX) + "..." : text) + "'";
    }

    TlsCause reason() {
        return reason;
    }

    /** Describes the refusal and its remedy. {@code owner} names the certificate's holder, such as "member 2". */
    String explain(final String owner) {
        return "the certificate" + subject + " of " + owner + " " + reason.explain(getMessage());
    }
}
