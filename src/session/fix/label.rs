//! Describes the changes of a fix, with or without their targets.

use super::target::{self, Group, Kind, Target};
use super::{Fix, Shown};

/// A label gives the settings of this many targets of one kind.
const GROUPS_MAX: usize = 2;

impl Shown {
    fn is_setting(&self) -> bool {
        let is_simulated = matches!(
            self.target.kind,
            Kind::Application | Kind::Cluster | Kind::Operation
        );
        self.text.contains('=') && !is_simulated
    }
}

impl Fix {
    /// `acks=all linger.ms=0`, or `without broker kill 1`.
    pub(crate) fn settings(&self) -> String {
        self.describe(str::to_owned)
    }

    /// The same, marked as code.
    pub(crate) fn title(&self) -> String {
        self.describe(code)
    }

    pub(crate) fn targets(&self) -> Vec<Group> {
        target::grouped(&self.shown)
    }

    /// `` `acks=all` on producer `trips`, `min.insync.replicas=2` on topic `events` ``.
    pub(crate) fn label(&self) -> String {
        let mut parts = Vec::from_iter(self.without(code));
        for groups in self
            .targets()
            .chunk_by(|a, b| a.target.kind == b.target.kind)
        {
            for Group { target, settings } in groups.iter().take(GROUPS_MAX) {
                let separator = if *target == Target::default() {
                    "`, `"
                } else {
                    " "
                };
                parts.push(code(&settings.join(separator)) + &target.phrase());
            }
            let others: usize = groups
                .iter()
                .skip(GROUPS_MAX)
                .map(|it| it.target.names.len())
                .sum();
            parts.extend((others > 0).then(|| format!("similar values on {others} more")));
        }
        parts.join(", ")
    }

    /// A sentence with its label. Changes to an application, a cluster or a timeline only stand for
    /// what the user would do.
    pub(crate) fn instruction(&self) -> String {
        let label = self.label();
        if !self.omitted.is_empty() {
            format!("To simulate that, run {label}.")
        } else if self.shown.iter().all(Shown::is_setting) {
            format!("Set {label}.")
        } else {
            format!("To simulate that, use {label}.")
        }
    }

    /// Whether it has a setting or a tool's option that the user can copy to a real cluster.
    pub(crate) fn has_real_values(&self) -> bool {
        let is_real = |it: &Shown| it.is_setting() || it.target.kind == Kind::Operation;
        self.shown.iter().any(is_real)
    }

    fn without(&self, quote: fn(&str) -> String) -> Option<String> {
        let name = self.omitted.first()?.name(quote);
        Some(match self.omitted.len() - 1 {
            0 => format!("without {name}"),
            others => format!("without {name} and {others} more"),
        })
    }

    /// A key with a value for each subject shows the first.
    fn describe(&self, quote: fn(&str) -> String) -> String {
        let mut first: Vec<&Shown> = Vec::new();
        let mut more = "";
        for shown in &self.shown {
            match first.iter().find(|it| it.key == shown.key) {
                None => first.push(shown),
                Some(it) if it.text != shown.text => more = " (with similar values elsewhere)",
                Some(_) => {}
            }
        }
        let (commands, settings): (Vec<_>, Vec<_>) = first
            .into_iter()
            .partition(|it| it.target == Target::default());
        let joined =
            |all: &Vec<&Shown>| all.iter().map(|it| &*it.text).collect::<Vec<_>>().join(" ");
        let texts: Vec<_> = [settings, commands]
            .iter()
            .filter(|it| !it.is_empty())
            .map(joined)
            .collect();
        let mut parts = Vec::from_iter(self.without(quote));
        parts.extend((!texts.is_empty()).then(|| quote(&texts.join(", ")) + more));
        parts.join(", with ")
    }
}

fn code(text: &str) -> String {
    format!("`{text}`")
}
