//! Every test belongs to a tier that some command runs.

use super::{files, lines, report, root};

/// Files whose ignored tests have another caller: `.ci/run`, and `conformance/run sequences`.
const CALLED_DIRECTLY: [&str; 2] = [
    "tests/it/monitoring/prometheus.rs",
    "tests/conformance/sequences.rs",
];

/// `.ci/extended` selects the ignored tests whose path has `slow::`.
#[test]
fn a_test_is_ignored_exactly_if_it_is_in_a_slow_module() {
    let mut paths = [
        files(&root().join("src"), "rs"),
        files(&root().join("tests"), "rs"),
    ]
    .concat();
    paths.retain(|path| !CALLED_DIRECTLY.iter().any(|file| path.ends_with(file)));
    let mut problems = Vec::new();
    for path in paths {
        let mut is_slow = false;
        let mut follows_test = false;
        for (number, line) in lines(&path) {
            is_slow = line == "mod slow {" || (is_slow && line != "}");
            let is_ignored = line.trim_start().starts_with("#[ignore");
            if is_ignored != (is_slow && follows_test) {
                problems.push(format!("{}:{number}: {}", path.display(), line.trim()));
            }
            follows_test = line.trim_start() == "#[test]";
        }
    }
    report(&problems);
}
