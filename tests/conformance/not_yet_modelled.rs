//! The recorded conformance cases that the simulation does not model yet, each with its reason.

/// Entries are `probe/case`; a trailing `*` matches any suffix.
pub const NOT_YET_MODELLED: &[&str] = &[
    // The simulated application always has addresses and serializers.
    "java-config/bootstrap-absent",
    "java-config/serializer-absent",
    // Classes outside Kafka's own packages are the application's, and are assumed to exist.
    "java-config/interceptor-duplicate",
    "java-config/interceptor-unknown",
    "java-config/serializer-unknown",
    // A JAAS login may come from outside the configuration, and is assumed to exist.
    "java-config/sasl-without-jaas",
    // No metadata log is kept, so its offset, the elections before the first record and the
    // recorded cluster's id cannot match. `tests/it/tools/operator/inside.rs` compares all the rest.
    "tools/101-quorum-status",
    "tools/102-features",
    // Kafka 4.3's tools, other than those built on argparse4j, refuse flag prefixes. kdrill accepts
    // them, because runbooks use them.
    "client-tools/31-topics-prefix",
    // The confirmation of a quota for a user and a client id always names the user. Kafka's names
    // the client after `--user` and `--client`.
    "client-tools/37-quotas-both",
    // A client has one bootstrap address, which fails or works as a whole.
    "addresses/bootstrap-one-unresolved-*",
    // A client certificate can expire, but cannot be missing.
    "security/tls-client-missing-*",
    // The simulated tools need no --bootstrap-server.
    "security/tool-035-no-bootstrap",
    // A client's construction takes no time: the simulated one lives only for its round trips.
    "threads/first-ack/*",
    // Four handlers shared two cores with the clients. Simulated handlers each have a core.
    "threads/handlers/4",
];

/// Whether a list entry matches a case.
pub fn matches(entry: &str, case: &str) -> bool {
    match entry.strip_suffix('*') {
        Some(start) => case.starts_with(start),
        None => entry == case,
    }
}
