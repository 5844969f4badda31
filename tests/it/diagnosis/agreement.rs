//! Tests that the dashboard's flow view, its warnings and the why explanation (`w`) name the same
//! producer bottleneck at any one time, and that a warning's numbers are those of the panes.

mod healthy;
mod lessons;
mod numbers;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use kdrill::command::screen::pane::Pane;
use kdrill::command::screen::view::View;
use kdrill::insight::diagnosis::warning::Subject;
use kdrill::insight::diagnosis::why::{CHAINS_MAX, Chain};
use kdrill::sim::ids::ProducerIndex;
use kdrill::tui::Run;
use kdrill::tui::run::Loader;
use kdrill::tui::state::model::Layer;
use kdrill::tui::state::panes::Detail;
use kdrill::tui::state::sheet::Sheet;
use kdrill::tui::style::text;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use regex::Regex;

/// Each obstacle as the flow view, a warning and `w` word it.
const WORDINGS: [[&str; 3]; 16] = [
    ["no leader", "has no leader", "is offline|no longer exists"],
    [
        "link cut to",
        "links? to .* (is|are) cut",
        "link between .* drops all packets",
    ],
    [
        "are refused",
        "are refused",
        "link between .* refuses connections",
    ],
    [
        "slow link to",
        "links? to .* (is|are) slow",
        "link between .* is degraded",
    ],
    [
        r"brokers?( \d+)? (is|are) (down|paused|fenced|stopping|starting)",
        "(is|are) (down|unresponsive|fenced|in controlled shutdown|starting)",
        r"broker \d+ is (down|unresponsive|fenced|in controlled shutdown|starting)",
    ],
    ["too few in-sync", "is under min ISR", "is under min ISR"],
    ["for replicas", "for followers", "acks=all waits for"],
    [
        "(slow disk|disk at its write limit) on",
        "disks? of .* the bottleneck",
        "disk write backlog",
    ],
    ["slow to handle", "slow to handle", "to handle a request"],
    [
        "throttled by",
        "throttles? the client",
        "throttle the client",
    ],
    [
        "gets no response",
        "gets no response",
        "request delay|response",
    ],
    [
        "open batches|wait for linger",
        "wait for linger",
        "wait for linger",
    ],
    ["wait for poll", "not calling poll", "not calling poll"],
    [
        "not connected to",
        "not connected to",
        "disconnected from|still connecting",
    ],
    [
        "retrying requests",
        "keeps retrying",
        "target rate|no rate limit|backlog from",
    ],
    [
        "in-flight limit",
        "in-flight limit",
        "target rate|no rate limit|backlog from",
    ],
];
/// The warnings that end with the producer's bottleneck.
const WITH_BOTTLENECK: [&str; 4] = [
    "buffer-bound",
    "buffer-filling",
    "queue-full",
    "no-progress",
];

static PATTERNS: std::sync::LazyLock<[[Regex; 3]; 16]> = std::sync::LazyLock::new(|| {
    WORDINGS.map(|row| row.map(|it| Regex::new(it).expect("a pattern")))
});

/// The lines inside an expanded pane, and what `w` answers there unless a rehearsal hides it.
pub fn inspect(run: &mut Run, pane: Pane) -> Option<(Vec<String>, Vec<Chain>)> {
    let area = Rect::new(0, 0, 200, 50);
    let before = run.model.clone();
    run.model.panes.focus = pane;
    run.model.panes.detail = Detail::Expanded;
    // A fleet would expand to a lane for each producer.
    run.model.panes[Pane::Fill].view.get_or_insert(View::Flow);
    run.measure(area);
    let mut buffer = Buffer::empty(area);
    let _cursor = run.draw(&mut buffer);
    let screen = text::of_buffer(&buffer);
    // The lane of faults is above every pane, and pane 1 has its own lane above the flow.
    let inside = screen.lines().skip_while(|line| !line.starts_with('├'));
    let inside = inside.filter_map(|line| line.strip_prefix('│'));
    let inside = inside
        .filter(|line| pane != Pane::Fill || line.matches('│').count() < 2 || line.contains('→'));
    let lines = inside.map(|line| line.trim_matches([' ', '│']).to_owned());
    let load: Box<Loader<'static>> = Box::new(|_| unreachable!("`w` loads nothing"));
    let key = KeyEvent::new(KeyCode::Char('w'), KeyModifiers::NONE);
    let _effects = run.input_of(&key).map(|msg| run.handle(msg, &load));
    match std::mem::replace(&mut run.model, before).layer {
        Layer::Sheet(Sheet::Why(chains)) => Some((lines.collect(), chains)),
        _ => None,
    }
}

