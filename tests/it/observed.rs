//! Scenarios in `tests/fixtures/observed`, whose expectations state what real Kafka did or what
//! its source says. The first comment of each file gives the evidence.

use crate::sandbox::fixtures;
use crate::support::{assert_kept, loaded, run_to_end};
use kdrill::scenario::Source;

#[test]
fn every_observed_result_is_reproduced() {
    let files = std::fs::read_dir(fixtures("observed")).unwrap();
    let paths = files.map(|file| file.unwrap().path());
    for path in paths.filter(|path| path.extension().is_some_and(|end| end == "toml")) {
        let session = run_to_end(loaded(Source::Path(path.clone())));
        assert!(!session.scenario().expectations.is_empty(), "{path:?}");
        assert_kept(&session);
    }
}
