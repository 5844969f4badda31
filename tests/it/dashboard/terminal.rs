//! Tests kdrill in a pseudo-terminal. However the program ends, the terminal must be back in its
//! original mode, on its main screen, with a visible cursor.

mod last_run;
mod saved_sessions;

use std::env;
use std::io::{Read, Write};
use std::process::Command;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::Duration;

use kdrill::os::home::State;
use kdrill::scenario::{Overrides, Source, open};
use kdrill::session::{Memory, Session};
use kdrill::tui::frontend::launch::Launch;
use kdrill::tui::state::settings::Settings;
use kdrill::tui::style::theme::{Charset, Colors};
use kdrill::tui::{self, Start};
use portable_pty::{Child, CommandBuilder, MasterPty, PtySize, native_pty_system};
use serde_json::json;
use tempfile::TempDir;

/// The timeout of every wait; reached only when a test fails.
const PATIENCE: Duration = Duration::from_secs(120);

/// Set for a test that is run as the program in the pseudo-terminal.
const HOLDS_TERMINAL: &str = "KDRILL_TEST_HOLDS_TERMINAL";
/// The exit code of a Rust program that panicked.
const PANICKED: u32 = 101;

const ENTER_SCREEN: &str = "\x1b[?1049h";
const LEAVE_SCREEN: &str = "\x1b[?1049l";
const SHOW_CURSOR: &str = "\x1b[?25h";
const HIDE_CURSOR: &str = "\x1b[?25l";

/// kdrill in a pseudo-terminal.
struct Pty {
    master: Box<dyn MasterPty + Send>,
    child: Box<dyn Child + Send + Sync>,
    keyboard: Box<dyn Write + Send>,
    output: Receiver<Vec<u8>>,
    seen: String,
    /// The terminal's mode before anything ran in it.
    mode: String,
    /// A temporary home directory, in place of the user's.
    _home: Arc<TempDir>,
}

impl Pty {
    /// kdrill with these arguments.
    fn run(arguments: &[&str]) -> Self {
        let home = new_home();
        assert!(State::open(Some(home.path().join("kdrill"))).take_tour());
        Self::run_at(&home, "xterm-256color", arguments)
    }

    /// Runs kdrill with this home directory and `TERM`.
    fn run_at(home: &Arc<TempDir>, term: &str, arguments: &[&str]) -> Self {
        let mut command = CommandBuilder::new(env!("CARGO_BIN_EXE_kdrill"));
        command.args(arguments);
        command.env("TERM", term);
        Self::spawn(command, Arc::clone(home))
    }

    /// Runs the named test again as the program in the pseudo-terminal.
    fn run_test(name: &str) -> Self {
        let itself = env::current_exe().expect("a test has a file");
        let mut command = CommandBuilder::new(itself);
        command.args(["--exact", name, "--nocapture"]);
        command.env(HOLDS_TERMINAL, "1");
        Self::spawn(command, new_home())
    }

    fn spawn(mut command: CommandBuilder, home: Arc<TempDir>) -> Self {
        let size = PtySize {
            rows: 36,
            cols: 120,
            pixel_width: 0,
            pixel_height: 0,
        };
        let pair = native_pty_system()
            .openpty(size)
            .expect("a pseudo-terminal");
        let mode = mode_of(pair.master.as_ref());
        command.env("XDG_CONFIG_HOME", home.path());
        command.env("XDG_STATE_HOME", home.path());
        command.env("LC_ALL", "C.UTF-8");
        let child = pair.slave.spawn_command(command).expect("it starts");
        let mut reader = pair.master.try_clone_reader().expect("its output");
        let keyboard = pair.master.take_writer().expect("its keyboard");
        let (sender, output) = channel();
        thread::spawn(move || {
            let mut chunk = [0; 4_096];
            while let Ok(count @ 1..) = reader.read(&mut chunk) {
                if sender.send(chunk[..count].to_vec()).is_err() {
                    break;
                }
            }
        });
        Self {
            master: pair.master,
            child,
            keyboard,
            output,
            seen: String::new(),
            mode,
            _home: home,
        }
    }

    /// Waits for `text` in the output since the last wait, and returns the output up to it.
    fn wait_for(&mut self, text: &str) -> String {
        while !self.seen.contains(text) {
            match self.output.recv_timeout(PATIENCE) {
                Ok(bytes) => self.seen.push_str(&String::from_utf8_lossy(&bytes)),
                Err(RecvTimeoutError::Timeout) => panic!("no {text:?} in {:?}", self.seen),
                Err(RecvTimeoutError::Disconnected) => {
                    panic!("kdrill ended before {text:?}: {:?}", self.seen)
                }
            }
        }
        let end = self.seen.find(text).expect("found above") + text.len();
        self.seen.drain(..end).collect()
    }

