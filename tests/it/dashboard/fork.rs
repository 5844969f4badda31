//! Tests forking a run on the dashboard: two branches advance in lockstep, and the focused one gets
//! the commands.

use std::sync::Arc;
use std::time::Duration;

use crossterm::event::KeyCode;
use kdrill::command::screen::Branch;
use kdrill::scenario::{Overrides, Scenario, Source, open};
use kdrill::sim::time::SimTime;
use kdrill::tui::run::Loader;
use kdrill::tui::state::footer::Notice;
use kdrill::tui::state::msg::Msg;
use kdrill::tui::state::pace::Speed;

use crate::dashboard::seek::EVENTFUL;
use crate::support::stage::Stage;
use crate::support::{embedded, run_to_end, seconds, written};

const FORK: KeyCode = KeyCode::Char('F');
const FLIP: KeyCode = KeyCode::Char('f');

/// A run forked at 3 s, with a command in B.
fn split() -> Stage {
    Stage::monochrome(written(EVENTFUL))
        .submit("goto 3s")
        .press(&[FORK])
        .submit("rate trips 100")
}

/// The digests of the branch in focus, and of the other.
fn digests(stage: &Stage) -> (u64, u64) {
    let other = stage.run.other.as_ref().expect("two branches");
    (stage.run.session.digest(), other.digest())
}

#[test]
fn a_command_changes_only_the_active_branch() {
    let mut stage = split();
    assert_eq!(stage.run.model.fork, Some(Branch::B));
    stage = stage.submit("goto end");
    let changed = format!("{EVENTFUL}[[timeline]]\nat = \"3s\"\ndo = \"rate trips 100\"\n");
    let (b, a) = digests(&stage);
    assert_eq!(a, run_to_end(written(EVENTFUL)).digest());
    assert_eq!(b, run_to_end(written(&changed)).digest());
}

#[test]
fn both_branches_stay_at_the_same_time_when_seeking_stepping_and_running() {
    let mut stage = split();
    let same = |stage: &Stage| {
        let other = stage.run.other.as_ref().expect("two branches").now();
        assert_eq!(other, stage.now());
    };
    for line in ["goto 8s", "goto 1s", "goto +2.5s"] {
        stage = stage.submit(line);
        same(&stage);
    }
    for key in [',', ',', '.', '.', ']', '['] {
        stage = stage.press(&[KeyCode::Char(key)]);
        same(&stage);
    }
    stage.run.model.playback.pace.speed = Speed::Max;
    stage = stage.press(&[KeyCode::Char(' ')]);
    let load: Box<Loader<'static>> = Box::new(|_| Err(String::new()));
    let frame = Msg::Frame(Duration::from_millis(50));
    let _left = stage.run.handle(frame, &load);
    same(&stage);
}

#[test]
fn stepping_one_event_advances_to_the_next_event_of_either_branch() {
    let mut stage = split();
    for _ in 0..20 {
        let other = stage.run.other.as_ref().expect("two branches");
        let expected = stage.run.session.next_at().min(other.next_at());
        stage = stage.press(&[KeyCode::Char('.')]);
        assert_eq!(stage.now(), expected);
    }
}

#[test]
fn the_flip_key_switches_the_branch_that_receives_commands() {
    let mut stage = split().press(&[FLIP]);
    assert_eq!(stage.run.model.fork, Some(Branch::A));
    assert!(stage.run.session.journal().is_empty());
    stage = stage.submit("rate fares 50");
    assert_eq!(stage.run.session.journal().len(), 1);
    stage = stage.press(&[FLIP]);
    assert_eq!(stage.run.session.journal()[0].line, "rate trips 100");
}

#[test]
fn dropping_either_branch_keeps_the_other_as_the_only_run() {
    for (line, left) in [("drop b", 0), ("drop a", 1)] {
        let stage = split().submit(line);
        assert!(stage.run.other.is_none());
        assert_eq!(stage.run.model.fork, None);
        assert_eq!(stage.run.session.journal().len(), left, "{line}");
    }
}

#[test]
fn forking_twice_or_dropping_a_branch_of_an_unforked_run_is_an_error() {
    let mut stage = split().submit("fork");
    let trouble = stage.run.model.prompt.trouble.clone().expect("trouble");
    assert_eq!(trouble.text, "the run is already forked");
    stage = stage
        .press(&[KeyCode::Esc])
        .submit("drop a")
        .submit("drop b");
    let trouble = stage.run.model.prompt.trouble.clone().expect("trouble");
    assert_eq!(trouble.text, "the run is not forked");
}

