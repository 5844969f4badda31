//! Tests the dashboard's expanded panes and transaction timeline through text screenshots.

use std::process::Command;

use crate::support::stage::Stage;

fn shot(arguments: &str) -> String {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kdrill"));
    let output = command
        .arg("shot")
        .args(arguments.split(' '))
        .output()
        .expect("kdrill runs");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).expect("UTF-8")
}

/// The first row of a pane that starts with `name`, without the name.
fn row<'a>(screen: &'a str, name: &str) -> &'a str {
    let mut rows = screen
        .lines()
        .map(|line| line.trim_start_matches(['│', '|', ' ']));
    rows.find_map(|row| row.strip_prefix(name)?.strip_prefix(' '))
        .unwrap_or_else(|| panic!("no row {name} in\n{screen}"))
}

fn assert_in_order(text: &str, parts: &str) {
    parts.split(' ').fold(text, |rest, part| {
        rest.split_once(part)
            .unwrap_or_else(|| panic!("{part} of `{parts}` is missing in\n{text}"))
            .1
    });
}

#[test]
fn the_timeline_shows_a_takeover_in_every_lane() {
    for size in ["80x24", "200x55"] {
        let screen = shot(&format!("zombie --at 42s --pane markers --size {size}"));
        assert_in_order(row(&screen, "a"), "● paused ABORT FENCED error fenced by b");
        assert_in_order(row(&screen, "b"), "init ● COMMIT idle");
        assert_in_order(row(&screen, "txn.id fares"), "open ABORT COMMIT committed");
        assert_in_order(row(&screen, "fares-2"), "● ▒ ABORT ● COMMIT not blocked");
        for key in ["━ open", "╌ paused", "▒ blocked for long", "● write"] {
            assert!(screen.contains(key), "{key}\n{screen}");
        }
    }
}

#[test]
fn an_open_transaction_holds_the_last_stable_offset_in_ascii() {
    let screen = shot("zombie --at 20s --pane markers --ascii --colors none");
    assert_in_order(row(&screen, "fares-2"), "* && readers wait && readers wait");
    // The log starts at 40.
    assert!(screen.contains("is blocked at offset 40"), "{screen}");
    assert!(row(&screen, "b").contains("not started"), "{screen}");
}

#[test]
fn an_expanded_pane_has_the_axis_and_the_colours_of_the_overview() {
    let overview = Stage::new("tour", (120, 36)).at(47.0);
    let axis = |stage: &Stage| stage.text().lines().nth(1).map(str::to_owned);
    // The colour of the last row of a lane, in the column of 40 s.
    let colour = |stage: &Stage, label: &str| {
        let x = axis(stage).and_then(|it| Some(it.split_once("┬40s")?.0.chars().count()));
        let y = stage.text().lines().position(|it| it.contains(label));
        let (x, y) = x.zip(y).expect("a tick and a lane");
        stage.buffer()[(x as u16, y as u16)].fg
    };
    for (keys, label) in [
        ("1e", " of 4 MiB "),
        ("2e", "│ actual "),
        ("2e", "│ reported "),
    ] {
        let expanded = Stage::new("tour", (120, 36)).at(47.0).type_in(keys);
        assert_eq!(axis(&expanded), axis(&overview));
        assert_eq!(
            colour(&expanded, label),
            colour(&overview, label),
            "{label}"
        );
    }
}

#[test]
fn expanded_lanes_have_a_labelled_scale() {
    let screen = shot("full-buffer --at 50s --pane wait");
    assert_in_order(&screen, "1.00 0.50 actual 1.00 0.50 reported thread");
    let screen = shot("full-buffer --at 1s --pane fill");
    assert_in_order(&screen, "100% 50% MiB application");
}

#[test]
fn a_producer_without_a_client_says_so_in_both_panes() {
    for pane in ["fill", "wait"] {
        let screen = shot(&format!(
            "full-buffer --set producer.trips.start=5s --at 1s --pane {pane}"
        ));
        assert!(screen.contains("not started"), "{screen}");
    }
}

#[test]
fn frequent_commits_are_folded_and_counted() {
    // 200 transactions of one record and one marker each.
    let screen = shot("marker-cost --at 10s --pane markers");
    assert_in_order(row(&screen, "each-0"), "200 commits ✓✓✓✓ commits ✓✓✓✓");
}

