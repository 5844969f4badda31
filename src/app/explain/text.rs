//! Renders the diagnoses of `kdrill explain` as text for 80 columns.

use super::Explanation;
use crate::app::symptoms::candidate;
use crate::explain::{Basis, Diagnosis, Revealed, Suspect};
use crate::insight::observation::events::message::count;
use crate::text::strings::append;
use crate::text::wrap::{labelled, wrapped_command};

const COLUMNS: usize = 80;
/// The column at which the text after a label starts.
const MARGIN: usize = 10;
/// The further errors that get a line without `--all`.
const OTHERS_MAX: usize = 5;
/// The causes or symptoms that are shown without `--all`.
const DETAILED_MAX: usize = 3;

/// How much is said about a cause.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Depth {
    /// A fix for a wrongly guessed symptom can do harm.
    Check,
    Fix,
    Scenario,
}

pub(super) fn explanation(explanation: &Explanation, is_complete: bool) -> String {
    let errors = &explanation.errors;
    let mut text = String::new();
    let first = &errors[0];
    let is_guess = first.basis == Basis::Symptom && !explanation.is_identifier;
    let mut depth = Depth::Scenario;
    if is_guess {
        text.push_str("The input has no error message that kdrill knows. Closest symptoms:\n");
        let explained = errors
            .iter()
            .map(|it| candidate(it.id, it.title, &it.matched));
        let others = explanation
            .other_symptoms
            .iter()
            .map(|it| candidate(it.id, it.title, &it.matched));
        text.extend(explained.chain(others).take(DETAILED_MAX));
        text.push_str(
            "This is a guess from single words, even negated ones. If you see the first:\n\n",
        );
        if !explanation.other_symptoms.is_empty() {
            depth = Depth::Check;
        }
    }
    for (index, error) in errors
        .iter()
        .enumerate()
        .take(if is_complete { usize::MAX } else { 1 })
    {
        diagnosis(error, is_guess, &mut text);
        if !error.causes.is_empty() {
            text.push('\n');
            labelled(&mut text, "", 0..COLUMNS, heading(error));
        }
        causes(error, (!is_complete).then_some(depth), &mut text);
        if is_complete || !explanation.notes.is_empty() {
            ruled_out(error, &mut text);
        }
        text.push('\n');
        if index == 0 && first.basis != Basis::Symptom {
            others(&errors[1..], &mut text);
        }
    }
    if !explanation.notes.is_empty() {
        text.push_str("About your file\n");
    }
    for note in &explanation.notes {
        labelled(&mut text, "-", 3..COLUMNS, note);
    }
    text.trim_end().to_owned() + "\n"
}

/// One line for each further error of the input.
fn others(errors: &[Diagnosis], text: &mut String) {
    if errors.is_empty() {
        return;
    }
    text.push_str("Also found; --all explains them:\n");
    for error in errors.iter().take(OTHERS_MAX) {
        let stored = error
            .stored
            .map(|it| format!("; stored? {}", it.answer).to_lowercase());
        let item = format!(
            "{} ({}{})",
            error.title,
            count(error.count as u64, "line"),
            stored.unwrap_or_default()
        );
        labelled(text, "-", 3..COLUMNS, &item);
    }
    if errors.len() > OTHERS_MAX {
        append(
            text,
            format_args!("-  and {} more\n", errors.len() - OTHERS_MAX),
        );
    }
    text.push('\n');
}

/// What the list of causes rests on.
const fn heading(error: &Diagnosis) -> &'static str {
    match error.basis {
        Basis::Message => "The message shows the cause.",
        Basis::UsualOrder if error.causes.len() == 1 => {
            "The message does not prove the cause, but this is the usual one."
        }
        Basis::UsualOrder => {
            "The message does not show the cause. Check these in order. It is the usual order for \
             such log lines and your platform; what you say you have ruled out is not used."
        }
        Basis::Symptom => "A symptom does not show its cause. Check these in order.",
    }
}