    fn wait_for_dashboard(&mut self) {
        self.wait_for(ENTER_SCREEN);
        self.wait_for("Ledger");
        assert_ne!(
            mode_of(self.master.as_ref()),
            self.mode,
            "raw mode while it runs"
        );
    }

    fn press(&mut self, keys: &[u8]) {
        self.keyboard.write_all(keys).expect("it reads");
        self.keyboard.flush().expect("it reads");
    }

    fn signal(&self, name: &str) {
        let id = self.child.process_id().expect("it runs").to_string();
        let status = Command::new("kill")
            .args([name, &id])
            .status()
            .expect("kill");
        assert!(status.success());
    }

    /// Waits until the process has stopped, since an earlier `SIGCONT` would be lost.
    fn wait_until_stopped(&mut self) {
        const LOOKS: u32 = 1_000;
        let id = self.child.process_id().expect("it runs").to_string();
        for _ in 0..LOOKS {
            let ps = Command::new("ps").args(["-o", "stat=", "-p", &id]).output();
            let state = String::from_utf8(ps.expect("ps").stdout).expect("letters");
            if state.starts_with('T') {
                return;
            }
            if let Ok(bytes) = self.output.recv_timeout(PATIENCE / LOOKS) {
                self.seen.push_str(&String::from_utf8_lossy(&bytes));
            }
        }
        panic!("it goes on");
    }

    /// Reads the rest of the output, after the process has exited.
    fn read_to_end(&mut self) {
        while let Ok(bytes) = self.output.recv_timeout(PATIENCE) {
            self.seen.push_str(&String::from_utf8_lossy(&bytes));
        }
    }

    /// Waits for the exit with `code`, and asserts that the terminal was restored.
    fn assert_given_back(mut self, code: u32) {
        self.wait_for(LEAVE_SCREEN);
        self.wait_for(SHOW_CURSOR);
        let status = self.child.wait().expect("it ends");
        self.read_to_end();
        assert_eq!(status.exit_code(), code, "after it left: {:?}", self.seen);
        for again in [ENTER_SCREEN, HIDE_CURSOR] {
            assert!(!self.seen.contains(again), "{:?}", self.seen);
        }
        assert_eq!(mode_of(self.master.as_ref()), self.mode);
    }
}

fn new_home() -> Arc<TempDir> {
    Arc::new(TempDir::new().expect("a folder"))
}

/// The terminal's full termios settings.
fn mode_of(master: &dyn MasterPty) -> String {
    format!("{:?}", master.get_termios().expect("a terminal has a mode"))
}

/// `program` with `arguments` on a terminal, outside CI.
fn attended(program: &str, arguments: &[&str]) -> Pty {
    let mut command = CommandBuilder::new(program);
    command.args(arguments);
    command.env("TERM", "xterm-256color");
    command.env_remove("CI");
    Pty::spawn(command, new_home())
}

#[test]
fn a_paused_dashboard_notices_an_edited_file() {
    let sandbox = crate::support::sandbox::Sandbox::of("changes");
    let mut pty = Pty::run(&[sandbox.path("shop.toml").to_str().expect("UTF-8")]);
    pty.wait_for_dashboard();
    sandbox.write(
        "shop.toml",
        sandbox.read("shop.toml").replace("rate = 20", "rate = 30"),
    );
    pty.wait_for("reloads");
    pty.signal("-TERM");
}

#[test]
fn an_attempt_is_stored_before_its_debrief_is_shown() {
    let home = Arc::new(TempDir::new().expect("a folder"));
    let arguments = ["rehearse", "slow-acks", "--variant", "0", "--plain"];
    let mut pty = Pty::run_at(&home, "xterm-256color", &arguments);
    pty.press(b"give-up\n");
    pty.wait_for("Score");
    pty.signal("-KILL");
    for (file, text) in [
        ("rehearsals.json", "slow-acks"),
        ("last-attempt.txt", "give-up"),
    ] {
        let stored = std::fs::read_to_string(home.path().join("kdrill").join(file));
        assert!(stored.expect("a stored attempt").contains(text), "{file}");
    }
}

