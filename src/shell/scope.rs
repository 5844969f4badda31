//! The variables, functions, aliases and arguments of one simulated process, and what a child
//! process inherits of them.

use std::sync::Arc;

use brush_parser::ast::CompoundCommand;

use crate::compact::SortedMap;
use crate::sim::time::SimTime;

pub(super) const IFS: &str = "IFS";
pub(super) const DEFAULT_IFS: &str = " \t\n";
const SECONDS: &str = "SECONDS";

#[derive(Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Variable {
    /// `None` if it is declared without a value. Unless it is an array, it has one item.
    pub(super) items: Option<Arc<[String]>>,
    pub(super) is_array: bool,
    pub(super) is_exported: bool,
    pub(super) is_readonly: bool,
}

#[derive(Clone)]
pub(super) struct Function {
    /// `None` for a function or an alias that only a parent process has.
    pub(super) body: Option<Arc<CompoundCommand>>,
    pub(super) is_exported: bool,
}

/// The variables that `local`, or the assignments before a command, hide until that command ends.
#[derive(Clone)]
struct Frame {
    hidden: SortedMap<String, Option<Variable>>,
    is_function: bool,
}

#[derive(Clone, Default)]
pub(super) struct Scope {
    pub(super) variables: SortedMap<String, Variable>,
    pub(super) functions: SortedMap<String, Function>,
    pub(super) aliases: SortedMap<String, String>,
    /// `$1` and so on, and `$0` if it is not `bash`.
    pub(super) arguments: Arc<[String]>,
    pub(super) name: Option<String>,
    /// Whether the process is no shell, and so has neither functions nor builtins.
    pub(super) is_program: bool,
    frames: Vec<Frame>,
    /// When `SECONDS` had the value of its variable, or else 0.
    clock: SimTime,
}

/// What a child process gets of its parent's variables and functions.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Inherits {
    Exports,
    /// As after `ssh` or `sudo`: only what the scenario's `[shell]` declares.
    Login,
    Nothing,
}

impl Variable {
    pub(super) fn exported(value: &str) -> Self {
        Self {
            items: Some([value.to_owned()].into()),
            is_exported: true,
            ..Self::default()
        }
    }

    /// An array stands for its first item.
    pub(super) fn text(&self) -> Option<&str> {
        Some(self.items.as_ref()?.first()?)
    }
}

impl Scope {
    /// The number of entries that a copy takes.
    pub(super) fn size(&self) -> usize {
        let hidden: usize = self.frames.iter().map(|it| it.hidden.len()).sum();
        self.variables.len() + self.functions.len() + self.aliases.len() + hidden
    }

    /// The bytes in all variables.
    pub(super) fn bytes(&self) -> usize {
        let hidden = self.frames.iter().flat_map(|it| &it.hidden);
        let hidden = hidden.filter_map(|(name, it)| Some((name, it.as_ref()?)));
        let bytes = |(name, it): (&String, &Variable)| {
            let items = it.items.iter().flat_map(|it| it.iter());
            name.len()
                + items
                    .map(|it| it.len() + size_of::<String>())
                    .sum::<usize>()
        };
        self.variables.iter().chain(hidden).map(bytes).sum()
    }

    /// The value that was last assigned.
    pub(super) fn text(&self, name: &str) -> Option<&str> {
        self.variables.get(name)?.text()
    }

    pub(super) fn value(&self, name: &str, now: SimTime) -> Option<String> {
        if name != SECONDS {
            return self.text(name).map(str::to_owned);
        }
        let start = self.text(name).and_then(|it| it.parse::<i32>().ok());
        let elapsed = now.since(self.clock).as_millis() / 1_000;
        Some((i64::from(start.unwrap_or(0)) + elapsed.cast_signed()).to_string())
    }

    /// The characters at which words are split.
    pub(super) fn separators(&self) -> &str {
        self.text(IFS).unwrap_or(DEFAULT_IFS)
    }

