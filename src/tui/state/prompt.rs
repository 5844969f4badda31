//! The state of the dashboard's command prompt: the input being typed, the command history and Tab
//! completion.

use crate::os::home::HISTORY_LINES_MAX;
use crate::secrets::Secrets;
use crate::shell::input;
use crate::tui::keys::line_edit::{Edit, LINE_CHARS_MAX, LineEdit};
use crate::tui::state::footer::Trouble;

/// The prompt's state, which is kept while the prompt is closed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Prompt {
    /// The line being typed.
    pub line: LineEdit,
    /// The error of the last submitted line.
    pub trouble: Option<Trouble>,
    /// The completions currently listed, if any.
    pub(crate) offer: Option<Offer>,
    /// The finished lines of an input that has several.
    earlier: Vec<String>,
    history: Vec<String>,
    /// The number of entries back in the history; 0 for a new line.
    back: usize,
    /// The new line, saved while the history is browsed.
    draft: String,
    /// The secrets to mask on screen and to keep out of the history file.
    pub(crate) secrets: Secrets,
}

/// The listed completions of the word before the cursor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Offer {
    /// The candidates.
    pub words: Vec<String>,
    /// The index of the candidate that is now in the line.
    pub(crate) chosen: Option<usize>,
    /// The text before the word.
    before: String,
}

impl Prompt {
    /// A prompt with this history, oldest first.
    pub fn after(history: Vec<String>) -> Self {
        Self {
            history,
            ..Self::default()
        }
    }

    /// Applies one change to the line.
    pub(crate) fn edit(&mut self, edit: Edit) {
        self.line.apply(edit);
        self.offer = None;
        self.trouble = None;
    }

    /// Inserts `text`, joining continued lines. Nothing runs until it is accepted.
    pub fn paste(&mut self, text: &str) {
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        let lines = text.trim_matches('\n').split('\n');
        let lines = lines.map(|it| {
            if it.trim_end().ends_with('\\') {
                it.trim_end()
            } else {
                it
            }
        });
        let text = lines.collect::<Vec<_>>().join("\n").replace("\\\n", "");
        let before = self.line.before_cursor();
        let after = self.line.after_cursor();
        let mut lines = self.earlier.clone();
        lines.extend(format!("{before}{text}").split('\n').map(str::to_owned));
        let is_long = |it: &String| it.chars().count() + after.chars().count() > LINE_CHARS_MAX;
        let bytes: usize = lines.iter().map(String::len).sum();
        let problem = if lines.iter().any(is_long) {
            Some(format!("a line has at most {LINE_CHARS_MAX} characters"))
        } else if lines.len() > input::LINES_MAX || bytes > input::BYTES_MAX {
            Some("the text is too long".to_owned())
        } else {
            let last = lines.pop().unwrap_or_default();
            let tab = if last.contains(['"', '\'']) {
                "\t"
            } else {
                " "
            };
            let last = last.trim_start_matches('\t').replace('\t', tab);
            self.line.set_before_cursor(&last);
            self.earlier = lines;
            None
        };
        self.offer = None;
        self.trouble = problem.map(|why| Trouble::new(format!("nothing was pasted: {why}")));
    }

    /// The lines of this input before the one that is being typed.
    pub(crate) fn earlier(&self) -> &[String] {
        &self.earlier
    }

    /// All lines of this input.
    pub(crate) fn whole(&self) -> String {
        [&self.earlier[..], &[self.line.text()]].concat().join("\n")
    }

    /// The lines of this input, with a `*` for each secret character.
    pub(crate) fn starred_lines(&self) -> Vec<String> {
        let text = self.secrets.starred(&self.whole());
        text.split('\n').map(str::to_owned).collect()
    }

    /// Starts another line if the input is incomplete, and returns whether it did.
    pub(crate) fn open_line(&mut self) -> bool {
        let is_open = input::is_incomplete(&self.whole());
        if is_open {
            self.earlier.push(self.line.take());
            self.offer = None;
            self.trouble = None;
        }
        is_open
    }

    /// Goes back to the line before, and returns whether there is one.
    pub(crate) fn reopen_line(&mut self) -> bool {
        self.trouble = None;
        self.earlier.pop().map(|it| self.line.set(&it)).is_some()
    }

    /// Returns the input for execution and adds it to the history; `None` if it is blank.
    pub fn accept(&mut self) -> Option<String> {
        let text = self.whole().trim().to_owned();
        self.offer = None;
        self.back = 0;
        if text.is_empty() {
            return None;
        }
        if self.history.last() != Some(&text) {
            self.history.push(text.clone());
        }
        if self.history.len() > HISTORY_LINES_MAX {
            self.history.remove(0);
        }
        Some(text)
    }

    /// Empties the line for the next time.
    pub fn clear(&mut self) {
        self.line.take();
        self.earlier.clear();
        self.trouble = None;
        self.offer = None;
        self.back = 0;
    }

    /// Recalls the previous history entry.
    pub(crate) fn older(&mut self) {
        if self.back < self.history.len() {
            if self.back == 0 {
                self.draft = self.whole();
            }
            self.back += 1;
            self.show_history();
        }
    }