#[test]
fn each_decided_attempt_is_stored_once_across_restarts() {
    let home = new_home();
    let arguments = ["rehearse", "slow-acks", "--variant", "0", "--mode=practice"];
    let mut pty = Pty::run_at(&home, "xterm-256color", &arguments);
    pty.wait_for(ENTER_SCREEN);
    pty.press(b"\r");
    for _ in 0..2 {
        pty.press(b":give-up\r");
        pty.wait_for("Score");
        // Enter closes the debrief, and Ctrl+R restarts.
        pty.press(b"\r\x12");
        pty.wait_for("restarted");
    }
    pty.signal("-KILL");
    let stored = std::fs::read_to_string(home.path().join("kdrill/rehearsals.json"));
    let stored = stored.expect("a history");
    assert_eq!(stored.matches("slow-acks").count(), 2, "{stored}");
}

#[test]
fn a_digit_in_explain_opens_the_causes_scenario_and_lists_the_applied_settings() {
    let folder = new_home();
    let file = folder.path().join("producer.properties");
    // The scenario sets linger.ms itself, and with acks=0 no record would time out and be resent.
    std::fs::write(&file, "batch.size=32768\nlinger.ms=7\nacks=0").expect("it is written");
    let file = file.to_str().expect("text");
    let arguments = ["explain", "duplicates", "--properties", file];
    let mut pty = attended(env!("CARGO_BIN_EXE_kdrill"), &arguments);
    pty.wait_for("3  The application sends a record again");
    pty.press(b"3");
    for (heading, setting) in [
        ("Applied from your file", "batch.size=32768"),
        ("sets them itself", "linger.ms=7"),
        ("lose a problem", "acks=0"),
    ] {
        pty.wait_for(heading);
        assert!(!pty.wait_for(setting).contains("Not applied"), "{setting}");
    }
    pty.wait_for(ENTER_SCREEN);
    pty.wait_for("moment");
    pty.press(b"q");
    pty.assert_given_back(0);
}

#[test]
fn explain_exits_on_any_other_key_and_does_not_wait_in_a_script() {
    let kdrill = env!("CARGO_BIN_EXE_kdrill");
    let mut pty = attended(kdrill, &["explain", "duplicates"]);
    pty.wait_for("Any other key exits");
    pty.press(b"x");
    assert_eq!(pty.child.wait().expect("it ends").exit_code(), 0);
    assert_eq!(mode_of(pty.master.as_ref()), pty.mode);

    let script = r#""$0" explain duplicates; echo "ended with $?""#;
    let output = attended("sh", &["-c", script, kdrill]).wait_for("ended with 0");
    assert!(!output.contains("Any other key"), "{output}");
}

