//! The fuzz targets of `fuzz/`, which `cargo test` also runs on seeded mutations.
//!
//! No input may make a parser panic.

use std::path::Path;
use std::sync::LazyLock;

use crate::command::prompt::Mode;
use crate::command::{self, Names};
use crate::import::cluster::{Cluster, offsets};
use crate::import::config::{self, Selection};
use crate::import::keys::KeyReader;
use crate::kafka::config::catalog::Component;
use crate::kafka::config::{java, rdkafka, shown};
use crate::kafka::rdkafka_version::RdkafkaVersion;
use crate::kafka::version::KafkaVersion;
use crate::promql::{self, Evaluator, Labels, Store, Work};
use crate::runbook::Runbook;
use crate::scenario::{Overrides, Paint, Source, open, secrets};
use crate::session::{Memory, Session};
use crate::sim::time::SimSpan;
use crate::tui::state::settings::{Settings, file};

/// Fuzzes scenario files, their diagnostics and `--set`.
pub fn scenario(text: &str) {
    // An absolute path would read a real file.
    if text.contains("\"/") || text.contains("'/") || text.contains("=/") {
        return;
    }
    let source = Source::Text {
        name: "fuzz".to_owned(),
        text: text.to_owned(),
    };
    if let Err(problems) = open(source, &Overrides::default()) {
        assert!(!problems.render(Paint::Plain).contains('\u{1b}'));
    }
    secrets::redact_override(text);
}

/// Fuzzes Kafka protocol request frames, without their length prefix.
pub fn frames(bytes: &[u8]) {
    crate::wire::check_frame(bytes);
}

/// Fuzzes configuration files of every syntax, and the clients' validation.
pub fn properties(text: &str) {
    let Ok(imported) = config::read(
        ("-", text),
        &Selection::of(Component::Producer),
        &mut |_| None,
    ) else {
        return;
    };
    let pairs: Vec<_> = imported
        .settings
        .into_iter()
        .map(|it| (it.key, it.value))
        .collect();
    assert!(pairs.iter().all(|(key, value)| shown(key, value) == value));
    let _java = java::validate(KafkaVersion::DEFAULT, &pairs);
    let _rdkafka = rdkafka::validate(RdkafkaVersion::DEFAULT, &pairs);
}

/// Fuzzes cluster descriptions, offsets and key lists.
pub fn importers(text: &str) {
    let mut cluster = Cluster::default();
    if cluster.read("-", text).is_ok() {
        for partition in cluster.topics.iter().flat_map(|it| it.partitions.values()) {
            assert!(
                !partition.replicas.is_empty()
                    && partition
                        .replicas
                        .iter()
                        .all(|id| cluster.brokers.contains(id))
            );
        }
    }
    let _offsets = offsets::parse(text);
    let mut reader = KeyReader::lines(Some(b'\t'), None).detect(None, "-", text.as_bytes());
    for line in text.lines() {
        let _row = reader.row(line.as_bytes());
    }
}

/// Fuzzes the command parsers of the prompt.
pub fn commands(text: &str) {
    static NAMES: LazyLock<Names> = LazyLock::new(|| {
        open(
            Source::Embedded("full-buffer".to_owned()),
            &Overrides::default(),
        )
        .expect("in the library")
        .names()
    });
    match command::parse_operation(text, &NAMES) {
        Ok(parsed) => assert!(!command::render_operation(&parsed, &NAMES).is_empty()),
        Err(problem) => assert!(text.get(problem.range).is_some()),
    }
    let _others = (
        command::prompt::parse(text, &NAMES, &[Mode::Rehearsal, Mode::Lesson, Mode::Plain]),
        command::pipe::split(text),
        crate::secrets::masked(text),
    );
}

/// Fuzzes the simulated shell, at the start of the scenario for which its seeds were written.
pub fn shell(text: &str) {
    thread_local! {
        static START: Session = {
            let source = Source::Text {
                name: "fuzz".to_owned(),
                text: include_str!("../tests/fixtures/bookings/bookings.toml").to_owned(),
            };
            // A short run keeps `sleep` and `wait` cheap.
            let overrides = Overrides {
                until: Some(SimSpan::from_seconds(2)),
                ..Overrides::default()
            };
            let scenario = open(source, &overrides).expect("a valid scenario");
            Session::open(scenario, Memory::ForwardsOnly)
        };
    }
    let _is_open = Session::is_incomplete(text);
    if let Err(problem) = START.with(Session::clone).command(text) {
        assert!(text.get(problem.range).is_some());
    }
}

