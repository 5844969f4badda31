//! Tests the captions of the library's teaching scenarios. `scenarios.rs` checks that they fire.

use crossterm::event::KeyCode;
use kdrill::command;
use kdrill::scenario::{self, Overrides, Source, library};
use kdrill::session::Session;
use kdrill::tui::state::model::Layer;

use crate::library::scenarios::open;
use crate::support::stage::Stage;

/// What fits in two rows of an 80-column terminal.
const CAPTION_CHARS_MAX: usize = 140;

fn teaching_scenarios() -> impl Iterator<Item = (String, Session)> {
    library::list()
        .into_iter()
        .filter(|entry| entry.category != "incidents")
        .map(|entry| (entry.name.clone(), open(&entry.name, &Overrides::default())))
}

/// The captions of a finished run that never fired, or did not fire after the preceding one.
pub fn caption_problems(session: &Session) -> Vec<String> {
    let name = &session.scenario().name;
    let mut problems = Vec::new();
    let mut previous = None;
    for caption in session.narration() {
        let say = &caption.say;
        match session.captions().find(|(_, fired)| *fired == caption) {
            None => problems.push(format!("{name}: never fired: {say}")),
            Some((at, _)) if Some(at) <= previous => {
                problems.push(format!("{name}: out of order at {at}: {say}"));
            }
            Some((at, _)) => previous = Some(at),
        }
    }
    problems
}

#[test]
fn teaching_scenarios_have_short_captions_and_are_not_rehearsals() {
    for (name, session) in teaching_scenarios() {
        let captions = session.narration();
        assert!((3..=6).contains(&captions.len()), "{name}: {captions:#?}");
        let source = library::find(&name).expect("it is listed");
        let declared = source.matches("[[narration]]").count();
        assert_eq!(captions.len(), declared, "{name}: inherited captions");
        assert!(session.caption().is_some(), "{name}: no opening caption");
        assert!(captions.iter().any(|it| it.is_key), "{name}: no key moment");
        assert!(session.rehearsal().is_none(), "{name} is a rehearsal");
        for caption in captions {
            let say = &caption.say;
            assert!(say.chars().count() <= CAPTION_CHARS_MAX, "{name}: {say}");
        }
    }
}

#[test]
fn teaching_scenarios_suggest_valid_commands() {
    for (name, session) in teaching_scenarios() {
        let captions = session.narration().iter();
        for code in captions.flat_map(|it| it.say.split('`').skip(1).step_by(2)) {
            if let Some(line) = code.strip_prefix(':') {
                if command::parse_operation(line, session.names()).is_err() {
                    let stage = Stage::new(&name, (120, 36))
                        .type_in(code)
                        .press(&[KeyCode::Enter]);
                    let is_rejected = stage.run.model.layer == Layer::Prompt;
                    assert!(!is_rejected, "{name}: {code}\n{}", stage.text());
                }
            } else if let Some(setting) = code.strip_prefix("--set ") {
                let overrides = Overrides {
                    set: vec![setting.to_owned()],
                    ..Overrides::default()
                };
                let load = |overrides| {
                    scenario::open(Source::Embedded(name.clone()), overrides).expect(code)
                };
                let has_effect = load(&overrides).config != load(&Overrides::default()).config;
                assert!(has_effect, "{name}: {code} changes nothing");
            } else if let Some(arguments) = code.strip_prefix("kdrill ") {
                for other in arguments.trim_start_matches("diff ").split(' ') {
                    assert!(library::find(other).is_ok(), "{name}: {code}");
                }
            }
        }
    }
}
