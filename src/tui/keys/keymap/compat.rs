//! The released form of the key table, in which every key sends a [`Msg`].
//!
//! [`Msg`] is exhaustive, so library users see an [`Action`] as a [`Msg::Jump`] with a number that
//! no explanation has.

use std::mem;

use crossterm::event::KeyEvent;
use strum::VariantArray;

use super::{Context, Keymap, When, input_of, is_in_footer};
use crate::tui::keys::bindings::{
    BINDINGS, KeyBinding, NAMED_INPUTS, default_bindings, named_inputs,
};
use crate::tui::keys::key::Key;
use crate::tui::state::input::InputMsg;
use crate::tui::state::model::Model;
use crate::tui::state::msg::Msg;
use crate::tui::state::view::action::Action;

/// The number in the [`Msg::Jump`] that stands for the first [`Action`].
const FIRST_ACTION: u8 = 128;

/// One row of the key table.
#[derive(Clone, Debug)]
pub struct Binding {
    /// The context in which the binding applies.
    pub context: Context,
    /// The condition under which the binding is active.
    pub when: When,
    /// The default keys, any of which triggers the binding.
    pub keys: &'static [Key],
    /// The keys' display label.
    pub shown: &'static str,
    /// The message that the keys send.
    pub msg: Msg,
    /// The help text; empty if another row covers this one.
    pub help: &'static str,
    /// The footer label; empty if the footer omits the binding.
    pub footer: &'static str,
    /// The keys shown in the footer, which may include those of a related row.
    pub footer_keys: &'static str,
}

/// Maps an array in a constant, where `array::map` and destructors are not available.
macro_rules! const_map {
    ($rows:expr, $length:expr, $convert:ident) => {{
        let mut rows = $rows;
        let mut converted = [const {
            let mut rows = $rows;
            let first = $convert(&mut rows[0]);
            mem::forget(rows);
            first
        }; $length];
        let mut index = 0;
        while index < $length {
            let row = $convert(&mut rows[index]);
            mem::forget(mem::replace(&mut converted[index], row));
            index += 1;
        }
        mem::forget(rows);
        converted
    }};
}

/// The default bindings. The footer lists them in this order until it is full.
pub static KEYMAP: &[Binding] = &const_map!(default_bindings(), BINDINGS.len(), take_binding);

/// The actions that `[keys]` in the configuration file can rebind.
pub static ACTIONS: &[(&str, Msg)] = &const_map!(named_inputs(), NAMED_INPUTS.len(), take_named);

const fn take_binding(row: &mut KeyBinding) -> Binding {
    Binding {
        context: row.context,
        when: row.when,
        keys: row.keys,
        shown: row.label,
        msg: row.input.take_released(),
        help: row.help,
        footer: row.footer,
        footer_keys: row.footer_keys,
    }
}

const fn take_named((name, input): &mut (&'static str, InputMsg)) -> (&'static str, Msg) {
    (*name, input.take_released())
}

impl InputMsg {
    /// Moves the message out, or encodes the action.
    pub(crate) const fn take_released(&mut self) -> Msg {
        match self {
            Self::Msg(msg) => mem::replace(msg, Msg::Redraw),
            Self::Action(action) => Msg::Jump(FIRST_ACTION + *action as u8),
        }
    }

    pub(crate) fn from_released(msg: Msg) -> Self {
        if let Msg::Jump(number @ FIRST_ACTION..) = msg
            && let Some(action) = Action::VARIANTS.get(usize::from(number - FIRST_ACTION))
        {
            return Self::Action(*action);
        }
        Self::Msg(msg)
    }
}

impl From<&Binding> for KeyBinding {
    fn from(row: &Binding) -> Self {
        Self {
            context: row.context,
            when: row.when,
            keys: row.keys,
            label: row.shown,
            input: InputMsg::from_released(row.msg.clone()),
            help: row.help,
            footer: row.footer,
            footer_keys: row.footer_keys,
        }
    }
}

impl Keymap {
    /// Replaces an action's default keys. An empty list unbinds it.
    pub fn bind(&mut self, action: &'static Msg, keys: Vec<Key>) {
        self.rebind(InputMsg::from_released(action.clone()), keys);
    }

    /// The effective keys of a binding.
    pub fn keys(&self, binding: &Binding) -> &[Key] {
        self.effective_keys(&binding.into())
    }

    /// The display label of a binding's first effective key.
    pub fn shown(&self, binding: &Binding) -> String {
        self.label(&binding.into())
    }

    /// The label of an action's key, for use in messages.
    pub fn key_of(&self, action: &Msg) -> String {
        self.label_of(InputMsg::from_released(action.clone()))
    }

    /// The effective keys that the footer shows for a binding, including those of related rows.
    pub fn footer_keys(&self, binding: &Binding) -> String {
        self.footer_label(&binding.into())
    }

    /// Another dashboard binding that would conflict if `action` were bound to `key`.
    pub fn rival(&self, action: &Msg, key: Key) -> Option<&'static Binding> {
        let input = InputMsg::from_released(action.clone());
        KEYMAP
            .iter()
            .find(|row| self.conflicts(&KeyBinding::from(*row), &input, key))
    }
}

/// The dashboard binding of an action.
pub fn binding_of(action: &Msg) -> Option<&'static Binding> {
    KEYMAP
        .iter()
        .find(|row| row.context == Context::Dashboard && row.msg == *action)
}

/// Maps a key to the message of the first active binding in `context`, or to a refusal if the mode
/// disables it. In a text field, an unbound character becomes an insertion.
pub fn lookup(context: Context, model: Option<&Model>, event: &KeyEvent) -> Option<Msg> {
    Some(input_of(context, model, event)?.take_released())
}

/// The active bindings of a context that the footer lists.
pub fn offered(context: Context, model: Option<&Model>) -> impl Iterator<Item = &'static Binding> {
    KEYMAP
        .iter()
        .filter(move |row| is_in_footer(&KeyBinding::from(*row), context, model))
}
