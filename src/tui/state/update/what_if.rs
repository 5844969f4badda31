//! Updates the state of a what-if or fork: which runs are compared, and whether a replay is still
//! catching up.

use crate::command::screen::Branch;
use crate::insight::diagnosis::triage::Symptom;
use crate::session::Session;
use crate::session::replay::offers::Offer;
use crate::sim::ids::ProducerIndex;
use crate::tui::state::model::{Model, Notice};
use crate::tui::state::msg::Life;
use crate::tui::state::pace::Motion;
use crate::tui::state::view::{Relation, Replay, WhatIf};

pub(crate) enum WhatIfMsg {
    /// The what-ifs that the open explanation offers.
    Offered(Vec<Offer>),
    /// The session is now a what-if, which may have changed one producer.
    Began(Replay, Relation, Option<ProducerIndex>),
    /// The replay has arrived or was stopped.
    Settled,
    /// The problems of the previous run.
    Problems(Vec<Symptom>),
    /// The comparison with the previous run, for plain mode.
    Compared(Option<String>),
    /// The session is the previous run again.
    Undone,
    /// The two runs are the branches of an ordinary fork, and this one has the focus.
    Forked(Branch),
}

pub(super) fn update(model: &mut Model, message: WhatIfMsg, session: &Session) {
    let view = model.view_mut();
    match message {
        WhatIfMsg::Offered(offers) => view.offers = offers,
        WhatIfMsg::Began(replay, relation, producer) => {
            view.selected = None;
            view.what_if = Some(WhatIf {
                replay: Some(replay),
                relation,
                problems: Vec::new(),
                last_change: session.last_change(),
            });
            if let Some(producer) = producer.filter(|_| model.producers > 1) {
                model.pin(producer.index());
            }
        }
        WhatIfMsg::Settled => {
            let replay = view.what_if.as_mut().and_then(|it| it.replay.take());
            if let Some(replay) = replay.filter(|it| it.to == session.now()) {
                resume(model, replay);
            }
        }
        WhatIfMsg::Problems(problems) => {
            if let Some(what_if) = &mut view.what_if {
                what_if.problems = problems;
            }
        }
        WhatIfMsg::Compared(text) => model.notice = text.map(Notice::Done),
        WhatIfMsg::Undone => {
            view.selected = None;
            if let Some(replay) = view.what_if.take().and_then(|it| it.replay) {
                model.pace.motion = Motion::Paused;
                model.seek = None;
                resume(model, replay);
            }
        }
        WhatIfMsg::Forked(focus) => {
            view.what_if = None;
            model.fork = Some(focus);
        }
    }
}

/// Lets time pass again, if it did before the replay.
fn resume(model: &mut Model, replay: Replay) {
    if replay.resumes && model.life == Life::Going {
        model.pace.motion = Motion::Running;
    }
}
