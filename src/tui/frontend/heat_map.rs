//! The interactive heat map of `kdrill sweep`: a grid with one tile per combination of settings,
//! which fills in as runs finish, and a cursor to inspect or open a cell.
//!
//! All text that a [`Source`] provides is already escaped.

mod screen;
mod tiles;

use std::io;
use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use tokio::time::Instant;

use crate::tui::frontend::input::{Input, Inputs, signals::HANG_UP};
use crate::tui::frontend::launch::Exit;
use crate::tui::frontend::terminal::Screen;
use crate::tui::style::theme::Theme;

pub(crate) use screen::poster;

/// The time between frames while runs finish.
const REFRESH: Duration = Duration::from_millis(200);
/// The rows that a page key moves.
const PAGE: usize = 10;

/// A setting that the sweep varies, with a label for each value.
#[derive(Debug)]
pub(crate) struct Axis {
    pub(crate) name: String,
    pub(crate) labels: Vec<String>,
}

/// The fixed shape of the grid. Cells are numbered row by row.
#[derive(Debug)]
pub(crate) struct Layout {
    pub(crate) name: String,
    pub(crate) title: String,
    /// The vertical axes. Each combination of their values is a row.
    pub(crate) down: Vec<Axis>,
    pub(crate) across: Option<Axis>,
    pub(crate) layers: usize,
}

impl Layout {
    fn rows(&self) -> usize {
        self.down.iter().map(|it| it.labels.len()).product()
    }

    pub(crate) fn columns(&self) -> usize {
        self.across.as_ref().map_or(1, |it| it.labels.len())
    }
}

/// One quantity that the tiles can show.
#[derive(Debug)]
pub(crate) struct Layer {
    pub(crate) name: String,
    /// The ends of the scale, if the tiles are levels.
    pub(crate) scale: Option<[String; 2]>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Heat {
    Pending,
    Invalid,
    Good,
    Mixed,
    Bad,
    /// From 0 to 1.
    Level(f64),
}

#[derive(Clone, Debug)]
pub(crate) struct Tile {
    pub(crate) heat: Heat,
    pub(crate) text: String,
}

#[derive(Debug)]
pub(crate) enum Status {
    /// Finished runs, and all runs.
    Running(u64, u64),
    Done(String),
}

/// The text that describes the selected cell.
#[derive(Debug)]
pub(crate) struct Detail {
    pub(crate) name: String,
    /// The run that Enter opens, if there is one.
    pub(crate) opens: Option<String>,
    /// Labels and values.
    pub(crate) lines: Vec<(String, String)>,
}

/// The results, which may change between any two calls.
pub(crate) trait Source {
    fn layout(&self) -> &Layout;
    fn layer(&self, layer: usize) -> Layer;
    fn tile(&self, cell: usize, layer: usize) -> Tile;
    fn status(&self) -> Status;
    fn detail(&self, cursor: Cursor) -> Detail;
}

/// What the user has selected.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Cursor {
    pub(crate) cell: usize,
    /// The offset from the source's default seed for this cell.
    pub(crate) seed: u32,
    layer: usize,
    /// The first visible row and column.
    scroll: (usize, usize),
}

impl Cursor {
    fn press(&mut self, key: KeyCode, layout: &Layout) {
        let rows = layout.rows();
        let columns = layout.columns();
        let mut row = self.cell / columns;
        let mut column = self.cell % columns;
        match key {
            KeyCode::Up | KeyCode::Char('k') => row = row.saturating_sub(1),
            KeyCode::Down | KeyCode::Char('j') => row += 1,
            KeyCode::Left | KeyCode::Char('h') => column = column.saturating_sub(1),
            KeyCode::Right | KeyCode::Char('l') => column += 1,
            KeyCode::PageUp => row = row.saturating_sub(PAGE),
            KeyCode::PageDown => row += PAGE,
            KeyCode::Home => {
                row = 0;
                column = 0;
            }
            KeyCode::End => {
                row = rows;
                column = columns;
            }
            KeyCode::Tab | KeyCode::Char('m') => self.layer = (self.layer + 1) % layout.layers,
            KeyCode::BackTab => self.layer = (self.layer + layout.layers - 1) % layout.layers,
            KeyCode::Char('s') => self.seed = self.seed.wrapping_add(1),
            _ => {}
        }
        let cell = row.min(rows - 1) * columns + column.min(columns - 1);
        if cell != self.cell {
            self.cell = cell;
            self.seed = 0;
        }
    }
}

/// The reason that the heat map closed.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Choice {
    /// Open the selected cell's run in the dashboard.
    Open,
    Leave(Exit),
}

/// Shows the heat map until the user opens a cell or quits.
pub(crate) fn show(source: &dyn Source, cursor: &mut Cursor, theme: &Theme) -> io::Result<Choice> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(async {
        // Install the signal handlers first, so that a signal cannot leave the terminal raw.
        let mut inputs = Inputs::open()?;
        let mut screen = Screen::enter()?;
        loop {
            // Read before the tiles, so that the last frame has them all.
            let status = source.status();
            screen.draw(|buffer| {
                screen::draw(buffer, source, (cursor, &status), theme);
                None
            })?;
            let frame = matches!(status, Status::Running(..)).then(|| Instant::now() + REFRESH);
            match inputs.next(frame).await {
                Input::Key(key) => {
                    if let Some(choice) = press(key, source, cursor, &mut screen)? {
                        return Ok(choice);
                    }
                }
                Input::Resized => screen.clear()?,
                Input::Suspended => screen.suspend()?,
                Input::Continued => screen.retake()?,
                Input::Ended(signal) => return Ok(Choice::Leave(Exit::Signal(signal))),
                Input::Lost => return Ok(Choice::Leave(Exit::Signal(HANG_UP))),
                Input::Frame | Input::Mouse(_) | Input::Paste(_) => {}
            }
        }
    })
}

fn press(
    key: KeyEvent,
    source: &dyn Source,
    cursor: &mut Cursor,
    screen: &mut Screen,
) -> io::Result<Option<Choice>> {
    match (key.modifiers.contains(KeyModifiers::CONTROL), key.code) {
        (true, KeyCode::Char('c')) | (false, KeyCode::Char('q')) => {
            return Ok(Some(Choice::Leave(Exit::Quit)));
        }
        (true, KeyCode::Char('z')) => screen.suspend()?,
        (true, KeyCode::Char('l')) => screen.clear()?,
        (true, _) => {}
        (false, KeyCode::Enter) => return Ok(source.detail(*cursor).opens.map(|_| Choice::Open)),
        (false, code) => cursor.press(code, source.layout()),
    }
    Ok(None)
}