#[test]
fn a_report_on_a_terminal_is_brief_unless_it_is_verbose() {
    for (flags, has_details) in [("", false), ("--verbose", true)] {
        let script = format!(r#""$0" acks-1-loss --headless {flags}; echo "ended with $?""#);
        let mut pty = attended("sh", &["-c", &script, env!("CARGO_BIN_EXE_kdrill")]);
        let output = pty.wait_for("ended with 0");

        for row in [" Replicas ", "  Result ", "  Try it "] {
            assert_eq!(output.matches(row).count(), 1, "{output}");
        }
        assert_eq!(output.contains("Diagnosis"), has_details, "{output}");
    }
}

#[test]
fn q_quits_and_restores_the_terminal() {
    let mut pty = Pty::run(&["full-buffer"]);
    pty.wait_for_dashboard();
    pty.press(b"q");
    pty.assert_given_back(0);
}

#[test]
fn a_challenge_is_solved_by_keys_alone_and_leads_to_the_next() {
    let home = new_home();
    let mut pty = Pty::run_at(&home, "xterm-256color", &["learn", "hot-key"]);
    // Each key, and a word of the screen that it leads to.
    for (keys, word) in [
        ("", "tenants"),
        ("3", "predicted:"),
        ("\r", "right."),
        ("t", "Tab"),
        ("\x1b[C\x1b[C\r", "Solved."),
        ("\r", "Tempting,"),
        ("\r", "number"),
    ] {
        pty.press(keys.as_bytes());
        pty.wait_for(word);
    }
    pty.press(b"q");
    pty.assert_given_back(0);
    let progress = std::fs::read_to_string(home.path().join("kdrill/learn.json"));
    assert!(progress.expect("it is saved").contains("\"hot-key\""));
}

#[test]
fn ctrl_c_discards_a_half_typed_line_and_quits_outside_the_prompt() {
    let mut pty = Pty::run(&["full-buffer"]);
    pty.wait_for_dashboard();
    pty.press(b":broker kill");
    pty.wait_for("kill");
    pty.press(b"\x03echo $((6 * 7))X\r");
    pty.wait_for("42X");
    pty.press(b"\x03");
    pty.assert_given_back(0);
}

#[test]
fn signals_restore_the_terminal_and_exit_with_128_plus_the_signal_number() {
    for (name, code) in [("-TERM", 143), ("-INT", 130), ("-HUP", 129)] {
        let mut pty = Pty::run(&["full-buffer", "--speed", "max"]);
        pty.wait_for_dashboard();
        pty.signal(name);
        pty.assert_given_back(code);
    }
}

#[test]
fn a_panic_restores_the_terminal_before_printing_its_message() {
    if env::var_os(HOLDS_TERMINAL).is_some() {
        return start_over_with_a_panic();
    }
    let mut pty = Pty::run_test(
        "dashboard::terminal::a_panic_restores_the_terminal_before_printing_its_message",
    );
    pty.wait_for_dashboard();
    pty.press(b"\x12");
    pty.wait_for(LEAVE_SCREEN);
    pty.wait_for(SHOW_CURSOR);
    // The carriage return shows that the terminal has left raw mode.
    pty.wait_for("nobody reads this scenario twice\r\n");
    pty.assert_given_back(PANICKED);
}

/// Runs the dashboard with a loader that panics on restart. kdrill itself has no way to panic on
/// demand, and should have none.
fn start_over_with_a_panic() {
    let scenario = open(
        Source::Embedded("full-buffer".to_owned()),
        &Overrides::default(),
    );
    let session = Session::open(scenario.expect("the library loads"), Memory::Snapshots);
    let settings = Settings::new(Colors::Sixteen, Charset::Unicode);
    let state = State::default();
    let options = Launch::new(
        settings,
        &|_| panic!("nobody reads this scenario twice"),
        &state,
    );
    let _exit = tui::frontend::event_loop::dashboard(Start::Run(Box::new(session)), options)
        .expect("there is a terminal");
}

#[test]
fn a_key_that_comes_with_a_resize_is_not_lost() {
    let mut pty = Pty::run(&["full-buffer"]);
    pty.wait_for_dashboard();
    for (rows, cols) in [(0, 0), (24, 80), (1, 1), (60, 200), (36, 120)] {
        let size = PtySize {
            rows,
            cols,
            pixel_width: 0,
            pixel_height: 0,
        };
        pty.master.resize(size).expect("a terminal can be resized");
    }
    pty.press(b"q");
    pty.assert_given_back(0);
}

#[test]
fn ctrl_z_restores_the_terminal_and_sigcont_resumes_the_dashboard() {
    let mut pty = Pty::run(&["full-buffer"]);
    pty.wait_for_dashboard();
    pty.press(b"\x1a");
    pty.wait_for(LEAVE_SCREEN);
    pty.wait_for(SHOW_CURSOR);
    pty.wait_until_stopped();
    pty.signal("-CONT");
    pty.wait_for_dashboard();
    pty.press(b"q");
    pty.assert_given_back(0);
}

#[test]
fn the_list_of_scenarios_is_left_by_escape() {
    let mut pty = Pty::run(&[]);
    pty.wait_for(ENTER_SCREEN);
    pty.wait_for("full-buffer");
    pty.press(b"\x1b");
    pty.assert_given_back(0);
}

#[test]
fn the_tour_holds_time_until_it_ends() {
    let mut pty = Pty::run_at(&new_home(), "xterm", &["zombie"]);
    assert!(pty.wait_for("Hint 1/3").contains("running"));
    pty.press(b"T");
    assert!(pty.wait_for("Tour").contains("paused"));
    pty.press(b"\r\r\r\r");
    assert!(!pty.wait_for("fixes,").contains("running"));
    pty.press(b"\r");
    pty.wait_for("running");
    pty.signal("-TERM");
    pty.assert_given_back(143);
}

#[test]
fn a_finished_lesson_is_kept_in_the_released_format_and_the_picker_moves_on() {
    let home = new_home();
    assert!(State::open(Some(home.path().join("kdrill"))).take_tour());
    let file = home.path().join("kdrill/learn.json");
    let entry = |course: Option<&str>, name| json!({ "course": course, "challenge": name });
    let mut solved = vec![entry(None, "time-to-fill"), entry(Some("library"), "tour")];
    std::fs::write(&file, json!({ "format": 1, "solved": solved }).to_string()).expect("written");

    let mut pty = Pty::run_at(&home, "xterm", &["--speed", "max"]);
    pty.wait_for("1/24");
    pty.press(b"\r");
    // A key of the end card. A fault's lane says "ended" before the lesson does.
    pty.wait_for("replay");
    pty.signal("-TERM");
    pty.assert_given_back(143);
    // The second starting lesson.
    solved.push(entry(Some("library"), "full-buffer"));
    let stored = std::fs::read_to_string(&file).expect("it is saved");
    let stored: serde_json::Value = serde_json::from_str(&stored).expect("JSON");
    assert_eq!(stored, json!({ "format": 1, "solved": solved }));
}

#[test]
fn the_end_card_of_a_named_scenario_leads_to_the_next_lesson_and_the_picker() {
    let mut pty = Pty::run(&["zombie", "--speed", "max"]);
    pty.wait_for("replay");
    // The last choice is the next lesson.
    pty.press(format!("{}\r", "\x1b[B".repeat(9)).as_bytes());
    pty.wait_for("events-");
    pty.press(b"B");
    pty.wait_for("Scenarios");
    pty.press(b"\x03");
    pty.assert_given_back(0);
}

#[test]
fn the_picker_starts_the_course_and_returns_after_it() {
    let mut pty = Pty::run(&[]);
    pty.wait_for("Scenarios");
    pty.press(b"learn\r");
    pty.wait_for("Exercise");
    pty.press(b"q");
    pty.wait_for("Scenarios");
    pty.press(b"\r");
    pty.wait_for("Exercise");
    pty.signal("-TERM");
    pty.assert_given_back(143);
}

#[test]
fn the_prompt_opens_another_lesson_and_quits() {
    let mut pty = Pty::run(&["full-buffer"]);
    pty.wait_for_dashboard();
    pty.press(b":kdrill zombie\r");
    pty.wait_for("epoch");
    pty.press(b":q\r");
    pty.assert_given_back(0);
}

#[test]
fn escape_returns_to_the_picker_from_a_run_that_it_started() {
    let mut pty = Pty::run(&[]);
    pty.wait_for("Scenarios");
    pty.press(b"dead-leader\r");
    pty.wait_for("Accumulator");
    pty.press(b"\x1b");
    pty.wait_for("return to the scenario picker?");
    pty.press(b"\r");
    pty.wait_for("Scenarios");
    pty.press(b"\x03");
    pty.assert_given_back(0);
}

#[test]
fn a_run_from_the_list_is_served_with_the_given_naming_and_labels() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = listener.local_addr().expect("its address");
    drop(listener);
    let line = format!("--serve-metrics {address} --naming strimzi --label env=ours");
    let mut pty = Pty::run(&line.split(' ').collect::<Vec<_>>());
    pty.wait_for("Scenarios");
    pty.press(b"dead-leader\r");
    pty.wait_for("Accumulator");
    let series = crate::monitoring::metrics_endpoint::eventually(|| {
        let page = crate::monitoring::metrics_endpoint::get(address, "/metrics");
        let strimzi = "kafka_server_replicamanager_leadercount{";
        page.lines()
            .find(|it| it.starts_with(strimzi))
            .map(str::to_owned)
    });
    assert!(series.contains("env=\"ours\""), "{series}");
    pty.press(b"\x03");
    pty.assert_given_back(0);
}

