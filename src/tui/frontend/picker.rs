//! The scenario picker that `kdrill` shows without arguments. Typing filters the scenario library,
//! and Enter runs the selected scenario.

mod list;
mod preview;

use crossterm::event::KeyEvent;

use crate::compact::Sort;
use crate::explain;
use crate::scenario::library::{self, Entry, Match, PATH};
use crate::scenario::{Level, Loaded, Overrides, Source, open};
use crate::tui::keys::keymap::{self, Context};
use crate::tui::keys::line_edit::{LINE_CHARS_MAX, LineEdit};
use crate::tui::state::msg::{Msg, Scroll};
use crate::tui::style::theme::Theme;

pub use list::draw;

/// The rows that a page key moves.
const PAGE: usize = 10;
/// The sections of the list, in display order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Section {
    /// With an index into [`PATH`].
    Path(usize),
    Rehearsals(Option<Level>),
    Library,
}

impl Section {
    fn of(entry: &Entry) -> Self {
        match PATH.iter().position(|(name, _)| *name == entry.name) {
            Some(index) => Self::Path(index),
            None if entry.category == "incidents" => Self::Rehearsals(entry.level),
            None => Self::Library,
        }
    }
}

/// The state of the scenario picker.
#[derive(Clone, Debug)]
pub struct Picker {
    /// The colours and glyphs to draw with.
    pub theme: Theme,
    /// All scenarios, by category and name.
    pub entries: Vec<Entry>,
    /// The search text that filters the list.
    pub filter: LineEdit,
    /// The error from loading the last chosen scenario.
    pub trouble: Option<String>,
    selected: usize,
    /// The selected scenario in full, for the preview.
    shown: Option<Loaded>,
}

/// The action that a message asks of the event loop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Choice {
    /// Stay in the picker.
    None,
    /// Run the scenario with this name.
    Run(String),
    /// Leave the program.
    Quit,
    /// Stop the process as Ctrl+Z does.
    Suspend,
    /// Clear and redraw the screen.
    Clear,
}

impl Picker {
    /// A picker of the whole built-in library.
    pub fn new(theme: Theme) -> Self {
        Self::over(library::list(), theme)
    }

    /// A picker of these scenarios.
    pub fn over(entries: Vec<Entry>, theme: Theme) -> Self {
        let mut picker = Self {
            theme,
            entries,
            filter: LineEdit::default(),
            trouble: None,
            selected: 0,
            shown: None,
        };
        picker.load_preview();
        picker
    }

    /// Selects the scenario of this name, if there is one.
    pub fn select(&mut self, name: &str) {
        if let Some(index) = self.matching().iter().position(|entry| entry.name == name) {
            self.selected = index;
            self.load_preview();
        }
    }

    /// Loads the selected scenario for the preview, unless it is already loaded.
    fn load_preview(&mut self) {
        let selected = self.selected().map(|entry| &entry.name);
        let mut matches = self.matches().into_iter();
        let wanted = matches
            .find(|it| Some(&it.entry.name) == selected)
            .map(|it| {
                let overrides = Overrides {
                    set: it.run.map(explain::overrides_of).unwrap_or_default(),
                    ..Overrides::default()
                };
                (it.entry.name.clone(), overrides)
            });
        let shown = self.shown.as_ref();
        if wanted != shown.map(|it| (it.name.clone(), it.origin.overrides.clone())) {
            self.shown = wanted.and_then(|(name, it)| open(Source::Embedded(name), &it).ok());
        }
    }

    /// Maps a key to a message. `q` does not quit, so that `quota` and `queue` can be searched for.
    pub fn meaning(key: &KeyEvent) -> Option<Msg> {
        keymap::lookup(Context::Picker, None, key)
    }

    /// The scenarios that match what was typed, in display order.
    pub fn matching(&self) -> Vec<&Entry> {
        self.matches().iter().map(|it| it.entry).collect()
    }

    /// The matches. Scenarios that produce a typed error come first, the likeliest at the top.
    fn matches(&self) -> Vec<Match<'_>> {
        let mut matches = library::search(&self.entries, &self.filter.text());
        matches.stable_sort_by_key(|it| it.run.is_none().then(|| Section::of(it.entry)));
        matches
    }

    /// The selected scenario, if it needs `--set` values to produce the typed error.
    pub(crate) fn variant(&self) -> Option<&Loaded> {
        let shown = self.shown.as_ref();
        shown.filter(|it| !it.origin.overrides.set.is_empty())
    }

    /// Selects the scenario that the filter names, or else the first match.
    fn select_best(&mut self) {
        self.selected = 0;
        self.select(self.filter.text().trim());
    }

    fn selected(&self) -> Option<&Entry> {
        let matching = self.matching();
        matching
            .get(self.selected.min(matching.len().saturating_sub(1)))
            .copied()
    }

    fn scroll(&mut self, by: Scroll) {
        let last = self.matching().len().saturating_sub(1);
        let from = self.selected.min(last);
        let to = match by {
            Scroll::Up => from.saturating_sub(1),
            Scroll::Down => from + 1,
            Scroll::PageUp => from.saturating_sub(PAGE),
            Scroll::PageDown => from + PAGE,
        };
        self.selected = to.min(last);
    }
}

/// Applies one message to the picker.
pub fn update(picker: &mut Picker, msg: Msg) -> Choice {
    let choice = take(picker, msg);
    picker.load_preview();
    choice
}

fn take(picker: &mut Picker, msg: Msg) -> Choice {
    if picker.trouble.take().is_some() && msg == Msg::Close {
        return Choice::None;
    }
    match msg {
        Msg::Suspend => return Choice::Suspend,
        Msg::Redraw | Msg::Resized => return Choice::Clear,
        Msg::Close | Msg::Quit if picker.filter.is_empty() => return Choice::Quit,
        Msg::Accept => {
            return picker
                .selected()
                .map_or(Choice::None, |entry| Choice::Run(entry.name.clone()));
        }
        Msg::Close | Msg::Quit => {
            picker.filter.take();
            picker.selected = 0;
        }
        Msg::Edit(edit) if picker.filter.apply(edit) => picker.select_best(),
        Msg::Paste(text) => {
            // The root error is at the end of a stack trace, which the line may not hold.
            let gist = (text.len() > LINE_CHARS_MAX).then(|| explain::gist(&text));
            picker.filter.paste(&gist.flatten().unwrap_or(text));
            picker.select_best();
        }
        Msg::Scroll(by) => picker.scroll(by),
        _ => {}
    }
    Choice::None
}
