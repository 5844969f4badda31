//! The thread list of the dashboard's expanded wait pane: whether each application thread of a
//! producer is working or blocked, and on what.

use ratatui::style::Style;
use ratatui::text::{Line, Span};

use crate::command::screen::pane::Pane;
use crate::insight::observation::names;
use crate::sim::fact::BlockedOn;
use crate::sim::ids::ProducerIndex;
use crate::sim::view::{ProducerView, ThreadState, ThreadView};
use crate::text::number;
use crate::tui::scene::Scene;
use crate::tui::style::text;

/// One line for each thread that passes the pane's filter.
pub(super) fn lines(scene: &Scene<'_>, view: &ProducerView) -> Vec<Line<'static>> {
    let threads = view.threads.iter().enumerate();
    threads
        .map(|(number, thread)| line(scene, (view.index, number), thread))
        .filter(|line| scene.shows(Pane::Wait, || line.to_string()))
        .collect()
}

fn line(
    scene: &Scene<'_>,
    (producer, number): (ProducerIndex, usize),
    thread: &ThreadView,
) -> Line<'static> {
    let styles = scene.theme().styles;
    let (text, style) = state(scene, producer, thread.state);
    let mut spans = vec![
        Span::styled(format!("thread {number:<3} "), styles.text.dim),
        Span::styled(text, style),
    ];
    for (count, what) in [
        (thread.outside, "in the application backlog"),
        (thread.spilled, "in its local queue"),
    ] {
        if count > 0 {
            let text = format!(", {} {what}", number::count(count));
            spans.push(scene.theme().plain(text));
        }
    }
    Line::from(spans)
}

fn state(scene: &Scene<'_>, producer: ProducerIndex, state: ThreadState) -> (String, Style) {
    let styles = scene.theme().styles;
    match state {
        ThreadState::Working => ("working between calls".to_owned(), styles.text.plain),
        ThreadState::Done => ("finished".to_owned(), styles.text.dim),
        ThreadState::Pausing { until } => {
            let text = format!(
                "backing off after a refused send, until {}",
                number::moment(until)
            );
            (text, styles.tone.warn)
        }
        ThreadState::Blocked { on, since } => {
            let waited = number::span(scene.now().since(since));
            let what = blocked_on(scene, producer, on);
            (
                format!("waiting for {what}, {waited} so far"),
                styles.tone.warn,
            )
        }
    }
}

fn blocked_on(scene: &Scene<'_>, producer: ProducerIndex, on: BlockedOn) -> String {
    match on {
        BlockedOn::Memory { bytes } => {
            format!("{} B of buffer.memory", number::count(u64::from(bytes)))
        }
        BlockedOn::Metadata { topic } => {
            let topic = text::visible(names::topic(scene.config(), topic));
            format!("metadata of {topic}")
        }
        BlockedOn::Acks => "acknowledgement of its records".to_owned(),
        BlockedOn::Flush => "flush()".to_owned(),
        BlockedOn::Close => "close()".to_owned(),
        BlockedOn::Room => "queue space".to_owned(),
        BlockedOn::Reports => "delivery reports, in poll()".to_owned(),
        BlockedOn::Transaction(operation) => {
            let call = names::transactional_call(scene.config(), producer, operation);
            format!("{call}()")
        }
    }
}