#[test]
fn a_scenario_that_cannot_run_never_takes_the_terminal() {
    let mut pty = Pty::run(&["no-such-scenario"]);
    let status = pty.child.wait().expect("it ends");
    pty.read_to_end();
    assert_eq!(status.exit_code(), 2);
    assert!(!pty.seen.contains(ENTER_SCREEN), "{:?}", pty.seen);
    assert_eq!(mode_of(pty.master.as_ref()), pty.mode);
}

#[test]
fn a_second_start_skips_the_hints_and_restores_history_and_saved_settings() {
    let home = new_home();
    let mut first = Pty::run_at(&home, "xterm", &["full-buffer"]);
    first.wait_for("Hint 1/3");
    first
        .press(b":rate trips 4321\r:set producer trips ssl.key.password=hunter2 x\r\x15\rSjjjl\rq");
    first.assert_given_back(0);
    let read = |name| std::fs::read_to_string(home.path().join("kdrill").join(name)).expect(name);
    assert!(read("config.toml").contains("\npreset = \"producer\""));
    assert!(
        read("kdrill.log").contains("typed: rate trips 4321")
            && !read("kdrill.log").contains("hunter2")
    );

    let mut second = Pty::run_at(&home, "xterm", &["full-buffer"]);
    let frame = second.wait_for("quit");
    assert!(
        !frame.contains("Hint") && !frame.contains("Cluster"),
        "{frame}"
    );
    second.press(b":\x1b[A");
    second.wait_for("4321");
    second.press(b"\x03\x03\x03");
    second.assert_given_back(0);
}

