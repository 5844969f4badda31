//! Saves sessions from a pseudo-terminal, and compares their recordings with what it showed.

use std::fs;

use super::*;
use crate::library::demos::{Recording, words};
use crate::support::sandbox::{SECRET, Sandbox};
use crate::support::tier::Tier;

/// Unlike the plain byte, this form cannot merge with the next key.
const ESC: &str = "\x1b[27u";
/// Several frames, so that a screen which has not changed for this long stands still.
const QUIET: Duration = Duration::from_millis(200);

/// A person at a dashboard of 120×36 cells.
struct User {
    pty: Pty,
    terminal: vt100::Parser,
    sandbox: Sandbox,
    /// The screens that stood still.
    stills: Vec<String>,
    /// Whether the comparison at the end of the run was slow enough for Esc to interrupt it. A demo
    /// completes it, so only the digest is compared from then on.
    may_lack_comparison: bool,
    /// Whether the output so far ends with a whole frame. A busy machine can stop kdrill within one.
    is_frame_whole: bool,
}

impl User {
    fn start(arguments: &str, sandbox: Sandbox, home: Arc<TempDir>) -> Self {
        let mut command = CommandBuilder::new(env!("CARGO_BIN_EXE_kdrill"));
        command.args(arguments.split_whitespace());
        command.env("TERM", "xterm-256color");
        command.cwd(sandbox.path(""));
        let mut user = Self {
            pty: Pty::spawn(command, home),
            terminal: vt100::Parser::new(36, 120, 0),
            sandbox,
            stills: Vec::new(),
            may_lack_comparison: false,
            is_frame_whole: false,
        };
        user.wait_for(" quit");
        user
    }

    /// A user who has seen the tour, and has a command in the history.
    fn returning(arguments: &str) -> Self {
        let home = new_home();
        let state = State::open(Some(home.path().join("kdrill")));
        assert!(state.take_tour());
        state.remember("broker pause 2 --for 1s");
        Self::start(arguments, Sandbox::empty(), home)
    }

    fn screen(&self) -> String {
        self.terminal.screen().contents()
    }

    /// A frame ends by hiding the cursor, or by showing it and then moving it.
    fn process(&mut self, bytes: &[u8]) {
        self.terminal.process(bytes);
        let text = String::from_utf8_lossy(bytes);
        let after_show = text.rsplit_once(SHOW_CURSOR).map(|(_, rest)| rest);
        self.is_frame_whole = text.ends_with(HIDE_CURSOR)
            || after_show.is_some_and(|rest| rest.matches('\x1b').count() <= 1);
    }

    fn wait_for(&mut self, text: &str) {
        while !self.screen().contains(text) {
            let bytes = self.pty.output.recv_timeout(PATIENCE);
            let bytes = bytes.unwrap_or_else(|_| panic!("no {text:?} in\n{}", self.screen()));
            self.process(&bytes);
        }
    }

    /// Presses keys, and watches for a moment.
    fn press(&mut self, keys: &str) {
        let before = self.is_frame_whole.then(|| self.screen());
        self.pty.press(keys.as_bytes());
        for _ in 0..12 {
            let Ok(bytes) = self.pty.output.recv_timeout(QUIET) else {
                let screen = self.screen();
                let header = screen.lines().next().unwrap_or_default();
                let is_still = header.contains("  paused")
                    || header.contains(", paused")
                    || header.contains("  ended");
                // On a busy machine, silence can also mean that kdrill has not read the keys yet.
                let is_new_frame = self.is_frame_whole && before.is_some_and(|it| it != screen);

                if is_still
                    && is_new_frame
                    && !screen.contains("Esc stops")
                    && !self.may_lack_comparison
                {
                    self.stills.push(words(&screen));
                }
                return;
            };
            self.may_lack_comparison |=
                String::from_utf8_lossy(&bytes).contains("the unchanged lesson");
            self.process(&bytes);
        }
    }