fn diagnosis(error: &Diagnosis, is_guess: bool, text: &mut String) {
    let rule = "=".repeat(error.title.len());
    append(text, format_args!("{}\n{rule}\n", error.title));

    if error.assumes_kafka {
        let assumed = "Other systems use these words too. kdrill assumes that Kafka is meant.";
        labelled(text, "Assumed", MARGIN..COLUMNS, assumed);
    }
    labelled(text, "Meaning", MARGIN..COLUMNS, error.meaning);
    if let Some(stored) = error.stored.filter(|_| !is_guess) {
        let answer = format!("{}. {}", stored.answer, stored.why);
        labelled(text, "Stored?", MARGIN..COLUMNS, &answer);
    }
    for setting in &error.settings {
        labelled(text, "Setting", MARGIN..COLUMNS, &revealed(setting));
    }
    for conflict in &error.conflicts {
        labelled(text, "Conflict", MARGIN..COLUMNS, conflict);
    }
    let platforms: Vec<_> = error
        .platforms
        .0
        .iter()
        .map(|it| it.name.as_str())
        .collect();
    labelled(text, "Using", MARGIN..COLUMNS, &platforms.join(", "));
    if let Some(client) = error.platforms.unspelled() {
        let names = format!("Client settings with dots are the Java client's, not {client}'s.");
        labelled(text, "Names", MARGIN..COLUMNS, &names);
    }
    let place = match &error.file {
        Some(file) => format!(" at {file}:{}", error.line),
        None if error.line > 1 => format!(" in line {}", error.line),
        None => String::new(),
    };
    let found = format!("\"{}\"{place}", error.matched);
    if error.basis != Basis::Symptom {
        labelled(text, "Found", MARGIN..COLUMNS, &found);
    }
}

/// The causes that are shown without `--all`.
pub(super) fn leading(error: &Diagnosis) -> &[Suspect] {
    let most = if error.basis == Basis::Message {
        1
    } else {
        DETAILED_MAX
    };
    &error.causes[..most.min(error.causes.len())]
}

/// `brief` is the depth of the first cause, and `None` shows all that the message leaves possible.
fn causes(error: &Diagnosis, brief: Option<Depth>, text: &mut String) {
    let is_shown = error.basis == Basis::Message;
    let listed = if brief.is_some() || is_shown {
        leading(error)
    } else {
        &error.causes
    };
    for (number, cause) in (1..).zip(listed) {
        let depth = brief.map_or(Depth::Scenario, |it| {
            if number == 1 { it } else { it.min(Depth::Fix) }
        });
        suspect(number, cause, depth, text);
    }
    if brief == Some(Depth::Check) {
        text.push_str("\n--all explains each of the symptoms, with its fixes.\n");
    } else if !is_shown && listed.len() < error.causes.len() {
        append(
            text,
            format_args!("\n--all shows all {} causes.\n", error.causes.len()),
        );
    }
}

fn ruled_out(error: &Diagnosis, text: &mut String) {
    if !error.ruled_out.is_empty() {
        text.push_str("\nRuled out by the message, or by your file if the client uses it\n");
    }
    for cause in &error.ruled_out {
        let reason = cause.reason.as_deref().unwrap_or_default();
        labelled(text, "-", 3..COLUMNS, &format!("{}. {reason}", cause.title));
    }
}

fn revealed(setting: &Revealed) -> String {
    let about = if setting.approximate { "about " } else { "" };
    let default = if setting.is_default {
        ", the default"
    } else {
        ""
    };
    let number = setting.number;
    let name = setting.name;
    let value = setting.value;
    let mut text = format!("{name} is {about}{value}{default}.");
    if number != value {
        text = format!("{number} means that {text}");
    }
    if let Some(configured) = setting.conflicts_with {
        append(
            &mut text,
            format_args!(" Your file gives {configured}, so the client may not be using it."),
        );
    }
    text.extend(setting.note.map(|it| format!(" {it}")));
    text
}

fn suspect(number: usize, cause: &Suspect, depth: Depth, text: &mut String) {
    text.push('\n');
    let label = format!("{number}. ");
    labelled(text, &label, label.len()..COLUMNS, cause.title);
    match (&cause.shown_by, &cause.reason) {
        (Some(words), _) => labelled(text, "   Shown", MARGIN..COLUMNS, &format!("\"{words}\"")),
        (None, Some(reason)) => labelled(text, "   Hint", MARGIN..COLUMNS, reason),
        (None, None) => {}
    }
    labelled(text, "   Check", MARGIN..COLUMNS, cause.check);
    if let Some(command) = &cause.command {
        let command = wrapped_command(&format!("$ {command}"), MARGIN);
        append(text, format_args!("{command}\n"));
    }
    if depth < Depth::Fix {
        return;
    }
    labelled(text, "   Fix", MARGIN..COLUMNS, cause.fix);
    for setting in &cause.spelled.set {
        append(text, format_args!("{:MARGIN$}  {setting}\n", ""));
    }
    if let Some(note) = &cause.spelled.set_note {
        labelled(text, "", MARGIN..COLUMNS, note);
    }
    let see = match (cause.run, cause.related) {
        _ if depth < Depth::Scenario => return,
        (Some(run), _) => wrapped_command(&format!("$ kdrill {run}"), MARGIN),
        (None, Some(name)) => format!("$ kdrill {name}   # related, not exactly this"),
        (None, None) => return,
    };
    append(
        text,
        format_args!("{:MARGIN$}{}\n", "   See", see.trim_start()),
    );
}