    /// The variable to assign to, which is declared if it does not exist.
    pub(super) fn assigned(&mut self, name: &str, now: SimTime) -> &mut Variable {
        if name == SECONDS {
            self.clock = now;
        }
        self.variables.entry(name.to_owned()).or_default()
    }

    /// A function that unsets a caller's local variable uncovers the one that it hides.
    pub(super) fn unset(&mut self, name: &str) {
        self.variables.remove(name);
        let own = self.frames.iter().rposition(|it| it.is_function);
        let owner = self
            .frames
            .iter()
            .rposition(|it| it.hidden.contains_key(name));
        if let Some(owner) = owner.filter(|&it| Some(it) != own)
            && let Some(Some(outer)) = self.frames[owner].hidden.remove(name)
        {
            self.variables.insert(name.to_owned(), outer);
        }
    }

    pub(super) fn open_frame(&mut self, is_function: bool) {
        let hidden = SortedMap::new();
        self.frames.push(Frame {
            hidden,
            is_function,
        });
    }

    pub(super) fn close_frame(&mut self) {
        for (name, outer) in self.frames.pop().into_iter().flat_map(|it| it.hidden) {
            match outer {
                Some(outer) => self.variables.insert(name, outer),
                None => self.variables.remove(&name),
            };
        }
    }

    pub(super) fn is_in_function(&self) -> bool {
        self.frames.last().is_some_and(|it| it.is_function)
    }

    /// Whether an assignment before a command that is still running has given it its value.
    pub(super) fn is_temporary(&self, name: &str) -> bool {
        let mut frames = self.frames.iter();
        frames.any(|it| !it.is_function && it.hidden.contains_key(name))
    }

    /// Gives the innermost frame its own variable, which is exported if the hidden one is.
    pub(super) fn hide(&mut self, name: &str) {
        let frame = self.frames.last_mut();
        if let Some(frame) = frame.filter(|it| !it.hidden.contains_key(name)) {
            let own = Variable {
                is_exported: self.variables.get(name).is_some_and(|it| it.is_exported),
                ..Variable::default()
            };
            let outer = self.variables.insert(name.to_owned(), own);
            frame.hidden.insert(name.to_owned(), outer);
        }
    }

    /// The variables that a program gets. For each name, that is the innermost one that is exported
    /// and has a value.
    pub(super) fn environment(&self) -> impl Iterator<Item = (&String, &Variable)> {
        let hidden = self.frames.iter().flat_map(|it| &it.hidden);
        let hidden = hidden.filter_map(|(name, it)| Some((name, it.as_ref()?)));
        let mut all = SortedMap::new();
        for (name, variable) in hidden.chain(&self.variables) {
            if variable.is_exported && variable.items.is_some() && !variable.is_array {
                all.insert(name, variable);
            }
        }
        all.into_iter()
    }

    /// The scope of a program that this process starts. `site` is that of every login.
    pub(super) fn child(&self, site: &Self, inherits: Inherits) -> Self {
        let variables = match inherits {
            Inherits::Exports => Some(self),
            Inherits::Login => Some(site),
            Inherits::Nothing => None,
        };
        let variables = variables.into_iter().flat_map(Self::environment);
        let variables =
            variables.filter_map(|(name, it)| Some((name.clone(), Variable::exported(it.text()?))));

        let lacking = Function {
            body: None,
            is_exported: false,
        };
        let aliases = self.aliases.keys().map(|it| (it, &lacking));
        let mut functions = SortedMap::new();
        for (name, function) in aliases.chain(&self.functions) {
            let is_kept = function.is_exported && inherits == Inherits::Exports;
            let own = if is_kept { function } else { &lacking };
            functions.insert(name.clone(), own.clone());
        }
        Self {
            variables: variables.collect(),
            functions,
            aliases: site.aliases.clone(),
            is_program: true,
            ..Self::default()
        }
    }

    /// Makes the process a shell, which takes no `IFS` from its environment.
    pub(super) fn start_shell(&mut self, now: SimTime) {
        self.is_program = false;
        self.clock = now;
        self.assigned(IFS, now).items = Some([DEFAULT_IFS.to_owned()].into());
    }
}