#[test]
fn the_first_page_has_the_worst_lane_of_each_kind() {
    let screen = shot("shard-ids --at 15s --pane markers --size 80x24");
    assert_in_order(&screen, "15 lanes shard-3 crashed shard-0 fares-3 ABORT");
    assert_in_order(row(&screen, "fares-0"), "1 abort ABORT");
}

#[test]
fn a_wildcard_charts_every_match() {
    let stage = Stage::new("zombie", (120, 36)).at(20.0);
    let stage = stage
        .submit("chart topic.fares.*.LastStableOffsetLag")
        .at(25.0);
    let screen = stage.shows("LastStableOffsetLag   0 to 2").text();
    let value = |name| row(&screen, name).split_whitespace().next();
    assert_eq!([value("fares.0"), value("fares.2")], [Some("0"), Some("1")]);
}

#[test]
fn lingering_batches_of_many_producers_are_not_flagged() {
    let screen = shot("ten-quiet-producers --at 30.1s --pane load --size 120x36");
    assert!(
        screen.contains("KiB") && !screen.contains("▲10."),
        "{screen}"
    );
}

#[test]
fn a_narrow_ledger_pane_names_each_outcome_and_has_no_equation() {
    let screen = shot("stalled-fleet --at 80s --size 200x55");
    let (_, ledger) = screen.split_once("9 Ledger").expect("the ledger");
    assert_in_order(ledger, "unsent acknowledged pending");
    assert!(!ledger.contains(" + "), "{screen}");
}

#[test]
fn timeline_lanes_and_labels_agree_with_the_transaction_state() {
    for (arguments, parts) in [
        ("hanging-lost-state --at 17.5s", "1 hanging payer hanging"),
        (
            "three-blocks --at 13s",
            "lost open txn.id lost partition yet",
        ),
        ("zombie-tv1 --at 2s", "version 1 open"),
        ("shared-id --at 3s", "replica-1 exited on error replica-2"),
    ] {
        assert_in_order(&shot(&format!("{arguments} --pane markers")), parts);
    }
    assert!(!shot("zombie --at 2s --pane markers").contains("version 1"));
    let screen = shot("marker-cost --at key --size 80x24 --pane markers");
    let lane = screen
        .lines()
        .find(|line| line.starts_with("│ fares-each "));
    assert!(lane.is_some_and(|lane| !lane.contains("━··")), "{screen}");
}

#[test]
fn an_error_in_the_view_does_not_suggest_real_clients() {
    let sandbox = crate::support::sandbox::Sandbox::empty();
    let text = "scenario.duration = '9s'
        cluster.brokers = 1
        topic = [{ name = 't' }]
        producer = [{ name = 'p', load = [{ topic = 't', rate = 10 }] }]
        view.panes = ['chart', 'latency']";
    sandbox.write("run.toml", text);
    let error = sandbox.run("shot run.toml", 2).err;
    assert!(
        error.contains("a second time") && !error.contains("serve"),
        "{error}"
    );
}

#[test]
fn expanded_transactions_of_a_load_keep_the_axis_and_show_the_readers_wait() {
    let overview = shot("shard-ids --at 11s");
    // The producer of `fares-3` crashed at 10.1 s, with a transaction open.
    assert_in_order(row(&overview, "txn.id fares-3"), "open");
    assert_in_order(row(&overview, "fares-0"), "readers wait");

    let expanded = shot("marker-cost --at 10s --pane markers");
    let axis = |screen: &str| screen.lines().nth(1).map(str::to_owned);
    assert_eq!(axis(&expanded), axis(&shot("marker-cost --at 10s")));
    assert_eq!(expanded.lines().filter(|it| it.contains('┬')).count(), 1);
    assert_in_order(row(&expanded, "readers"), "no long wait");
}

#[test]
fn the_harm_of_an_example_is_that_of_its_caption() {
    assert_in_order(
        &shot("pipeline-crash"),
        "harmed 399 sent again +1 399 twice",
    );
    // 30 of 59 photos.
    assert!(shot("too-large").contains("50.8% delivered in photos"));
    assert!(shot("resend-after-restart").contains("56 retries deduplicated"));
}

#[test]
fn a_run_of_ten_minutes_has_minutes_in_its_events_too() {
    let screen = shot("idle-drop --set scenario.duration=600s --pane events");
    let seconds = regex::Regex::new(r"│ +\d+\.\d+s ").unwrap();
    assert!(
        screen.contains("10:00.000 ") && !seconds.is_match(&screen),
        "{screen}"
    );
}