    /// Recalls the next history entry.
    pub(crate) fn newer(&mut self) {
        if self.back > 0 {
            self.back -= 1;
            self.show_history();
        }
    }

    fn show_history(&mut self) {
        let text = match self.back {
            0 => self.draft.clone(),
            back => self.history[self.history.len() - back].clone(),
        };
        self.set(&text);
    }

    /// Replaces all lines of this input.
    pub(crate) fn set(&mut self, text: &str) {
        self.earlier = text.split('\n').map(str::to_owned).collect();
        self.reopen_line();
        self.offer = None;
        self.trouble = None;
    }

    /// Inserts the next listed completion. Returns `false` if none are listed.
    pub(crate) fn next_offer(&mut self) -> bool {
        let Some(offer) = &mut self.offer else {
            return false;
        };
        let next = offer
            .chosen
            .map_or(0, |chosen| (chosen + 1) % offer.words.len().max(1));
        offer.chosen = Some(next);
        if let Some(word) = offer.words.get(next) {
            self.line
                .set_before_cursor(&format!("{}{word}", offer.before));
        }
        true
    }

    /// Applies a completion. A single candidate is inserted; of several, the common prefix is
    /// inserted and all are listed.
    pub fn complete(&mut self, completion: &Completion) {
        let typed = self.line.before_cursor();
        let start = (0..=completion.start.min(typed.len()))
            .rev()
            .find(|&offset| typed.is_char_boundary(offset))
            .unwrap_or(0);
        let before = typed[..start].to_owned();
        match completion.words.as_slice() {
            [] => self.offer = None,
            [only] => {
                let gap = if self.line.after_cursor().is_empty() {
                    " "
                } else {
                    ""
                };
                self.line.set_before_cursor(&format!("{before}{only}{gap}"));
                self.offer = None;
            }
            words => {
                let shared = shared_beginning(words);
                if shared.len() > typed.len() - start {
                    self.line.set_before_cursor(&format!("{before}{shared}"));
                }
                self.offer = Some(Offer {
                    words: words.to_vec(),
                    chosen: None,
                    before,
                });
            }
        }
    }
}

/// The longest text that all words begin with.
fn shared_beginning(words: &[String]) -> &str {
    let Some(first) = words.first() else {
        return "";
    };
    let mut length = first.len();
    for word in words {
        let same = first
            .char_indices()
            .zip(word.chars())
            .take_while(|((_, a), b)| a == b);
        length = length.min(
            same.last()
                .map_or(0, |((offset, c), _)| offset + c.len_utf8()),
        );
    }
    &first[..length]
}

/// The completions of the word before the cursor.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Completion {
    /// Where the word starts, in bytes of the text before the cursor.
    pub start: usize,
    /// Whole words, in order.
    pub words: Vec<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn completion(start: usize, words: &[&str]) -> Completion {
        Completion {
            start,
            words: words.iter().map(|&word| word.to_owned()).collect(),
        }
    }

    fn typed(text: &str) -> Prompt {
        let mut prompt = Prompt::default();
        prompt.paste(text);
        prompt
    }

    #[test]
    fn a_single_completion_is_inserted_with_a_trailing_space() {
        let mut prompt = typed("broker ki");
        prompt.complete(&completion(7, &["kill"]));
        assert_eq!(prompt.line.text(), "broker kill ");
        assert_eq!(prompt.offer, None);
    }

    #[test]
    fn several_completions_keep_their_common_prefix_and_then_cycle() {
        let mut prompt = typed("broker st");
        prompt.complete(&completion(7, &["start", "stop"]));
        assert_eq!(prompt.line.text(), "broker st");
        assert!(prompt.next_offer());
        assert_eq!(prompt.line.text(), "broker start");
        assert!(prompt.next_offer());
        assert_eq!(prompt.line.text(), "broker stop");
        assert!(prompt.next_offer());
        assert_eq!(prompt.line.text(), "broker start");
    }

    #[test]
    fn completion_extends_the_input_to_the_longest_common_prefix() {
        let mut prompt = typed("p");
        prompt.complete(&completion(0, &["producer pause", "producer resume"]));
        assert_eq!(prompt.line.text(), "producer ");
    }

    #[test]
    fn history_navigation_recalls_commands_and_restores_the_draft() {
        let mut prompt = typed("rate trips 100");
        assert_eq!(prompt.accept().as_deref(), Some("rate trips 100"));
        prompt.clear();
        prompt.paste("lin");
        prompt.older();
        assert_eq!(prompt.line.text(), "rate trips 100");
        prompt.older();
        assert_eq!(prompt.line.text(), "rate trips 100");
        prompt.newer();
        assert_eq!(prompt.line.text(), "lin");
    }

    #[test]
    fn an_empty_line_is_no_command() {
        assert_eq!(typed("   ").accept(), None);
    }

    #[test]
    fn a_completion_starting_inside_a_multibyte_character_does_not_split_it() {
        let mut prompt = typed("é");
        prompt.complete(&completion(1, &["x"]));
        assert_eq!(prompt.line.text(), "x ");
    }
}
