//! Draws the frames of a recording, with their markers and the badge of pressed keys.

use ratatui::buffer::Buffer;

use super::{Director, Style};
use crate::os::interrupt::{self, Interrupted, Status};
use crate::recording::screen::Shown;
use crate::recording::script::LENGTH_MAX;
use crate::recording::spec::FPS;
use crate::sim::time::SimTime;
use crate::tui::cue::What;
use crate::tui::keys::key::Key;
use crate::tui::panel::caption;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

const FRAMES_MAX: u64 = LENGTH_MAX.as_nanos() / 1_000_000_000 * FPS as u64;
/// How long a pressed key is shown, and how many are.
const KEY_MICROS: u64 = 1_500_000;
const KEYS_MAX: usize = 4;

/// One frame of the recording.
#[derive(Debug, Default)]
pub(in crate::recording) struct Take {
    pub(in crate::recording) marker: Option<String>,
    /// The terminal output that draws the frame.
    pub(in crate::recording) bytes: String,
    pub(in crate::recording) is_last: bool,
}

/// The label in the bottom right corner: the last keys, or that time is fast-forwarded.
#[derive(Default)]
pub(in crate::recording) struct Badge {
    pub(in crate::recording) shows_keys: bool,
    words: Vec<String>,
    /// The recording time of its last frame.
    until_micros: u64,
}

impl Badge {
    /// A typed character is on screen already, and may belong to a secret.
    pub(super) fn press(&mut self, key: Key, is_typing: bool, at_micros: u64) {
        if self.until_micros <= at_micros {
            self.words.clear();
        }
        let is_text = is_typing && key.modifiers.is_empty() && key.code.as_char().is_some();
        if self.shows_keys && !is_text {
            self.words.push(key.to_string());
            self.words
                .drain(..self.words.len().saturating_sub(KEYS_MAX));
            self.until_micros = at_micros + KEY_MICROS;
        }
    }

    pub(super) fn hurry(&mut self, at_micros: u64) {
        self.words = vec!["fast forward".to_owned()];
        self.until_micros = at_micros;
    }

    fn draw(&self, at_micros: u64, theme: &Theme, frame: &mut Buffer) {
        if at_micros <= self.until_micros && !self.words.is_empty() {
            let label = format!("  {}  ", self.words.join("  "));
            let style = ratatui::style::Style::reset()
                .patch(theme.styles.text.accent)
                .bold()
                .reversed();
            text::put_right(
                frame,
                frame.area,
                frame.area.height.saturating_sub(1),
                &text::visible(&label),
                style,
            );
        }
    }
}

impl Director {
    /// Passes each frame to `write`, with its time in microseconds. The first frame with data
    /// also stands for those before it, for up to a second.
    pub(in crate::recording) fn each_frame(
        &mut self,
        fps: u32,
        mut write: impl FnMut(u64, &Take, &Shown),
    ) -> Result<(), Interrupted> {
        let micros = |frame: u64| frame * 1_000_000 / u64::from(fps);
        let mut written = 0;
        let mut was_still = false;
        for frame in 0..FRAMES_MAX {
            self.checkpoint()?;
            let before = self.pause();
            self.advance(micros(frame), was_still);

            // The layout follows an action in the next frame, so that is drawn too.
            let is_still = before.is_some() && before == self.pause();
            if std::mem::replace(&mut was_still, is_still) && is_still && written == frame {
                write(micros(frame), &Take::default(), &self.shown);
                written += 1;
                continue;
            }
            let is_empty =
                written == 0 && frame < fps.into() && self.run.is_moving() && !self.run.has_data();
            if is_empty && !self.is_done() {
                continue;
            }
            let mut take = self.take();
            let is_last = take.is_last;
            for index in written..=frame {
                take.is_last = is_last && index == frame;
                write(micros(index), &std::mem::take(&mut take), &self.shown);
            }
            written = frame + 1;
            if is_last {
                return interrupt::check();
            }
        }
        self.flaw = Some("the recording was truncated at its maximum length");
        Ok(())
    }

    /// While the run is paused, all that can change the screen: its time, the actions and
    /// commands that remain, and whether the badge is shown.
    fn pause(&self) -> Option<(SimTime, usize, usize, bool)> {
        let is_paused = matches!(self.style, Style::Auto | Style::Scripted | Style::Session)
            && !self.run.is_moving()
            && self.aside.actions.is_empty()
            && !self.is_done();
        let has_badge = self.before_micros <= self.badge.until_micros;
        let now = self.run.session.now();
        let actions = self.script.actions.len();
        is_paused.then_some((now, actions, self.journal.len(), has_badge))
    }

    /// Reports the progress: in recording time for a session, which may rewind.
    pub(super) fn checkpoint(&self) -> Result<(), Interrupted> {
        let recorded = SimTime::from_millis(self.before_micros / 1_000);
        let (now, until) = match self.style {
            Style::Session => (recorded, recorded + self.time_left()),
            _ => (self.run.session.now(), self.to),
        };
        interrupt::checkpoint(Status {
            activity: "rendering",
            from: SimTime::ZERO,
            now,
            until,
        })
    }

    pub(super) fn take(&mut self) -> Take {
        let marker = self
            .marker()
            .map(|label| text::visible(&label.replace('\n', " ")).into_owned());
        if marker.is_some() {
            self.shown.forget();
        }
        let mut frame = Buffer::empty(self.area);
        let cursor = self.run.draw(&mut frame);
        self.badge
            .draw(self.before_micros, &self.run.model.theme, &mut frame);
        Take {
            marker,
            bytes: self.shown.show(frame, cursor),
            is_last: self.is_done(),
        }
    }

    /// The caption that this frame shows first. A run without captions marks its events instead.
    fn marker(&mut self) -> Option<String> {
        let scene = self.run.scene();
        if let Some(caption) = caption::shown(&scene, self.area.width) {
            if self.caption.as_ref() == Some(&caption) {
                return None;
            }
            self.eventful_micros = self.before_micros;
            return Some(self.caption.insert(caption).clone());
        }
        let cues = self.news.take(&scene);
        let is_captioned = self.caption.is_some()
            || (scene.session.is_narrated() && !scene.session.are_captions_outdated());
        let event = cues
            .iter()
            .find(|cue| !matches!(cue.what, What::Judged(..)));
        event.filter(|_| !is_captioned).map(|cue| cue.words(&scene))
    }
}
