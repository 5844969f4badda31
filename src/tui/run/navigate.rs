//! Dashboard navigation that needs the session: following the busiest producer and the captions,
//! opening and explaining selected rows, and switching a pane's view.

use super::{Run, dialog, rehearsing, view_command, what_if};
use crate::insight::events::row::Event;
use crate::insight::metrics::sampler::{PRODUCERS_SHOWN_MAX, shown_of_producer};
use crate::insight::names;
use crate::insight::why::Link;
use crate::insight::why::row::{About, explain};
use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::tui::panel::{events, producers};
use crate::tui::render::scene::follow_producer;
use crate::tui::state::model::{Detail, Layer, Notice, Sheet};
use crate::tui::state::msg::Msg;
use crate::tui::state::pane::Pane;
use crate::tui::state::settings::{meant, round};
use crate::tui::state::view::View;
use crate::tui::state::view::action::Action;
use crate::tui::state::view::selection::RowKey;
use crate::tui::style::output::SIDEWAYS_CELLS;

impl Run {
    /// Applies the scenario's `[view]`.
    pub(super) fn open_view(&mut self) {
        if self.session.is_on_call() {
            return self.model.focus_on(Pane::Expectations);
        }
        let (view, config) = (self.session.view().clone(), &self.session.scenario().config);
        let opens_chart = !view.chart.is_empty() && !self.model.settings.has_chosen_preset();
        if let Some(preset) = view.preset.as_deref().and_then(meant) {
            self.model
                .change(|settings| settings.suggest_preset(preset));
        }
        let mut producers = config.producers.iter();
        if let Some(index) = producers.position(|it| Some(&it.name) == view.producer.as_ref()) {
            self.model.pin(index);
        }
        let topic = config
            .topics
            .iter()
            .position(|it| Some(&it.name) == view.topic.as_ref());
        self.model.view_mut().topic = topic.map(|index| TopicIndex(index as u16));
        self.focus_named(view.focus.as_deref());
        if opens_chart {
            let paths: Vec<_> = view.chart.iter().map(String::as_str).collect();
            // The paths were validated on load. At the series limit, the preset shows instead.
            let _opened = view_command::chart(self, &paths);
        }
    }

    /// Focuses the pane that a scenario names, unless the user's own preset leaves it out.
    fn focus_named(&mut self, name: Option<&str>) {
        let settings = &self.model.settings;
        let is_scenarios = settings.view.scenario_preset == Some(settings.preset);
        let panes = settings.layouts.panes(settings.preset);
        let Some(pane) = name
            .and_then(meant)
            .filter(|it| is_scenarios || panes.contains(it))
        else {
            return;
        };
        // The activity returns when a caption moves on from a pane in its slot.
        if self.model.shared == self.model.focus && self.session.rehearsal().is_none() {
            self.model.shared = Pane::Warnings;
        }
        self.model.focus_on(pane);
        let chosen = &mut self.model.view_mut().chosen[pane.index()];
        match name {
            Some("consumers") => *chosen = Some(View::Consumers),
            Some("markers") if *chosen == Some(View::Consumers) => *chosen = None,
            Some("expectations") => *chosen = Some(View::Standard),
            _ => {}
        }
    }

    /// Shows the producer under most pressure and the pane that the latest caption is about.
    pub(super) fn follow(&mut self) {
        rehearsing::follow(self);
        self.hold_logs();
        follow_producer(&mut self.model, &self.session);
        let config = self.session.simulation().config();
        if (PRODUCERS_SHOWN_MAX..config.producers.len()).contains(&self.model.producer) {
            for metric in shown_of_producer(config, ProducerIndex(self.model.producer as u16)) {
                // At the limit, the charts say that they have no data.
                let _asked = self.session.ask(metric);
            }
        }
        let fired = self.session.captions().count();
        let is_new = std::mem::replace(&mut self.model.view_mut().captions_seen, fired) != fired;
        let is_user_busy = self.model.detail == Detail::Expanded
            || !matches!(self.model.layer, Layer::None | Layer::Prompt)
            || self.model.view().dialog.is_some()
            || self.model.view().selected.is_some();
        if is_new && !is_user_busy && !self.model.view().hides_captions {
            let name = self
                .session
                .captions()
                .filter_map(|(_, it)| it.focus.clone())
                .next_back()
                .or_else(|| self.session.view().focus.clone());
            self.focus_named(name.as_deref());
        }
    }

