//! Updates what the dashboard's panes and sheets show, on behalf of the scenario, the progress of
//! the run and prompt commands.

use super::logs;
use crate::command::prompt::table::Table;
use crate::command::screen::named::NamedPane;
use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{Class, Symptom};
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::observation::overview::board;
use crate::rehearsal::Mode;
use crate::session::Session;
use crate::session::key_moment::KeyMoment;
use crate::sim::ids::TopicIndex;
use crate::sim::time::SimTime;
use crate::tui::state::model::{Layer, Model};
use crate::tui::state::msg::parts::PanesMsg;
use crate::tui::state::panes::Detail;
use crate::tui::state::sheet::Sheet;

pub(super) fn update(model: &mut Model, message: PanesMsg, session: &Session) {
    match message {
        PanesMsg::Open => open(model, session),
        PanesMsg::Reloaded { has_changed } => {
            model.what_if = None;
            model.dialog = None;
            copy_size(model, session);
            // Indices into the previous scenario may now name something else.
            if has_changed {
                model.forget_scenario();
            }
        }
        PanesMsg::Follow => follow(model, session),
        PanesMsg::Show(pane, view) => model.show(pane, view),
        PanesMsg::Problem(key) => show_problem(model, key, session),
        PanesMsg::Maximize(pane, view) => {
            model.panes.charted.clear();
            if let Some(view) = view {
                model.show(pane, view);
            }
            model.panes.focus = pane;
            model.panes.detail = Detail::Expanded;
        }
        PanesMsg::Table(table, filter) => open_table(model, table, &filter),
        PanesMsg::Chart(metrics) if is_laid_out_chart(model) => model.panes.charted = metrics,
        PanesMsg::Chart(metrics) => {
            model.panes.detail = Detail::Dashboard;
            if !metrics.is_empty() {
                model.show(Pane::Wait, View::Chart);
                model.panes.detail = Detail::Expanded;
            }
            model.panes.charted = metrics;
        }
        PanesMsg::FollowLogs(command) => logs::follow(model, command),
        PanesMsg::Sheet(title, sheet) => model.open_titled(title, sheet),
        PanesMsg::Watch { title, output } => watch(model, title, output, session),
    }
}

fn open(model: &mut Model, session: &Session) {
    if session.is_on_call() {
        return model.focus_on(Pane::Expectations);
    }
    let view = session.view();
    let config = &session.scenario().config;
    if let Some(preset) = view.preset
        && !model.settings.has_chosen_preset()
    {
        model.panes.layout.preset = Some(preset);
        model.change(|settings| settings.preset = preset);
    }
    if !model.settings.has_chosen_preset() {
        lay_out(model, &view.panes);
    }
    let mut producers = config.producers.iter();
    if let Some(index) = producers.position(|it| Some(&it.name) == view.producer.as_ref()) {
        model.panes.pin(index);
    }
    let mut topics = config.topics.iter();
    let topic = topics.position(|it| Some(&it.name) == view.topic.as_ref());
    model.panes.topic = topic.map(|index| TopicIndex(index as u16));
    focus_named(model, session, view.focus);
}

fn show_problem(model: &mut Model, key: KeyMoment, session: &Session) {
    let Some(symptom) = key.symptom else {
        return;
    };
    let config = session.simulation().config();
    let topic = match key.victim {
        Subject::Producer(producer) if model.panes.producers > 1 => {
            model
                .panes
                .pin(producer.index().min(model.panes.producers - 1));
            session.first_topic(producer)
        }
        Subject::Topic(topic) => Some(topic),
        _ => None,
    };
    if config.topics.len() > 1 && session.view().topic.is_none() {
        model.panes.topic = topic;
    }
    let (pane, view) = match (symptom, key.victim) {
        _ if symptom.class() == Class::Keys => (Pane::Partitions, View::Keys),
        (
            Symptom::Records(Measure::Aborted)
            | Symptom::Warning(WarningKind::ReadersWaitForTransaction),
            _,
        ) => (Pane::Markers, View::Standard),
        _ if symptom.is_left_to_chance() => (Pane::Markers, View::Log),
        (_, Subject::Producer(_)) => (Pane::Fill, View::Flow),
        (_, Subject::Topic(_)) => (Pane::Partitions, View::Standard),
        (_, Subject::Group(_)) => (Pane::Markers, View::Consumers),
        (_, Subject::Broker(_)) => (Pane::Cluster, View::Standard),
        (Symptom::Expectations, Subject::Run) => (Pane::Expectations, View::Standard),
        (_, Subject::Run) => (Pane::Warnings, View::Activity),
    };
    if model.panes.detail == Detail::Dashboard && !model.settings.has_chosen_preset() {
        model.show(pane, view);
    }
}

