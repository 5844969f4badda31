//! Updates the state of a what-if or fork: which runs are compared, and whether a replay is still
//! catching up.

use crate::session::Session;
use crate::tui::state::footer::Notice;
use crate::tui::state::model::Model;
use crate::tui::state::msg::parts::WhatIfMsg;
use crate::tui::state::pace::Motion;
use crate::tui::state::playback::Life;
use crate::tui::state::what_if::{Replay, WhatIf};

pub(super) fn update(model: &mut Model, message: WhatIfMsg, session: &Session) {
    match message {
        WhatIfMsg::Offered(offers) => model.sheet.offers = offers,
        WhatIfMsg::Began(replay, relation, producer) => {
            model.panes.selected = None;
            model.what_if = Some(WhatIf {
                replay: Some(replay),
                relation,
                problems: Vec::new(),
                last_change: session.last_change(),
            });
            if let Some(producer) = producer.filter(|_| model.panes.producers > 1) {
                model.panes.pin(producer.index());
            }
        }
        WhatIfMsg::Settled => {
            let replay = model.what_if.as_mut().and_then(|it| it.replay.take());
            if let Some(replay) = replay.filter(|it| it.to == session.now()) {
                resume(model, replay);
            }
        }
        WhatIfMsg::Problems(problems) => {
            if let Some(what_if) = &mut model.what_if {
                what_if.problems = problems;
            }
        }
        WhatIfMsg::Compared(text) => model.footer.notice = text.map(Notice::Done),
        WhatIfMsg::Undone => {
            model.panes.selected = None;
            if let Some(replay) = model.what_if.take().and_then(|it| it.replay) {
                model.playback.pace.motion = Motion::Paused;
                model.playback.seek = None;
                resume(model, replay);
            }
        }
        WhatIfMsg::Resumed(what_if) => {
            model.what_if = Some(WhatIf {
                replay: None,
                ..what_if
            });
        }
        WhatIfMsg::Forked(focus) => {
            model.what_if = None;
            model.fork = Some(focus);
        }
    }
}

/// Lets time pass again, if it did before the replay.
fn resume(model: &mut Model, replay: Replay) {
    if replay.resumes && model.playback.life == Life::Going {
        model.playback.pace.motion = Motion::Running;
    }
}
