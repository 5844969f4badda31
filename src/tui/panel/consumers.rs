//! The dashboard's consumers pane: each consumer group's state, lag and rates, notes on its
//! problems, and its members' assignments.

use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};

use super::cluster::note_lines;
use super::partitions::severity::{LAG_MIN, is_lag_outlier};
use crate::command::screen::pane::Pane;
use crate::compact::Sort;
use crate::insight::diagnosis::why::notes;
use crate::insight::observation::events::message::count;
use crate::insight::observation::metrics::registry::consumer::total_unread;
use crate::insight::observation::metrics::{GroupMetric, Metric};
use crate::insight::observation::names;
use crate::sim::ids::{ConsumerIndex, PartitionIndex};
use crate::sim::time::SimSpan;
use crate::sim::view::{ConsumerView, GroupState, GroupView, LoopState, MemberStage, ProcessState};
use crate::text::number;
use crate::tui::panel::text_pane::TextPane;
use crate::tui::scene::Scene;
use crate::tui::state::panes::RowKey;
use crate::tui::state::steady::Part;
use crate::tui::style::text;

/// Shorter work between two polls counts as polling.
const LONG_WORK: SimSpan = SimSpan::from_seconds(2);

/// Reads the pane's current content and its row keys.
pub(super) fn read(scene: &Scene<'_>, area: Rect) -> (TextPane, Vec<RowKey>) {
    let groups = scene.session.insight().groups();
    let all = (0..).map(ConsumerIndex).zip(&scene.config().consumers);
    let consumers: Vec<_> = all
        .filter(|it| scene.session.simulation().deployed_at(it.0).is_some())
        .collect();
    let mut rows: Vec<_> = groups
        .iter()
        .map(|it| vec![RowKey::Group(it.index)])
        .collect();
    for &(index, consumer) in &consumers {
        if let Some(group) = rows.get_mut(consumer.group.index()) {
            group.push(RowKey::Consumer(consumer.group, index));
        }
    }
    if consumers.len() + groups.len() > usize::from(area.height) {
        for (group, rows) in groups.iter().zip(&mut rows) {
            lagging_first(scene, group, &mut rows[1..]);
        }
    }
    let mut order: Vec<_> = (0..groups.len()).collect();
    let height = area.height.saturating_sub(consumers.len() as u16);
    scene.worst_first(Pane::Markers, &mut order, height, |it| {
        (
            groups[it].state != GroupState::Stable,
            (unread(scene, &groups[it]) / LAG_MIN).checked_ilog10(),
        )
    });
    let mut keys: Vec<_> = order.iter().flat_map(|&it| &rows[it]).copied().collect();
    keys.retain(|&key| scene.shows(Pane::Markers, || line(scene, key, u16::MAX).to_string()));
    // A group's notes are further lines of its row.
    // They are costly in a fleet, so groups below the page get theirs when it reaches them.
    let reach = usize::from(
        scene.model.panes[Pane::Markers]
            .scroll
            .saturating_add(area.height),
    );
    let with_notes = |(index, &key): (usize, &RowKey)| {
        let notes = (index < reach).then(|| notes_of(scene, key, area.width));
        let notes = notes.into_iter().flatten().map(Some);
        [None].into_iter().chain(notes).map(move |note| (key, note))
    };
    let rows: Vec<_> = keys.iter().enumerate().flat_map(with_notes).collect();
    let keys: Vec<_> = rows.iter().map(|&(key, _)| key).collect();
    let visible = scene.visible(Pane::Markers, &rows, area.height).iter();
    let lines = visible.map(|(key, note)| {
        note.clone()
            .unwrap_or_else(|| line(scene, *key, area.width))
    });
    let pane = TextPane {
        ellipsis: scene.theme().glyphs.ellipsis,
        ..TextPane::page(value(scene, groups), lines.collect(), keys.len())
    };
    (pane, keys)
}