#[test]
fn a_saved_branch_replays_to_the_same_digest() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("branch.toml");
    let mut stage = split().submit(&format!("save {}", path.display()));
    let said = stage.run.model.footer.notice.clone();
    assert!(matches!(said, Some(Notice::Done(words)) if words.starts_with("saved")));
    stage = stage.submit("goto end");
    let read = open(Source::Path(path), &Overrides::default()).expect("a scenario");
    assert_eq!(run_to_end(Arc::new(read)).digest(), digests(&stage).0);
}

#[test]
fn restarting_the_run_discards_the_fork() {
    let mut stage = split();
    let load: Box<Loader<'static>> = Box::new(|_| Ok(Scenario::clone(&written(EVENTFUL))));
    let _left = stage.run.handle(Msg::Restart, &load);
    assert!(stage.run.other.is_none() && stage.run.model.fork.is_none());
    assert_eq!(stage.now(), SimTime::ZERO);
}

// === Rendering ===

fn filling(size: (u16, u16)) -> Stage {
    Stage::monochrome(embedded("full-buffer"))
        .resized(size)
        .submit("goto 3s")
        .press(&[FORK])
        .submit("rate trips 4000")
        .submit("goto 9s")
}

#[test]
fn a_forked_dashboard_matches_its_snapshots_at_three_sizes() {
    insta::assert_snapshot!("branches-80x24", filling((80, 24)).text());
    insta::assert_snapshot!("branches-120x36", filling((120, 36)).text());
    insta::assert_snapshot!("branches-200x60", filling((200, 60)).text());
}

#[test]
fn an_expanded_pane_pairs_the_lanes_of_both_branches_on_one_scale() {
    // Only A waits.
    let text = filling((120, 36)).type_in("2e").text();
    let mut lanes = text.lines().filter(|it| it.starts_with("│ blocked"));
    assert!(lanes.next().is_some_and(|it| it.contains("A │")), "{text}");
    assert!(
        lanes.next().is_some_and(|it| it.contains("never")),
        "{text}"
    );
    assert!(text.matches("1.00 │").count() >= 2, "{text}");
}

#[test]
fn a_forked_dashboard_draws_at_any_terminal_size_without_a_panic() {
    let mut stage = filling((200, 60));
    let sizes = [
        (0, 0),
        (1, 1),
        (80, 24),
        (99, 33),
        (100, 24),
        (160, 34),
        (200, 39),
        (201, 41),
        (300, 100),
    ];
    for _ in ["dashboard", "one pane"] {
        for size in sizes {
            stage = stage.resized(size);
            let _text = stage.text();
        }
        stage = stage.press(&[KeyCode::Char('e')]);
    }
    assert_eq!(stage.now(), seconds(9.0));
}

#[test]
fn the_comparison_goes_from_a_to_b_whichever_branch_is_shown() {
    let band = |stage: &Stage| {
        let text = stage.text();
        let (_, band) = text.split_once("\n A → B").expect(&text);
        band.lines().take(4).collect::<Vec<_>>().join("\n")
    };
    let stage = filling((200, 60));
    let of_b = band(&stage);
    assert!(of_b.contains(" → 0"), "{of_b}");
    let stage = stage.type_in("f");
    assert_eq!(band(&stage), of_b);
    stage.type_in("D").shows("All differences");
}

#[test]
fn the_lanes_of_a_pair_are_equally_high() {
    for size in [(80, 24), (120, 36), (120, 37), (200, 60)] {
        let text = filling(size)
            .press(&[crossterm::event::KeyCode::F(1)])
            .text();
        let lines: Vec<_> = text.lines().collect();
        let has_label = |y: &usize| !lines[*y].starts_with("│  ");
        let labelled: Vec<_> = (0..lines.len()).filter(has_label).collect();

        // A text stands in the last row of its lane.
        let pairs = labelled
            .windows(3)
            .filter(|it| lines[it[1]].contains(" A │"));
        let heights: Vec<_> = pairs.map(|it| [it[1] - it[0], it[2] - it[1]]).collect();
        assert!(!heights.is_empty(), "{text}");
        assert!(heights.iter().all(|[a, b]| a == b), "{text}");
    }
}
