//! Tests incident rehearsals: alerts, steps, victory and debrief, through the same code as `kdrill
//! rehearse NAME --script FILE`.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

use crate::support::stage::run_of;
use crate::support::{messages, run_to, seconds, written};

use std::time::Duration;

use kdrill::app::placement::open_rehearsal;
use kdrill::rehearsal::{AlertState, Loss, Verdict, script};
use kdrill::scenario::{Overrides, Paint, Source, open};
use kdrill::session::{Memory, Session};
use kdrill::sim::time::{SimSpan, SimTime};
use kdrill::tui::Run;
use kdrill::tui::run::Loader;
use kdrill::tui::state::model::Layer;
use kdrill::tui::state::msg::Msg;
use kdrill::tui::state::settings::Settings;
use kdrill::tui::state::sheet::Sheet;
use kdrill::tui::style::theme::{Charset, Colors};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

/// A broker dies at 5 s, and an alert fires within seconds; starting it is the fix.
const SMALL: &str = r#"
[scenario]
format = 1
title = "Small"
duration = "60s"
blind = true

[cluster]
brokers = 3

[[topic]]
name = "events"
partitions = 3
replication-factor = 1

[[producer]]
name = "trips"

[[producer.load]]
topic = "events"
rate = 300
value = { bytes = 100 }
key = { cycle = 50, format = "rider-{n}" }

[[timeline]]
at = "5s"
do = "broker kill 2"

[rehearsal]
briefing = "Trips are sent."
cause = "Broker 2 died."
objective = { share = "99%", within = "2s" }
deadline = "50s"

[[alert]]
name = "Old"
metric = "producer.trips.kdrill-oldest-batch-age-ms"
above = 1000
for = "3s"
say = "old batches"

[[step]]
when = "1s"
say = "Nothing to do yet."

[[step]]
when = { alert = "Old" }
say = "Find the broker."
require = "kafka-topics.sh --describe"
before = "5s"
hints = ["It is a broker.", "It is broker 2."]

[[victory]]
name = "nothing is old"
metric = "producer.trips.kdrill-oldest-batch-age-ms"
below = 1000
for = "5s"
"#;

fn session(text: &str) -> Session {
    let source = Source::Text {
        name: "small.toml".into(),
        text: text.into(),
    };
    let loaded = open(source, &Overrides::default());
    let scenario = loaded.unwrap_or_else(|problems| panic!("{}", problems.render(Paint::Plain)));
    Session::open(scenario, Memory::Snapshots)
}

fn played(text: &str, lines: &str) -> Session {
    let mut session = session(text);
    session.play(&script::parse(lines).unwrap()).unwrap();
    session
}

#[test]
fn a_fix_before_the_deadline_wins_and_the_debrief_has_the_response_times() {
    let session = played(
        SMALL,
        "at page+1s kafka-topics.sh --describe\nat page+2s broker start 2\n",
    );
    let debrief = session.debrief().unwrap();
    assert_eq!(debrief.verdict, "won", "{}", debrief.markdown());
    let page = debrief.times.page.unwrap();
    assert!((8.9..10.5).contains(&page), "{page}");
    let detect = debrief.times.detect.unwrap();
    assert!(
        (detect - page - 1.0).abs() < 1e-9,
        "the look is what detected it"
    );
    assert!(page + 2.0 < debrief.times.mitigate.unwrap());
    let kinds: Vec<&str> = debrief.commands.iter().map(|it| it.kind).collect();
    assert_eq!(kinds, ["looked", "acted"]);
    assert!(debrief.requirements[0].done.is_some());
}

#[test]
fn a_rehearsal_without_any_action_is_lost_at_the_deadline() {
    let session = played(SMALL, "");
    let at = SimTime::from_seconds(50);
    let how = Loss::TooLate;
    assert_eq!(session.verdict(), Verdict::Lost { at, how });
    let debrief = session.debrief().unwrap();
    assert!(debrief.requirements[0].is_missed);
}

#[test]
fn hints_come_one_after_the_other_and_cost_points() {
    let solved = "at page+1s kafka-topics.sh --describe\nat page+2s broker start 2\n";
    let without = played(SMALL, solved).debrief().unwrap();
    let with = played(SMALL, &format!("at page+1s hint\n{solved}"))
        .debrief()
        .unwrap();
    assert_eq!(with.score + 5, without.score);
    assert_eq!(with.commands[0].line, "It is a broker.");
}

