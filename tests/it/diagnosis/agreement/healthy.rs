//! Tests that a healthy run raises no warning, and no flag in any pane.

use kdrill::command::screen::pane::Pane;
use kdrill::scenario::{Overrides, library};
use kdrill::session::{Memory, Session};
use kdrill::sim::time::SimSpan;
use kdrill::sim::view::{GroupState, ProcessState};
use kdrill::tui::Run;
use kdrill::tui::state::panes::Detail;
use kdrill::tui::state::settings::Settings;
use kdrill::tui::style::text;
use kdrill::tui::style::theme::{Charset, Colors};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use regex::Regex;

use crate::library::scenarios::open;
use crate::support::stage::run_of;
use crate::support::{open_text, seconds};

/// The panes that show the present. The others list events and expectations.
const PANES: [Pane; 7] = [
    Pane::Fill,
    Pane::Wait,
    Pane::Partitions,
    Pane::Markers,
    Pane::Cluster,
    Pane::Warnings,
    Pane::Ledger,
];

fn on_screen(session: Session) -> Run {
    let settings = Settings::new(Colors::True, Charset::Unicode);
    run_of(session, settings)
}

/// The active warnings, and the lines with an alert sign or with words in the colour of a warning
/// or an error.
fn flags(run: &mut Run) -> Vec<String> {
    let area = Rect::new(0, 0, 120, 36);
    let tone = run.model.theme.styles.tone;
    let warnings = run.session.insight().warnings().active();
    let mut found: Vec<_> = warnings.map(|warning| warning.text.clone()).collect();
    let is_transactional = run.session.simulation().config().is_transactional();
    for pane in PANES {
        run.model.panes.focus = pane;
        run.model.panes.detail = Detail::Expanded;
        run.measure(area);
        let mut buffer = Buffer::empty(area);
        let _cursor = run.draw(&mut buffer);
        for (y, line) in (0..).zip(text::of_buffer(&buffer).lines()) {
            // On a consumer's lane in the log view, the triangle is its position.
            let is_lane = pane == Pane::Markers && line.starts_with('│') && line.contains("───");
            let is_flag = |x| {
                let cell = &buffer[(x, y)];
                let is_word = cell.symbol().contains(char::is_lowercase);
                (cell.symbol() == "▲" && !is_lane)
                    || (is_word && [tone.warn.fg, tone.bad.fg].contains(&Some(cell.fg)))
            };
            // There, the triangle is the last stable offset, and the colour an open transaction.
            let is_flagged = if pane == Pane::Markers && is_transactional {
                ["hanging", "fenced", "failed"]
                    .iter()
                    .any(|flag| line.contains(flag))
            } else {
                (0..area.width).any(is_flag)
            };
            if line.starts_with(['│', '╭']) && is_flagged {
                found.push(format!("{pane:?}: {}", line.trim_matches([' ', '│'])));
            }
        }
    }
    found
}

/// A run without faults, whose keys are spread evenly and whose consumers keep up.
fn generated(client: &str, rate: u32, [is_transactional, has_consumers]: [bool; 2]) -> String {
    let if_transactional = |text| if is_transactional { text } else { "" };
    let id = if_transactional("config.transactional.id = 'app'");
    let transaction = if_transactional("transaction = { every = '500ms' }");
    let group = "[[consumer]]
        group = 'g'
        topic = 't'
        members = 3
        config.isolation.level = 'read_committed'";
    let consumers = if has_consumers { group } else { "" };
    format!(
        "scenario = {{ title = 'Healthy', duration = '30s' }}
        cluster.brokers = 3
        [[topic]]
        name = 't'
        partitions = 6
        replication-factor = 3
        config.min.insync.replicas = 2
        [[producer]]
        name = 'app'
        client = '{client}'
        config.linger.ms = 20
        {id}
        [[producer.load]]
        topic = 't'
        rate = {rate}
        pacing = 'open'
        key = {{ cycle = 6000 }}
        value = {{ bytes = 500 }}
        {transaction}
        {consumers}"
    )
}

