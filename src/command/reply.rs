//! What a command prints.

/// A terminal shows both streams, in this order. A pipe gets only the first.
#[derive(Debug, Default)]
pub(crate) struct Reply {
    pub(crate) stdout: String,
    /// The closing remarks of the tool and of kdrill.
    pub(crate) stderr: String,
}

impl Reply {
    /// What a terminal shows.
    pub(crate) fn text(self) -> String {
        self.stdout + &self.stderr
    }

    /// Adds to standard output. A remark that output follows keeps its place in it.
    pub(crate) fn print(&mut self, text: &str) {
        self.stdout.extend(self.stderr.drain(..));
        self.stdout.push_str(text);
    }
}

impl From<String> for Reply {
    fn from(stdout: String) -> Self {
        let stderr = String::new();
        Self { stdout, stderr }
    }
}