pub fn joined(chain: &Chain) -> String {
    let links = chain.iter().map(|link| link.text.as_str());
    links.collect::<Vec<_>>().join(" <- ")
}

/// The contradictions between the views of the first producers, and the flags that `w` ignores.
pub fn disagreements(run: &mut Run) -> Vec<String> {
    let followed = run.model.panes.producer;
    let mut found = Vec::new();
    for producer in 0..run.model.panes.producers.min(3) {
        run.model.panes.producer = producer;
        found.extend(of_producer(run, ProducerIndex(producer as u16)));
    }
    run.model.panes.producer = followed;
    for pane in [
        Pane::Partitions,
        Pane::Cluster,
        Pane::Markers,
        Pane::Warnings,
    ] {
        found.extend(unexplained(run, pane));
    }
    found.extend(numbers::mismatches(run));
    let context = format!("{} at {}", run.session.scenario().name, run.session.now());
    found.iter().map(|it| format!("{context}: {it}")).collect()
}

fn of_producer(run: &mut Run, producer: ProducerIndex) -> Option<String> {
    let (lines, chains) = inspect(run, Pane::Fill)?;
    // Without a client, the pane has no flow.
    lines.iter().find(|line| line.contains("in flight  "))?;
    let status = lines.iter().find(|line| line.starts_with("▲ "));
    let flow = status.map_or("", String::as_str);
    if status.is_some() && chains.is_empty() {
        return Some(format!("`w` ignores `{flow}`"));
    }
    if flow.contains("closing:") || flow.contains("process is paused") {
        return None;
    }
    let why = chains.first().map(joined).unwrap_or_default();
    let warnings = run.session.insight().warnings().active().filter(|it| {
        (it.subject, it.last) == (Subject::Producer(producer), run.session.now())
            && WITH_BOTTLENECK.contains(&it.kind.name())
            && !it.text.contains("its last error was")
    });
    let warnings: Vec<_> = warnings.map(|it| it.text.as_str()).collect();
    let mut agree = PATTERNS.iter().all(|[in_flow, in_warning, in_why]| {
        let is_shown = in_flow.is_match(flow);
        (!is_shown || in_why.is_match(&why))
            && warnings
                .iter()
                .all(|text| in_warning.is_match(text) == is_shown)
    });
    if let Some((_, rest)) = flow
        .split_once("broker ")
        .filter(|_| !flow.contains("in-sync"))
    {
        let id: String = rest.chars().take_while(char::is_ascii_digit).collect();
        let broker = Regex::new(&format!(r"broker {id}\b")).expect("a pattern");
        agree &= id.is_empty()
            || warnings
                .iter()
                .chain([&&*why])
                .all(|it| broker.is_match(it));
    }
    (!agree).then(|| format!("flow `{flow}`, warnings {warnings:?}, why `{why}`"))
}

fn unexplained(run: &mut Run, pane: Pane) -> Option<String> {
    // In the log view, the triangle is a group's position.
    let flags: &[&str] = match pane {
        Pane::Markers => &[" hanging", " rebalancing"],
        _ => &["▲", " dead ", " fenced ", " paused ", " cut", " refused"],
    };
    let (lines, chains) = inspect(run, pane)?;
    let is_warned = run.session.insight().warnings().active().next().is_some();
    let mut flagged = lines
        .iter()
        .filter(|line| flags.iter().any(|flag| line.contains(flag)));
    if chains.is_empty() {
        let flag = flagged.next().filter(|_| pane != Pane::Warnings);
        return (is_warned || flag.is_some()).then(|| format!("{pane:?}: `w` ignores {flag:?}"));
    }
    // Every partition that is flagged for its record count or rate has a chain.
    let why: String = chains.iter().map(joined).collect();
    let hot = flagged.filter(|_| pane == Pane::Partitions && chains.len() < CHAINS_MAX);
    let mut rows = hot.map(|line| line.split_whitespace().collect::<Vec<_>>());
    // A lane draws a stall with the same sign.
    let is_ratio = |word: &&str| {
        word.strip_suffix('×')
            .is_some_and(|it| it.ends_with(char::is_numeric))
    };
    let is_flagged = |row: &[&str]| row[0] != "▲" && row.iter().any(is_ratio);
    let row = rows.find(|row| is_flagged(row) && !why.contains(row[0]))?;
    Some(format!("`w` ignores {row:?}: {why}"))
}
