//! A single-line text editor with shell-style editing keys, for the prompt, filters and searches.

use tui_input::{Input, InputRequest};

/// One change to a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Edit {
    /// Insert a character at the cursor.
    Insert(char),
    /// Remove the character before the cursor.
    Backspace,
    /// Remove the character under the cursor.
    Delete,
    /// Remove the word before the cursor.
    DeleteWord,
    /// Remove everything before the cursor.
    DeleteToStart,
    /// Remove everything from the cursor on.
    DeleteToEnd,
    /// Move the cursor one character left.
    Left,
    /// Move the cursor one character right.
    Right,
    /// Move the cursor to the start.
    Home,
    /// Move the cursor to the end.
    End,
}

/// The maximum length of a line, in characters.
pub(crate) const LINE_CHARS_MAX: usize = 2_000;

/// A line with a cursor.
#[derive(Clone, Debug, Default)]
pub struct LineEdit {
    input: Input,
}

impl PartialEq for LineEdit {
    fn eq(&self, other: &Self) -> bool {
        self.input.value() == other.input.value() && self.input.cursor() == other.input.cursor()
    }
}

impl Eq for LineEdit {}

impl LineEdit {
    /// Inserts `text` at the cursor, with its lines joined by spaces.
    pub fn paste(&mut self, text: &str) {
        let lines: Vec<_> = text
            .split(['\r', '\n'])
            .filter(|line| !line.is_empty())
            .collect();
        lines.join(" ").chars().for_each(|c| self.insert(c));
    }

    /// Whether `text` contains every word of this line, ignoring case.
    pub(crate) fn is_found_in(&self, text: &str) -> bool {
        let words = self.text().to_lowercase();
        let text = text.to_lowercase();
        words.split_whitespace().all(|word| text.contains(word))
    }

    /// The whole line.
    pub fn text(&self) -> String {
        self.input.value().to_owned()
    }

    /// The text before the cursor.
    pub(crate) fn before_cursor(&self) -> String {
        self.input
            .value()
            .chars()
            .take(self.input.cursor())
            .collect()
    }

    /// The text after the cursor.
    pub(crate) fn after_cursor(&self) -> String {
        self.input
            .value()
            .chars()
            .skip(self.input.cursor())
            .collect()
    }

    /// Whether nothing was typed.
    pub fn is_empty(&self) -> bool {
        self.input.value().is_empty()
    }

    /// Replaces the whole line, and moves the cursor to its end.
    pub fn set(&mut self, text: &str) {
        self.input = Input::new(text.chars().take(LINE_CHARS_MAX).collect());
    }

    /// Replaces the text before the cursor.
    pub(crate) fn set_before_cursor(&mut self, text: &str) {
        let after = self.after_cursor();
        self.set(text);
        self.input = Input::new(self.text() + &after).with_cursor(self.input.cursor());
    }

    /// Empties the line and returns its text.
    pub fn take(&mut self) -> String {
        self.input.value_and_reset()
    }

    /// Applies one edit and returns whether the text changed.
    pub(crate) fn apply(&mut self, edit: Edit) -> bool {
        let before = self.input.value().len();
        match edit {
            Edit::Insert(c) => self.insert(c),
            Edit::Backspace => self.handle(InputRequest::DeletePrevChar),
            Edit::Delete => self.handle(InputRequest::DeleteNextChar),
            Edit::DeleteWord => self.delete_word(),
            Edit::DeleteToStart => self.handle(InputRequest::DeleteFromStart),
            Edit::DeleteToEnd => self.handle(InputRequest::DeleteTillEnd),
            Edit::Left => self.handle(InputRequest::GoToPrevChar),
            Edit::Right => self.handle(InputRequest::GoToNextChar),
            Edit::Home => self.handle(InputRequest::GoToStart),
            Edit::End => self.handle(InputRequest::GoToEnd),
        }
        self.input.value().len() != before
    }

    fn handle(&mut self, request: InputRequest) {
        self.input.handle(request);
    }

    fn insert(&mut self, c: char) {
        if self.input.value().chars().count() < LINE_CHARS_MAX {
            self.handle(InputRequest::InsertChar(c));
        }
    }

    /// Deletes back to whitespace, like Ctrl+W in a shell. `tui_input` would stop at punctuation.
    fn delete_word(&mut self) {
        let before = self.before_cursor();
        self.set_before_cursor(
            before
                .trim_end()
                .trim_end_matches(|c: char| !c.is_whitespace()),
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn typed(text: &str) -> LineEdit {
        let mut line = LineEdit::default();
        text.chars().for_each(|c| {
            line.apply(Edit::Insert(c));
        });
        line
    }

    #[test]
    fn characters_are_inserted_at_the_cursor() {
        let mut line = typed("broker 2");
        line.apply(Edit::Left);
        "kill ".chars().for_each(|c| {
            line.apply(Edit::Insert(c));
        });
        assert_eq!(line.text(), "broker kill 2");
        assert_eq!(line.after_cursor(), "2");
    }

    #[test]
    fn delete_word_and_delete_to_end_work_as_in_a_shell() {
        let mut line = typed("link cut trips ");
        line.apply(Edit::DeleteWord);
        assert_eq!(line.text(), "link cut ");
        line.apply(Edit::Home);
        line.apply(Edit::DeleteToEnd);
        assert!(line.is_empty());
    }

    #[test]
    fn deletions_keep_the_text_after_the_cursor() {
        let mut line = typed("set é linger.ms=5");
        line.apply(Edit::Left);
        assert!(line.apply(Edit::DeleteWord));
        assert_eq!(line.text(), "set é 5");
        assert!(line.apply(Edit::DeleteToStart));
        assert_eq!([line.before_cursor(), line.after_cursor()], ["", "5"]);
    }

    #[test]
    fn no_edit_fails_on_an_empty_line() {
        let mut line = LineEdit::default();
        for edit in [
            Edit::Backspace,
            Edit::Delete,
            Edit::DeleteWord,
            Edit::DeleteToStart,
            Edit::DeleteToEnd,
            Edit::Left,
            Edit::Right,
            Edit::Home,
            Edit::End,
        ] {
            assert!(!line.apply(edit));
        }
    }

    #[test]
    fn characters_beyond_ascii_are_one_step_each() {
        let mut line = typed("né");
        line.apply(Edit::Backspace);
        assert_eq!(line.text(), "n");
    }
}
