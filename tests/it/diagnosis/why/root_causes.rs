//! Tests that a why explanation blames the fault that affects its subject, not a later fault of the
//! same kind.

use kdrill::insight::diagnosis::why::{Question, why};
use kdrill::session::{Memory, Session};
use kdrill::sim::ids::ProducerIndex;

use crate::support::{open_text, seconds};

const ALPHA: Question = Question::Producer(ProducerIndex(0));
const BETA: Question = Question::Producer(ProducerIndex(1));
const ENDED: &str = "the fault has since ended";
const SASL: &str = r#"
    config.security.protocol = "SASL_SSL"
    config.sasl.mechanism = "SCRAM-SHA-512"
    config.ssl.keystore.location = "client.p12""#;
const ACLS: &str = r#"
    [[acl]]
    principal = "alpha"
    operations = ["Write"]
    topic = "orders"
    [[acl]]
    principal = "beta"
    operations = ["Write"]
    topic = "orders""#;

/// `alpha` and `beta` each send one record per second to `orders`. The run stops at 12 s.
fn run(cluster: &str, client: &str, timeline: &[(u32, &str)]) -> Session {
    let producers = ["alpha", "beta"].map(|name| {
        format!(
            "[[producer]]\nname = \"{name}\"\n{client}\n\
             [[producer.load]]\ntopic = \"orders\"\nrate = 1\nvalue = {{ bytes = 100 }}\n"
        )
    });
    let timeline: Vec<_> = timeline
        .iter()
        .map(|(at, line)| format!("[[timeline]]\nat = \"{at}s\"\ndo = \"{line}\"\n"))
        .collect();
    let text = format!(
        "[scenario]\ntitle = \"Two faults\"\nduration = \"15s\"\n\
         [cluster]\nbrokers = 2\nconfig.connections.max.reauth.ms = 1000\n{cluster}\n\
         [[topic]]\nname = \"orders\"\npartitions = 1\nreplication-factor = 1\n{}{}",
        producers.concat(),
        timeline.concat()
    );
    let mut session = open_text(&text, Memory::ForwardsOnly);
    let _ = session.advance_to(seconds(12.0), u64::MAX);
    session
}

/// The distinct last links of the answer's chains.
fn roots(session: &Session, question: Question) -> Vec<String> {
    let chains = why(question, session.simulation(), session.insight());
    let last = chains.iter().filter_map(|chain| chain.last());
    let mut roots: Vec<_> = last.map(|link| link.text.clone()).collect();
    roots.dedup();
    roots
}

/// Applies `fault` to alpha at 3 s and to beta at 8 s, each followed by a connection reset.
fn assert_own_faults(cluster: &str, client: &str, fault: &str) {
    let [alpha, beta] = ["alpha", "beta"].map(|name| fault.replace("NAME", name));
    let timeline = [
        (3, &*alpha),
        (3, "link reset alpha *"),
        (8, &*beta),
        (8, "link reset beta *"),
    ];
    let session = run(cluster, client, &timeline);
    assert_eq!(roots(&session, ALPHA), [alpha]);
    assert_eq!(roots(&session, BETA), [beta]);
}

#[test]
fn credentials_are_matched_by_principal() {
    let alpha = "credentials expire alpha";
    let beta = "credentials expire beta";
    let session = run("", SASL, &[(3, alpha), (8, beta)]);
    assert_eq!(roots(&session, ALPHA), [alpha]);
    assert_eq!(roots(&session, BETA), [beta]);
}

#[test]
fn client_certificates_are_matched_by_principal() {
    assert_own_faults("", SASL, "certificate expire NAME");
}

#[test]
fn a_certificate_is_not_blamed_for_rejected_credentials() {
    let fault = "credentials expire *";
    let session = run("", SASL, &[(3, fault), (8, "certificate expire beta")]);
    assert_eq!(roots(&session, ALPHA), [fault]);
}

#[test]
fn broker_certificates_are_matched_by_broker() {
    let timeline = [
        (3, "certificate expire 1"),
        (3, "link reset alpha 1"),
        (8, "certificate expire 2"),
        (8, "link cut alpha 2"),
    ];
    let session = run("", SASL, &timeline);
    assert_eq!(roots(&session, ALPHA), [timeline[0].1]);
}

