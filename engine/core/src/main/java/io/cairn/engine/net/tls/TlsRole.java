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
    /** Queries, watches, iterators and status. */
    READ,
    /** Also commands. */
    WRITE,
    /** Also membership, backups and maintenance. */
    ADMIN,
    /** Replication, and serving clients. It grants no client operation. */
    MEMBER;

    /** @return the OU that grants this role. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** @return the roles of the certificate, with those that they include. */
    static Set<TlsRole> of(final X509Certificate certificate) {
        final Set<TlsRole> roles = EnumSet.noneOf(TlsRole.class);
        try {
            for (final Rdn name : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
                // Go writes several OUs into one name component.
                final Attribute units = name.toAttributes().get("OU");
                for (final TlsRole role : values()) {
                    if (units != null && units.contains(role.word())) {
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