#[test]
fn mouse_capture_is_off_until_m_is_pressed_and_is_released_on_exit() {
    let mut pty = Pty::run(&["full-buffer"]);
    assert!(!pty.wait_for("Ledger").contains("\x1b[?1000h"));
    pty.press(b"m");
    pty.wait_for("\x1b[?1000h");
    pty.signal("-TERM");
    pty.wait_for("\x1b[?1000l");
    pty.assert_given_back(143);
}

#[test]
fn y_copies_a_pane_to_the_clipboard_and_leave_last_frame_prints_on_exit() {
    let mut pty = Pty::run(&["full-buffer", "--leave-last-frame"]);
    pty.wait_for_dashboard();
    pty.press(b"yq");
    for text in ["\x1b]52;c;", LEAVE_SCREEN, "Accumulator fill", "Ledger"] {
        pty.wait_for(text);
    }
}

#[test]
fn a_dumb_terminal_gets_plain_output_and_accepts_commands() {
    let mut pty = Pty::run_at(&new_home(), "dumb", &["full-buffer"]);
    pty.press(b"brokr kill 2\nbroker kill 2\ngoto +1s\nshow cluster\nquit\n");
    let said = pty.wait_for("2 dead");
    pty.wait_for("\nall records");
    assert!(
        said.contains("did you mean `broker`?") && !said.contains('\x1b'),
        "{said}"
    );
    assert!(pty.child.wait().expect("it ends").success());
}

#[test]
fn a_quit_signal_restores_the_terminal() {
    let mut pty = Pty::run(&["full-buffer"]);
    pty.wait_for_dashboard();
    pty.signal("-QUIT");
    pty.assert_given_back(128 + 3);
}

#[test]
fn raw_mode_returns_after_a_shell_reset_the_stopped_terminal() {
    let mut pty = Pty::run(&["full-buffer"]);
    pty.wait_for_dashboard();
    let raw = mode_of(pty.master.as_ref());
    pty.signal("-STOP");
    pty.wait_until_stopped();
    let terminal = std::fs::File::open(pty.master.tty_name().unwrap()).unwrap();
    assert!(
        Command::new("stty")
            .arg("sane")
            .stdin(terminal)
            .status()
            .unwrap()
            .success()
    );
    pty.signal("-CONT");
    pty.wait_for_dashboard();
    assert_eq!(mode_of(pty.master.as_ref()), raw);
    pty.signal("-TERM");
    pty.assert_given_back(128 + 15);
}

#[test]
fn the_colors_flag_wins_over_no_color() {
    let mut command = CommandBuilder::new(env!("CARGO_BIN_EXE_kdrill"));
    command.args(["full-buffer", "--colors", "256"]);
    command.env("TERM", "xterm-256color");
    command.env("NO_COLOR", "1");
    let mut pty = Pty::spawn(command, new_home());
    pty.wait_for("38;5;");
    pty.signal("-TERM");
    pty.assert_given_back(128 + 15);
}

#[test]
fn a_cell_of_the_heat_map_opens_on_the_dashboard_which_returns_to_the_map() {
    let scenario = crate::support::sandbox::fixtures("sweep").join("outage.toml");
    let vary = "producer.app.config.buffer.memory=32KiB,1MiB";
    let mut pty = Pty::run(&["sweep", scenario.to_str().unwrap(), "--vary", vary]);
    pty.wait_for("100%");
    pty.press(b"j\r");
    pty.wait_for_dashboard();
    // The selected cell's buffer, not the scenario's 32 MiB.
    pty.press(b":query kafka_producer_producer_metrics_buffer_total_bytes\r");
    pty.wait_for("1048576");
    pty.press(b"\x03");
    pty.wait_for("buffer.memory=1MiB");
    pty.press(b"q");
    pty.assert_given_back(0);
}

/// Overrides that make `full-buffer` take many minutes of real time.
const ENDLESS: [&str; 2] = ["--set", "scenario.duration=720h"];

