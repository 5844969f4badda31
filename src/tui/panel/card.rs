//! Fidelity cards: what of a pane is exact, approximated or absent, in a few sentences.

use ratatui::style::Modifier;
use ratatui::text::{Line, Span};

use crate::tui::pane::Pane;
use crate::tui::scene::Content;
use crate::tui::text;
use crate::tui::theme::Theme;

/// What a card says.
struct Card {
    exact: &'static str,
    approximated: &'static str,
    absent: &'static str,
}

const fn card(pane: Pane) -> Card {
    match pane {
        Pane::Fill => FILL,
        Pane::Wait => WAIT,
        Pane::Partitions => Card {
            exact: "Records and bytes appended by the leader, including batch headers; \
             key partitioning; leader and ISR; lag of the slowest consumer group.",
            approximated: "Rates cover the last second. Hottest keys use a bounded counter, \
             exact when few keys are hot. Causes are heuristic. The log cleaner \
             takes no time.",
            absent: "Page cache; tiered storage.",
        },
        Pane::Markers => Card {
            exact: "Coordinator states, producer ids, epochs and recent transaction log \
             records; markers and offsets; the outcome of every record.",
            approximated: "A new coordinator loads its log instantly. Failed markers are \
             retried after 10 ms. Offset carets inside a run of records are not \
             drawn.",
            absent: "librdkafka's dedicated coordinator connection.",
        },
        Pane::Cluster => Card {
            exact: "Brokers process one request at a time per connection, in order; an \
             acks=all wait blocks the connection. Connection states and backoff \
             match the client.",
            approximated: "A disk is one fixed-rate queue. Requests have a fixed and a \
             per-byte cost. Packet loss adds TCP retransmission delay. The \
             controller detects a dead broker by session timeout.",
            absent: "Broker CPU and memory, TLS, clients outside the scenario.",
        },
        Pane::Warnings => Card {
            exact: "Warnings are deterministic and state the values that triggered them.",
            approximated: "Thresholds are heuristic; a warning does not prove a fault.",
            absent: "Advice that depends on hardware.",
        },
        Pane::Events => Card {
            exact: "Exception types and messages match the client. Events are in order, \
             with simulated timestamps.",
            approximated: "Repeated events are merged and counted. The oldest events are \
             dropped when the log is full. The logs view has the wording of Kafka 4.3 \
             and librdkafka 2.16, with placeholder addresses and ids.",
            absent: "Stack traces, DEBUG lines and most start-up lines in logs.",
        },
        Pane::Expectations => Card {
            exact: "Evaluated from metric samples and events, identically in dashboard \
             and headless runs.",
            approximated: "Metrics are evaluated only at sample times.",
            absent: "Nothing.",
        },
        Pane::Ledger => Card {
            exact: "Every record is tracked by (producer, partition, ordinal); sent = \
             acknowledged + pending + failed + abandoned on exit.",
            approximated: "Nothing.",
            absent: "Consumer processing; see the Consumers pane.",
        },
    }
}

const WAIT: Card = Card {
    exact: "bufferpool-wait-ratio is computed as in the client: a wait is \
     recorded when it ends, over metrics.num.samples windows of \
     metrics.sample.window.ms, so the metric lags and can exceed 1.",
    approximated: "Both ratios are sampled every [scenario] sample (100 ms by \
     default); changes between samples are not charted.",
    absent: "Nothing. The true ratio, which no client reports, is the fraction \
     of thread time blocked on memory, including unfinished waits.",
};

const FILL: Card = Card {
    exact: "Memory is allocated in whole batches of batch.size, or the record \
     size if larger, and freed when a batch is acknowledged or expires. \
     Blocked threads are served in order. Batch boundaries and record \
     sizes match the client.",
    approximated: "The four batch states come from the simulator; a real client \
     reports only buffer-available-bytes. 'Full in' extrapolates the \
     last two seconds. Compressed sizes use the codec's average ratio \
     for that batch size over the payload sample.",
    absent: "Heap outside the pool: unbatched records, compression buffers, \
     garbage collection.",
};

/// What holds of consumer groups.
const CONSUMERS: Card = Card {
    exact: "Assignors, generations, heartbeats, session and poll() timeouts, commits, \
        auto.offset.reset; lag is the high watermark minus the committed offset, or minus the \
        position where nothing is committed.",
    approximated: "Members are ordered by index, not by random member id. The coordinator \
     stores offsets without a __consumer_offsets log.",
    absent: "Static members, the new group protocol (KIP-848), fetching from followers.",
};

/// What holds of librdkafka's queue.
const QUEUE: Card = Card {
    exact: "queue.buffering.max.messages counts messages from produce() until poll() \
     serves their delivery reports; queue.buffering.max.kbytes counts their \
     value bytes. Batching, linger.ms, retries and the backpressure threshold \
     match librdkafka 2.x.",
    approximated: "Main and broker threads use no CPU time. In-flight and unpolled counts come \
     from the simulator; librdkafka's statistics show only msg_cnt and msg_size.",
    absent: "Memory outside the queue limits: keys, headers, per-message overhead.",
};

/// What holds of a full queue of librdkafka.
const ROOM: Card = Card {
    exact: "produce() fails immediately with _QUEUE_FULL if a message would exceed \
     either limit. With RD_KAFKA_MSG_F_BLOCK it blocks until there is space, as \
     in the client.",
    approximated: "Before retrying, the application polls for 10 ms, or sleeps for 10 ms if \
     another thread polls. The chart is sampled every [scenario] sample (100 ms \
     by default).",
    absent: "Nothing. librdkafka itself does not report the fraction of thread time \
     blocked on a full queue.",
};

const PLAYBOOK: Card = Card {
    exact: "Alerts are inactive, pending, firing or resolved, as in Prometheus, and use \
     the same metrics as the panes.",
    approximated: "Rules are evaluated at every sample ([scenario] sample, 100 ms by default); \
     real intervals are 15 s or more. Batch latency is measured from the first \
     record.",
    absent: "Scraping, page delivery delay, other responders.",
};

/// The card of what a pane shows as lines of at most `width` cells.
pub fn lines(theme: &Theme, content: &Content, width: u16) -> Vec<Line<'static>> {
    let card = match content {
        Content::Usual(pane) => &card(*pane),
        Content::Queue(_) => &QUEUE,
        Content::Room(_) => &ROOM,
        Content::Playbook => &PLAYBOOK,
        Content::Consumers => &CONSUMERS,
    };
    let styles = theme.styles;
    let mut lines = Vec::new();
    for (heading, style, words) in [
        ("exact", styles.tone.good, card.exact),
        ("approximated", styles.tone.warn, card.approximated),
        ("absent", styles.text.strong, card.absent),
    ] {
        if !lines.is_empty() {
            lines.push(Line::default());
        }
        lines.push(Line::from(Span::styled(
            heading,
            style.add_modifier(Modifier::BOLD),
        )));
        lines.extend(text::styled(text::wrap(words, width), styles.text.plain));
    }
    lines
}
