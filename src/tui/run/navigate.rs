//! Dashboard navigation that samples new series or reads what is drawn: the scenario's opening
//! view, following the run, a pane's next view, and the details and causes of the selected row.

use super::{Run, chart, what_if};
use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::insight::diagnosis::triage;
use crate::insight::diagnosis::why::row::{About, explain};
use crate::insight::diagnosis::why::{Chain, Link, Question};
use crate::insight::observation::events::kind::kind_name;
use crate::insight::observation::metrics::sampler::{PRODUCERS_SHOWN_MAX, shown_of_producer};
use crate::insight::observation::names;
use crate::sim::ids::ProducerIndex;
use crate::tui::panel::partitions::key_map;
use crate::tui::panel::{events, producers, wait};
use crate::tui::state::msg::parts::PanesMsg;
use crate::tui::state::panes::RowKey;
use crate::tui::state::settings::cycle;
use crate::tui::state::sheet::Sheet;

impl Run {
    /// Applies the scenario's `[view]`.
    pub(super) fn open_view(&mut self) {
        let paths = self.session.view().chart.clone();
        let is_wanted = !self.session.is_on_call() && !self.model.settings.has_chosen_preset();
        self.send(PanesMsg::Open);
        if is_wanted && !paths.is_empty() {
            // The paths were validated on load. At the series limit, the preset shows instead.
            let _opened = chart::command(self, &paths);
        }
        if self.session.before().is_none() && self.model.is_plain_run() {
            self.open_before();
        }
    }

    /// Brings the model up to date with the session, and samples the followed producer.
    pub(super) fn follow(&mut self) {
        self.send(PanesMsg::Follow);
        let config = self.session.simulation().config();
        if (PRODUCERS_SHOWN_MAX..config.producers.len()).contains(&self.model.panes.producer) {
            for metric in shown_of_producer(config, ProducerIndex(self.model.panes.producer as u16))
            {
                // At the limit, the charts say that they have no data.
                let _requested = self.session.track(metric);
            }
        }
    }

    pub(super) fn next_view(&self) -> Option<PanesMsg> {
        let scene = self.scene();
        let pane = self.model.panes.focus;
        let views: Vec<_> = scene.views(pane).collect();
        let next = cycle(&views, &scene.pane_view(pane), 1).filter(|_| views.len() > 1)?;
        Some(PanesMsg::Show(pane, *next))
    }

    pub(super) fn event_sheet(&self, key: RowKey) -> Option<PanesMsg> {
        let scene = self.scene();
        let text = events::find(&scene, key)?.full_text(scene.config());
        Some(PanesMsg::Sheet("Event".to_owned(), Sheet::Hint(text)))
    }

    /// The chains that explain the focused pane, beginning with what it shows.
    pub(super) fn explain_pane(&mut self, question: Question) -> Vec<Chain> {
        let scene = self.scene();
        let mut chains =
            triage::explain(question, self.session.simulation(), self.session.insight());
        let link = |text| Link::new(None, text);
        match self.model.panes.focus {
            Pane::Partitions if chains.is_empty() => {
                chains.extend(key_map::finding(&scene).map(|text| vec![link(text)]));
            }
            Pane::Wait if scene.pane_view(Pane::Wait) == View::Standard => {
                match (wait::Reading::of(&scene), chains.first_mut()) {
                    (Some(reading), Some(cause)) if reading.is_blocked => {
                        cause.insert(0, link(reading.text));
                    }
                    (Some(reading), _) => chains.insert(0, vec![link(reading.text)]),
                    (None, _) => {}
                }
            }
            _ => {}
        }
        what_if::offer(self, &chains, question.producer());
        chains
    }

    /// The explanation of the selected row; `None` if there is no such row.
    pub(super) fn explain_selection(&mut self) -> Option<PanesMsg> {
        let scene = self.scene();
        let config = scene.config();
        let insight = self.session.insight();
        let (name, about) = match self.model.panes.selected? {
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
                (warning.kind.name().to_owned(), About::Warning(warning))
            }
            key @ RowKey::Event(..) => match events::find(&scene, key)?.row.fact {
                fact if fact.is_aside() => return None,
                fact => (kind_name(fact).to_owned(), About::Event(fact)),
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
            chains.push(vec![Link::new(None, text)]);
        }
        Some(PanesMsg::Sheet(format!("Why: {name}"), Sheet::Why(chains)))
    }
}