/// The members without an assignment, or else the lag of all groups.
fn value(scene: &Scene<'_>, groups: &[GroupView]) -> Span<'static> {
    let styles = scene.theme().styles;
    let idle: u32 = groups.iter().map(|group| group.idle).sum();
    if idle > 0 {
        return Span::styled(format!("{idle} idle"), styles.tone.warn);
    }

    let accounts = scene.session.accounts();
    let lag: u64 = groups.iter().filter_map(|it| accounts.lag(it)).sum();
    let unit = number::plural(lag, "record", "records");
    let text = format!("lag {} {unit}", number::short(lag as f64));
    Span::styled(text, styles.frame.value)
}

/// The part of a group's lag that does not rise and fall with each commit.
fn unread(scene: &Scene<'_>, group: &GroupView) -> u64 {
    total_unread(
        &scene.session.insight().reading(scene.session.simulation()),
        group,
    )
}

/// Moves the members that own an outlying partition to the front.
fn lagging_first(scene: &Scene<'_>, group: &GroupView, members: &mut [RowKey]) {
    let lagging = scene.per_sample(Part::Lagging(group.index), || {
        let mean = unread(scene, group) / group.partitions.len().max(1) as u64;
        let outliers = group
            .partitions
            .iter()
            .filter(|it| is_lag_outlier(it.unread().unwrap_or(0), mean));
        outliers
            .filter_map(|it| Some(RowKey::Consumer(group.index, it.owner?)))
            .collect::<Vec<_>>()
    });
    let lagging = scene.settled(Part::Members(group.index), lagging);
    members.stable_sort_by_key(|member| !lagging.contains(member));
}

/// The lines of a group's notes, which a blind rehearsal hides.
fn notes_of(scene: &Scene<'_>, key: RowKey, width: u16) -> Vec<Line<'static>> {
    let simulation = scene.session.simulation();
    let insight = scene.session.insight();
    match key {
        RowKey::Group(group) if !scene.is_secret() => {
            let notes = notes::of_group(&insight.groups()[group.index()], simulation, insight);
            let lines = notes
                .iter()
                .filter(|note| scene.is_first_to_say(Pane::Markers, note.statement))
                .flat_map(|note| note_lines(scene.theme(), note, width));
            lines.collect()
        }
        _ => Vec::new(),
    }
}

fn line(scene: &Scene<'_>, key: RowKey, width: u16) -> Line<'static> {
    let groups = scene.session.insight().groups();
    match key {
        RowKey::Group(group) => group_line(scene, &groups[group.index()], width),
        RowKey::Consumer(group, member) => member_line(
            scene,
            &groups[group.index()],
            &scene.session.simulation().consumer(member),
        ),
        _ => Line::default(),
    }
}

fn group_line(scene: &Scene<'_>, group: &GroupView, width: u16) -> Line<'static> {
    let styles = scene.theme().styles;
    let (word, style) = match group.state {
        GroupState::Stable => ("stable", styles.tone.good),
        GroupState::Empty => ("empty", styles.tone.warn),
        GroupState::PreparingRebalance | GroupState::CompletingRebalance => {
            ("rebalancing", styles.tone.warn)
        }
    };
    let name = text::visible(names::group(scene.config(), group.index)).into_owned();
    let mut spans = vec![
        Span::styled(format!("{name} "), styles.text.strong),
        Span::styled(word, style),
    ];
    if group.idle > 0 {
        let idle = format!(", {} of {} idle", group.idle, group.members);
        spans.push(Span::styled(idle, styles.tone.warn));
    }
    match scene.session.accounts().lag(group) {
        None => spans.push(Span::styled("  nothing committed", styles.text.dim)),
        Some(0) => spans.push(Span::styled("  lag 0", styles.text.dim)),
        Some(lag) => {
            let lag = format!("  lag {}", number::count(lag));
            spans.push(Span::styled(lag, styles.text.plain));
        }
    }
    let mut line = Line::from(spans);
    for detail in details(scene, group) {
        let detail = scene.theme().dim(format!("  {detail}"));
        if usize::from(width) < line.width() + detail.width() {
            break;
        }
        line.push_span(detail);
    }
    line
}

/// What follows a group's lag, the most important first.
fn details(scene: &Scene<'_>, group: &GroupView) -> Vec<String> {
    let simulation = scene.session.simulation();
    let insight = scene.session.insight();
    let mut details = Vec::new();
    if scene.session.accounts().lag(group).is_some() && !group.has_committed() {
        details.push("nothing committed".to_owned());
    }
    match notes::rebalances(group.index, insight) {
        0 => {}
        rebalances => details.push(count(rebalances, "rebalance")),
    }
    if simulation
        .members_of(group.index)
        .any(|it| simulation.instance_id(it).is_some())
    {
        details.push("static members".to_owned());
    }
    // One poll() can return many seconds of work, so a shorter window would mislead.
    if let Some((arrivals, window)) = notes::arrivals(group.index, insight)
        && let Some(reads) =
            scene.recent(Metric::group(group.index, GroupMetric::ConsumeRate), window)
    {
        let reads = number::rate(reads);
        let arrivals = number::rate(arrivals);
        details.push(format!("{} s mean: {reads} read", window.as_seconds()));
        details.push(format!("{arrivals} written"));
    }
    details
}

fn member_line(scene: &Scene<'_>, group: &GroupView, view: &ConsumerView) -> Line<'static> {
    let styles = scene.theme().styles;
    let number = scene.config().consumers[view.index.index()].number;
    let name = Span::styled(format!("  /{number:<3}"), styles.text.dim);
    let (text, style) = state(scene, view);
    if view.assigned.is_empty() {
        return Line::from(vec![name, Span::styled(text, style)]);
    }
    let is_assigned = |partition: PartitionIndex| {
        let mut assigned = view.assigned.iter();
        assigned.any(|assignment| assignment.partition == partition)
    };
    let reading = scene.session.insight().reading(scene.session.simulation());
    let lag: u64 = group
        .partitions
        .iter()
        .filter(|partition| is_assigned(partition.partition))
        .filter_map(|partition| reading.lag(group.index, partition))
        .sum();
    let lag_style = if lag == 0 {
        styles.text.dim
    } else {
        styles.text.plain
    };
    Line::from(vec![
        name,
        Span::styled(assignment_text(scene, view), styles.text.plain),
        Span::styled(format!("  lag {}", number::short(lag as f64)), lag_style),
        Span::styled(format!("  {text}"), style),
    ])
}

/// A member's state, and its style.
fn state(scene: &Scene<'_>, view: &ConsumerView) -> (&'static str, Style) {
    let styles = scene.theme().styles;
    let settings = &scene.config().consumers[view.index.index()].settings;
    let poll_interval = SimSpan::from_millis(settings.max_poll_interval_ms);
    match (view.state, view.stage, view.application) {
        _ if !scene.session.simulation().focus().has_group(view.group) => {
            ("not simulated", styles.text.dim)
        }
        (ProcessState::NotStarted, ..) => ("not started", styles.text.dim),
        (ProcessState::Paused, ..) => ("paused", styles.tone.bad),
        (ProcessState::Exited, ..) => ("dead", styles.tone.bad),
        (ProcessState::Closed, ..) => ("closed", styles.text.dim),
        (_, MemberStage::Stable, _) if view.assigned.is_empty() => {
            ("idle: no assignment", styles.tone.warn)
        }
        (_, MemberStage::Stable, LoopState::Processing { until })
            if poll_interval < until.since(view.last_poll) && !scene.is_secret() =>
        {
            ("will exceed max.poll.interval.ms", styles.tone.warn)
        }
        (_, MemberStage::Stable, LoopState::Processing { until })
            if LONG_WORK <= until.since(view.last_poll) =>
        {
            ("processing", styles.text.plain)
        }
        (_, MemberStage::Stable, _) => ("polling", styles.text.dim),
        (_, MemberStage::Unjoined, LoopState::Processing { .. }) => {
            ("out of the group", styles.tone.bad)
        }
        _ => ("joining", styles.tone.warn),
    }
}

/// The partitions of a member: `events 0-3, 7`.
fn assignment_text(scene: &Scene<'_>, view: &ConsumerView) -> String {
    let mut runs: Vec<(&str, u32, u32)> = Vec::new();
    for assigned in &view.assigned {
        let name = assigned.partition.name();
        let topic = names::topic(scene.config(), name.topic);
        let number = name.number;
        match runs.last_mut() {
            Some((last, _, to)) if *last == topic && *to + 1 == number => *to = number,
            _ => runs.push((topic, number, number)),
        }
    }
    let mut text = String::new();
    let mut topic = "";
    for (name, from, to) in runs {
        if name == topic {
            text.push(',');
        } else {
            if !topic.is_empty() {
                text.push_str("; ");
            }
            text.push_str(&text::visible(name));
            topic = name;
        }
        text.push(' ');
        text.push_str(&from.to_string());
        if to > from {
            text.push('-');
            text.push_str(&to.to_string());
        }
    }
    text
}