/// Whether the scenario's own panes have a chart that is still empty.
fn is_laid_out_chart(model: &Model) -> bool {
    model.panes.charted.is_empty()
        && model.panes[Pane::Wait].view == Some(View::Chart)
        && model.scenario_rows().is_some()
        && model.laid_out_panes().contains(&Pane::Wait)
}

/// Takes the rows of `[view] panes`, and focuses the first.
fn lay_out(model: &mut Model, rows: &[Vec<NamedPane>]) {
    let panes = &mut model.panes;
    let mut choose = |&NamedPane { pane, view, .. }: &NamedPane| {
        panes[pane].view = view.or(panes[pane].view);
        pane
    };
    let rows = rows.iter().map(|row| row.iter().map(&mut choose).collect());
    panes.layout.rows = rows.collect();
    if let Some(&first) = panes.layout.rows.iter().flatten().next() {
        model.focus_on(first);
    }
}

/// Focuses the pane that a scenario names, unless the user's own preset leaves it out.
fn focus_named(model: &mut Model, session: &Session, named: Option<NamedPane>) {
    let is_scenarios =
        model.panes.layout.preset == Some(model.settings.preset) || model.scenario_rows().is_some();
    let is_shown = |it: &NamedPane| is_scenarios || model.laid_out_panes().contains(&it.pane);
    let Some(NamedPane { pane, view, .. }) = named.filter(is_shown) else {
        return;
    };
    // The activity returns when a caption moves on from a pane in its slot.
    if model.panes.shared == model.panes.focus && session.rehearsal().is_none() {
        model.panes.shared = Pane::Warnings;
    }
    model.focus_on(pane);
    let chosen = &mut model.panes[pane].view;
    // The plain name of a pane leaves a view that only a name chooses.
    let is_named_view = matches!(chosen, Some(View::Consumers | View::Log | View::Keys));
    if view.is_some() || is_named_view {
        *chosen = view;
    }
}

/// Copies the length of the run and the number of producers that the user can select.
fn copy_size(model: &mut Model, session: &Session) {
    model.playback.length = session.end().since(SimTime::ZERO);
    model.panes.producers = match (session.board(), session.mode()) {
        (Some(board), _) => board.len(board::Table::Fill),
        (None, Mode::Operator) => session.scenario().config.producers.len(),
        (None, _) => session.simulation().config().producers.len(),
    };
}

/// Shows the producer under most pressure and the pane that the latest caption is about.
fn follow(model: &mut Model, session: &Session) {
    copy_size(model, session);
    model.rehearsal.is_on_call = session.is_on_call();
    if model.hides(model.panes.focus) {
        model.focus_on(Pane::Fill);
    }
    logs::hold(model, session);
    if !model.panes.is_pinned() {
        model.panes.producer = session.producer_under_pressure();
        model.panes.followed = Some(model.panes.producer);
    }
    let fired = session.captions().count();
    let is_new = std::mem::replace(&mut model.captions.seen, fired) != fired;
    let is_user_busy = model.panes.detail == Detail::Expanded
        || !matches!(model.layer, Layer::None | Layer::Prompt)
        || model.dialog.is_some()
        || model.panes.selected.is_some();
    let are_shown = !model.hides_captions() && !session.are_captions_outdated();
    if is_new && !is_user_busy && are_shown {
        let mut names = session.captions().filter_map(|(_, caption)| caption.focus);
        focus_named(model, session, names.next_back().or(session.view().focus));
    }
}

fn open_table(model: &mut Model, table: Table, filter: &str) {
    let (pane, view) = match table {
        Table::Producers => (Pane::Expectations, View::Producers),
        Table::Topics => (Pane::Partitions, View::Topics),
        Table::HeatMap => (Pane::Partitions, View::HeatMap),
    };
    model.show(pane, view);
    model.panes.detail = Detail::Expanded;
    match pane {
        Pane::Partitions => model.panes.topic = None,
        _ => model.panes.service = None,
    }
    model.panes.filtered = pane;
    model.panes.filter.set(filter);
}

/// A followed log stays at its end, unless the user has scrolled up.
fn watch(model: &mut Model, title: String, output: Option<String>, session: &Session) {
    let is_at_end = output.is_none() || model.sheet.extent.scroll_max() <= model.sheet.scroll;
    if is_at_end && session.watch().is_some_and(|it| it.follows_from.is_some()) {
        model.sheet.scroll = u16::MAX;
    }
    if let Layer::Sheet(Sheet::Output(shown)) | Layer::Search(Sheet::Output(shown)) =
        &mut model.layer
        && let Some(output) = output
    {
        *shown = output;
    }
    model.sheet.is_watching = true;
    model.sheet.title = Some(title);
}
