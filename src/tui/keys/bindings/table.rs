//! The dashboard's default key bindings, and the action names by which the configuration file
//! rebinds them.

use crossterm::event::{KeyCode, KeyModifiers};

use super::{Binding, Conflict, Context, When};
use crate::command::screen::Moment;
use crate::command::screen::pane::Pane;
use crate::command::screen::preset::Preset;
use crate::tui::keys::key::Key;
use crate::tui::keys::line_edit::Edit;
use crate::tui::state::msg::Msg;
use crate::tui::state::scroll::Scroll;
use crate::tui::state::seek::Target;
use crate::tui::state::setting::Setting;

const fn key(code: KeyCode) -> Key {
    Key {
        code,
        modifiers: KeyModifiers::NONE,
    }
}

const fn char(c: char) -> Key {
    key(KeyCode::Char(c))
}

const fn ctrl(c: char) -> Key {
    Key {
        code: KeyCode::Char(c),
        modifiers: KeyModifiers::CONTROL,
    }
}

const fn shift(code: KeyCode) -> Key {
    Key {
        code,
        modifiers: KeyModifiers::SHIFT,
    }
}

const fn alt(code: KeyCode) -> Key {
    Key {
        code,
        modifiers: KeyModifiers::ALT,
    }
}

/// Defines [`BINDINGS`] from a compact syntax.
macro_rules! bindings {
    ($($context:ident $when:ident [$($key:expr),+] $label:literal $msg:expr,
        $help:literal, $footer:literal $(as $keys:literal)? $(, $conflict:ident)?;)+) => {
        /// The default bindings. The footer lists them in this order until it is full.
        pub static BINDINGS: &[Binding] = &[$(Binding {
            context: Context::$context,
            when: When::$when,
            keys: &[$($key),+],
            label: $label,
            msg: $msg,
            help: $help,
            footer: $footer,
            footer_keys: [$($keys,)? $label][0],
            conflict: [$(Conflict::$conflict,)? Conflict::Refuses][0],
        }),+];
    };
}

