//! Tests of the rehearsal console (prompt, scrollback, output layout), and of the rule that
//! truncated text never splits a number.

use crossterm::event::{KeyCode, KeyEvent};
use ratatui::buffer::Buffer;
use ratatui::layout::{Rect, Size};

use crate::scenario::{self, Overrides, Source};
use crate::session::{Memory, Session};
use crate::tui::run::{Patience, Run};
use crate::tui::state::console::{Console, Kind};
use crate::tui::state::front_end::Origin;
use crate::tui::state::model::Layer;
use crate::tui::state::pace::Speed;
use crate::tui::state::settings::Settings;
use crate::tui::state::sheet::Sheet;
use crate::tui::{style::output, style::text};

const AREA: Rect = Rect::new(0, 0, 80, 24);

fn on_call() -> Run {
    let file = Source::Path("tests/fixtures/incidents/slow-acks.toml".into());
    on_call_in(file)
}

fn on_call_in(source: Source) -> Run {
    let loaded = scenario::open(source, &Overrides::default()).unwrap();
    let mut session = Session::open(loaded, Memory::Snapshots);
    assert!(session.go_on_call());

    let mut run = Run::new(session, Settings::default(), Speed::REAL, Origin::Picker);
    run.patience = Patience::Whole;
    run
}

/// Types the keys, and returns the screen.
fn press(run: &mut Run, keys: &str) -> String {
    for c in keys.chars() {
        let code = match c {
            '\n' => KeyCode::Enter,
            '\x1b' => KeyCode::Esc,
            c => KeyCode::Char(c),
        };
        if let Some(msg) = run.input_of(&KeyEvent::from(code)) {
            run.handle(msg, &|_| Err(String::new()));
        }
    }
    run.measure(AREA);
    let mut buffer = Buffer::empty(AREA);
    run.draw(&mut buffer);
    text::of_buffer(&buffer)
}

#[test]
fn the_prompt_stays_open_only_in_a_console() {
    let mut run = on_call();
    press(&mut run, ":kafka-topics.sh --describe\n");
    assert!(matches!(run.model.layer, Layer::Sheet(Sheet::Output(_))));

    run.open_console();
    let screen = press(&mut run, "\x1b:echo one\n:echo two\n");
    assert!(
        screen.contains("$ echo one") && screen.contains("$ echo two"),
        "{screen}"
    );
    let screen = press(&mut run, "export PASSWORD=hunter2222\n");
    assert!(
        screen.contains("PASSWORD=") && !screen.contains("hunter2222"),
        "{screen}"
    );
    assert!(!press(&mut run, "clear\n").contains("echo"));
    assert!(run.model.layer == Layer::Prompt && run.is_moving());
    press(&mut run, "\x1b ");
    assert!(!run.is_moving());
}

#[test]
fn the_console_prints_help_inline_and_shows_an_escalation_reply_once() {
    let mut run = on_call();
    run.open_console();
    assert!(press(&mut run, ":help\n").contains("diagnose CAUSE"));
    assert!(press(&mut run, "help linger\n").contains("linger.ms"));
    assert!(run.model.layer == Layer::Prompt && run.model.sheet.search.is_empty());

    press(&mut run, "clear\nescalate security; wait 61s\n");
    let reply = run.session.completions().next().unwrap().1.into_owned();
    let console = run.model.console.as_mut().unwrap();
    console.measure(Size::new(200, 50));
    let rows: Vec<_> = console.visible().map(|it| it.1).collect();
    assert!(rows[0].contains("$ escalate"), "{rows:?}");
    assert_eq!(rows.join(" ").matches(&reply).count(), 1, "{rows:?}");
}

#[test]
fn the_headings_of_a_table_stay_above_its_rows() {
    let shown = |text: &str| {
        let mut console = Console::default();
        console.push(Kind::Output, text.to_owned());
        console.measure(Size::new(40, 3));
        let rows: Vec<_> = console.visible().map(|it| it.1).collect();
        rows.join("|")
    };
    assert_eq!(
        shown("\nA  B  C\n1  1  1\n2  2  2\n3  3  3"),
        "A  B  C|2  2  2|3  3  3"
    );
    assert_eq!(
        shown("A  B  C\n\nD  E  F\n1  1  1\n2  2  2\n3  3  3"),
        "D  E  F|2  2  2|3  3  3"
    );
    assert_eq!(shown("one line\ntwo\nthree\nfour"), "two|three|four");
}

