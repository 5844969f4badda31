//! Key handling for the dashboard's two dialogs: the producer controls, which try or deploy
//! settings, and the action menu of faults and repairs.

use super::Run;
use super::what_if::{self, Base};
use crate::command;
use crate::command::screen::Moment;
use crate::sim::Simulation;
use crate::sim::ids::ProducerIndex;
use crate::tui::keys::line_edit::Edit;
use crate::tui::state::dialog::controls::{self, Control};
use crate::tui::state::dialog::menu::{Choice, Menu, Target};
use crate::tui::state::dialog::{Controls, Dialog, Edited, Kind, Mode};
use crate::tui::state::model::Layer;
use crate::tui::state::msg::{Effect, Msg, Trouble};
use crate::tui::state::seek;
use crate::tui::state::update::update;
use crate::tui::state::view::action::Action;
use crate::tui::state::view::selection::RowKey;

impl Run {
    /// Opens the controls of a producer, by default the followed one. Fails in operator mode.
    pub(super) fn open_controls(
        &mut self,
        producer: Option<ProducerIndex>,
        search: &str,
    ) -> Result<(), Trouble> {
        self.check_off_call()?;
        let producer = producer.or_else(|| self.scene().producer());
        let producer = producer.ok_or_else(|| Trouble::new("the scenario has no producer"))?;
        let mut dialog = Dialog::new(Kind::Controls(Controls {
            producer,
            mode: what_if::obstacle(self).map_or(Mode::WhatIf, |_| Mode::Apply),
            edits: Vec::new(),
            error: None,
            has_replayed: false,
        }));
        dialog.search.set(search);
        self.model.view_mut().dialog = Some(dialog);
        Ok(())
    }

    pub(super) fn open_menu(&mut self, target: Target) -> Result<(), Trouble> {
        self.check_off_call()?;
        if self.session.is_over() {
            return Err(Trouble::new(self.over_text()));
        }
        let scene = self.scene();
        let menu = Menu::of(
            target,
            self.session.simulation(),
            scene.producer(),
            scene.is_secret(),
        );
        self.model.view_mut().dialog = Some(Dialog::new(Kind::Menu(menu)));
        Ok(())
    }

    fn over_text(&self) -> String {
        let start = Msg::Seek(seek::Target::Moment(Moment::START));
        format!(
            "the run is over; {} rewinds it",
            self.model.settings.keymap.key_of(&start)
        )
    }

    fn check_off_call(&self) -> Result<(), Trouble> {
        let text = "on call, use Kafka's tools, `deploy` and `escalate` at the prompt";
        self.model
            .is_on_call()
            .then(|| Trouble::new(text))
            .map_or(Ok(()), Err)
    }

    /// Handles a message of the open dialog; `None` leaves it to the dashboard.
    pub(super) fn in_dialog(&mut self, msg: &Msg) -> Option<Vec<Effect>> {
        let dialog = self
            .model
            .dialog()
            .filter(|_| !matches!(msg, Msg::Frame(_)));
        let mut dialog = dialog?.clone();
        let rows = match &dialog.kind {
            Kind::Controls(it) => controls::list(&self.session, it.producer, &dialog.search).len(),
            Kind::Menu(menu) => menu.matching(&dialog.search).count(),
        };
        let was_searching = dialog.is_searching;
        match msg {
            Msg::Scroll(by) => dialog.select(*by, rows),
            Msg::OpenFilter => dialog.is_searching = true,
            Msg::Edit(Edit::Backspace) if dialog.search.is_empty() => dialog.is_searching = false,
            Msg::Edit(edit) => dialog.selected *= usize::from(!dialog.search.apply(*edit)),
            Msg::Paste(text) if was_searching => {
                dialog.search.paste(text);
                dialog.selected = 0;
            }
            Msg::Close if was_searching || !dialog.search.is_empty() => {
                dialog = Dialog::new(dialog.kind);
            }
            Msg::Quit if was_searching => dialog = Dialog::new(dialog.kind),
            Msg::Accept if was_searching && matches!(dialog.kind, Kind::Controls(_)) => {
                dialog.is_searching = false;
            }
            Msg::Close => return Some(self.close_dialog(None)),
            _ => {
                dialog.is_searching = false;
                return match dialog.kind.clone() {
                    Kind::Controls(controls) => self.in_controls(dialog, controls, msg),
                    Kind::Menu(menu) => self.in_menu(&dialog, &menu, msg),
                };
            }
        }
        self.model.notice = None;
        self.model.view_mut().dialog = Some(dialog);
        Some(Vec::new())
    }