/// The dashboard, while it shows the progress of a command.
fn busy_with(command: &str) -> Pty {
    let mut pty = Pty::run(&[&["full-buffer"], &ENDLESS[..]].concat());
    pty.wait_for_dashboard();
    pty.press(format!(":{command}\r").as_bytes());
    pty.wait_for("Esc stops");
    pty
}

#[test]
fn a_long_command_stops_at_a_key_and_its_rest_is_not_run() {
    for (command, key) in [
        ("sleep 2500000", b"\x1b"),
        ("for i in {1..400}; do sleep 6000 || true; done", b"\x03"),
    ] {
        let mut pty = busy_with(&format!("{command}; broker kill 1"));
        pty.press(key);
        pty.wait_for("interrupted;");
        pty.signal("-TERM");
        pty.assert_given_back(143);
    }
}

#[test]
fn a_signal_ends_a_long_command_and_restores_the_terminal() {
    let pty = busy_with("sleep 2500000");
    pty.signal("-TERM");
    pty.assert_given_back(143);
}

#[test]
fn a_sleeping_runbook_shows_progress_and_stops_without_replacing_its_report() {
    let folder = new_home();
    let [runbook, report] = ["r.md", "report"].map(|it| folder.path().join(it));
    std::fs::write(&runbook, "```sh\nsleep 2500000\n```").unwrap();
    std::fs::write(&report, "earlier").unwrap();
    let [runbook, output] = [&runbook, &report].map(|it| it.to_str().unwrap());
    for signal in ["-INT", "-TERM"] {
        let arguments = [
            "runbook",
            runbook,
            "full-buffer",
            "--at",
            "0s",
            "-o",
            output,
        ];
        let mut pty = Pty::run(&[&arguments, &ENDLESS[..]].concat());
        pty.wait_for("waiting, at");
        pty.signal(signal);
        assert_eq!(pty.child.wait().unwrap().exit_code(), 130);
        assert_eq!(std::fs::read_to_string(&report).unwrap(), "earlier");
    }
}

#[test]
fn an_interrupted_run_leaves_the_earlier_logs() {
    let folder = new_home();
    let log = folder.path().join("controller.log");
    std::fs::write(&log, "earlier").unwrap();
    for signal in ["-INT", "-TERM"] {
        let arguments = [
            "run",
            "full-buffer",
            "--logs",
            folder.path().to_str().unwrap(),
        ];
        let mut pty = Pty::run(&[&arguments, &ENDLESS[..]].concat());
        pty.wait_for("left");
        pty.signal(signal);
        assert_eq!(pty.child.wait().unwrap().exit_code(), 130);
        assert_eq!(std::fs::read_to_string(&log).unwrap(), "earlier");
        assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 1);
    }
}

#[test]
fn a_blind_rehearsal_shows_its_briefing_during_the_trials_and_can_be_interrupted() {
    let mut pty = Pty::run(&["rehearse", "--variant", "7"]);
    let before = pty.wait_for("You are on call");
    assert!(!before.contains(ENTER_SCREEN), "{before:?}");
    pty.press(b"\x03");
    assert!(!pty.child.wait().expect("it ends").success());
    assert_eq!(mode_of(pty.master.as_ref()), pty.mode);
}

#[test]
fn maintenance_is_stepped_through_past_a_failing_line_and_ends_with_its_verdict() {
    let folder = tempfile::tempdir().unwrap();
    let runbook = folder.path().join("r.md");
    let commands = "kubectl get hpa\nssh kafka-1 pkill -9 java; broker start 1\nbroker stop 9";
    std::fs::write(&runbook, format!("```sh\n{commands}\n```")).unwrap();

    let scenario = folder.path().join("s.toml");
    let text = "scenario.duration = '1m'\ncluster.brokers = 3\n\
        topic = [{ name = 't', replication-factor = 3 }]\n\
        producer = [{ name = 'p', load = [{ topic = 't', rate = 5 }] }]";
    std::fs::write(&scenario, text).unwrap();
    let [runbook, scenario] = [&runbook, &scenario].map(|it| it.to_str().unwrap());

    let mut pty = Pty::run(&["rehearse", scenario, "--runbook", runbook, "--plain"]);
    pty.wait_for("planned maintenance");
    pty.press(b"runbook run\n");
    pty.wait_for("goes on with the next command");
    pty.press(b"runbook run\n");
    pty.wait_for("1 of 3 commands run");
    pty.press(b"runbook run\nquit\n");
    let report = pty.wait_for("Commands: ");
    assert!(
        report.contains("Verdict: failed, because a command fails"),
        "{report}"
    );
    assert!(
        report.contains("Line 3: ") && !report.contains("Handover"),
        "{report}"
    );
}

