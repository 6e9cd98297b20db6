package io.cairn.engine.net.tls;

import java.security.cert.X509Certificate;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;

/** What the holder of a certificate may do. Each OU of the subject that is the name of a role, in lower case, grants that role. */
public enum TlsRole {
    /** May run queries, watches and iterators, and ask for status. */
    READ,
    /** Includes {@link #READ}, and may also send commands. */
    WRITE,
    /** Includes {@link #WRITE}, and may also change membership, take backups and run maintenance. */
    ADMIN,
    /** May replicate and serve clients. Grants no client operation. */
    MEMBER;

    /** Returns the OU value that grants this role. */
    public String organizationalUnit() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the roles that the certificate grants, including the lesser roles that they imply. */
    static Set<TlsRole> of(final X509Certificate certificate) {
        final Set<TlsRole> roles = EnumSet.noneOf(TlsRole.class);
        try {
            for (final Rdn name : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
                // Go's x509 package puts several OUs into one multi-valued RDN.
                final Attribute units = name.toAttributes().get("OU");
                for (final TlsRole role : values()) {
                    if (units != null && units.contains(role.organizationalUnit())) {
                        roles.addAll(EnumSet.range(role == MEMBER ? MEMBER : READ, role));
                    }
                }
            }
        } catch (final NamingException ex) {
            roles.clear();
        }
        return roles;
    }
}