#[test]
fn an_even_load_without_faults_raises_no_flag() {
    let mut problems = Vec::new();
    for (client, rate) in ["java", "librdkafka"]
        .into_iter()
        .flat_map(|it| [(it, 2), (it, 5_000)])
    {
        for (is_transactional, has_consumers) in
            [(false, false), (false, true), (true, false), (true, true)]
        {
            let text = generated(client, rate, [is_transactional, has_consumers]);
            let mut run = on_screen(open_text(&text, Memory::ForwardsOnly));
            // A group takes two rebalance delays of 3 s to form.
            for at in [8.0, 11.3, 14.7, 21.1] {
                run.go_to(seconds(at));
                let case = format!("{client} {rate}/s {is_transactional} {has_consumers} {at} s");
                problems.extend(flags(&mut run).iter().map(|flag| format!("{case}: {flag}")));
            }
            let warnings = run.session.insight().warnings().all();
            assert!(warnings.is_empty(), "{warnings:?}\n{text}");
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

/// Whether every client has delivered its load promptly and evenly, and the followers have copied
/// it, judged by the engine's state.
fn is_healthy(session: &Session) -> bool {
    let simulation = session.simulation();
    let insight = session.insight();
    let is_prompt = insight.producers().iter().all(|view| {
        let totals = view.totals;
        view.state == ProcessState::Running
            && totals.records_failed + totals.records_refused == 0
            && totals.true_wait == SimSpan::ZERO
            && totals.records_sent >= 100
            && totals.records_acked * 100 >= totals.records_sent * 99
            && view
                .queue
                .is_none_or(|queue| queue.messages * 100 <= totals.records_sent)
    });
    let partitions = simulation.partition_views();
    let is_even = partitions.chunk_by(|a, b| a.topic == b.topic).all(|topic| {
        let records = topic.iter().map(|partition| partition.records_in);
        let most = records.clone().max().unwrap_or(0);
        let all = records.sum::<u64>();
        4 * most * topic.len() as u64 <= 5 * all
    });
    let is_read = insight.groups().iter().all(|group| {
        let read = |it: &kdrill::sim::view::GroupPartitionView| {
            it.unread()
                .is_some_and(|unread| unread * 20 <= it.high_watermark)
        };
        group.state == GroupState::Stable && group.idle == 0 && group.partitions.iter().all(read)
    });
    let is_replicated = partitions
        .iter()
        .all(|it| it.high_watermark * 100 >= it.log_end_offset * 99);
    is_prompt && is_even && is_read && is_replicated
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every lesson"]
    fn a_healthy_lesson_raises_no_flag_before_its_first_fault() {
        let mut problems = Vec::new();
        let mut healthy = 0;
        let command = Regex::new(r#"\[\[timeline\]\].*\nat = "([\d.]+)s""#).expect("a pattern");
        for lesson in library::list()
            .iter()
            .filter(|entry| entry.category != "incidents")
        {
            let root = env!("CARGO_MANIFEST_DIR");
            let name = &lesson.name;
            let path = format!("{root}/scenarios/{}/{name}.toml", lesson.category);
            let source = std::fs::read_to_string(path).expect("a library file");
            let times = command
                .captures_iter(&source)
                .map(|it| it[1].parse().expect("a number"));
            // A broker with a limited disk or heap may begin close to the limit.
            let is_limited = source.contains("disk-size") || source.contains("heap-size");
            let Some(first) = times.reduce(f64::min).filter(|_| !is_limited) else {
                continue;
            };
            let mut run = on_screen(open(name, &Overrides::default()));
            run.go_to(seconds((first - 0.3).clamp(0.0, 12.0)));
            if is_healthy(&run.session) {
                healthy += 1;
                let mut flags = flags(&mut run);
                // A fault of the first instant is in its lane already, but has done no harm yet.
                flags.retain(|it| first > 0.0 || !it.contains(": faults "));
                problems.extend(flags.iter().map(|flag| format!("{name}: {flag}")));
            }
        }
        assert!(problems.is_empty(), "{problems:#?}");
        assert!(healthy >= 15, "only {healthy} lessons begin healthy");
    }
}
