//! The output of a prompt command, split into standard output and standard error.

/// A command's output. A terminal shows `stdout`, then `stderr`; a pipe gets only `stdout`.
#[derive(Debug, Default)]
pub(crate) struct Reply {
    pub(crate) stdout: String,
    /// Trailing messages from the tool and from kdrill.
    pub(crate) stderr: String,
}

impl Reply {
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
        let stderr = String::new();
        Self { stdout, stderr }
    }
}
