//! Runs the binary in a temporary folder, with a copy of some fixtures.

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use kdrill::scenario::{self, Overrides, Scenario, Source};

/// The password in every fixture. No command may print it.
pub const SECRET: &str = "S3CRET";

/// `base.toml` in every sandbox.
const BASE: &str = r#"
scenario = { title = "t", duration = "3s" }
cluster = { brokers = 3 }
topic = [{ name = "t", partitions = 3, replication-factor = 3 }]
producer = [{ name = "p", load = [{ topic = "t", rate = 100 }] }]
"#;

pub fn fixtures(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/fixtures")
        .join(name)
}

pub struct Sandbox(tempfile::TempDir);

/// What a command printed.
pub struct Printed {
    pub out: String,
    pub err: String,
}

impl Printed {
    /// Asserts that either stream has this text, however it is wrapped.
    #[track_caller]
    pub fn has(self, text: &str) -> Self {
        let all = format!("{}{}", self.out, self.err);
        assert!(
            all.split_whitespace()
                .collect::<Vec<_>>()
                .join(" ")
                .contains(text),
            "no {text:?} in\n{all}"
        );
        self
    }

    pub fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.out).expect("JSON")
    }
}

impl Sandbox {
    pub fn empty() -> Self {
        Self(tempfile::tempdir().expect("a folder"))
    }

    /// A sandbox with `base.toml` and the files of a folder of fixtures.
    pub fn of(folder: &str) -> Self {
        let sandbox = Self::empty();
        sandbox.write("base.toml", BASE);
        sandbox.copy_files(&fixtures(folder));
        sandbox
    }

    /// Copies the files of `folder`, without its subfolders.
    pub fn copy_files(&self, folder: &Path) {
        for file in fs::read_dir(folder).expect("a folder").flatten() {
            if file.path().is_file() {
                fs::copy(file.path(), self.0.path().join(file.file_name())).expect("a copy");
            }
        }
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    pub fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.path(name), content).expect("writable");
    }

    pub fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).expect("readable")
    }

    pub fn open(&self, name: &str, set: &[&str]) -> Scenario {
        let overrides = Overrides {
            set: set.iter().map(ToString::to_string).collect(),
            ..Overrides::default()
        };
        scenario::open(Source::Path(self.path(name)), &overrides).expect("a valid scenario")
    }

    pub fn command(&self, line: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_kdrill"));
        command
            .args(shell_words::split(line).expect("balanced quotes"))
            .current_dir(&self.0)
            .env("XDG_CONFIG_HOME", self.0.path())
            .env("XDG_STATE_HOME", self.0.path());
        command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        command
    }

    /// Runs a command line, and asserts its exit code and that it prints no secret.
    #[track_caller]
    pub fn run(&self, line: &str, code: i32) -> Printed {
        self.pipe("", line, code)
    }

    /// Runs `lint` for what it prints, whichever risks it finds.
    #[track_caller]
    pub fn lint(&self, arguments: &str) -> Printed {
        let all = "loss,duplicates,retries,timeout,blocking,size";
        self.run(&format!("lint {arguments} --allow {all}"), 0)
    }

    #[track_caller]
    pub fn pipe(&self, input: impl AsRef<[u8]>, line: &str, code: i32) -> Printed {
        let mut child = self.command(line).spawn().expect("it starts");
        child
            .stdin
            .take()
            .expect("a pipe")
            .write_all(input.as_ref())
            .expect("it reads");
        let output = child.wait_with_output().expect("it ends");
        let [out, err] =
            [output.stdout, output.stderr].map(|it| String::from_utf8(it).expect("UTF-8"));
        assert_eq!(output.status.code(), Some(code), "{line}\n{out}{err}");
        assert!(
            !out.contains(SECRET) && !err.contains(SECRET),
            "{line}\n{out}{err}"
        );
        Printed { out, err }
    }
}