#[test]
fn a_later_step_of_maintenance_clears_a_refusal_that_it_repeats_with_success() {
    let folder = tempfile::tempdir().unwrap();
    let runbook = folder.path().join("r.md");
    let reset = "kafka-consumer-groups.sh --reset-offsets --group g --all-topics --to-current \
        --execute";
    let scale = "kubectl scale deploy/g --replicas";
    let commands = format!("{reset}\n{scale}=0; sleep 20\n{reset}\n{scale}=1");
    std::fs::write(&runbook, format!("```sh\n{commands}\n```")).unwrap();

    let scenario = folder.path().join("s.toml");
    let text = "scenario.duration = '1m'\ncluster.brokers = 1\ntopic = [{ name = 't' }]\n\
        producer = [{ name = 'p', load = [{ topic = 't', rate = 5 }] }]\n\
        consumer = [{ group = 'g', topic = 't' }]";
    std::fs::write(&scenario, text).unwrap();
    let [runbook, scenario] = [&runbook, &scenario].map(|it| it.to_str().unwrap());

    let mut pty = Pty::run(&["rehearse", scenario, "--runbook", runbook, "--plain"]);
    pty.wait_for("planned maintenance");
    pty.press(b"runbook run\nrunbook run\nrunbook run\nrunbook run\nquit\n");
    let report = pty.wait_for("Commands: ");
    assert!(report.contains("Verdict: passed"), "{report}");
}

#[test]
fn a_checklist_gets_the_verdict_of_the_headless_run() {
    let folder = tempfile::tempdir().unwrap();
    let [runbook, scenario] = ["r.md", "s.toml"].map(|it| folder.path().join(it));
    let text = "scenario.duration = '10s'\ncluster.brokers = 1\ntopic = [{ name = 't' }]\n\
        producer = [{ name = 'p', load = [{ topic = 't', rate = 1 }] }]";
    std::fs::write(&scenario, text).unwrap();
    let paths = [&runbook, &scenario].map(|it| it.to_str().unwrap());

    for (line, verdict) in [
        ("kubectl get pods -l app=<a|b>", "passed"),
        ("kafka-topics.sh --delete --topic x 2>/dev/null", "passed"),
        (
            "topic config t retention.ms=600000 # kdrill: intended",
            "passed",
        ),
        ("topic config t retention.ms=600000", "failed"),
        ("zkCli.sh ls /brokers", "failed"),
        ("ssh kafka-9 true", "failed"),
        (
            "cat /etc/kafka/jaas.conf || topic config t segment.ms=600000",
            "open",
        ),
    ] {
        std::fs::write(
            &runbook,
            format!("```sh\n{line}\nkafka-topics.sh --list\n```"),
        )
        .unwrap();
        let mut pty = Pty::run(&["rehearse", paths[1], "--runbook", paths[0], "--plain"]);
        pty.wait_for("planned maintenance");
        pty.press(format!("{line}\nrunbook run 3\nquit\n").as_bytes());

        let headless = Pty::run(&["runbook", paths[0], paths[1]]).wait_for("Commands: ");
        for report in [pty.wait_for("Commands: "), headless] {
            assert!(
                report.contains(&format!("Verdict: {verdict}")),
                "{line}: {report}"
            );
        }
    }
}

#[test]
fn a_terminal_gets_the_groups_of_the_library_and_then_one_group() {
    let overview = Pty::run(&["list"]).wait_for("searches them all");
    assert!(overview.lines().count() <= 2 * 24, "{overview}");
    assert!(overview.contains("transactions "), "{overview}");

    let group = Pty::run(&["list", "transactions"]).wait_for("zombie");
    assert!(group.starts_with("transactions"), "{group}");
    Pty::run(&["list", "broker"]).wait_for("more match");
}

#[test]
fn a_plain_rehearsal_prints_its_briefing_once() {
    let mut pty = Pty::run(&["rehearse", "frozen-settlement", "--variant", "1", "--plain"]);
    let said = pty.wait_for("Time limit");
    assert_eq!(said.matches("You are on call").count(), 1, "{said}");
    pty.press(b"quit\n");
    pty.wait_for("Root cause");
}
