//! Splits the results of the simulated shell's expansions into words, as `IFS` says.

pub(super) const FIELDS_MAX: usize = 10_000;

/// The words that an expansion has produced so far.
#[derive(Default)]
pub(super) struct Fields {
    pub(super) done: Vec<String>,
    pub(super) open: Option<String>,
    /// `None` where words are not split.
    pub(super) separators: Option<String>,
    /// Whether white space has ended the last word, so that another separator adds no empty one.
    follows_blank: bool,
}

impl Fields {
    pub(super) fn splitting(separators: &str) -> Self {
        Self {
            separators: Some(separators.to_owned()),
            ..Self::default()
        }
    }

    /// The values that `read` gives to `count` variables. The last gets the rest of the line.
    pub(super) fn of_line(line: &str, separators: &str, count: usize) -> Vec<String> {
        let mut fields = Self::splitting(separators);
        let mut last_start = None;
        for (at, c) in line.char_indices() {
            fields.push_unquoted(c.encode_utf8(&mut [0; 4]));
            if fields.len() == count {
                last_start.get_or_insert(at);
            } else if fields.len() > count {
                break;
            }
        }
        fields.close();

        let mut values = fields.done;
        if let Some(start) = last_start.filter(|_| 0 < count && count < values.len()) {
            let is_blank = |c: char| c.is_ascii_whitespace() && separators.contains(c);
            line[start..]
                .trim_end_matches(is_blank)
                .clone_into(&mut values[count - 1]);
        }
        values.resize(count, String::new());
        values
    }

    fn len(&self) -> usize {
        self.done.len() + usize::from(self.open.is_some())
    }

    pub(super) fn push(&mut self, text: &str) {
        self.open.get_or_insert_default().push_str(text);
    }

    pub(super) fn close(&mut self) {
        self.done.extend(self.open.take());
        self.follows_blank = false;
    }

    /// Stands between the items of a list without quotes, which bash joins and then splits.
    pub(super) fn push_separator(&mut self) {
        match self.separators.as_ref().and_then(|it| it.chars().next()) {
            Some(first) => self.push_unquoted(first.encode_utf8(&mut [0; 4])),
            None => self.close(),
        }
    }

    pub(super) fn push_unquoted(&mut self, mut text: &str) {
        let Some(separators) = self.separators.take() else {
            return self.push(text);
        };
        // The caller reports too many arguments.
        while !text.is_empty() && self.done.len() <= FIELDS_MAX {
            let end = text.find(|c| separators.contains(c));
            let (part, rest) = text.split_at(end.unwrap_or(text.len()));
            if !part.is_empty() {
                self.push(part);
            }
            let mut rest = rest.chars();
            match rest.next().map(|it| it.is_ascii_whitespace()) {
                Some(true) if self.open.is_some() => {
                    self.close();
                    self.follows_blank = true;
                }
                Some(false) => {
                    if !self.follows_blank {
                        self.push("");
                    }
                    self.close();
                }
                _ => {}
            }
            text = rest.as_str();
        }
        self.separators = Some(separators);
    }
}
