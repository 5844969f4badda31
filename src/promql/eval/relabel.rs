//! The `PromQL` functions `label_replace` and `label_join`.

use regex::Regex;

use super::{Node, unique};
use crate::promql::labels::is_label_name;
use crate::promql::{Labels, Vector, Work};

#[derive(Clone, Debug)]
pub(in crate::promql) struct Relabel {
    target: String,
    /// The replacement or the separator.
    text: String,
    sources: Vec<String>,
    /// Only `label_replace` has one.
    pattern: Option<Regex>,
}

impl Relabel {
    /// `arguments` are those after the vector.
    pub(in crate::promql) fn new(function: &str, arguments: &[Node]) -> Result<Self, String> {
        let strings = arguments.iter().filter_map(|node| match node {
            Node::String(string) => Some(string.clone()),
            _ => None,
        });
        let strings: Vec<_> = strings.collect();
        let (target, text, sources, pattern) = match &strings[..] {
            [target, text, source, pattern] if function == "label_replace" => {
                let regex = Regex::new(&format!("^(?:{pattern})$"))
                    .map_err(|_| format!("invalid regular expression in {function}: {pattern}"))?;
                (target, text, std::slice::from_ref(source), Some(regex))
            }
            [target, text, sources @ ..] => (target, text, sources, None),
            _ => return Err(format!("{function} takes strings")),
        };
        let mut names = sources.iter().filter(|_| pattern.is_none()).chain([target]);
        if let Some(name) = names.find(|name| !is_label_name(name)) {
            return Err(format!("invalid label name in {function}: {name:?}"));
        }
        Ok(Self {
            target: target.clone(),
            text: text.clone(),
            sources: sources.to_vec(),
            pattern,
        })
    }

    pub(super) fn apply(&self, mut vector: Vector, work: &Work) -> Result<Vector, String> {
        // A source is read once and copied once per reference. The text is copied once per source.
        let passes = 2 + self.text.matches('$').count();
        for (labels, _) in &mut vector {
            for source in &self.sources {
                let bytes = labels.get(source).map_or(0, str::len);
                work.spend_on_text(4 + bytes * passes + self.text.len())?;
            }
            if let Some(value) = self.value(labels) {
                if value.len() > VALUE_BYTES_MAX {
                    return Err(format!("a label value exceeds {VALUE_BYTES_MAX} bytes"));
                }
                *labels = labels.with([(&*self.target, &*value)]);
                work.spend_on_labels(labels)?;
            }
        }
        unique(vector)
    }

    fn value(&self, labels: &Labels) -> Option<String> {
        let mut sources = self.sources.iter().map(|it| labels.get(it).unwrap_or(""));
        let Some(pattern) = &self.pattern else {
            return Some(sources.collect::<Vec<_>>().join(&self.text));
        };
        let mut value = String::new();
        pattern
            .captures(sources.next()?)?
            .expand(&self.text, &mut value);
        Some(value)
    }
}

/// Nested calls can multiply the length of a value.
const VALUE_BYTES_MAX: usize = 16_384;
