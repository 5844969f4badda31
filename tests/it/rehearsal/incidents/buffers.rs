//! Tests the five incidents that page with `ProducerBufferFilling`: they start alike, the panes tell
//! them apart, and each has its own fix.

use kdrill::app::placement::begin;
use kdrill::rehearsal::Mode;
use kdrill::session::Session;

use crate::support::plays::{Play, Way, open};
use crate::support::tier::Tier;

struct Case {
    name: &'static str,
    is_java: bool,
    /// A condition on the values of pane 3 that holds at the page of this incident only. `ORDERS`,
    /// `SCANS` and `PAYMENTS` are the topics' records/s, usually 16, 6 and 4 plus a marker every 2 s.
    evidence: &'static str,
    /// Every fix that its hints or its cause name.
    fixes: &'static [&'static str],
}

const CASES: [Case; 5] = [
    Case {
        name: "waiting-messages",
        is_java: false,
        // 3 brokers × 40,000 B/s ÷ 64 KiB is 1.8 records/s.
        evidence: "SCANS > 0 < 3",
        fixes: &[
            "kafka-configs.sh --alter --entity-type clients --entity-name scanner \
             --delete-config producer_byte_rate",
            "kafka-configs.sh --alter --entity-type clients --entity-name scanner \
             --add-config producer_byte_rate=1000000",
        ],
    },
    Case {
        name: "waiting-orders",
        is_java: true,
        // Two clients share 50 KiB/s of disk, which is 3.6 records/s.
        evidence: "ORDERS < 8 and PAYMENTS < 3",
        fixes: &["broker stop 3", "escalate storage"],
    },
    Case {
        name: "waiting-scans",
        is_java: false,
        evidence: "kafka_topic_partition_in_sync_replica == 0 and on () SCANS == 0",
        fixes: &["broker start 4", "escalate platform"],
    },
    Case {
        name: "waiting-sends",
        is_java: true,
        // A callback of 125 ms allows 8 records/s.
        evidence: "ORDERS > 6 < 10 and PAYMENTS > 3",
        fixes: &["kubectl rollout undo deploy/shop"],
    },
    Case {
        name: "waiting-threads",
        is_java: true,
        // 3 links × 250 KiB/s ÷ 14 KiB is 54 records/s.
        evidence: "ORDERS > 48",
        fixes: &["deploy shop rate=16", "escalate application"],
    },
];

fn paged(name: &str) -> Session {
    begin(&open(name, None), Some(Mode::Operator)).expect("it pages")
}

/// Whether a query has a result.
fn holds(session: &mut Session, condition: &str) -> bool {
    let mut query = format!("query count({condition}) * 0 + 4711");
    for topic in ["orders", "scans", "payments"] {
        let offsets = format!("kafka_topic_partition_current_offset{{topic=\"{topic}\"}}");
        let rate = format!("sum(irate({offsets}[10s]))");
        query = query.replace(&topic.to_uppercase(), &rate);
    }
    session.command(&query).expect("a query").contains("4711")
}

fn play(name: &str, commands: &[&str]) -> Play {
    Play::of(name, Way::Operator, &super::after_page(commands))
}

#[test]
fn buffer_incidents_share_their_briefing_alert_playbook_and_deadline() {
    let screens = CASES.map(|case| {
        let scenario = open(case.name, None);
        let playbook = &scenario.playbook;
        let alerts = playbook.alerts.iter();
        let alerts: Vec<_> = alerts.map(|it| (&it.name, &it.check.text)).collect();
        let steps = playbook.steps.iter();
        let steps: Vec<_> = steps.map(|it| (&it.say, it.hints.len())).collect();
        assert_eq!(steps.iter().map(|it| it.1).sum::<usize>(), 4);
        let end = (playbook.deadline, scenario.config.duration);
        format!(
            "{:?}",
            (&playbook.briefing, alerts, steps, end, scenario.level)
        )
    });
    assert!(screens.iter().all(|it| *it == screens[0]), "{screens:#?}");
    assert!(screens[0].contains("ProducerBufferFilling"));
}

#[test]
fn metrics_distinguish_the_buffer_incidents_at_the_time_of_the_page() {
    for Case { name, is_java, .. } in CASES {
        let mut session = paged(name);
        let waits = "kafka_producer_producer_metrics_bufferpool_wait_ratio > 0.1";
        assert_eq!(holds(&mut session, waits), is_java, "{name}");
        let is_full = "librdkafka_msg_size / librdkafka_msg_size_max > 0.8";
        assert_eq!(holds(&mut session, is_full), !is_java, "{name}");
        for other in CASES {
            let evidence = other.evidence;
            let is_own = other.name == name;
            assert_eq!(holds(&mut session, evidence), is_own, "{name}: {evidence}");
        }
    }
}

#[test]
fn each_fix_wins_its_own_incident_without_a_loss_or_a_forbidden_step() {
    for case in CASES {
        for fix in case.fixes {
            let debrief = play(case.name, &[fix]).debrief();
            // No diagnosis costs 30 points, two skipped inspections 10, and a forbidden step 25 more.
            let is_clean = debrief.verdict == "won" && debrief.score > 100 - 30 - 10 - 25;
            assert!(is_clean, "{fix}:\n{}", debrief.markdown());
        }
    }
}

fn check_fixes_of_other_incidents(tier: Tier) {
    for Case { name, .. } in CASES {
        let others = CASES.iter().filter(|it| it.name != name);
        for fix in tier.select(others.flat_map(|it| it.fixes), 16) {
            assert!(!play(name, &[fix]).is_won(), "{name}: {fix}");
        }
    }
}

#[test]
fn no_sampled_fix_wins_another_incident() {
    check_fixes_of_other_incidents(Tier::Sample);
}

#[test]
fn a_restart_loses_the_buffered_records_even_with_the_right_fix() {
    for case in CASES {
        let victim = if case.is_java { "shop" } else { "scanner" };
        let restart = format!("at page+5s kubectl rollout restart deploy/{victim}");
        let script = format!("{restart}\nat page+30s {}", case.fixes[0]);
        let debrief = Play::of(case.name, Way::Operator, &script).debrief();
        let text = debrief.markdown();
        let is_lost = text.contains("Goal not met: no record was lost in a producer restart");
        assert!(debrief.verdict == "lost" && is_lost, "{text}");
    }
}

/// 8 MiB hold 512 records, whose callbacks take 64 s. The closing client has 30 s.
#[test]
fn a_larger_buffer_makes_the_rollback_of_a_slow_callback_lose_records() {
    let script = "at page+5s deploy shop buffer.memory=8388608\n\
                  at page+3m rollback shop --to-revision 1";
    assert!(!Play::of("waiting-sends", Way::Operator, script).is_won());
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every fix against every other incident"]
    fn no_other_fix_wins_another_incident() {
        check_fixes_of_other_incidents(Tier::Rest);
    }
}
