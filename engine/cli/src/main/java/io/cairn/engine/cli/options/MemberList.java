package io.cairn.engine.cli.options;

import io.cairn.engine.net.Endpoints;
import io.cairn.engine.raft.Membership;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/** Parses and validates member lists of the form {@code N=HOST:PORT,…}. */
public final class MemberList {
    private static final int PORT_MAX = 65_525;

    private MemberList() {
    }

    /**
     * Parses a member list into endpoints, sorted by member id.
     *
     * @throws IllegalArgumentException if the list is invalid; its message is meant for the user.
     */
    public static Map<Integer, String> parse(final String text) {
        final Map<Integer, String> members = new TreeMap<>();
        for (final String part : text.split(",", -1)) {
            final String trimmed = part.strip();
            final int equals = trimmed.indexOf('=');
            if (equals <= 0) {
                throw new IllegalArgumentException("'" + trimmed + "' is not a valid member: write N=HOST:PORT, separated by commas");
            }
            final int id = id(trimmed.substring(0, equals));
            final String endpoint = trimmed.substring(equals + 1);
            checkEndpoint(endpoint);
            if (members.put(id, endpoint) != null) {
                throw new IllegalArgumentException("member " + id + " is listed twice: give every member an id of its own");
            }
        }
        checkPorts(members);
        return Collections.unmodifiableMap(members);
    }

    /** Parses a member id and checks its range. */
    public static int id(final String text) {
        final int id = number(text);
        if (id < 0 || id >= Membership.MEMBERS_MAX) {
            throw new IllegalArgumentException("'" + text + "' is not a valid member id: it takes 0 to " + (Membership.MEMBERS_MAX - 1));
        }
        return id;
    }

    /** Throws unless the endpoint is HOST:PORT with a port that leaves room for the member's ten consecutive ports. */
    public static void checkEndpoint(final String endpoint) {
        final int port = Endpoints.port(endpoint);
        if (port < 1 || port > PORT_MAX) {
            throw new IllegalArgumentException(
                "'" + endpoint + "' is not HOST:PORT with a PORT from 1 to " + PORT_MAX + ", the first of ten" + Endpoints.ipv6Hint(endpoint));
        }
    }

    /** Validates a comma-separated list of HOST:PORT endpoints, and returns it. */
    public static String checkEndpoints(final String endpoints) {
        for (final String endpoint : endpoints.split(",", -1)) {
            checkEndpoint(endpoint.strip());
        }
        return endpoints;
    }

    private static void checkPorts(final Map<Integer, String> members) {
        for (final Map.Entry<Integer, String> left : members.entrySet()) {
            for (final Map.Entry<Integer, String> right : members.entrySet()) {
                if (left.getKey() < right.getKey() && Endpoints.host(left.getValue()).equals(Endpoints.host(right.getValue())) &&
                    Math.abs(Endpoints.port(left.getValue()) - Endpoints.port(right.getValue())) < 10) {
                    throw new IllegalArgumentException(
                        "members " + left.getKey() + " and " + right.getKey() +
                            " share ports: each uses ten consecutive ports, starting at the given one");
                }
            }
        }
    }

    private static int number(final String text) {
        try {
            return Integer.parseInt(text);
        } catch (final NumberFormatException ex) {
            return -1;
        }
    }
}
