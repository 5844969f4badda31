//! I/O redirections and here-documents in the simulated shell.

use brush_parser::ast::{IoFileRedirectKind as Kind, IoFileRedirectTarget as Target, IoRedirect};

use super::expand;
use super::machine::{Machine, Status, Stop, unsupported};
use super::work;
use crate::secrets::Syntax;

pub(super) const UNSUPPORTED: &str = "this redirection is not supported";

pub(super) fn is_supported(redirect: &IoRedirect) -> bool {
    match redirect {
        IoRedirect::File(None | Some(1), Kind::DuplicateOutput, target) => {
            target.to_string() == "2"
        }
        IoRedirect::File(
            None | Some(1),
            Kind::Write | Kind::Clobber | Kind::Append,
            Target::Filename(_),
        )
        | IoRedirect::File(None | Some(0), Kind::Read, Target::Filename(_))
        | IoRedirect::File(None, Kind::Read, Target::ProcessSubstitution(..))
        | IoRedirect::File(Some(2), ..)
        | IoRedirect::HereDocument(None | Some(0), _)
        | IoRedirect::HereString(None | Some(0), _)
        | IoRedirect::OutputAndError(..) => true,
        _ => false,
    }
}

/// Whether it is `2>&1`, with which a pipe gets the error of a command that fails.
fn merges_errors(redirect: &IoRedirect) -> bool {
    match redirect {
        IoRedirect::File(Some(2), Kind::DuplicateOutput, target) => target.to_string() == "1",
        _ => false,
    }
}

/// Whether standard error ends up in `/dev/null`.
fn discards_errors(redirects: &[&IoRedirect]) -> bool {
    const NULL: &str = "/dev/null";
    let mut drops_output = false;
    redirects.iter().any(|redirect| match redirect {
        IoRedirect::File(None | Some(1), Kind::Write | Kind::Clobber | Kind::Append, target) => {
            drops_output = target.to_string() == NULL;
            false
        }
        IoRedirect::File(Some(2), _, Target::Filename(word))
        | IoRedirect::OutputAndError(word, _) => word.value == NULL,
        _ => drops_output && merges_errors(redirect),
    })
}

/// What a command's standard output is redirected to.
enum Sink {
    File { path: String, appends: bool },
    StandardError,
}

impl Machine<'_> {
    pub(super) fn redirected(
        &mut self,
        redirects: &[&IoRedirect],
        body: impl FnOnce(&mut Self) -> Status,
    ) -> Status {
        let mut sink = None;
        let mut stdin = None;
        let mut errors = self.error_capture;
        for redirect in redirects {
            self.redirect(redirect, &mut sink, &mut stdin)?;
            // A sink is one more capture.
            let output = (self.captures.len() + usize::from(sink.is_some())).checked_sub(1);
            match redirect {
                IoRedirect::OutputAndError(..) => errors = output,
                _ if merges_errors(redirect) => errors = output,
                IoRedirect::File(Some(2), ..) => errors = None,
                _ => {}
            }
        }
        let outer_errors = std::mem::replace(&mut self.error_capture, errors);
        let outer = stdin.map(|text| self.stdin.replace(text));
        let merges = redirects.iter().any(|it| merges_errors(it));
        let body = |machine: &mut Self| {
            if discards_errors(redirects) {
                return machine.silenced(body);
            }
            let status = body(machine);
            if let Err(Stop::Failed(problem)) = &status
                && merges
                && machine.is_captured()
            {
                let message = machine.masked(problem.clone()).message;
                machine.print(&format!("{message}\n"))?;
            }
            status
        };
        let (status, text) = match sink {
            Some(_) => self.capture(body),
            None => (body(self), String::new()),
        };
        self.error_capture = outer_errors;
        if let Some(outer) = outer {
            self.stdin = outer;
        }
        match sink {
            Some(Sink::File { path, appends }) if status.is_ok() => {
                self.write_file(&path, &text, appends)?;
            }
            Some(Sink::StandardError) => {
                match outer_errors.and_then(|it| self.captures.get_mut(it)) {
                    Some(capture) => capture.push_str(&text),
                    None => self.note(text.trim_end()),
                }
            }
            _ => {}
        }
        status
    }

    /// kdrill's own errors and notes reach the terminal, wherever standard error is redirected.
    fn redirect(
        &mut self,
        redirect: &IoRedirect,
        sink: &mut Option<Sink>,
        stdin: &mut Option<String>,
    ) -> Result<(), Stop> {
        let (word, appends) = match redirect {
            IoRedirect::File(Some(2), ..) => return Ok(()),
            IoRedirect::File(_, Kind::DuplicateOutput, _) => {
                *sink = Some(Sink::StandardError);
                return Ok(());
            }
            IoRedirect::File(
                None | Some(1),
                kind @ (Kind::Write | Kind::Clobber | Kind::Append),
                Target::Filename(word),
            ) => (word, matches!(kind, Kind::Append)),
            IoRedirect::OutputAndError(word, appends) => (word, *appends),
            _ => {
                *stdin = Some(self.redirected_input(redirect)?);
                return Ok(());
            }
        };
        let path = self.word(&word.value)?;
        expand::check_set(&[&path])?;
        *sink = match path.as_str() {
            "/dev/stdout" => None,
            "/dev/stderr" | "/dev/tty" => Some(Sink::StandardError),
            _ => {
                super::files::check_writable(&path)?;
                // The file is emptied before the command can read it.
                if !appends && self.stored(&path).is_ok_and(|it| it.is_some()) {
                    self.write_file(&path, "", false)?;
                }
                Some(Sink::File { path, appends })
            }
        };
        Ok(())
    }

    fn redirected_input(&mut self, redirect: &IoRedirect) -> Result<String, Stop> {
        match redirect {
            IoRedirect::File(None | Some(0), Kind::Read, Target::Filename(word)) => {
                let path = self.word(&word.value)?;
                self.read_file(&path)
            }
            IoRedirect::File(None, Kind::Read, Target::ProcessSubstitution(_, inner)) => {
                self.substitute(|it| it.list(&inner.list))
            }
            IoRedirect::HereDocument(None | Some(0), document) => {
                work::spend(document.doc.value.len(), work::BYTE)?;
                let text = if document.requires_expansion {
                    self.here_document(&document.doc.value)?
                } else {
                    document.doc.value.clone()
                };
                self.state.secrets.learn(&text, Syntax::Data)?;
                Ok(text)
            }
            IoRedirect::HereString(None | Some(0), word) => {
                let text = self.word(&word.value)? + "\n";
                self.state.secrets.learn(&text, Syntax::Data)?;
                Ok(text)
            }
            _ => Err(unsupported(UNSUPPORTED)),
        }
    }
}