#[test]
fn giving_up_loses_the_rehearsal_immediately() {
    let session = played(SMALL, "at page+1s give-up\n");
    let Verdict::Lost { at, how } = session.verdict() else {
        panic!("{:?}", session.verdict());
    };
    assert_eq!((how, at), (Loss::GaveUp, session.now()));
}

#[test]
fn an_alert_is_pending_before_it_fires_and_resolved_after_the_cure() {
    let mut session = session(SMALL);
    let mut seen = Vec::new();
    while session.now() < SimTime::from_seconds(40) {
        let _ = session.advance_to(session.now() + SimSpan::from_millis(100), u64::MAX);
        if session.now() == SimTime::from_seconds(15) {
            session.command("broker start 2").unwrap();
        }
        let word = session.rehearsal().unwrap().alert(0).word();
        if seen.last() != Some(&word) {
            seen.push(word);
        }
    }
    assert_eq!(seen, ["inactive", "pending", "FIRING", "resolved"]);
    let page = session.rehearsal().unwrap().pages()[0];
    let AlertState::Resolved { since } = session.rehearsal().unwrap().alert(0) else {
        panic!("not resolved");
    };
    assert_eq!(page.resolved, Some(since));
}

#[test]
fn a_rehearsal_does_not_change_the_run() {
    let with = played(SMALL, "").digest();
    let end = SMALL.find("[rehearsal]").unwrap();
    let mut plain = session(&SMALL[..end].replace("blind = true\n", ""));
    let _ = plain.advance_to(SimTime::from_seconds(50), u64::MAX);
    assert_eq!(plain.digest(), with);
}

#[test]
fn advancing_in_slices_and_rewinding_do_not_change_the_debrief() {
    let acts = |session: &mut Session| {
        let _ = session.advance_to(SimTime::from_millis(12_340), u64::MAX);
        session.command("kafka-topics.sh --describe").unwrap();
        session.command("broker start 2").unwrap();
    };
    let mut straight = session(SMALL);
    acts(&mut straight);
    let _ = straight.advance_to(SimTime::from_seconds(60), u64::MAX);
    let mut winding = session(SMALL);
    for millis in [1, 4_999, 5_001, 9_077] {
        let _ = winding.advance_to(SimTime::from_millis(millis), u64::MAX);
    }
    acts(&mut winding);
    let _ = winding.advance_to(SimTime::from_millis(30_011), 7);
    let _ = winding.advance_to(SimTime::from_millis(30_011), u64::MAX);
    winding.rewind_to(SimTime::from_seconds(8));
    let _ = winding.advance_to(SimTime::from_seconds(60), u64::MAX);
    assert_eq!(winding.debrief(), straight.debrief());
}

#[test]
fn an_incidents_randomized_timeline_depends_only_on_the_seed() {
    let numbers = |seed| {
        let source = Source::Embedded("slow-acks".to_owned());
        let scenario = open_rehearsal(&source, Some(seed), &[]).unwrap();
        scenario.config.timeline.clone()
    };
    assert_eq!(numbers(5), numbers(5));
    let all = [numbers(1), numbers(2), numbers(3), numbers(4)];
    assert!(all.iter().any(|one| *one != all[0]));
}

#[test]
fn unknown_names_in_conditions_are_found_with_carets() {
    let problems = |from: &str, to: &str| {
        let source = Source::Text {
            name: "small.toml".into(),
            text: SMALL.replacen(from, to, 1),
        };
        messages(&open(source, &Overrides::default()).unwrap_err().to_string())
    };
    let text = problems("alert = \"Old\"", "alert = \"Odl\"");
    assert!(text.contains("alert `Odl`") && text.contains("did you mean `Old`?"));
    let text = problems("kafka-topics.sh --describe", "kafka-topic.sh --describe");
    assert!(text.contains("kafka-topics.sh"), "{text}");
    let text = problems("for = \"3s\"", "for = \"3s\"\nevent = \"leader-changed\"");
    assert!(text.contains("needs exactly one kind of check"), "{text}");
    let text = problems(
        "deadline = \"50s\"",
        "vary = [{ path = \"nowhere.at\", one-of = [1] }]",
    );
    assert!(text.contains("unknown key `nowhere`"), "{text}");
}

