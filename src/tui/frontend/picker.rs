//! The scenario picker that `kdrill` shows without arguments. Typing filters the scenario library,
//! and Enter runs the selected scenario, the course or a random rehearsal.

mod activity;
mod list;
mod preview;

use crossterm::event::KeyEvent;

use crate::compact::Sort;
use crate::explain;
use crate::scenario::library::{self, Entry, Match, PATH, Reason};
use crate::scenario::{Level, Overrides, Scenario, Source, open};
use crate::tui::keys::bindings::Context;
use crate::tui::keys::keymap;
use crate::tui::keys::line_edit::{LINE_CHARS_MAX, LineEdit};
use crate::tui::state::msg::Msg;
use crate::tui::state::scroll::Scroll;
use crate::tui::style::theme::Theme;

pub(crate) use activity::{Activity, Completed, Tally};
pub use list::draw;

/// The rows that a page key moves.
const PAGE: usize = 10;
/// The lines of source that a page key moves. They fit the smallest preview, even if folded.
const SOURCE_PAGE: usize = 5;

/// The sections of the list, in display order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Section {
    /// With an index into [`PATH`].
    Path(usize),
    Activities,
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

/// A row of the list that can be selected.
#[derive(Clone, Copy)]
enum Item<'a> {
    Scenario(Match<'a>),
    Activity(Activity),
}

impl<'a> Item<'a> {
    fn name(self) -> &'a str {
        match self {
            Self::Scenario(found) => &found.entry.name,
            Self::Activity(activity) => activity.name(),
        }
    }

    const fn scenario(self) -> Option<Match<'a>> {
        match self {
            Self::Scenario(found) => Some(found),
            Self::Activity(_) => None,
        }
    }
}

/// The state of the scenario picker.
#[derive(Clone, Debug)]
pub struct Picker {
    /// The colours and glyphs to draw with.
    pub theme: Theme,
    /// All scenarios, by category and name.
    pub(crate) entries: Vec<Entry>,
    /// The search text that filters the list.
    pub filter: LineEdit,
    /// The error from loading the last chosen scenario.
    pub trouble: Option<String>,
    /// The search text as it was last diagnosed.
    query: library::Query,
    selected: usize,
    /// The selected scenario in full, for the preview.
    shown: Option<Scenario>,
    /// The first visible line of the scenario's source, while that replaces its description.
    source_line: Option<usize>,
    /// Set if the caller can start an [`Activity`].
    completed: Option<Completed>,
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
    pub(crate) fn over(entries: Vec<Entry>, theme: Theme) -> Self {
        let mut picker = Self {
            theme,
            entries,
            filter: LineEdit::default(),
            trouble: None,
            query: library::Query::default(),
            selected: 0,
            shown: None,
            source_line: None,
            completed: None,
        };
        picker.load_preview();
        picker
    }

    /// Offers the activities and shows the progress. Selects the first unfinished starting lesson,
    /// or else the course.
    pub(crate) fn show_progress(&mut self, completed: Completed) {
        let mut path = PATH.iter().map(|(name, _)| *name);
        let next = path.find(|name| !completed.has(name));
        self.completed = Some(completed);
        self.select(next.unwrap_or(Activity::Course.name()));
    }

    /// Selects the scenario that the user comes from, unless it is a finished starting lesson.
    pub(crate) fn return_from(&mut self, name: &str) {
        if !(self.has_completed(name) && PATH.iter().any(|(start, _)| *start == name)) {
            self.select(name);
        }
    }

    fn has_completed(&self, name: &str) -> bool {
        self.completed
            .as_ref()
            .is_some_and(|completed| completed.has(name))
    }

    /// Selects the scenario of this name, if there is one.
    pub fn select(&mut self, name: &str) {
        if let Some(index) = self.items().iter().position(|item| item.name() == name) {
            self.selected = index;
            self.load_preview();
        }
    }

