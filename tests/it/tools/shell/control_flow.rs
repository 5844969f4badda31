//! Compares the simulated shell's control flow with that of bash, on generated scripts whose only
//! programs are `true`, `false` and `echo`.

use std::process::{Command, Stdio};

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::Shell;

const DEPTH: u32 = 3;

/// Where a generated command stands.
#[derive(Clone, Copy)]
struct Place {
    depth: u32,
    is_in_function: bool,
    /// Whether the function `f` is defined, and is not the one that is running.
    can_call: bool,
}

struct Generator {
    random: ChaCha8Rng,
    /// Makes each `echo` and each loop variable unique.
    names: u32,
}

impl Generator {
    fn below(&mut self, bound: u32) -> u32 {
        self.random.next_u32() % bound
    }

    fn name(&mut self) -> String {
        self.names += 1;
        format!("n{}", self.names)
    }

    fn list(&mut self, place: Place) -> String {
        let items: Vec<_> = (0..=self.below(3)).map(|_| self.and_or(place)).collect();
        items.join("; ")
    }

    fn and_or(&mut self, place: Place) -> String {
        let mut text = self.pipeline(place);
        while self.below(3) == 0 {
            text += [" && ", " || "][self.below(2) as usize];
            text += &self.pipeline(place);
        }
        text
    }

    /// A stage before the last writes nothing, so that no `SIGPIPE` depends on timing.
    fn pipeline(&mut self, place: Place) -> String {
        let bang = if self.below(8) == 0 { "! " } else { "" };
        let first = match self.below(14) {
            0 => "true | ",
            1 => "false | ",
            2 => "{ exit 4; } | ",
            _ => "",
        };
        format!("{bang}{first}{}", self.command(place))
    }

    fn command(&mut self, place: Place) -> String {
        if place.depth == 0 || self.below(3) > 0 {
            return self.simple(place);
        }

        let inner = Place {
            depth: place.depth - 1,
            ..place
        };
        let [a, b] = [(); 2].map(|()| self.list(inner));
        let name = self.name();
        match self.below(9) {
            0 => format!("{{ {a}; }}"),
            // Bash 5.2 has special cases for a subshell whose only command is negated.
            1 => format!("( echo {name} $?; {a}; )"),
            2 => format!("if {a}; then {b}; fi"),
            3 => format!("if {a}; then {b}; else {}; fi", self.list(inner)),
            4 => format!("for {name} in 1 2; do {a}; done"),
            5 => format!("for {name} in; do {a}; done"),
            // The first command of the body ends the loop after this pass.
            6 => format!("{{ {name}=true; while ${name}; do {name}=false; {a}; done; }}"),
            7 => format!("{{ {name}=false; until ${name}; do {name}=true; {a}; done; }}"),
            _ => format!("v=$( {a}; )"),
        }
    }

    fn simple(&mut self, place: Place) -> String {
        let text = match self.below(26) {
            0..=3 => "true",
            4..=8 => "false",
            9 => "break",
            10 => "continue",
            11 => ["break 2", "continue 2"][self.below(2) as usize],
            12 if self.below(3) == 0 => ["exit", "exit 3", "exit 0"][self.below(3) as usize],
            13 if place.is_in_function => ["return", "return 5"][self.below(2) as usize],
            14 | 15 if place.can_call => "f",
            16 => "v=$?",
            17 => "v=plain",
            _ => return format!("echo {} $? $v", self.name()),
        };
        text.to_owned()
    }

    fn script(&mut self) -> String {
        let options = [
            "",
            "",
            "set -e; ",
            "set -o pipefail; ",
            "set -eo pipefail; ",
        ];
        let options = options[self.below(5) as usize];
        let place = Place {
            depth: DEPTH,
            is_in_function: false,
            can_call: true,
        };
        let body = self.list(Place {
            depth: 1,
            is_in_function: true,
            can_call: false,
        });
        format!(
            "v=first; {options}f() {{ {body}; }}; {}; {}",
            self.list(place),
            self.list(place)
        )
    }
}

/// The scripts of these seeds whose output or status differs from that of bash.
fn differences(seeds: std::ops::Range<u64>) -> Vec<String> {
    let start = Shell::new();
    let compared = seeds.filter_map(|seed| {
        let random = ChaCha8Rng::seed_from_u64(seed);
        let script = Generator { random, names: 0 }.script();

        let mut bash = Command::new("bash");
        bash.args(["--norc", "-c", &script])
            .env_remove("BASH_ENV")
            .stderr(Stdio::null());
        let real = bash.output().expect("bash is installed");
        let status = real.status.code().expect("it has exited");
        let real = format!("{}status {status}\n", String::from_utf8_lossy(&real.stdout));

        let simulated = start.clone().ok(&format!("( {script}; ); echo status $?"));
        (real != simulated).then(|| format!("{script}\nbash:\n{real}kdrill:\n{simulated}"))
    });
    compared.collect()
}

#[track_caller]
fn check(seeds: std::ops::Range<u64>) {
    let mut differences = differences(seeds);
    differences.sort_by_key(String::len);
    let shortest: Vec<_> = differences.iter().take(8).map(String::as_str).collect();
    assert!(
        shortest.is_empty(),
        "{} differ:\n{}",
        differences.len(),
        shortest.join("\n")
    );
}

#[test]
fn generated_scripts_print_and_exit_as_in_bash() {
    check(0..300);
}

mod slow {
    #[test]
    #[ignore = "5,000 scripts"]
    fn more_generated_scripts_print_and_exit_as_in_bash() {
        super::check(300..5_300);
    }
}
