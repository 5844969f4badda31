//! The released key table, in which an action that `Msg` has no variant for is a `Msg::Jump`.

use crossterm::event::KeyEvent;
use kdrill::tui::keymap::{self, ACTIONS, Context, KEYMAP, Keymap};
use kdrill::tui::msg::Msg;

use crate::support::stage::{MEDIUM, Stage};

/// The bindings that send `Msg::Jump(128)`, `Msg::Jump(129)` and so on at 66cfac8c.
const NUMBERED: [(Context, &str); 22] = [
    (Context::Dashboard, "Enter"),
    (Context::Dashboard, "v"),
    (Context::Dashboard, "p"),
    (Context::Dashboard, "c"),
    (Context::Text, "Left"),
    (Context::Text, "Right"),
    (Context::Dashboard, "l"),
    (Context::Dashboard, "L"),
    (Context::Dashboard, "r"),
    (Context::Dashboard, "n"),
    (Context::Dashboard, "x"),
    (Context::Dashboard, "t"),
    (Context::Dashboard, "d"),
    (Context::Dashboard, "u"),
    (Context::Dashboard, "E"),
    (Context::Dashboard, "N"),
    (Context::Dashboard, "B"),
    (Context::Text, "a to e"),
    (Context::Text, "b"),
    (Context::Text, "c"),
    (Context::Text, "d"),
    (Context::Text, "e"),
];

static CONTROLS: Msg = Msg::Jump(139);

#[test]
fn each_action_keeps_its_number_in_the_key_table() {
    for ((context, label), number) in NUMBERED.into_iter().zip(128..) {
        let binding = KEYMAP.iter().find(|it| it.msg == Msg::Jump(number));
        let binding = binding.unwrap_or_else(|| panic!("no binding sends {number}"));
        assert_eq!((binding.context, binding.shown), (context, label));
    }
    assert!(ACTIONS.contains(&("controls", CONTROLS.clone())));
}

#[test]
fn a_numbered_action_can_be_looked_up_rebound_and_applied() {
    let binding = keymap::binding_of(&CONTROLS).unwrap();
    let key = KeyEvent::from(binding.keys[0]);
    let found = keymap::lookup(Context::Dashboard, None, &key);
    assert_eq!(found.as_ref(), Some(&CONTROLS));
    assert!(keymap::offered(Context::Dashboard, None).any(|it| it.msg == CONTROLS));

    let mut keymap = Keymap::default();
    let other = "z".parse().unwrap();
    keymap.bind(&CONTROLS, vec![other]);
    assert_eq!(keymap.keys(binding), [other]);
    assert_eq!(keymap.key_of(&CONTROLS), "z");
    assert_eq!(keymap.rival(&Msg::Quit, other).unwrap().msg, CONTROLS);

    let mut stage = Stage::new("zombie", MEDIUM).lacks("linger.ms");
    stage.run.apply(CONTROLS.clone(), &stage.load);
    stage.run.measure(stage.area);
    stage.shows("linger.ms");
}
