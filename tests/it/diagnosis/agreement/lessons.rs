//! Tests that the cluster, consumers and buffer panes say what is true of a run, and that a warning
//! ends with its cause.

use kdrill::command::screen::pane::Pane;
use kdrill::insight::diagnosis::warning::{Standing, Subject};
use kdrill::sim::ids::ProducerIndex;

use super::{inspect, joined};
use crate::support::stage::{MEDIUM, Stage};
use crate::support::written;

/// The text of an expanded pane, and the chains that `w` gives there.
fn texts(stage: &mut Stage, pane: Pane) -> (String, String) {
    let (lines, chains) = inspect(&mut stage.run, pane).expect("no rehearsal");
    (lines.join(" "), chains.iter().map(joined).collect())
}

fn stage(text: &str) -> Stage {
    Stage::of(
        written(text),
        MEDIUM,
        kdrill::tui::state::settings::Settings::default(),
    )
}

#[test]
fn the_cluster_and_consumers_panes_show_their_lessons() {
    use Pane::{Cluster, Markers};
    // Times, counts and limits follow from each scenario's timeline, placement and settings.
    for (name, at, pane, expected) in [
        (
            "rack-outage",
            23.0,
            Cluster,
            "every broker in rack a is unavailable",
        ),
        (
            "controller-dies",
            33.0,
            Cluster,
            "controller moved from broker 1",
        ),
        (
            "controller-dies",
            33.0,
            Cluster,
            "broker 1 stopped responding at 20.3s",
        ),
        (
            "dead-follower",
            12.0,
            Cluster,
            "broker 3 does not respond, but stays in 1 ISR",
        ),
        (
            "slow-follower",
            12.0,
            Cluster,
            "between broker 1 and broker 3",
        ),
        (
            "rolling-restart",
            25.0,
            Cluster,
            "broker 1 is the preferred leader of 2",
        ),
        ("advertised-address", 5.0, Cluster, "1: unreachable"),
        ("expired-certificate", 18.0, Cluster, "1: auth failed"),
        (
            "poll-interval",
            65.0,
            Markers,
            "`stuck/1` has left the group 2 times",
        ),
        ("rolling-deploy", 30.0, Markers, "2 rebalances"),
        (
            "rolling-deploy",
            20.0,
            Markers,
            "`static/1` has exited, but keeps its partitions",
        ),
    ] {
        let (text, _) = texts(&mut Stage::narrated(name, MEDIUM).at(at), pane);
        assert!(text.contains(expected), "{name}: no `{expected}` in {text}");
    }
}

#[test]
fn a_closed_connection_to_a_running_broker_is_not_down() {
    let (text, _) = texts(
        &mut Stage::narrated("rack-outage", MEDIUM).at(70.0),
        Pane::Cluster,
    );
    assert!(text.contains("closed") && !text.contains("down"), "{text}");
}

#[test]
fn lag_behind_a_failing_member_is_not_blamed_on_the_processing_rate() {
    for (name, at, cause) in [
        ("rolling-deploy", 20.0, "session.timeout.ms"),
        ("poll-interval", 40.0, "max.poll.interval.ms"),
    ] {
        let (_, why) = texts(&mut Stage::narrated(name, MEDIUM).at(at), Pane::Markers);
        assert!(
            why.contains(cause) && !why.contains("process fewer"),
            "{why}"
        );
    }
}

#[test]
fn a_backlog_is_blamed_on_the_fault_until_it_has_drained() {
    let mut stage = stage(
        "scenario = { title = 'Backlog', duration = '15s' }
        cluster.brokers = 3
        topic = [{ name = 't', partitions = 6, replication-factor = 3 }]
        producer = [{ name = 'p', count = 4, load = [{ topic = 't', rate = 500, value = { bytes = 2000 } }] }]
        timeline = [{ at = '2s', do = 'broker kill 2' }]",
    );
    // The broker is fenced 7 to 10.2 s after the crash.
    for tenth in 90..130 {
        stage = stage.at(f64::from(tenth) / 10.0);
        let (_, why) = texts(&mut stage, Pane::Fill);
        assert!(
            why.contains("broker 2 killed") && !why.contains("target rate"),
            "{why}"
        );
    }
}

#[test]
fn the_quota_warning_lasts_until_the_quota_is_raised() {
    for client in ["java", "librdkafka"] {
        let mut stage = stage(&format!(
            "scenario = {{ title = 'Quota', duration = '60s' }}
            cluster.brokers = 1
            topic = [{{ name = 't' }}]
            quota = [{{ client-id = 'p', producer-byte-rate = '20kB/s' }}]
            [[producer]]
            name = 'p'
            client = '{client}'
            config.client.id = 'p'
            load = [{{ topic = 't', rate = 30, value = {{ bytes = 1000 }} }}]
            [[timeline]]
            at = '40s'
            do = 'kafka-configs.sh --alter --client p --add-config producer_byte_rate=10000000'"
        ));
        // 30 kB/s exceed the quota over the broker's window of 10 s after 7 s.
        for second in (12..40).chain(42..60) {
            stage = stage.at(second.into());
            let mut all = stage.run.session.insight().warnings().all().iter();
            let warning = all
                .find(|it| it.kind.name() == "throttled")
                .expect("it was raised");
            assert_eq!(warning.subject, Subject::Producer(ProducerIndex(0)));
            assert_eq!(
                warning.standing == Standing::Active,
                second < 40,
                "{client} at {second} s"
            );
        }
    }
}

#[test]
fn a_buffer_spike_stays_in_its_lane_at_any_height() {
    let stage = stage(
        "scenario = { title = 'Spike', duration = '900s' }
        cluster.brokers = 1
        topic = [{ name = 't' }]
        timeline = [{ at = '10s', do = 'link cut p *' }, { at = '11s', do = 'link heal p *' }]
        [[producer]]
        name = 'p'
        config.buffer.memory = 4194304
        load = [{ topic = 't', rate = 100, records = 1500, value = { bytes = 10000 } }]",
    );
    // The cut holds 1 to 1.5 s of records, each in a batch of 16 KiB: 1.6 to 2.4 of 4 MiB.
    let stage = stage.at(900.0);
    // That is more than one of the lane's four or more rows.
    let screen = stage.text();
    let (_, lane) = screen.split_once("1 Accumulator fill").expect(&screen);
    assert!(lane.split('├').next().unwrap().contains("│█"), "{screen}");
    let screen = stage.type_in("1e").text();
    assert!(
        screen.matches("│ █").count() + screen.matches("│█").count() > 3,
        "{screen}"
    );
}