    /// Closes the dialog, and runs a command as if it were typed.
    fn close_dialog(&mut self, command: Option<String>) -> Vec<Effect> {
        self.model.notice = None;
        self.model.view_mut().dialog = None;
        Vec::from_iter(command.map(Effect::Command))
    }

    /// Closes the dialog, and leaves its command at the prompt to be changed.
    fn edit_command(&mut self, command: &str) -> Vec<Effect> {
        self.model.prompt.clear();
        self.model.prompt.paste(command);
        self.model.layer = Layer::Prompt;
        self.close_dialog(None)
    }

    fn in_menu(&mut self, dialog: &Dialog, menu: &Menu, msg: &Msg) -> Option<Vec<Effect>> {
        let entry = menu.matching(&dialog.search).nth(dialog.selected);
        let opened = match (msg, entry.map(|it| &it.choice)) {
            (Msg::Accept, Some(Choice::Command(line))) => {
                return Some(self.close_dialog(Some(line.clone())));
            }
            (Msg::OpenPrompt, Some(Choice::Command(line))) => return Some(self.edit_command(line)),
            (Msg::Accept | Msg::ValueNext, Some(Choice::Open(target))) => self.open_menu(*target),
            (Msg::Accept | Msg::ValueNext, Some(Choice::Controls(it))) => {
                self.open_controls(Some(*it), "")
            }
            (Msg::ValuePrevious, _) => self.open_menu(Target::All),
            (Msg::Accept | Msg::ValueNext | Msg::Complete, _) => Ok(()),
            _ if Action::of(msg) == Some(Action::Menu) => return Some(self.close_dialog(None)),
            (Msg::TogglePause | Msg::Slower | Msg::Faster | Msg::Resized | Msg::Redraw, _) => {
                return None;
            }
            _ => {
                // After a rewind or in another branch, its targets may not exist.
                self.close_dialog(None);
                return None;
            }
        };
        Some(opened.map_or_else(
            |it| update(&mut self.model, Msg::Refused(it)),
            |()| Vec::new(),
        ))
    }

    fn in_controls(
        &mut self,
        mut dialog: Dialog,
        mut controls: Controls,
        msg: &Msg,
    ) -> Option<Vec<Effect>> {
        let rows = controls::list(&self.session, controls.producer, &dialog.search);
        let row = rows.get(dialog.selected);
        let name = self
            .session
            .names()
            .producer_name(controls.producer)
            .to_owned();
        let has_changed = match (msg, row) {
            (Msg::ValueNext, Some(row)) => self.step(&mut controls, row, 1),
            (Msg::ValuePrevious, Some(row)) => self.step(&mut controls, row, -1),
            (Msg::ValueNext | Msg::ValuePrevious, None) => false,
            (Msg::Complete, _) => {
                let (mode, obstacle) = match controls.mode {
                    Mode::WhatIf => (
                        Mode::Apply,
                        self.deploy_obstacle(&controls).map(Trouble::new),
                    ),
                    Mode::Apply => (Mode::WhatIf, what_if::obstacle(self)),
                };
                if let Some(obstacle) = obstacle {
                    return Some(update(&mut self.model, Msg::Refused(obstacle)));
                }
                controls.mode = mode;
                true
            }
            (Msg::Accept, _) if controls.error.is_some() && !controls.edits.is_empty() => false,
            (Msg::Accept, _) => {
                let deploys = controls.mode == Mode::Apply && !controls.edits.is_empty();
                return Some(
                    self.close_dialog(
                        deploys.then(|| controls.command(&name, &controls.changes())),
                    ),
                );
            }
            (Msg::OpenPrompt, Some(row)) => {
                // The selected key comes last, where the cursor is.
                let mut changes = controls.changes();
                changes.retain(|it| it.0 != row.key && !controls.has_replayed);
                changes.push((row.key.clone(), controls.value(row, &self.session)));
                return Some(self.edit_command(&controls.command(&name, &changes)));
            }
            _ if Action::of(msg) == Some(Action::Undo) && !controls.edits.is_empty() => {
                controls.edits.clear();
                true
            }
            _ if Action::of(msg) == Some(Action::Controls) => return Some(self.close_dialog(None)),
            _ => return None,
        };
        if has_changed {
            controls.error = self.try_edits(&mut controls).err().map(|it| it.text);
        }
        self.model.notice = None;
        dialog.kind = Kind::Controls(controls);
        self.model.view_mut().dialog = Some(dialog);
        Some(Vec::new())
    }

