//! Renders the diagnoses of `kdrill explain` as text for 80 columns.

use super::Explanation;
use crate::explain::{self, Diagnosis, Revealed, Suspect};
use crate::insight::events::message::count;
use crate::text::strings::append;
use crate::text::wrap::{labelled, wrapped_command};

const COLUMNS: usize = 80;
/// The column at which the text after a label starts.
const MARGIN: usize = 10;
/// The number of errors in a log that are explained without `--all`.
const EXPLAINED_MAX: usize = 3;
/// The number of causes of one error that are shown in full without `--all`.
const DETAILED_MAX: usize = 3;

pub(super) fn explanation(explanation: &Explanation, is_complete: bool) -> String {
    let errors = &explanation.errors;
    let mut text = String::new();
    let shown = if is_complete {
        errors.len()
    } else {
        EXPLAINED_MAX
    };
    if errors.len() > 1 {
        text.push_str("Errors found, the most specific first:\n");
        for error in errors {
            let lines = count(error.count as u64, "line");
            let item = format!("{} ({lines})", error.title);
            labelled(&mut text, "  -", 4..COLUMNS, &item);
        }
        if errors.len() > shown {
            text.push_str("The first three follow; --all explains the others too.\n");
        }
        text.push('\n');
    }
    for error in errors.iter().take(shown) {
        diagnosis(error, is_complete, &mut text);
    }
    if !explanation.notes.is_empty() {
        text.push_str("About your file\n");
    }
    for note in &explanation.notes {
        labelled(&mut text, "-", 3..COLUMNS, note);
    }
    text.trim_end().to_owned() + "\n"
}

fn diagnosis(error: &Diagnosis, is_complete: bool, text: &mut String) {
    let rule = "=".repeat(error.title.len());
    append(text, format_args!("{}\n{rule}\n", error.title));
    if error.by_class {
        let doubt = "Only the words under Found suggest this, and they may miss the point.";
        labelled(text, "Unsure", MARGIN..COLUMNS, doubt);
    }
    if error.assumes_kafka {
        let assumed = "Other systems use these words too. kdrill assumes that Kafka is meant.";
        labelled(text, "Assumed", MARGIN..COLUMNS, assumed);
    }
    labelled(text, "Meaning", MARGIN..COLUMNS, error.meaning);
    if let Some(stored) = error.stored {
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
    labelled(text, "Found", MARGIN..COLUMNS, &found);
    causes(error, is_complete, text);
    text.push('\n');
}

/// The likely causes, the other causes, and those that are ruled out.
fn causes(error: &Diagnosis, is_complete: bool, text: &mut String) {
    if !error.causes.is_empty() {
        text.push_str("\nLikely causes\n");
    }
    let shown = if is_complete {
        usize::MAX
    } else {
        DETAILED_MAX
    };
    let (detailed, others) = error.causes.split_at(shown.min(error.causes.len()));
    for (number, cause) in (1..).zip(detailed) {
        suspect(number, cause, text);
    }
    if !others.is_empty() {
        text.push_str("\nOther causes; --all shows their checks and fixes\n");
    }
    for (number, cause) in (detailed.len() + 1..).zip(others) {
        let label = format!("{number}. ");
        labelled(text, &label, label.len()..COLUMNS, cause.title);
    }
    let mut runs = detailed.iter().filter_map(|it| it.run);
    if runs.any(|run| !explain::overrides_of(run).is_empty()) {
        text.push_str(
            "\nWith --set, a scenario's own expectations may fail; they describe it unchanged.\n",
        );
    }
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

fn suspect(number: usize, cause: &Suspect, text: &mut String) {
    text.push('\n');
    let label = format!("{number}. ");
    labelled(text, &label, label.len()..COLUMNS, cause.title);
    if let Some(reason) = &cause.reason {
        labelled(text, "   Why", MARGIN..COLUMNS, reason);
    }
    labelled(text, "   Check", MARGIN..COLUMNS, cause.check);
    if let Some(command) = &cause.command {
        let command = wrapped_command(&format!("$ {command}"), MARGIN);
        append(text, format_args!("{command}\n"));
    }
    labelled(text, "   Fix", MARGIN..COLUMNS, cause.fix);
    for setting in &cause.spelled.set {
        append(text, format_args!("{:MARGIN$}  {setting}\n", ""));
    }
    if let Some(note) = &cause.spelled.set_note {
        labelled(text, "", MARGIN..COLUMNS, note);
    }
    let see = match (cause.run, cause.related) {
        (Some(run), _) => wrapped_command(&format!("$ kdrill {run}"), MARGIN),
        (None, Some(name)) => format!(
            "$ kdrill {name}\n{:MARGIN$}A related scenario, which may not show exactly this.",
            ""
        ),
        (None, None) => "No scenario shows this.".to_owned(),
    };
    append(
        text,
        format_args!("{:MARGIN$}{}\n", "   See", see.trim_start()),
    );
}