    fn save(&mut self, file: &str) {
        self.pty
            .press(format!("{ESC}{ESC}:save {file}\r").as_bytes());
        self.wait_for(&format!("saved {file}"));
        assert!(
            !self.screen().contains(", but the record"),
            "{}",
            self.screen()
        );
    }

    /// Saves a key script, renders it as its first line says, and compares the result.
    fn assert_reproduced(&mut self) {
        self.save("talk.keys");
        let script = self.sandbox.read("talk.keys");
        assert!(script.contains("\ndigest "), "{script}");
        let command = script
            .lines()
            .next()
            .and_then(|it| it.strip_prefix("# kdrill "));
        let printed = self.sandbox.run(command.expect("a command"), 0);
        assert_eq!(printed.err, "wrote talk.cast\n", "{script}");
        self.assert_shown_in("talk.cast");
    }

    fn assert_shown_in(&self, file: &str) {
        let frames = Recording::play(&self.sandbox.read(file)).screens;
        let mut rest = &frames[..];
        for still in &self.stills {
            let Some(index) = rest.iter().position(|it| it == still) else {
                let shared = |it: &&String| {
                    it.chars()
                        .zip(still.chars())
                        .take_while(|(a, b)| a == b)
                        .count()
                };
                let nearest = rest.iter().max_by_key(shared).expect("a frame");
                panic!(
                    "shown: {still}\nnearest: {nearest}\n{}",
                    self.sandbox.read("talk.keys")
                );
            };
            rest = &rest[index..];
        }
    }
}

fn assert_sequences_are_reproduced(tier: Tier) {
    const SCENARIOS: [&str; 7] = [
        "retry-storm-no-idempotence",
        "idle-drop",
        "tour --speed 4",
        "acks-1-loss --speed 8 --seed 3",
        "zombie --speed 16 --mouse",
        "hot-key --theme light --until 20s",
        "dead-leader --speed 16 --presenter",
    ];
    const STEPS: [&str; 33] = [
        " ",
        " ",
        " ",
        " ",
        "5j",
        "3v",
        "2w",
        "wa",
        "e",
        "\t",
        "[",
        "]",
        "N",
        "..,",
        ">",
        "<",
        "u",
        "F",
        "f",
        "?",
        "E",
        "s",
        "\x12",
        "5jd\r",
        "t\x1b[C",
        ":goto 6s\r",
        ":what-if linger.ms=30\r",
        ":what-if partitions=13\r",
        ":what-if append-rate=9MB/s\r",
        "D",
        ":\x1b[A\r",
        ":brokr\x7fer ki\t3\r",
        // A click on the timeline.
        "\x1b[<0;30;2M",
    ];
    let mut stills = 0;
    for seed in tier.select(0..50_usize, 17) {
        let mut user = User::returning(SCENARIOS[seed % SCENARIOS.len()]);
        for step in 0..12 {
            let draw = crc32c::crc32c(format!("{seed} {step}").as_bytes()) as usize;
            user.press(&format!("{ESC}{}", STEPS[draw % STEPS.len()]));
        }
        user.assert_reproduced();
        stills += user.stills.len();
    }
    assert!(stills > 0);
}

#[test]
fn a_saved_script_reproduces_the_digest_and_each_paused_screen() {
    assert_sequences_are_reproduced(Tier::Sample);
}

#[test]
fn a_screenshot_is_saved_without_its_prompt_and_replaces_no_file() {
    let mut user = User::returning("hot-key");
    user.press(" ");
    user.save("view.svg");
    let first = user.sandbox.read("view.svg");
    assert!(first.starts_with("<svg") && first.contains("Per-partition"));
    assert!(!first.contains(":save"));

    user.pty.press(b":save view.svg\r");
    user.wait_for("saved view-2.svg");
    assert_eq!(user.sandbox.read("view.svg"), first);
}