/// Fuzzes runbook Markdown and its placeholders.
pub fn markdown(text: &str) {
    let variables = ["topic=orders", "broker-id=2"].map(|it| it.parse().expect("NAME=VALUE"));
    let Ok(runbook) = Runbook::parse(Path::new("fuzz.md"), text, &variables, &[]) else {
        return;
    };
    for (entry, command) in runbook.commands() {
        assert!(entry.line > 0 && !command.input.is_empty());
        let _is_ticked = command.is_like(&entry.text);
    }
}

/// Fuzzes Prometheus rule files, evaluated over three scrapes of a few series.
pub fn rules(text: &str) {
    const INTERVAL_MS: i64 = 60_000;
    let work = Work::default();
    let Ok(groups) = promql::rules::parse(text, &work) else {
        return;
    };
    for rule in groups.iter().flat_map(|it| &it.rules) {
        let _problem = rule.template_problem(&work);
    }
    let mut evaluator = Evaluator::new(groups.into(), INTERVAL_MS);
    let mut store = Store::default();
    for scrape in 0..3 {
        let series = ["up", "a", "b"].into_iter().flat_map(|name| {
            ["1", "+Inf"].map(|le| Labels::new([("__name__", name), ("job", "kafka"), ("le", le)]))
        });
        store.scrape(scrape * INTERVAL_MS, series.map(|it| (it, scrape as f64)));
        let _transitions = evaluator.evaluate_due(&mut store, scrape * INTERVAL_MS);
    }
}

/// Fuzzes rehearsal scripts, key scripts and `config.toml`.
pub fn scripts(text: &str) {
    let _rehearsal = crate::rehearsal::script::parse(text);
    let _keys = crate::recording::Script::parse(text);
    let _settings = file::parse("fuzz", text, Settings::default());
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::sample::{Index, select};
    use proptest::test_runner::RngSeed;

    use super::*;

    fn fixtures(folders: &[&str]) -> Vec<String> {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures");
        let files = folders
            .iter()
            .flat_map(|folder| root.join(folder).read_dir().unwrap());
        let mut texts: Vec<_> = files
            .filter_map(|file| std::fs::read_to_string(file.unwrap().path()).ok())
            .filter(|text| text.len() < 10_000)
            .collect();
        texts.sort();
        texts
    }

    /// Fragments of shell blocks, quotes, expansions and filters, separated by `|`.
    const SHELL: &str = "if true;then |fi|for i in 1 2;do |done|case a in |esac|f()|{ |}|(|)|[[ |]]|\
        $(|$((|${X:-|'|\"|`|\\|\n|;|&&|#|<<E|\nE\n|>f|X=|é|a|1|<topic>|echo |query |set -e|\
        grep -o a*|sed s/a*/b/g|jq -n |awk |broker stop 1";
    const MARKDOWN: &str =
        "\n```sh\n|\n```\n|\n\n|# |- |> |$ |~~|<pre>|</pre>|<!-- kdrill: skip -->|{{ a }}|\u{a0}";

    fn text_of(parts: &[&'static str]) -> impl Strategy<Value = String> + use<> {
        let parts = parts.iter().flat_map(|it| it.split('|')).chain(["|", " "]);
        prop::collection::vec(select(parts.collect::<Vec<_>>()), 0..16).prop_map(|it| it.concat())
    }

    fn parse_as_everything(text: &str) {
        for target in [scenario, properties, importers, scripts, rules] {
            target(text);
        }
        text.lines().take(6).for_each(commands);
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            cases: 500,
            rng_seed: RngSeed::Fixed(1),
            ..ProptestConfig::default()
        })]

        #[test]
        fn shell_inputs_never_panic(text in text_of(&[SHELL])) {
            shell(&text);
        }

        #[test]
        fn runbooks_never_panic(text in text_of(&[SHELL, MARKDOWN, MARKDOWN])) {
            markdown(&text);
            markdown(&format!("```sh\n{text}"));
        }

        #[test]
        fn a_shell_if_block_is_one_runbook_command_whatever_it_contains(text in text_of(&[SHELL])) {
            prop_assume!(!text.contains("fi") && !text.contains("```"));
            let text = format!("```sh\nif false; then\n{text}\nbroker stop 2\nfi\n```\n");
            let runbook = Runbook::parse(Path::new("r.md"), &text, &[], &[]).unwrap();
            prop_assert_eq!(runbook.commands().count(), 1);
        }

        #[test]
        fn mutated_fixtures_never_panic(
            text in select(fixtures(&["release-0.1", "import", "import/java", "import/librdkafka"])),
            edits in prop::collection::vec((any::<Index>(), 0..9_usize, "[ -~\n\té]{0,3}"), 1..4),
        ) {
            let mut chars: Vec<_> = text.chars().collect();
            for (at, removed, inserted) in edits {
                let at = at.index(chars.len() + 1);
                chars.splice(at..chars.len().min(at + removed), inserted.chars());
            }
            parse_as_everything(&String::from_iter(chars));
        }
    }
}
