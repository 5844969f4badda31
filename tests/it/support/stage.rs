//! Test helper that drives the dashboard without a terminal: presses keys and reads the screen as
//! text.

use std::sync::Arc;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use kdrill::scenario::{Overrides, Scenario, Source};
use kdrill::session::{Memory, Session};
use kdrill::sim::time::SimTime;
use kdrill::tui::run::Loader;
use kdrill::tui::state::front_end::Origin;
use kdrill::tui::state::msg::Effect;
use kdrill::tui::state::pace::Speed;
use kdrill::tui::state::playback::Life;
use kdrill::tui::state::settings::Settings;
use kdrill::tui::style::theme::{Charset, Colors};
use kdrill::tui::{Patience, Run};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::{Color, Modifier};

use crate::support::{embedded, seconds};

/// A dashboard that draws into a buffer instead of a terminal.
pub struct Stage {
    pub run: Run,
    pub area: Rect,
    pub load: Box<Loader<'static>>,
    pub left: Vec<Effect>,
}

/// A run whose seeks and frames always reach their target, however slow the machine is. A test of
/// an interruption sets [`Patience::Frame`].
pub fn run_of(session: Session, settings: Settings) -> Run {
    let mut run = Run::new(session, settings, Speed::REAL, Origin::CommandLine);
    run.patience = Patience::Whole;
    run
}

impl Stage {
    pub fn of(scenario: Arc<Scenario>, size: (u16, u16), settings: Settings) -> Self {
        let run = run_of(Session::open(scenario, Memory::Snapshots), settings);
        let load: Box<Loader<'static>> = Box::new(|name| {
            let source = Source::Embedded(name.to_owned());
            Ok(kdrill::scenario::open(source, &Overrides::default()).expect("valid"))
        });
        let mut stage = Self {
            run,
            area: Rect::new(0, 0, size.0, size.1),
            load,
            left: Vec::new(),
        };
        stage.run.measure(stage.area);
        stage
    }

    pub fn new(name: &str, size: (u16, u16)) -> Self {
        Self::of(
            embedded(name),
            size,
            Settings::new(Colors::True, Charset::Unicode),
        )
    }

    /// A dashboard of medium size without colours.
    pub fn monochrome(scenario: Arc<Scenario>) -> Self {
        Self::of(
            scenario,
            MEDIUM,
            Settings::new(Colors::None, Charset::Unicode),
        )
    }

    /// A library scenario with its opening view and captions.
    pub fn narrated(name: &str, size: (u16, u16)) -> Self {
        let source = Source::Embedded(name.to_owned());
        let scenario = kdrill::scenario::open(source, &Overrides::default()).expect("valid");
        Self::opened(scenario, size)
    }

    pub fn opened(scenario: kdrill::scenario::Scenario, size: (u16, u16)) -> Self {
        let mut stage = Self::new("zombie", size);
        let session = Session::open(scenario, kdrill::session::Memory::Snapshots);
        stage.run = run_of(session, stage.run.model.preferences());
        stage
    }

    /// A short blind rehearsal that does not change with the library: a disk slows at 20 s, metric
    /// alerts page at 25.5 s, and the deadline is at 110 s.
    pub fn rehearsal(size: (u16, u16)) -> Self {
        let file = Source::Path(crate::support::sandbox::fixtures(
            "incidents/slow-acks.toml",
        ));
        let scenario = kdrill::scenario::open(file, &Overrides::default()).expect("valid");
        let settings = Settings::new(Colors::True, Charset::Unicode);
        Self::of(Arc::new(scenario), size, settings)
    }

    /// Advances the run to this time, in seconds.
    pub fn at(mut self, moment: f64) -> Self {
        let _reached = self.run.session.advance_to(seconds(moment), u64::MAX);
        if self.run.session.is_over() {
            self.run.model.playback.life = Life::Over;
        }
        self.run.measure(self.area);
        self
    }

    pub fn press(mut self, keys: &[KeyCode]) -> Self {
        for &code in keys {
            let key = KeyEvent::new(code, KeyModifiers::NONE);
            if let Some(msg) = self.run.input_of(&key) {
                self.left.extend(self.run.handle(msg, &self.load));
            }
            self.run.measure(self.area);
        }
        self
    }

    pub fn type_in(self, text: &str) -> Self {
        let keys: Vec<KeyCode> = text.chars().map(KeyCode::Char).collect();
        self.press(&keys)
    }

    /// Enters a line at the prompt.
    pub fn submit(self, line: &str) -> Self {
        self.type_in(":").type_in(line).press(&[ENTER])
    }

    /// Opens the producer's controls in a run that is not over, and switches them to what-ifs.
    pub fn what_if_controls(self) -> Self {
        self.type_in("t").press(&[KeyCode::Tab])
    }

    pub fn resized(mut self, (width, height): (u16, u16)) -> Self {
        self.area = Rect::new(0, 0, width, height);
        self.run.measure(self.area);
        self
    }

    pub fn now(&self) -> SimTime {
        self.run.session.now()
    }

    pub fn buffer(&self) -> Buffer {
        let mut buffer = Buffer::empty(self.area);
        let _cursor = self.run.draw(&mut buffer);
        buffer
    }

    pub fn text(&self) -> String {
        letters(&self.buffer(), |buffer, x, y| {
            buffer[(x, y)].symbol().to_owned()
        })
    }

    #[track_caller]
    pub fn shows(self, words: &str) -> Self {
        assert!(
            self.text().contains(words),
            "no {words:?} in\n{}",
            self.text()
        );
        self
    }

    /// [`Self::shows`], whatever the alignment of a table.
    #[track_caller]
    pub fn lists(self, words: &str) -> Self {
        let text = self.text();
        assert!(
            crate::library::demos::words(&text).contains(words),
            "no {words:?} in\n{text}"
        );
        self
    }

    #[track_caller]
    pub fn lacks(self, words: &str) -> Self {
        assert!(
            !self.text().contains(words),
            "{words:?} in\n{}",
            self.text()
        );
        self
    }

    /// A letter for each cell's style, which the text does not show.
    pub fn styles(&self) -> String {
        letters(&self.buffer(), |buffer, x, y| {
            let cell = &buffer[(x, y)];
            let letter = match cell.fg {
                Color::Reset if cell.modifier.contains(Modifier::DIM) => '.',
                Color::Reset if cell.modifier.contains(Modifier::BOLD) => 'B',
                Color::Reset => ' ',
                Color::Rgb(217, ..) => 'r',
                Color::Rgb(207, ..) => 'y',
                Color::Rgb(82, ..) => 'g',
                Color::Rgb(38, ..) => 'a',
                _ => 'c',
            };
            letter.to_string()
        })
    }
}

fn letters(buffer: &Buffer, letter: impl Fn(&Buffer, u16, u16) -> String) -> String {
    let area = buffer.area;
    let mut lines = Vec::new();
    for y in area.top()..area.bottom() {
        let line: String = (area.left()..area.right())
            .map(|x| letter(buffer, x, y))
            .collect();
        lines.push(line.trim_end().to_owned());
    }
    lines.join("\n")
}

pub const SMALL: (u16, u16) = (80, 24);
pub const MEDIUM: (u16, u16) = (120, 36);
pub const LARGE: (u16, u16) = (200, 60);
pub const ENTER: KeyCode = KeyCode::Enter;
pub const ESC: KeyCode = KeyCode::Esc;
