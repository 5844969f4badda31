//! Runs the scenarios in `tests/fixtures/observed`, whose expectations state what real Kafka did or
//! what its source says. The first comment of each file gives the evidence.

use crate::support::assert_kept;
use crate::support::sandbox::fixtures;
use kdrill::scenario::{self, Overrides, Source};
use kdrill::session::{Memory, Session};

#[test]
fn every_observed_result_is_reproduced() {
    let files = std::fs::read_dir(fixtures("observed")).unwrap();
    let paths = files.map(|file| file.unwrap().path());
    for path in paths.filter(|path| path.extension().is_some_and(|end| end == "toml")) {
        let loaded = scenario::open(Source::Path(path.clone()), &Overrides::default()).unwrap();
        let mut session = Session::open(loaded, Memory::ForwardsOnly);
        // They describe what real Kafka did in a run of this length.
        session.judge_as_written();
        let _ = session.advance_to(session.end(), u64::MAX);
        session.finish();
        assert!(!session.insight().judgements().is_empty(), "{path:?}");
        assert_kept(&session);
    }
}
