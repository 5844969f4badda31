//! The table of SSL and SASL configuration keys that the Java producer and consumer share.
//!
//! Simplification: only `security.protocol` and `sasl.mechanism` affect a run. The other keys are
//! accepted and ignored.

use super::super::definition::{ConfigKey, DefaultValue, Valid, ValueKind};

use ValueKind::{Boolean, Class, Double, Int, List, Long, Password, Short, String};

const fn key(
    name: &'static str,
    kind: ValueKind,
    default: &'static str,
    help: &'static str,
) -> ConfigKey {
    ConfigKey::new(name, kind, default, help).ignored()
}

/// A key that is null by default.
const fn optional(name: &'static str, kind: ValueKind, help: &'static str) -> ConfigKey {
    key(name, kind, "", help).null()
}

/// An OAuth key from KIP-768, added in 3.1.
const fn oauth(
    name: &'static str,
    kind: ValueKind,
    default: &'static str,
    help: &'static str,
) -> ConfigKey {
    key(name, kind, default, help).since(3, 1)
}

/// The security keys, in the client's order.
pub(in super::super) const SECURITY: &[ConfigKey] = &[
    key(
        "security.protocol",
        String,
        "PLAINTEXT",
        "Security protocol for broker connections.",
    )
    .valid(Valid::OneOfIgnoringCase(&[
        "SASL_SSL",
        "PLAINTEXT",
        "SSL",
        "SASL_PLAINTEXT",
    ]))
    .modelled(),
    optional("security.providers", String, "Security provider classes.").since(2, 4),
    key("ssl.protocol", String, "TLSv1.3", "TLS protocol version."),
    optional("ssl.provider", String, "Security provider for TLS."),
    key("ssl.cipher.suites", List, "", "Allowed TLS cipher suites.")
        .valid(Valid::DistinctItems)
        .before(4, 2, DefaultValue::Null),
    key(
        "ssl.enabled.protocols",
        List,
        "TLSv1.2,TLSv1.3",
        "Enabled TLS protocol versions.",
    )
    .valid(Valid::DistinctItems),
    key("ssl.keystore.type", String, "JKS", "Keystore format."),
    optional("ssl.keystore.location", String, "Path to the keystore."),
    optional("ssl.keystore.password", Password, "Keystore password."),
    optional("ssl.key.password", Password, "Private key password."),
    optional("ssl.keystore.key", Password, "Private key in PEM format."),
    optional(
        "ssl.keystore.certificate.chain",
        Password,
        "Certificate chain in PEM format.",
    ),
    optional(
        "ssl.truststore.certificates",
        Password,
        "CA certificates in PEM format.",
    ),
    key("ssl.truststore.type", String, "JKS", "Truststore format."),
    optional("ssl.truststore.location", String, "Path to the truststore."),
    optional("ssl.truststore.password", Password, "Truststore password."),
    key(
        "ssl.keymanager.algorithm",
        String,
        "SunX509",
        "Key manager algorithm.",
    ),
    key(
        "ssl.trustmanager.algorithm",
        String,
        "PKIX",
        "Trust manager algorithm.",
    ),
    key(
        "ssl.endpoint.identification.algorithm",
        String,
        "https",
        "Broker hostname verification algorithm.",
    ),
    optional(
        "ssl.secure.random.implementation",
        String,
        "SecureRandom implementation for TLS.",
    ),
    optional(
        "ssl.engine.factory.class",
        Class,
        "SSL engine factory class.",
    ),
    optional(
        "sasl.kerberos.service.name",
        String,
        "Kerberos service name of the brokers.",
    ),
    key(
        "sasl.kerberos.kinit.cmd",
        String,
        "/usr/bin/kinit",
        "Kerberos kinit command.",
    ),
    key(
        "sasl.kerberos.ticket.renew.window.factor",
        Double,
        "0.8",
        "Fraction of a ticket's lifetime before renewal.",
    ),
    key(
        "sasl.kerberos.ticket.renew.jitter",
        Double,
        "0.05",
        "Random jitter added to the renewal time.",
    ),
    key(
        "sasl.kerberos.min.time.before.relogin",
        Long,
        "60000",
        "Minimum time between Kerberos ticket renewals.",
    ),
    key(
        "sasl.login.refresh.window.factor",
        Double,
        "0.8",
        "Fraction of a credential's lifetime before refresh.",
    ),
    key(
        "sasl.login.refresh.window.jitter",
        Double,
        "0.05",
        "Random jitter added to the renewal time.",
    ),
    key(
        "sasl.login.refresh.min.period.seconds",
        Short,
        "60",
        "Minimum time between credential refreshes.",
    ),
    key(
        "sasl.login.refresh.buffer.seconds",
        Short,
        "300",
        "Minimum time between a refresh and credential expiry.",
    ),
    key(
        "sasl.mechanism",
        String,
        "GSSAPI",
        "SASL authentication mechanism.",
    )
    .modelled(),
    optional("sasl.jaas.config", Password, "JAAS login configuration."),
    optional(
        "sasl.client.callback.handler.class",
        Class,
        "SASL client callback handler class.",
    ),
    optional(
        "sasl.login.callback.handler.class",
        Class,
        "SASL login callback handler class.",
    ),
    optional("sasl.login.class", Class, "SASL login class."),
    optional(
        "sasl.login.connect.timeout.ms",
        Int,
        "Connect timeout for the authentication provider.",
    ),
    optional(
        "sasl.login.read.timeout.ms",
        Int,
        "Read timeout for the authentication provider.",
    ),
    key(
        "sasl.login.retry.backoff.max.ms",
        Long,
        "10000",
        "Maximum login retry backoff.",
    ),
    key(
        "sasl.login.retry.backoff.ms",
        Long,
        "100",
        "Initial login retry backoff.",
    ),
    key(
        "sasl.oauthbearer.jwt.retriever.class",
        Class,
        "org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever",
        "JWT retriever class.",
    )
    .since(4, 1),
    key(
        "sasl.oauthbearer.jwt.validator.class",
        Class,
        "org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator",
        "JWT validator class.",
    )
    .since(4, 1),
    optional("sasl.oauthbearer.scope", String, "OAuth scope to request.").since(4, 1),
    optional(
        "sasl.oauthbearer.client.credentials.client.id",
        String,
        "OAuth client id.",
    )
    .since(4, 1),
    optional(
        "sasl.oauthbearer.client.credentials.client.secret",
        Password,
        "OAuth client secret.",
    )
    .since(4, 1),
    key(
        "sasl.oauthbearer.assertion.algorithm",
        String,
        "RS256",
        "Assertion signing algorithm.",
    )
    .valid(Valid::OneOfIgnoringCase(&["ES256", "RS256"]))
    .since(4, 1),
    optional(
        "sasl.oauthbearer.assertion.claim.aud",
        String,
        "Assertion audience (aud).",
    )
    .since(4, 1),
    key(
        "sasl.oauthbearer.assertion.claim.exp.seconds",
        Int,
        "300",
        "Assertion lifetime (exp).",
    )
    .valid(Valid::Between(0, 86_400))
    .since(4, 1),
    optional(
        "sasl.oauthbearer.assertion.claim.iss",
        String,
        "Assertion issuer (iss).",
    )
    .since(4, 1),
    key(
        "sasl.oauthbearer.assertion.claim.jti.include",
        Boolean,
        "false",
        "Include a unique id (jti) in assertions.",
    )
    .since(4, 1),
    key(
        "sasl.oauthbearer.assertion.claim.nbf.seconds",
        Int,
        "60",
        "Assertion not-before offset (nbf).",
    )
    .valid(Valid::Between(0, 3600))
    .since(4, 1),
    optional(
        "sasl.oauthbearer.assertion.claim.sub",
        String,
        "Assertion subject (sub).",
    )
    .since(4, 1),
    optional(
        "sasl.oauthbearer.assertion.file",
        String,
        "Path to a pre-generated assertion.",
    )
    .since(4, 1),
    optional(
        "sasl.oauthbearer.assertion.private.key.file",
        String,
        "Path to the assertion signing key.",
    )
    .since(4, 1),
    optional(
        "sasl.oauthbearer.assertion.private.key.passphrase",
        Password,
        "Passphrase of the assertion signing key.",
    )
    .since(4, 1),
    optional(
        "sasl.oauthbearer.assertion.template.file",
        String,
        "Path to the assertion template.",
    )
    .since(4, 1),
    oauth(
        "sasl.oauthbearer.scope.claim.name",
        String,
        "scope",
        "Name of the scope claim.",
    ),
    oauth(
        "sasl.oauthbearer.sub.claim.name",
        String,
        "sub",
        "Name of the subject claim.",
    ),
    oauth(
        "sasl.oauthbearer.token.endpoint.url",
        String,
        "",
        "OAuth token endpoint URL.",
    )
    .null(),
    oauth(
        "sasl.oauthbearer.jwks.endpoint.url",
        String,
        "",
        "JWKS endpoint URL.",
    )
    .null(),
    oauth(
        "sasl.oauthbearer.jwks.endpoint.refresh.ms",
        Long,
        "3600000",
        "JWKS refresh interval.",
    ),
    oauth(
        "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms",
        Long,
        "10000",
        "Maximum JWKS retry backoff.",
    ),
    oauth(
        "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms",
        Long,
        "100",
        "Initial JWKS retry backoff.",
    ),
    oauth(
        "sasl.oauthbearer.clock.skew.seconds",
        Int,
        "30",
        "Allowed clock skew.",
    ),
    oauth(
        "sasl.oauthbearer.expected.audience",
        List,
        "",
        "Expected token audience.",
    )
    .valid(Valid::DistinctItems)
    .before(4, 2, DefaultValue::Null),
    oauth(
        "sasl.oauthbearer.expected.issuer",
        String,
        "",
        "Expected token issuer.",
    )
    .null(),
    oauth(
        "sasl.oauthbearer.header.urlencode",
        Boolean,
        "false",
        "URL-encode the client id and secret.",
    )
    .since(3, 9),
];
