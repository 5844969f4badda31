//! Command-line options of the simulated Prometheus. They are shorthand for `--set prometheus.…`,
//! so a restarted or saved run keeps them.

use std::path::{Path, PathBuf};

use clap::Args;

use crate::compact::Sort;
use crate::insight::observation::exposition::{Naming, Profile};
use crate::scenario::BUILTIN_RULES;

// clap would take a doc comment for the description of the command that this extends.
#[cfg_attr(doc, doc = "Rule files and metric naming.")]
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct MonitorOptions {
    /// Evaluate this Prometheus rule file or folder, or `builtin` for kdrill's producer rules.
    #[arg(long, value_name = "FILE")]
    pub(crate) rules: Vec<PathBuf>,
    /// Naming profile of exported series, rules and queries.
    #[arg(long, value_name = "PROFILE", value_parser = Profile::NAMES.to_vec())]
    naming: Option<String>,
    /// Add a label to every series, such as env=prod; producer:job=shop labels only producers.
    #[arg(long = "label", value_name = "NAME=VALUE", value_parser = label)]
    labels: Vec<String>,
}

impl MonitorOptions {
    /// The equivalent values of `--set`.
    pub(crate) fn overrides(&self) -> Vec<String> {
        let list = |key, items: Vec<String>| {
            (!items.is_empty()).then(|| format!("prometheus.{key}={}", toml::Value::from(items)))
        };
        let files = self.rules.iter().flat_map(|it| rule_files(it));
        let files = files.map(|it| it.to_string_lossy().into_owned()).collect();
        let naming = self
            .naming
            .as_ref()
            .map(|it| format!("prometheus.naming={it}"));
        let all = [
            list("extra-rules", files),
            naming,
            list("labels", self.labels.clone()),
        ];
        all.into_iter().flatten().collect()
    }
}

fn label(text: &str) -> Result<String, String> {
    Naming::default().set_label(text).map(|()| text.to_owned())
}

/// The rule files at `path`. They are absolute, because a scenario resolves relative paths from its
/// own folder.
fn rule_files(path: &Path) -> Vec<PathBuf> {
    if path == Path::new(BUILTIN_RULES) && !path.exists() {
        return vec![path.to_owned()];
    }
    let path = if path == Path::new("-") {
        Path::new("/dev/stdin")
    } else {
        path
    };
    let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let entries = path.read_dir().into_iter().flatten().flatten();
    let is_yaml = |it: &PathBuf| it.extension().is_some_and(|it| it == "yml" || it == "yaml");
    let mut files: Vec<_> = entries.map(|it| it.path()).filter(is_yaml).collect();
    files.stable_sort();
    if files.is_empty() { vec![path] } else { files }
}