/// The dashboard as text.
fn screen(run: &Run) -> String {
    let area = Rect::new(0, 0, 120, 36);
    let mut buffer = Buffer::empty(area);
    let _cursor = run.draw(&mut buffer);
    let cells = buffer.content().chunks(usize::from(area.width));
    let lines = cells.map(|line| line.iter().map(ratatui::buffer::Cell::symbol).collect());
    lines.collect::<Vec<String>>().join("\n")
}

fn frames(run: &mut Run, load: &Loader<'_>, count: usize) {
    for _ in 0..count {
        run.handle(Msg::Frame(Duration::from_millis(50)), load);
    }
}

#[test]
fn the_dashboard_pauses_for_the_briefing_hides_the_cause_and_opens_the_debrief() {
    let settings = Settings::new(Colors::None, Charset::Unicode);
    let load: Box<Loader<'static>> = Box::new(|_| Err(String::new()));
    let run = run_of(session(SMALL), settings);
    let mut run = run.briefed();
    assert!(!run.is_moving());
    assert!(screen(&run).contains("Trips are sent."));
    run.handle(Msg::Close, &load);
    assert!(run.is_moving());
    frames(&mut run, &load, 12 * 20);
    let seen = screen(&run);
    assert!(
        seen.contains("PAGE Old") && seen.contains("Find the broker."),
        "{seen}"
    );
    assert!(
        !seen.contains("Small") && !seen.contains("killed"),
        "{seen}"
    );
    run.handle(Msg::Hint, &load);
    assert!(screen(&run).contains("It is a broker."));
    run.handle(Msg::Close, &load);
    frames(&mut run, &load, 40 * 20);
    assert_eq!(run.model.layer, Layer::Sheet(Sheet::Debrief));
    assert!(screen(&run).contains("Lost: the deadline passed"));
    assert!(!run.is_moving());
    run.handle(Msg::Close, &load);
    assert!(!screen(&run).contains("hidden until the debrief"));
}

#[test]
fn a_blind_rehearsal_hides_cut_links_until_it_ends() {
    let source = Source::Embedded("stalled-fleet".to_owned());
    let scenario = open_rehearsal(&source, None, &[]).unwrap();
    let settings = Settings::new(Colors::None, Charset::Unicode);
    let session = Session::open(scenario, Memory::Snapshots);
    let mut run = run_of(session, settings);
    run.go_to(SimTime::from_seconds(25));
    assert!(screen(&run).contains("faults   hidden") && !screen(&run).contains("cut"));
    run.model.panes.detail = kdrill::tui::state::panes::Detail::Expanded;
    assert!(screen(&run).contains("→ broker 2") && !screen(&run).contains("cut"));
    run.model.panes.focus = kdrill::command::screen::pane::Pane::Cluster;
    assert!(screen(&run).contains("2: 5 in flight"), "{}", screen(&run));
    assert!(!screen(&run).contains("cut"));
    assert!(!screen(&run).contains("links down"));
    run.session.give_up();
    let load: Box<Loader<'static>> = Box::new(|_| Err(String::new()));
    run.handle(Msg::Frame(Duration::from_millis(50)), &load);
    run.handle(Msg::Close, &load);
    run.model.panes.detail = kdrill::tui::state::panes::Detail::Expanded;
    let revealed = screen(&run);
    assert_eq!(revealed.matches("2: link cut").count(), 4, "{revealed}");
}

#[test]
fn records_that_have_waited_for_too_long_use_the_error_budget() {
    for client in ["java", "librdkafka"] {
        let text = format!(
            r#"# What if nothing is ever answered?
            scenario = {{ format = 1, title = "silence", duration = "20s" }}
            cluster.brokers = 1
            topic = [{{ name = "t" }}]
            producer = [{{ name = "p", client = "{client}", load = [{{ topic = "t", rate = 10, value = {{ bytes = 20000 }} }}] }}]
            timeline = [{{ at = "1s", do = "link cut p *" }}]
            rehearsal.briefing = "All is quiet."
            rehearsal.cause = "A cut."
            rehearsal.objective = {{ share = "99%", within = "2s" }}"#
        );
        let session = run_to(written(&text), seconds(8.05));
        let bad = session.debrief().unwrap().budget.unwrap().bad;
        assert_eq!(bad, 51, "{client}: those of seconds 1 to 6");
    }
}