    /// Performs a key action, or returns the message that will.
    pub(super) fn act(&mut self, action: Action) -> Option<Msg> {
        self.model.notice = None;
        let (producer, is_pinned) = (self.model.producer, self.model.is_pinned());
        let view = self.model.view_mut();
        match action {
            Action::Runbook => self.model.turn_checklist(),
            Action::CopyStep => self.model.copy_step(),
            Action::TickStep => self.model.tick_step(),
            Action::Controls => return self.open_controls(None, "").err().map(Msg::Refused),
            Action::Menu => {
                let target = dialog::target_of(view.selected, self.session.simulation());
                return self.open_menu(target).err().map(Msg::Refused);
            }
            Action::Undo => return Some(what_if::undo(self)),
            Action::OfferA | Action::OfferB | Action::OfferC | Action::OfferD | Action::OfferE => {
                return what_if::accept(self, action.offer()?);
            }
            Action::Open => return self.open_row(),
            Action::NextView if view.views == 1 => {}
            Action::NextView => {
                let (scene, pane) = (self.scene(), self.model.focus);
                let next = *round(scene.views(pane), &scene.pane_view(pane), 1)?;
                self.model.show(pane, next);
            }
            Action::Pin if is_pinned => {
                view.followed = Some(producer);
                let notice = "following the producer under most pressure";
                self.model.notice = Some(Notice::Done(notice.to_owned()));
            }
            Action::Pin => self.model.pin(producer),
            Action::NextLog => self.turn_logs(1),
            Action::PreviousLog => self.turn_logs(-1),
            Action::Captions => view.hides_captions = !view.hides_captions,
            Action::Left => view.sheet_left = view.sheet_left.saturating_sub(SIDEWAYS_CELLS),
            Action::Right => {
                view.sheet_left = view
                    .sheet_left
                    .saturating_add(SIDEWAYS_CELLS)
                    .min(view.sheet_left_max);
            }
        }
        None
    }

    fn open_row(&mut self) -> Option<Msg> {
        match self.model.view().row_to_open() {
            Some(RowKey::Step(_)) => self.model.copy_step(),
            None => return Some(Msg::Expand),
            Some(RowKey::Topic(topic)) => {
                self.model.show(Pane::Partitions, View::Standard);
                self.model.view_mut().topic = Some(topic);
            }
            Some(RowKey::Producers(from, to)) if to - from > 1 => {
                self.model.show(Pane::Expectations, View::Producers);
                self.model.view_mut().service = Some((from, to));
            }
            Some(RowKey::Producers(index, _)) => {
                self.model.pin(index.into());
                self.model.detail = Detail::Dashboard;
                self.model.focus_on(Pane::Fill);
            }
            Some(key @ RowKey::Event(..)) => {
                let scene = self.scene();
                let text = events::find(&scene, key)?.full_text(scene.config());
                self.open_sheet("Event".to_owned(), Sheet::Hint(text));
            }
            Some(RowKey::Warning(index)) => {
                let warning = self.session.insight().warnings().all().get(index)?;
                let fix = warning.fix(self.session.simulation());
                let text = format!("{}. Fix: {fix}", warning.text);
                self.open_sheet("Warning".to_owned(), Sheet::Hint(text));
            }
            Some(_) => return Some(Msg::AskWhy),
        }
        None
    }

    /// Opens the explanation of the selected row; `None` if there is no such row.
    pub(super) fn explain_selection(&mut self) -> Option<()> {
        let scene = self.scene();
        let (config, insight) = (scene.config(), self.session.insight());
        let (name, about) = match self.model.view().selected? {
            RowKey::Producers(from, to) => {
                config.producers.get(usize::from(to) - 1)?;
                (
                    producers::name(config, from, to).to_owned(),
                    About::Producers(from..to),
                )
            }
            RowKey::Step(_) => return None,
            RowKey::Topic(it) => (names::topic(config, it).to_owned(), About::Topic(it, None)),
            RowKey::Partition(it) => (
                names::partition(config, it),
                About::Topic(it.name().topic, Some(it)),
            ),
            RowKey::Broker(it) => (
                format!("broker {}", names::broker(config, it)),
                About::Broker(it),
            ),
            RowKey::Group(it) | RowKey::Consumer(it, _) => {
                (names::group(config, it).to_owned(), About::Group(it))
            }
            RowKey::Warning(index) => {
                let warning = insight.warnings().all().get(index)?;
                (warning.name.to_owned(), About::Warning(warning))
            }
            key @ RowKey::Event(..) => match events::find(&scene, key)?.row.event {
                event @ Event::Fact(fact) => (event.kind().to_owned(), About::Event(fact)),
                Event::Occurrence(_) => return None,
            },
        };
        let only = match &about {
            About::Producers(range) => Some(ProducerIndex(range.start)),
            _ => None,
        };
        let mut chains = explain(about, self.session.simulation(), insight);
        what_if::offer(self, &chains, only);
        if chains.is_empty() {
            let text = format!("no ongoing fault found for {name}");
            chains.push(vec![Link { at: None, text }]);
        }
        self.open_sheet(format!("Why: {name}"), Sheet::Why(chains));
        Some(())
    }

    fn open_sheet(&mut self, title: String, sheet: Sheet) {
        self.model.open(sheet);
        self.model.view_mut().sheet_title = Some(title);
    }
}
