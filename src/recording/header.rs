//! The first line of a saved session's key script: how the dashboard opened.
//!
//! ```text
//! session speed=4 from=28s tour picker end-card
//! ```

use std::fmt;
use std::sync::atomic::AtomicBool;

use crate::command::units;
use crate::rehearsal::Mode;
use crate::scenario::continued;
use crate::session::Session;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::run::Run;
use crate::tui::state::front_end::Origin;
use crate::tui::state::model::Layer;
use crate::tui::state::msg::parts::{CardMsg, FrontEndMsg};
use crate::tui::state::pace::{Motion, Speed};
use crate::tui::state::settings::Settings;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Header {
    speed: Speed,
    from: SimTime,
    /// The `--until` of the session, which `record` lacks.
    pub(super) until: Option<SimSpan>,
    flags: Vec<Flag>,
}

#[derive(
    Clone, Copy, Debug, PartialEq, Eq, strum::Display, strum::EnumString, strum::VariantArray,
)]
#[strum(serialize_all = "kebab-case")]
enum Flag {
    /// `kdrill rehearse` opened the run in operator mode.
    OnCall,
    /// `kdrill rehearse` opened the run in practice mode.
    Practice,
    /// The incident's name is hidden.
    Unnamed,
    /// The picker opened the run.
    Picker,
    /// The end card opens by itself.
    EndCard,
    Tour,
    /// The footer has the hints of a first launch.
    Hints,
    Paused,
    /// The lesson sets its own pace.
    Paced,
    /// The arrows seek, tuning acts at once, and any change can be undone.
    DirectControls,
}

impl Header {
    /// Describes a run before its first input.
    pub(super) fn of(run: &Run) -> Self {
        let model = &run.model;
        let attempt = run.session.attempt();
        let holds = |flag: &Flag| match flag {
            Flag::OnCall => attempt.mode == Mode::Operator,
            Flag::Practice => attempt.mode == Mode::Practice && attempt.replay.is_some(),
            Flag::Unnamed => attempt.alias.is_some(),
            Flag::Picker => model.front_end.origin == Origin::Picker,
            Flag::EndCard => model.front_end.opens_end_card,
            Flag::Paced => model.playback.pacing.is_some(),
            Flag::DirectControls => model.has_direct_controls(),
            Flag::Tour => model.tour.is_some(),
            Flag::Hints => model.footer.shows_hints,
            Flag::Paused => !run.is_moving() && model.tour.is_none() && model.layer == Layer::None,
        };
        Self {
            speed: model.playback.pace.speed,
            from: run.session.now(),
            until: run.session.scenario().origin.overrides.until,
            flags: <Flag as strum::VariantArray>::VARIANTS
                .iter()
                .copied()
                .filter(holds)
                .collect(),
        }
    }

    /// Parses the words after `session`.
    pub(super) fn parse(words: &[&str]) -> Result<Self, String> {
        let mut header = Self {
            speed: Speed::REAL,
            from: SimTime::ZERO,
            until: None,
            flags: Vec::new(),
        };
        for word in words {
            match word.split_once('=') {
                Some(("speed", name)) => {
                    header.speed = Speed::named(name)
                        .ok_or("a speed is a power of two from 1/16 to 64, or max")?;
                }
                Some(("from", time)) => {
                    header.from =
                        SimTime::ZERO + units::duration(time).map_err(|it| it.to_string())?;
                }
                Some(("until", time)) => {
                    header.until = Some(units::duration(time).map_err(|it| it.to_string())?);
                }
                _ => header.flags.push(
                    word.parse()
                        .map_err(|_| format!("unknown option `{word}` of `session`"))?,
                ),
            }
        }
        Ok(header)
    }

    fn has(&self, flag: Flag) -> bool {
        self.flags.contains(&flag)
    }

    pub(super) fn has_direct_controls(&self) -> bool {
        self.has(Flag::DirectControls)
    }

    /// The mode, if the session is one of `kdrill rehearse`.
    pub(super) fn rehearsal(&self) -> Option<Mode> {
        self.flags.iter().find_map(|flag| match flag {
            Flag::OnCall => Some(Mode::Operator),
            Flag::Practice => Some(Mode::Practice),
            _ => None,
        })
    }

    /// The run that [`Header::of`] has described. A `--speed` other than 1 replaces the header's.
    pub(super) fn open(
        &self,
        mut session: Session,
        settings: &Settings,
        speed: Speed,
        interrupted: &AtomicBool,
    ) -> Run {
        if self.has(Flag::Unnamed) {
            session.hide_name();
        }
        let origin = if self.has(Flag::Picker) {
            Origin::Picker
        } else {
            Origin::CommandLine
        };
        let speed = if speed == Speed::REAL {
            self.speed
        } else {
            speed
        };
        let mut run = Run::new(session, settings.clone(), speed, origin).briefed();
        run.open_console();
        run.go_showing_progress(self.from, interrupted);
        run.send(FrontEndMsg::Attend);
        for flag in &self.flags {
            match flag {
                Flag::EndCard => run.send(CardMsg::OpenAtEnd),
                Flag::Paced if speed == Speed::REAL => run.pace_lesson(),
                Flag::Tour => run.send(FrontEndMsg::Tour),
                Flag::Hints => run.send(FrontEndMsg::Hints),
                Flag::Paused => run.send(FrontEndMsg::Motion(Motion::Paused)),
                _ => {}
            }
        }
        run
    }
}

impl fmt::Display for Header {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "session speed={}", self.speed.name())?;
        if SimTime::ZERO < self.from {
            write!(f, " from={}", continued::moment(self.from))?;
        }
        if let Some(until) = self.until {
            write!(f, " until={}", continued::moment(SimTime::ZERO + until))?;
        }
        self.flags.iter().try_for_each(|flag| write!(f, " {flag}"))
    }
}
