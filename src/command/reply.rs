//! The output of a prompt command, split into standard output and standard error.

/// A command's output. A terminal shows `stdout`, then `stderr`; a pipe gets only `stdout`.
#[derive(Debug, Default)]
pub(crate) struct Reply {
    pub(crate) stdout: String,
    /// Trailing messages from the tool and from kdrill.
    pub(crate) stderr: String,
    /// The exit status of a tool that fails after it has run.
    pub(crate) status: u8,
    /// The error for the part of a command that was refused, if the rest was carried out.
    pub(crate) refusal: Option<String>,
    /// Whether it is one short sentence, which a front end can show beside its prompt.
    pub(crate) is_confirmation: bool,
}

impl Reply {
    pub(crate) fn new(stdout: String, stderr: String) -> Self {
        Self {
            stdout,
            stderr,
            ..Self::default()
        }
    }

    /// A sentence that says what a command has done. It has no line break.
    pub(crate) fn confirmation(sentence: String) -> Self {
        Self {
            is_confirmation: true,
            ..sentence.into()
        }
    }

    /// Adds a line to a reply that lacks its last line break, and makes it ordinary output.
    pub(crate) fn add_line(&mut self, line: &str) {
        self.stdout.extend(["\n", line]);
        self.is_confirmation = false;
    }

    /// Both streams, as a terminal shows them.
    pub(crate) fn text(self) -> String {
        self.stdout + &self.stderr
    }

    /// Appends to `stdout`, first moving pending `stderr` text there to preserve the order.
    pub(crate) fn print(&mut self, text: &str) {
        self.stdout.extend(self.stderr.drain(..));
        self.stdout.push_str(text);
    }
}

impl From<String> for Reply {
    fn from(stdout: String) -> Self {
        Self::new(stdout, String::new())
    }
}