bindings! {
    Dashboard Touring  [key(KeyCode::Enter)] "Enter" Msg::Accept, "", "next";
    Dashboard Touring  [key(KeyCode::Esc)] "Esc" Msg::Close, "", "end the tour";
    Dashboard Seeking  [key(KeyCode::Esc), char(' ')] "Esc" Msg::StopSeek,
        "stop seeking", "stop here";
    Everywhere Seeking [ctrl('c')] "Ctrl+C" Msg::StopSeek,
        "stop seeking", "";
    Dashboard Running  [char(' ')] "Space" Msg::TogglePause, "pause or resume", "pause";
    Dashboard Paused   [char(' ')] "Space" Msg::TogglePause, "", "resume";
    Dashboard Always   [key(KeyCode::Left)] "Left" Msg::SeekBack, "go back in time",
        "seek" as "Left Right", Yields;
    Dashboard Always   [key(KeyCode::Right)] "Right" Msg::SeekAhead, "go forward in time", "", Yields;
    Dashboard Always   [shift(KeyCode::Left)] "Shift+Left" Msg::AlwaysSeekBack,
        "go back in time, also in the log view and while tuning", "", Yields;
    Dashboard Always   [shift(KeyCode::Right)] "Shift+Right" Msg::AlwaysSeekAhead,
        "go forward in time, likewise", "", Yields;
    Dashboard Going    [char('N')] "N" Msg::NextCaption,
        "skip to the next caption, or else to the next mark or the end", "skip", Yields;
    Dashboard Always   [char('E')] "E" Msg::EndCard,
        "show the result, and fixes to try", "result", Yields;
    Dashboard Always   [char('r')] "r" Msg::Runbook, "expand or restore the runbook",
        "runbook", Yields;
    Dashboard Always   [char('n')] "n" Msg::CopyStep,
        "copy the runbook's selected or next command to the prompt", "to prompt", Yields;
    Dashboard Always   [char('x')] "x" Msg::TickStep,
        "tick or untick the runbook's selected step", "tick", Yields;
    Dashboard Rehearsing [char('a')] "a" Msg::Acknowledge, "acknowledge the page",
        "acknowledge";
    Dashboard Rehearsing [char('h')] "h" Msg::Hint, "show a hint (costs points)", "hint";
    Dashboard Rehearsal [char('b')] "b" Msg::OpenBriefing,
        "show the rehearsal briefing or debrief", "briefing";
    Dashboard Always   [char('t')] "t" Msg::Controls,
        "tune the producer: change a setting now, or try it as a what-if", "tune", Yields;
    Dashboard Always   [char('d')] "d" Msg::Menu,
        "disrupt or repair the selected row, or choose a target", "faults", Yields;
    Dashboard Always   [char('u')] "u" Msg::Undo, "undo the last fault, command or what-if", "undo", Yields;
    Dashboard Always   [char('D')] "D" Msg::Differences,
        "list all differences of the what-if", "", Yields;
    Dashboard Always   [char('w')] "w" Msg::AskWhy,
        "why: explain the selected row or pane", "why";
    Dashboard Paused   [char('.')] "." Msg::Step, "pause and step one event forward", "event" as ", .";
    Dashboard Always   [char(',')] "," Msg::StepBack, "pause and step one event back", "";
    Dashboard Running  [char('.')] "." Msg::Step, "", "";
    Dashboard Going    [char('<')] "<" Msg::Slower, "slower", "speed" as "< >";
    Dashboard Going    [char('>')] ">" Msg::Faster, "faster", "";
    Dashboard NotRealTime [char('=')] "=" Msg::RealTime, "real time", "real time";
    Dashboard Forked   [char('f')] "f" Msg::Flip, "switch to the other branch of a fork",
        "other branch";
    Dashboard Always   [char(':')] ":" Msg::OpenPrompt, "open the command prompt", "command";
    Dashboard Always   [char('l')] "l" Msg::NextLog,
        "show the logs, then those of the next process", "process" as "l L", Yields;
    Dashboard Always   [char('L')] "L" Msg::PreviousLog,
        "show the logs of the previous process", "", Yields;
    Dashboard Always   [key(KeyCode::Enter)] "Enter" Msg::Open,
        "open the selected row, or else expand the pane", "open", Yields;
    Dashboard Always   [char('v')] "v" Msg::NextView,
        "next view of the pane, such as the key map, heat map or log", "view", Yields;
    Dashboard Always   [char('p')] "p" Msg::Pin,
        "pin the producer, or follow the one under most pressure", "unpin", Yields;
    Dashboard Small    [char('e')] "e" Msg::Expand,
        "expand or restore the selected pane", "expand";
    Dashboard Expanded [char('e')] "e" Msg::Expand,
        "", "restore";
    Dashboard Sortable [char('o')] "o" Msg::Sort, "sort the selected table by its next column", "sort";
    Dashboard Sortable [char('O')] "O" Msg::Reverse, "reverse the sort order", "";
    Dashboard InPreset [char('0')] "0" Msg::Preset(Preset::Overview), "preset: overview", "overview";
    Dashboard Always   [key(KeyCode::F(1))] "F1" Msg::Preset(Preset::Producer),
        "preset: producer", "presets" as "F1 to F5";
    Dashboard Always   [key(KeyCode::F(2))] "F2" Msg::Preset(Preset::Partitions),
        "preset: partitions", "";
    Dashboard Always   [key(KeyCode::F(3))] "F3" Msg::Preset(Preset::Transactions),
        "preset: transactions", "";
    Dashboard Always   [key(KeyCode::F(4))] "F4" Msg::Preset(Preset::Cluster),
        "preset: cluster", "";
    Dashboard Always   [key(KeyCode::F(5))] "F5" Msg::Preset(Preset::Rehearsal),
        "preset: rehearsal", "";
    Dashboard Closable [key(KeyCode::Esc)] "Esc" Msg::Close,
        "leave the drill-down, selection, expanded pane or filter", "close";
    Dashboard Always   [char('B')] "B" Msg::Picker, "go back to the scenario picker",
        "scenarios", Yields;
    Dashboard FromPicker [key(KeyCode::Esc)] "Esc" Msg::Close, "return to the scenario picker", "";
    Dashboard SeveralProducers [key(KeyCode::Right)] "Right" Msg::ProducerNext,
        "pan the log; in a rehearsal, pin the next producer", "producer" as "Left Right";
    Dashboard SeveralProducers [key(KeyCode::Left)] "Left" Msg::ProducerPrevious,
        "pan the log; in a rehearsal, pin the previous producer", "";
    Dashboard Always   [char('{')] "{" Msg::PinPrevious, "pin the previous producer",
        "producer" as "{ }", Yields;
    Dashboard Always   [char('}')] "}" Msg::PinNext, "pin the next producer", "", Yields;
    Dashboard Always   [key(KeyCode::Tab)] "Tab" Msg::FocusNext, "select the next pane", "pane";
    Dashboard Always   [key(KeyCode::BackTab)] "Shift+Tab" Msg::FocusPrevious,
        "select the previous pane", "";
    Dashboard Always   [char('1')] "1 to 9" Msg::Focus(Pane::Fill), "select a pane by number", "";
    Dashboard Always   [char('2')] "2" Msg::Focus(Pane::Wait), "", "";
    Dashboard Always   [char('3')] "3" Msg::Focus(Pane::Partitions), "", "";
    Dashboard Always   [char('4')] "4" Msg::Focus(Pane::Markers), "", "";
    Dashboard Always   [char('5')] "5" Msg::Focus(Pane::Cluster), "", "";
    Dashboard Always   [char('6')] "6" Msg::Focus(Pane::Warnings), "", "";
    Dashboard Always   [char('7')] "7" Msg::Focus(Pane::Events), "", "";
    Dashboard Always   [char('8')] "8" Msg::Focus(Pane::Expectations), "", "";
    Dashboard Always   [char('9')] "9" Msg::Focus(Pane::Ledger), "", "";
    Dashboard Scrollable [key(KeyCode::Up), char('k')] "Up" Msg::Scroll(Scroll::Up),
        "select or scroll up", "";
    Dashboard Scrollable [key(KeyCode::Down), char('j')] "Down" Msg::Scroll(Scroll::Down),
        "select or scroll down", "scroll" as "Up Down";
    Dashboard Scrollable [key(KeyCode::PageUp)] "PgUp" Msg::Scroll(Scroll::PageUp),
        "page up", "";
    Dashboard Scrollable [key(KeyCode::PageDown)] "PgDn" Msg::Scroll(Scroll::PageDown),
        "page down", "";
    Dashboard Always   [char('+')] "+" Msg::ZoomIn, "zoom in on time, or on the selected log", "zoom" as "+ -";
    Dashboard Always   [char('-')] "-" Msg::ZoomOut, "zoom out", "";
    Dashboard Always   [char('/')] "/" Msg::OpenFilter, "filter the rows of the selected pane, or the events",
        "filter";
    Dashboard Always   [char('i')] "i" Msg::OpenCard,
        "fidelity: what is exact, approximated or absent in this pane", "fidelity";
    Dashboard Going    [key(KeyCode::End)] "End" Msg::Seek(Target::Moment(Moment::End)),
        "seek to the end", "end";
    Dashboard Always   [key(KeyCode::Home)] "Home" Msg::Seek(Target::Moment(Moment::START)),
        "rewind to the start; commands are replayed", "";
    Dashboard Always   [char('[')] "[" Msg::Seek(Target::MarkBefore),
        "seek to the previous mark (fault, command or loss)", "marks" as "[ ]";
    Dashboard Always   [char(']')] "]" Msg::Seek(Target::MarkAfter), "seek to the next mark", "";
    Dashboard Whole    [char('F')] "F" Msg::Fork,
        "fork the run into two branches, and compare them", "fork";
    Dashboard Forked   [char('F')] "F" Msg::Fork, "", "";
    Dashboard Always   [char('s')] "s" Msg::Save,
        "save the run and its commands as a scenario", "save";
    Dashboard Always   [ctrl('r')] "Ctrl+R" Msg::Restart, "restart, or compare with the edited file",
        "restart";
    Dashboard Always   [char('y')] "y" Msg::Copy, "copy the selected pane to the clipboard", "copy";
    Dashboard Always   [char('S')] "S" Msg::OpenSettings, "settings: theme, colours, charts", "settings";
    Dashboard Always   [char('P')] "P" Msg::Turn(Setting::Presenter),
        "presenter mode: captions, large clock, pause at each mark", "";
    Dashboard Always   [char('m')] "m" Msg::Turn(Setting::Mouse),
        "toggle the mouse; Shift+drag selects text", "";
    Dashboard Always   [char('c')] "c" Msg::Captions, "hide or show captions", "captions", Yields;
    Dashboard Always   [char('T')] "T" Msg::Tour, "start the dashboard tour", "";
    Settings Always [key(KeyCode::Up), char('k')] "Up" Msg::Scroll(Scroll::Up), "previous setting", "";
    Settings Always [key(KeyCode::Down), char('j')] "Down" Msg::Scroll(Scroll::Down),
        "next setting", "select" as "Up Down";
    Settings Always [key(KeyCode::Left), char('h')] "Left" Msg::ValuePrevious, "previous value", "";
    Settings Always [key(KeyCode::Right), char('l'), char(' ')] "Right" Msg::ValueNext,
        "next value", "change" as "Left Right";
    Settings Always [key(KeyCode::Enter)] "Enter" Msg::Accept,
        "save this setting to the configuration file", "save";
    Settings Always [key(KeyCode::Esc), char('S')] "Esc" Msg::Close, "close", "close";
    Settings Always [char(':')] ":" Msg::OpenPrompt, "", "";
    Prompt Always [key(KeyCode::Enter)] "Enter" Msg::Accept, "run the command", "run";
    Prompt Always [key(KeyCode::Tab)] "Tab" Msg::Complete, "complete the word; repeat for the next match",
        "complete";
    Prompt Always [key(KeyCode::Up), ctrl('p')] "Up" Msg::HistoryOlder, "previous command in history", "history" as "Up Down";
    Prompt Always [key(KeyCode::Down), ctrl('n')] "Down" Msg::HistoryNewer, "next command in history", "";
    Prompt Always [key(KeyCode::Esc)] "Esc" Msg::Close, "close the prompt", "close";
    Prompt Printed [ctrl('o')] "Ctrl+O" Msg::Expand, "enlarge or restore the console", "resize";
    Prompt Printed [key(KeyCode::PageUp)] "PgUp" Msg::Scroll(Scroll::PageUp),
        "scroll the console up; on an empty line, Left and Right scroll it sideways", "";
    Prompt Printed [key(KeyCode::PageDown)] "PgDn" Msg::Scroll(Scroll::PageDown),
        "scroll the console down", "scroll" as "PgUp PgDn";
    Prompt Printed [ctrl('y')] "Ctrl+Y" Msg::Copy, "copy the console's last output", "copy";
    Prompt Always [ctrl('c')] "Ctrl+C" Msg::Quit,
        "stop a watch, discard the line or close the prompt", "";
    Filter Always [key(KeyCode::Enter)] "Enter" Msg::Accept, "apply the filter", "apply";
    Filter Always [key(KeyCode::Esc)] "Esc" Msg::Close, "clear the filter", "show all";
    Text Always [key(KeyCode::Up), char('k')] "Up" Msg::Scroll(Scroll::Up), "scroll up", "";
    Text Always [key(KeyCode::Down), char('j')] "Down" Msg::Scroll(Scroll::Down), "scroll down",
        "scroll" as "Up Down";
    Text Always [key(KeyCode::Left), char('h')] "Left" Msg::ScrollLeft, "scroll left", "";
    Text Always [key(KeyCode::Right), char('l')] "Right" Msg::ScrollRight,
        "scroll right", "sideways" as "Left Right";
    Text Always [key(KeyCode::PageUp)] "PgUp" Msg::Scroll(Scroll::PageUp), "page up", "";
    Text Always [key(KeyCode::PageDown), char(' ')] "PgDn" Msg::Scroll(Scroll::PageDown),
        "page down", "";
    Text Explained [char('1')] "1 to 9" Msg::Jump(1),
        "in a why explanation: seek to the numbered event", "seek" as "1 to 9";
    Text Explained [char('2')] "2" Msg::Jump(2), "", "";
    Text Explained [char('3')] "3" Msg::Jump(3), "", "";
    Text Explained [char('4')] "4" Msg::Jump(4), "", "";
    Text Explained [char('5')] "5" Msg::Jump(5), "", "";
    Text Explained [char('6')] "6" Msg::Jump(6), "", "";
    Text Explained [char('7')] "7" Msg::Jump(7), "", "";
    Text Explained [char('8')] "8" Msg::Jump(8), "", "";
    Text Explained [char('9')] "9" Msg::Jump(9), "", "";
    Text Explained [char('a')] "a to e" Msg::Offer(0),
        "in a why explanation: replay without a fault, or try a fix", "what if" as "a to e";
    Text Explained [char('b')] "b" Msg::Offer(1), "", "";
    Text Explained [char('c')] "c" Msg::Offer(2), "", "";
    Text Explained [char('d')] "d" Msg::Offer(3), "", "";
    Text Explained [char('e')] "e" Msg::Offer(4), "", "";
    Text Always [char('/')] "/" Msg::OpenFilter, "search: show only matching lines", "search";
    Text Always [char('y')] "y" Msg::Copy, "copy the text to the clipboard", "copy";
    Text Always [char(':')] ":" Msg::OpenPrompt, "close, and open the command prompt", "command";
    Text Always [key(KeyCode::Esc), char('?'), char('i'), char('w'), key(KeyCode::Enter)] "Esc" Msg::Close,
        "close", "close";
    Leave Always [key(KeyCode::Enter), char('y')] "Enter" Msg::Accept,
        "leave this run and return to the scenario picker", "leave this run";
    Leave Always [key(KeyCode::Esc), char('n')] "Esc" Msg::Close, "stay", "stay";
    Leave Always [char(':')] ":" Msg::OpenPrompt, "", "";
    Picker Always [key(KeyCode::Enter)] "Enter" Msg::Accept, "run the scenario", "run";
    Picker Always [key(KeyCode::Up), ctrl('p')] "Up" Msg::Scroll(Scroll::Up), "up", "";
    Picker Always [key(KeyCode::Down), ctrl('n')] "Down" Msg::Scroll(Scroll::Down), "down", "select" as "Up Down";
    Picker Always [key(KeyCode::PageUp)] "PgUp" Msg::Scroll(Scroll::PageUp), "page up", "";
    Picker Always [key(KeyCode::PageDown)] "PgDn" Msg::Scroll(Scroll::PageDown),
        "page down", "";
    Picker Always [key(KeyCode::Tab)] "Tab" Msg::Expand, "show or hide the scenario's TOML", "";
    Picker Always [key(KeyCode::Esc)] "Esc" Msg::Close,
        "clear the search, or quit if it is empty", "clear or quit";
    Prompt Always [key(KeyCode::Left), ctrl('b')] "Left" Msg::Edit(Edit::Left),
        "move the cursor left", "";
    Prompt Always [key(KeyCode::Right), ctrl('f')] "Right" Msg::Edit(Edit::Right),
        "move the cursor right", "";
    Everywhere Always [key(KeyCode::Home), ctrl('a')] "Home" Msg::Edit(Edit::Home),
        "move to the start of the line", "";
    Everywhere Always [key(KeyCode::End), ctrl('e')] "End" Msg::Edit(Edit::End),
        "move to the end of the line", "";
    Everywhere Always [key(KeyCode::Backspace), ctrl('h')] "Backspace" Msg::Edit(Edit::Backspace),
        "delete the previous character", "";
    Everywhere Always [key(KeyCode::Delete), ctrl('d')] "Delete" Msg::Edit(Edit::Delete),
        "delete the next character", "";
    Everywhere Always [ctrl('w'), alt(KeyCode::Backspace)] "Ctrl+W" Msg::Edit(Edit::DeleteWord),
        "delete the previous word", "";
    Everywhere Always [ctrl('u')] "Ctrl+U" Msg::Edit(Edit::DeleteToStart),
        "delete to the start of the line", "";
    Everywhere Always [ctrl('k')] "Ctrl+K" Msg::Edit(Edit::DeleteToEnd),
        "delete to the end of the line", "";
    Dashboard Always [char('?')] "?" Msg::Help, "show this help", "help";
    Dashboard Always [char('q'), char('Q')] "q" Msg::Quit, "quit", "quit";
    Text Always [char('q'), char('Q')] "q" Msg::Quit, "quit", "quit";
    Settings Always [char('q'), char('Q')] "q" Msg::Quit, "", "quit";
    Everywhere Always [ctrl('c')] "Ctrl+C" Msg::Quit, "quit", "";
    Everywhere Always [ctrl('l')] "Ctrl+L" Msg::Redraw, "redraw the screen", "";
    Everywhere Always [ctrl('z')] "Ctrl+Z" Msg::Suspend, "suspend to the shell", "";
}