#[test]
fn the_result_of_a_save_stays_when_the_end_card_opens() {
    let mut user = User::returning("hot-key --until 3s --speed 1");
    user.save("view.svg");
    user.wait_for(" ended");
    user.press("");
    assert!(
        user.screen().contains("saved view.svg"),
        "{}",
        user.screen()
    );

    user.press("j");
    user.wait_for("look around");
}

#[test]
fn a_pause_is_shown_even_if_a_key_follows_at_once() {
    let sandbox = Sandbox::empty();
    // The presenter's mark is at 10 s, and closing the controls removes its notice.
    let script = "session speed=16\nat 5s press t\nat 10s press Esc\n";
    sandbox.write("talk.keys", script);
    sandbox.run(
        "record dead-leader --presenter --keys talk.keys -o talk.cast",
        0,
    );
    let screens = Recording::play(&sandbox.read("talk.cast")).screens;
    let is_marked =
        |it: &String| it.contains("what if trips") && it.contains("resumes from this mark");
    assert!(screens.iter().any(is_marked));
}

#[test]
fn a_short_name_is_saved_and_an_edit_needs_a_recording() {
    let sandbox = Sandbox::empty();
    sandbox.write("own.toml", "extends = 'hot-key'");
    let mut user = User::start("own.toml", sandbox, new_home());
    user.press(&format!("{ESC} :goto 2s\r:what-if partitions=13\r"));
    user.assert_reproduced();
    assert!(user.sandbox.read("talk.keys").contains("partitions=13"));
    user.sandbox
        .write("own.toml", "extends = 'hot-key'\nset = ['linger.ms=40']");
    user.press("\x12");
    user.pty.press(b":save edit.keys\r");
    user.wait_for("cannot repeat an edit");
    assert!(!user.sandbox.path("edit.keys").exists());
    user.save("edit.cast");
    user.assert_shown_in("edit.cast");
}

#[test]
fn the_first_run_starts_healthy_with_a_hint_and_can_be_saved() {
    let mut user = User::start("", Sandbox::empty(), new_home());
    user.pty.press(b"\r");
    user.wait_for("Hint 1/3");
    user.wait_for("harmed   ✓ none");
    user.press(" ");
    user.press(":goto 46s\r");
    for text in [" of 4 MiB", "hot 2.", "✓ commit"] {
        user.wait_for(text);
    }
    user.assert_reproduced();
}

#[test]
fn a_rehearsal_takes_a_command_at_its_briefing_and_is_saved_after_its_debrief() {
    let mut user = User::returning("rehearse missing-replica --variant 0");
    user.press(":query up\rsave early.cast\r");
    user.wait_for("after the debrief");
    user.press("give-up\r");
    user.wait_for("Debrief");
    user.press("j");
    user.assert_reproduced();
    user.save("direct.cast");
    user.assert_shown_in("direct.cast");
    assert!(!user.sandbox.path("early.cast").exists());
}

#[test]
fn a_demo_has_no_secret_and_repeats_no_write() {
    let mut user = User::returning("zombie");
    // The first command is known to have a secret only after the second. The third is abandoned.
    user.press(&format!(
        " s:P={SECRET}x\x7f\r:echo password=$P\r:token=Other9Secret\x15{ESC}"
    ));
    user.stills.clear();
    user.assert_reproduced();
    user.save("direct.cast");
    let screens = Recording::play(&user.sandbox.read("direct.cast"))
        .screens
        .concat();
    for text in [user.sandbox.read("talk.keys"), screens] {
        assert!(
            text.contains("password=") && !text.contains("S3C") && !text.contains("Other"),
            "{text}"
        );
    }
    // The scenario, the script and the two recordings.
    assert_eq!(
        fs::read_dir(user.sandbox.path(""))
            .expect("a folder")
            .count(),
        4
    );
    user.pty.press(b":save talk.keys\r");
    user.wait_for("saved talk-2.keys");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "47 sessions in real time"]
    fn the_other_key_sequences_are_reproduced() {
        assert_sequences_are_reproduced(Tier::Rest);
    }
}
