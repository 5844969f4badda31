//! Tests that the generated reference pages of events and warnings in `docs/reference` are current.

use std::fs;
use std::path::Path;

use crate::insight::diagnosis::warning;
use crate::insight::observation::events;

#[test]
fn each_reference_page_is_current() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/reference");
    for (name, generated) in [
        ("events.md", events::reference()),
        ("warnings.md", warning::reference()),
    ] {
        let path = folder.join(name);
        if std::env::var_os("KDRILL_UPDATE").is_some() {
            fs::write(&path, &generated).unwrap();
        }
        assert!(
            fs::read_to_string(path).is_ok_and(|stored| stored == generated),
            "docs/reference/{name} is out of date: run `KDRILL_UPDATE=1 cargo test is_current`"
        );
    }
}
