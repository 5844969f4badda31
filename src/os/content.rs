//! The rule that every output passes: its name promises no other format than it has, and it
//! replaces no scenario.

use std::fs::{self, Metadata};
use std::io::{self, ErrorKind};
use std::path::Path;

use crate::compact::push_new;
use crate::text::strings::listed;

/// The extensions that promise a format. Any other may be the user's own suffix.
const FORMATS: &str = "ansi apng avi avif bmp bz2 cast csv doc docx eps flv gif gz heic htm html \
    ico jpeg jpg json jsonl keys m4v md mkv mov mp4 mpeg mpg ndjson ods odt ogv parquet pdf png \
    ppt pptx properties ps rtf svg svgz tar tgz tif tiff toml tsv txt webm webp wmv xls xlsx xml \
    xz yaml yml zip zst";
/// A larger file is not read just to tell its kind.
const SNIFFED_BYTES_MAX: u64 = 1 << 20;

/// What an output holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Content {
    Text,
    Ansi,
    Markdown,
    Json,
    JsonLines,
    Csv,
    Junit,
    Svg,
    Png,
    Gif,
    Cast,
    Keys,
    Toml,
}

/// Declares the content of each value of a `--format`, as `VALUE => CONTENT`.
macro_rules! contents {
    ($format:ty: $($value:ident => $content:ident),+) => {
        impl From<$format> for $crate::os::Content {
            fn from(format: $format) -> Self {
                match format {
                    $(<$format>::$value => Self::$content,)+
                }
            }
        }
    };
}
pub(crate) use contents;

impl Content {
    /// Its own extension, and then those of the formats that it also is.
    const fn extensions(self) -> &'static [&'static str] {
        match self {
            Self::Text => &["txt"],
            Self::Ansi => &["ansi", "txt"],
            Self::Markdown => &["md", "txt"],
            Self::Json => &["json", "txt"],
            Self::JsonLines => &["jsonl", "ndjson", "json", "txt"],
            Self::Csv => &["csv", "txt"],
            Self::Junit => &["xml", "txt"],
            Self::Svg => &["svg", "xml"],
            Self::Png => &["png"],
            Self::Gif => &["gif"],
            Self::Cast => &["cast", "json", "jsonl", "txt"],
            Self::Keys => &["keys", "txt"],
            Self::Toml => &["toml"],
        }
    }

    /// Whether `path` has this content's own extension.
    pub(crate) fn is_named_by(self, path: &Path) -> bool {
        promised(path) == Some(self.extensions()[0])
    }

    /// The choice that `path` names, or else the first. Fails if the name promises another format.
    pub(crate) fn select(choices: &[Self], path: &Path) -> io::Result<Self> {
        let named = choices.iter().find(|it| it.is_named_by(path));
        let chosen = *named.unwrap_or(&choices[0]);
        let Some(other) = promised(path).filter(|it| !chosen.extensions().contains(it)) else {
            return Ok(chosen);
        };

        let mut supported = Vec::new();
        for choice in choices {
            push_new(&mut supported, choice.extensions()[0]);
        }
        Err(refusal(format!(
            ".{other} names another format; supported extensions: {}",
            listed(&supported, "and")
        )))
    }

    /// [`Content::select`] for an output that replaces the file at `path`.
    pub(crate) fn admit(choices: &[Self], path: &Path) -> io::Result<Self> {
        if is_scenario(path) {
            return Err(refusal("it is a scenario, and would be overwritten".into()));
        }
        Self::select(choices, path)
    }
}

fn refusal(reason: String) -> io::Error {
    io::Error::new(ErrorKind::InvalidInput, reason)
}

fn promised(path: &Path) -> Option<&'static str> {
    let extension = path.extension()?;
    FORMATS
        .split(' ')
        .find(|it| extension.eq_ignore_ascii_case(it))
}

/// Whether a file has one of the keys that a scenario or a fault of the suite begins with.
pub(crate) fn is_scenario(file: &Path) -> bool {
    let is_small = |it: Metadata| it.is_file() && it.len() <= SNIFFED_BYTES_MAX;
    let text = file
        .metadata()
        .is_ok_and(is_small)
        .then(|| fs::read_to_string(file));
    let root = text.and_then(|it| it.ok()?.parse::<toml::Table>().ok());
    root.is_some_and(|it| {
        it.get("scenario").is_some_and(toml::Value::is_table)
            || it.get("timeline").is_some_and(toml::Value::is_array)
            || it.contains_key("extends")
    })
}

#[cfg(test)]
mod tests {
    use super::Content::{Cast, Gif, Json, Svg, Text, Toml};
    use super::*;

    #[test]
    fn a_name_selects_a_choice_by_its_own_extension_and_never_misleads() {
        let cases: [(&[Content], &str, Option<Content>); 9] = [
            (&[Text, Json], "a.JSON", Some(Json)),
            (&[Text, Json], "a.2027-01", Some(Text)),
            (&[Text, Json], "a.png", None),
            (&[Json], "a.txt", Some(Json)),
            (&[Svg], "a.xml", Some(Svg)),
            (&[Text, Svg], "a.xml", None),
            (&[Cast, Gif], "a.json", Some(Cast)),
            (&[Toml, Cast], "a.txt", None),
            (&[Toml, Cast], "a", Some(Toml)),
        ];
        for (choices, name, expected) in cases {
            let selected = Content::select(choices, Path::new(name));
            assert_eq!(selected.ok(), expected, "{name} of {choices:?}");
        }
    }
}