/// The actions that `[keys]` in the configuration file can rebind.
pub(crate) static ACTIONS: &[(&str, Msg)] = &[
    ("pause", Msg::TogglePause),
    ("step", Msg::Step),
    ("step-back", Msg::StepBack),
    ("slower", Msg::Slower),
    ("faster", Msg::Faster),
    ("real-time", Msg::RealTime),
    ("start", Msg::Seek(Target::Moment(Moment::START))),
    ("end", Msg::Seek(Target::Moment(Moment::End))),
    ("mark-before", Msg::Seek(Target::MarkBefore)),
    ("mark-after", Msg::Seek(Target::MarkAfter)),
    ("seek-back", Msg::SeekBack),
    ("seek-ahead", Msg::SeekAhead),
    ("command", Msg::OpenPrompt),
    ("expand", Msg::Expand),
    ("open", Msg::Open),
    ("controls", Msg::Controls),
    ("actions", Msg::Menu),
    ("undo", Msg::Undo),
    ("differences", Msg::Differences),
    ("next-caption", Msg::NextCaption),
    ("end-card", Msg::EndCard),
    ("picker", Msg::Picker),
    ("view", Msg::NextView),
    ("pin", Msg::Pin),
    ("captions", Msg::Captions),
    ("logs-next", Msg::NextLog),
    ("logs-previous", Msg::PreviousLog),
    ("runbook", Msg::Runbook),
    ("runbook-copy", Msg::CopyStep),
    ("runbook-tick", Msg::TickStep),
    ("focus-next", Msg::FocusNext),
    ("focus-previous", Msg::FocusPrevious),
    ("producer-next", Msg::ProducerNext),
    ("producer-previous", Msg::ProducerPrevious),
    ("up", Msg::Scroll(Scroll::Up)),
    ("down", Msg::Scroll(Scroll::Down)),
    ("page-up", Msg::Scroll(Scroll::PageUp)),
    ("page-down", Msg::Scroll(Scroll::PageDown)),
    ("zoom-in", Msg::ZoomIn),
    ("zoom-out", Msg::ZoomOut),
    ("filter", Msg::OpenFilter),
    ("sort", Msg::Sort),
    ("reverse", Msg::Reverse),
    ("why", Msg::AskWhy),
    ("fidelity", Msg::OpenCard),
    ("fork", Msg::Fork),
    ("flip", Msg::Flip),
    ("save", Msg::Save),
    ("copy", Msg::Copy),
    ("restart", Msg::Restart),
    ("acknowledge", Msg::Acknowledge),
    ("hint", Msg::Hint),
    ("briefing", Msg::OpenBriefing),
    ("preset-overview", Msg::Preset(Preset::Overview)),
    ("preset-producer", Msg::Preset(Preset::Producer)),
    ("preset-partitions", Msg::Preset(Preset::Partitions)),
    ("preset-transactions", Msg::Preset(Preset::Transactions)),
    ("preset-cluster", Msg::Preset(Preset::Cluster)),
    ("preset-rehearsal", Msg::Preset(Preset::Rehearsal)),
    ("settings", Msg::OpenSettings),
    ("presenter", Msg::Turn(Setting::Presenter)),
    ("mouse", Msg::Turn(Setting::Mouse)),
    ("tour", Msg::Tour),
    ("help", Msg::Help),
    ("quit", Msg::Quit),
];