    /// Gives a setting its next or previous value, and returns whether there is one.
    fn step(&self, controls: &mut Controls, row: &Control, by: isize) -> bool {
        let value = controls.value(row, &self.session);
        let original = controls
            .edited(&row.key)
            .map_or(&value, |it| &it.original)
            .clone();
        let Some(value) = row.step(&original, &value, by) else {
            return false;
        };
        controls.edits.retain(|it| it.control.key != row.key);
        if value != row.scale.canonical(&original) {
            let control = row.clone();
            controls.edits.push(Edited {
                control,
                original,
                value,
            });
        }
        true
    }

    /// Replays the run with the edits, or checks that they can be deployed.
    fn try_edits(&mut self, controls: &mut Controls) -> Result<(), Trouble> {
        let replays = controls.mode == Mode::WhatIf && !controls.edits.is_empty();
        // The what-if may have been ended from the dashboard meanwhile.
        controls.has_replayed &= self.model.view().what_if.is_some();
        if replays {
            let show =
                |it: &Edited| format!("{}={}", it.control.name, it.control.scale.shown(&it.value));
            let label = controls
                .edits
                .iter()
                .map(show)
                .collect::<Vec<_>>()
                .join(", ");
            let base = if controls.has_replayed {
                Base::Previous
            } else {
                Base::Shown
            };
            let sought = what_if::begin(
                self,
                Some(controls.producer),
                &controls.changes(),
                label,
                base,
            )?;
            controls.has_replayed = true;
            let _none = update(&mut self.model, sought);
            return Ok(());
        }
        if std::mem::take(&mut controls.has_replayed) {
            let undone = what_if::undo(self);
            let _none = update(&mut self.model, undone);
        }
        match controls.mode {
            Mode::WhatIf => what_if::obstacle(self).map_or(Ok(()), Err),
            Mode::Apply => self.check_deploy(controls).map_err(Trouble::new),
        }
    }

    /// Why the edits cannot be deployed, whatever their values.
    fn deploy_obstacle(&self, controls: &Controls) -> Option<String> {
        let fixed = controls.edits.iter().find(|it| !it.control.is_deployable());
        let fixed = fixed.map(|it| format!("only a what-if can change {}", it.control.name));
        fixed.or_else(|| self.session.is_over().then(|| self.over_text()))
    }

    fn check_deploy(&self, controls: &Controls) -> Result<(), String> {
        self.deploy_obstacle(controls).map_or(Ok(()), Err)?;
        let (names, changes) = (self.session.names(), controls.changes());
        let deploy = command::parse_deploy(
            names.producer_name(controls.producer),
            changes.iter(),
            names,
        );
        let deploy = deploy.map_err(|it| command::CommandProblem::from(it).message)?;
        self.session.simulation().deployed(&deploy).map(drop)
    }
}

/// The action menu's target for the selected row.
pub(super) fn target_of(row: Option<RowKey>, simulation: &Simulation) -> Target {
    match row {
        Some(RowKey::Broker(it)) => Target::Broker(it),
        Some(RowKey::Topic(it)) => Target::Topic(it),
        Some(RowKey::Partition(it)) => Target::Partition(it),
        Some(RowKey::Producers(from, to)) => Target::Producers(from, to),
        Some(RowKey::Group(it)) => Target::Group(it),
        Some(RowKey::Consumer(group, it)) => {
            let before = simulation
                .members_of(group)
                .take_while(|&other| other != it);
            Target::Member(group, before.count() as u16 + 1)
        }
        Some(RowKey::Warning(_) | RowKey::Event(..) | RowKey::Step(_)) | None => Target::All,
    }
}
