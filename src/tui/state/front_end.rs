//! What the dashboard knows about the front end that drives it: a terminal, plain mode or a
//! recording.

use std::io;
use std::path::{Path, PathBuf};

use crate::os::Content;

/// Who operates a run, and how.
#[derive(Clone, Debug, Default)]
pub struct FrontEnd {
    /// Where the run was started. From the picker, `Esc` can return there.
    pub origin: Origin,
    /// What the keys mean.
    pub controls: ControlSet,
    pub(crate) medium: Medium,
    /// Whether a person operates the dashboard, now or in a saved session that is being rendered.
    /// The tour then holds time, and the front end writes the files.
    pub(crate) is_attended: bool,
    /// Whether the end card opens by itself, and not only on request.
    pub(crate) opens_end_card: bool,
    /// Set until the front end has answered it.
    pub(crate) save: Option<SaveRequest>,
    pub(crate) files: Files,
}

/// Where a run was started from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Origin {
    /// The command line.
    #[default]
    CommandLine,
    /// The scenario picker.
    Picker,
}

/// What the arrow keys, `t`, `u`, `d` and Enter do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ControlSet {
    /// The arrows seek, tuning acts at once, and any change can be undone.
    #[default]
    Direct,
    /// The arrows choose a producer, tuning is a what-if or waits for Enter, and only a what-if can
    /// be undone. These are the keys of a script without `direct-controls`.
    Indirect,
}

/// How a run is presented.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Medium {
    #[default]
    Screen,
    /// The lines of plain mode.
    Lines,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct SaveRequest {
    /// `None` generates the name of a scenario file.
    pub(crate) file: Option<PathBuf>,
}

impl SaveRequest {
    /// What the file's extension asks for.
    pub(crate) fn content(&self) -> io::Result<Content> {
        use Content::{Cast, Gif, Keys, Png, Svg, Toml};
        let file = self.file.as_deref().unwrap_or(Path::new(""));
        Content::select(&[Toml, Png, Svg, Cast, Gif, Keys], file)
    }

    /// The file and its content, if that is a recording or a key script.
    pub(crate) fn demo(&self) -> Option<(&Path, Content)> {
        self.file_with(&[Content::Cast, Content::Gif, Content::Keys])
    }

    /// The file and its content, if that is an image.
    pub(crate) fn screenshot(&self) -> Option<(&Path, Content)> {
        self.file_with(&[Content::Png, Content::Svg])
    }

    fn file_with(&self, contents: &[Content]) -> Option<(&Path, Content)> {
        let content = self.content().ok().filter(|it| contents.contains(it));
        self.file.as_deref().zip(content)
    }
}

/// Whether the scenario's files on disk are those of the run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Files {
    #[default]
    Current,
    Edited,
}