#[test]
fn a_reverted_or_healed_fault_is_not_blamed() {
    let reverted = [(3, "credentials expire alpha --for 9s")];
    let healed = [
        (3, "credentials expire alpha"),
        (12, "credentials renew alpha"),
    ];
    for timeline in [&reverted[..], &healed] {
        let session = run("", SASL, timeline);
        for chain in why(ALPHA, session.simulation(), session.insight()) {
            assert_eq!(chain[chain.len() - 2].text, ENDED);
        }
        assert_eq!(roots(&session, ALPHA), [timeline[0].1]);
    }
}

#[test]
fn acls_are_matched_by_principal() {
    let acl = "User:NAME --operation Write --topic orders";
    for change in [
        "--add --deny-principal",
        "--remove --force --allow-principal",
    ] {
        assert_own_faults(ACLS, SASL, &format!("kafka-acls.sh {change} {acl}"));
    }
}

#[test]
fn acls_are_matched_by_resource() {
    let deny = "kafka-acls.sh --add --deny-principal User:alpha --operation Write --topic";
    let own = format!("{deny} orders");
    let other = format!("{deny} refunds");
    let session = run(ACLS, SASL, &[(3, &own), (8, &other)]);
    assert_eq!(roots(&session, ALPHA), [own]);
}

#[test]
fn addresses_and_dns_are_matched_by_client() {
    for fault in ["address refuse", "dns fail"] {
        assert_own_faults("", "", &format!("{fault} * --client NAME"));
    }
}

#[test]
fn addresses_are_matched_by_address() {
    let timeline = [
        (3, "address refuse 1"),
        (3, "link reset alpha 1"),
        (8, "dns fail bootstrap"),
    ];
    assert_eq!(roots(&run("", "", &timeline), ALPHA), [timeline[0].1]);
}

#[test]
fn idle_timeouts_are_matched_by_link() {
    assert_own_faults("", "", "link idle-timeout NAME * 500ms");
}

#[test]
fn request_delays_are_matched_by_connection() {
    let client = "config.enable.idempotence = false\nconfig.request.timeout.ms = 1000";
    let alpha = "request delay Produce 3500ms --from alpha";
    let beta = "request delay Produce 3500ms --from beta";
    let session = run("", client, &[(3, alpha), (8, beta)]);
    assert_eq!(roots(&session, ALPHA), [alpha]);
    assert_eq!(roots(&session, BETA), [beta]);
}

#[test]
fn a_resize_is_blamed_only_for_its_broker_and_only_if_it_shrinks() {
    for (resource, command) in [("disk", "disk resize"), ("heap", "broker heap")] {
        let cluster = format!("{resource}-size = \"1GB\"\n{resource}-used = \"100MB\"");
        let resize = |broker, size| format!("{command} {broker} {size}MB");
        let first = resize(1, 110);
        let second = resize(2, 112);
        let growth = resize(2, 114);
        let session = run(&cluster, "", &[(3, &first), (8, &second)]);
        assert_eq!(roots(&session, Question::Cluster), [&*first, &*second]);

        let session = run(&cluster, "", &[(3, &first), (8, &second), (9, &growth)]);
        let roots = roots(&session, Question::Cluster);
        assert!(roots.len() == 2 && roots[0] == first, "{roots:?}");
        assert!(!roots[1].starts_with(command), "{roots:?}");
    }
}

#[test]
fn a_cut_link_is_not_blamed_on_a_later_delay() {
    let cut = (3, "link cut alpha *");
    let expected = roots(&run("", "", &[cut]), ALPHA);
    assert!(
        expected.len() == 1 && expected[0].contains("cut"),
        "{expected:?}"
    );
    for delay in ["link delay alpha * 5ms", "link delay alpha * 5ms --for 1s"] {
        assert_eq!(roots(&run("", "", &[cut, (8, delay)]), ALPHA), expected);
    }
}

#[test]
fn a_broker_that_came_back_is_not_blamed_on_its_earlier_pause() {
    let cluster = "config.broker.session.timeout.ms = 3000";
    let cut = (5, "link cut 2 controller");
    let expected = roots(&run(cluster, "", &[cut]), Question::Cluster);
    assert!(
        expected.len() == 1 && expected[0].contains("cut"),
        "{expected:?}"
    );
    let session = run(cluster, "", &[(1, "broker pause 2 --for 1s"), cut]);
    assert_eq!(roots(&session, Question::Cluster), expected);
}