    /// Loads the selected scenario for the preview, unless it is already loaded.
    fn load_preview(&mut self) {
        let wanted = self.selected().and_then(Item::scenario).map(|found| {
            let overrides = Overrides {
                set: found.run.map(explain::overrides_of).unwrap_or_default(),
                ..Overrides::default()
            };
            (found.entry.name.clone(), overrides)
        });
        let shown = self.shown.as_ref();
        if wanted != shown.map(|it| (it.name.clone(), it.origin.overrides.clone())) {
            self.shown = wanted.and_then(|(name, it)| open(Source::Embedded(name), &it).ok());
            self.source_line = self.source_line.map(|_| 0);
        }
    }

    /// Maps a key to a message. `q` does not quit, so that `quota` and `queue` can be searched for.
    pub fn meaning(key: &KeyEvent) -> Option<Msg> {
        keymap::input_of(Context::Picker, None, key)
    }

    /// The scenarios that match what was typed, in display order.
    pub fn matching(&self) -> Vec<&Entry> {
        let scenarios = self.items().into_iter().filter_map(Item::scenario);
        scenarios.map(|found| found.entry).collect()
    }

    /// What matches the search. Scenarios for a typed error or symptom come first, the likeliest
    /// at the top.
    fn items(&self) -> Vec<Item<'_>> {
        let search = self.filter.text();
        let query = self.query.updated(&self.entries, &search);
        let scenarios = query.matches(&self.entries).into_iter();
        let is_offered =
            |activity: &Activity| self.completed.is_some() && activity.matches(&search);
        let activities = Activity::ALL.into_iter().filter(is_offered);
        let mut items: Vec<_> = scenarios.map(Item::Scenario).collect();
        items.extend(activities.map(Item::Activity));
        items.stable_sort_by_key(|item| match item {
            Item::Scenario(found) => (
                found.reason,
                (found.reason == Reason::Title).then(|| Section::of(found.entry)),
            ),
            Item::Activity(_) => (Reason::Title, Some(Section::Activities)),
        });
        items
    }

    /// The selected activity. [`Choice::Run`] then has its name.
    pub(crate) fn activity(&self) -> Option<Activity> {
        match self.selected()? {
            Item::Activity(activity) => Some(activity),
            Item::Scenario(_) => None,
        }
    }

    /// The selected scenario's TOML, unless it would reveal the cause of a blind rehearsal.
    fn source(&self) -> Option<&str> {
        let shown = self.shown.as_ref().filter(|scenario| !scenario.is_blind());
        shown.map(|scenario| scenario.text.as_str())
    }

    /// The selected scenario, if it needs `--set` values to produce the typed error.
    pub(crate) fn variant(&self) -> Option<&Scenario> {
        let shown = self.shown.as_ref();
        shown.filter(|it| !it.origin.overrides.set.is_empty())
    }

    /// Selects the scenario that the filter names, or else the first match.
    fn select_best(&mut self) {
        self.query = self.query.updated(&self.entries, &self.filter.text());
        self.selected = 0;
        self.select(self.filter.text().trim());
    }

    fn selected(&self) -> Option<Item<'_>> {
        let items = self.items();
        items.get(self.selected).or(items.last()).copied()
    }

    fn scroll(&mut self, by: Scroll) {
        if let Some((line, source)) = self.source_line.zip(self.source())
            && matches!(by, Scroll::PageUp | Scroll::PageDown)
        {
            self.source_line = Some(match by {
                Scroll::PageUp => line.saturating_sub(SOURCE_PAGE),
                _ => (line + SOURCE_PAGE).min(source.lines().count().saturating_sub(1)),
            });
            return;
        }
        let last = self.items().len().saturating_sub(1);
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
                .map_or(Choice::None, |item| Choice::Run(item.name().to_owned()));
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
        Msg::Expand if picker.source().is_some() => {
            picker.source_line = picker.source_line.xor(Some(0));
        }
        Msg::Scroll(by) => picker.scroll(by),
        _ => {}
    }
    Choice::None
}