#[test]
fn what_has_paged_has_a_lane_and_partitions_that_refuse_writes_come_first() {
    let text = "
        cluster.brokers = 4
        topic = [
            { name = 'busy', partitions = 8, replication-factor = 3 },
            { name = 'pay', partitions = 1, replicas = [[1, 4]], config.min.insync.replicas = 2 },
        ]
        producer = [{ name = 'shop', load = [{ topic = 'busy', rate = 50 }] }]
        consumer = [{ group = 'mail', topic = 'busy', rate = 10 }]
        timeline = [{ at = '5s', do = 'broker stop 4' }]
        alert = [{ name = 'Lag', expr = 'max by (consumergroup) (kafka_consumergroup_lag > 200)' }]
        victory = [{ healthy = 'mail' }]
        scenario.duration = '5m'";
    let mut run = on_call_in(Source::Text {
        name: "night".to_owned(),
        text: text.to_owned(),
    });
    let screen = press(&mut run, "\x1b");
    let query = run
        .session
        .command("query max(kafka_consumergroup_lag)")
        .unwrap();
    let lag = query
        .split_whitespace()
        .find(|it| it.parse::<u64>().is_ok())
        .unwrap();
    assert!(
        screen.contains(&format!("{lag} for mail")),
        "{query}{screen}"
    );
    let partition = screen
        .lines()
        .find(|it| it.contains("pay-0") || it.contains("busy-"));
    assert!(
        partition.is_some_and(|it| it.contains("pay-0") && it.contains("✗1/2")),
        "{screen}"
    );
}

#[test]
fn a_last_column_of_prose_wraps_beside_or_below_its_row() {
    let table = "AGE   TYPE   MESSAGE\n5s    Info   one two three four five six seven eight";
    // The message starts in column 11, and has 39 cells.
    let beside = [
        "5s   Info  one two three four five six",
        "           seven eight",
    ];
    assert_eq!(output::rows(table, 41)[1..], beside);
    let below = [
        "5s   Info",
        "    one two three four five six seven",
        "    eight",
    ];
    assert_eq!(output::rows(table, 40)[1..], below);
}

#[test]
fn the_scrollback_drops_its_oldest_blocks() {
    let mut console = Console::default();
    // Each block is 2^17 bytes in 2^10 rows, so 1 MiB holds eight.
    for _ in 0..10 {
        console.push(Kind::Output, ("x".repeat(127) + "\n").repeat(1024));
    }
    console.measure(Size::new(200, 0));
    assert_eq!(console.hidden(), (8 * 1024, 0));
}

#[test]
fn a_wide_table_loses_its_padding_and_stays_aligned() {
    let table = "GROUP      PARTITION      LAG\nbilling    0              38663";
    let narrow = ["GROUP   PARTITION LAG", "billing 0         38663"];
    assert_eq!(output::rows(table, 23), narrow);
    assert_eq!(output::rows(table, 31).join("\n"), table);
}

#[test]
fn truncation_and_wrapping_never_split_a_number() {
    for number in ["38663", "-1.5E-3", "1,2,3", "500ms", "1m30s", "12:30:05"] {
        let line = format!("lag {number} now");
        let cells = text::width(number);
        for width in 4..4 + cells {
            assert_eq!(text::fit(&line, width, ""), "lag ");
        }
        let rows = text::wrap(&format!("offsets={number}"), cells.max(8) + 1);
        assert_eq!(rows, ["offsets=", number]);
    }
}

#[test]
fn the_note_on_quiet_alerts_follows_the_alerts_of_a_wait() {
    let text = r#"
        scenario = { title = "t", duration = "200s" }
        cluster = { brokers = 3 }
        topic = [{ name = "t", partitions = 1, replication-factor = 3 }]
        producer = [{ name = "p", load = [{ topic = "t", rate = 1 }] }]
        timeline = [{ at = "5s", do = "broker kill 2 --for 10s" }]
        alert = [{ name = "Down", metric = "broker.2.kdrill-up", equals = 0 }]
        victory = [{ name = "up", metric = "broker.2.kdrill-up", equals = 1, for = "100s" }]
    "#;
    let name = "t".to_owned();
    let text = text.to_owned();
    let mut run = on_call_in(Source::Text { name, text });
    run.open_console();
    press(&mut run, ":wait 40s\n");
    let console = run.model.console.as_mut().unwrap();
    console.measure(Size::new(200, 50));
    let rows: Vec<_> = console.visible().map(|it| it.1).collect();
    let rows = rows.join("\n");
    let (before, after) = rows.split_once("The alerts are quiet").expect(&rows);
    assert!(
        before.contains("Down is resolved") && !after.contains("alert"),
        "{rows}"
    );
}

#[test]
fn a_teams_reply_ends_a_wait_at_the_prompt() {
    let mut run = on_call();
    run.open_console();
    run.session.attach_prompt();
    // The second page ends this wait.
    press(&mut run, ":wait 3m\n");
    let asked = run.session.now();

    let screen = press(&mut run, "escalate network\nwait 3m\n");
    assert!(screen.contains("when a team replied"), "{screen}");
    // A team replies after a minute.
    assert_eq!(run.session.now().since(asked).as_millis(), 60_000);
}
