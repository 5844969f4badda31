//! Generates a commented template and a JSON schema of the dashboard's configuration file.

use clap::ValueEnum;
use serde_json::{Map, Value, json};

use super::{Setting, Settings, Switch, word, words};
use crate::command::screen::pane::Pane;
use crate::command::screen::preset::Preset;
use crate::tui::keys::bindings::{ACTIONS, dashboard_binding};

/// The help text on key syntax.
pub(super) const KEY: &str =
    "a key is a character, or a name such as Space, Enter, PgUp, F6, Ctrl+P, Alt+x";
/// The help text on style syntax.
pub(super) const STYLE: &str = "a style combines bold, dim, italic, underlined, reversed, a colour (red, 208, #ff8700) and \
 `on` a background colour";

/// A configuration file with the defaults, and all other options in comments.
pub fn template() -> String {
    let defaults = Settings::default();
    let mut lines =
        vec!["# kdrill dashboard settings. Command-line flags override this file.".to_owned()];
    for &setting in Setting::value_variants() {
        let help = setting.help();
        let values = setting.values().join(", ");
        let name = word(&setting);
        let value = defaults.get(setting);
        lines.push(format!(
            "\n# {help}.\n# One of: {values}\n{name} = \"{value}\""
        ));
    }
    let panes = words::<Pane>().join(", ");
    lines.push(format!(
        "\n# Rows of panes, from the top: {panes}.\n[presets]"
    ));
    for preset in Preset::value_variants() {
        let Some(rows) = defaults.layouts.rows(*preset) else {
            continue;
        };
        let row = |row: &Vec<Pane>| row.iter().map(word).collect::<Vec<_>>().join(" ");
        let rows: toml::Value = rows.iter().map(row).collect::<Vec<_>>().into();
        lines.push(format!("# {} = {rows}", word(preset)));
    }
    lines.push(format!("\n# Key bindings; {KEY}.\n[keys]"));
    for (name, action) in ACTIONS {
        let Some(binding) = dashboard_binding(action) else {
            continue;
        };
        let keys: Vec<String> = binding.keys.iter().map(ToString::to_string).collect();
        let line = format!("{name} = {}", toml::Value::from(keys));
        lines.push(format!("# {line:<32} # {}", binding.help));
    }
    lines.push(format!("\n# Theme style overrides;\n# {STYLE}.\n[styles]"));
    lines.extend(style_names().iter().map(|name| format!("# {name} = \"\"")));
    lines.join("\n") + "\n"
}

/// A JSON schema of the file.
pub(crate) fn schema() -> String {
    let table = |properties: Map<String, Value>| json!({ "type": "object", "additionalProperties": false, "properties": properties });
    let texts = |help: &str| json!({ "description": help, "type": ["string", "array"], "items": { "type": "string" } });
    let settings = Setting::value_variants().iter();
    let mut root = table(
        settings
            .map(|setting| (word(setting), of_setting(*setting)))
            .collect(),
    );
    root["$schema"] = json!("http://json-schema.org/draft-07/schema#");
    root["title"] = json!("kdrill configuration");

    let keys = ACTIONS.iter().filter_map(|(name, action)| {
        Some(((*name).to_owned(), texts(dashboard_binding(action)?.help)))
    });
    root["properties"]["keys"] = table(keys.collect());
    let rows = texts(&format!("rows of panes: {}", words::<Pane>().join(", ")));
    let presets = words::<Preset>()
        .into_iter()
        .map(|name| (name, rows.clone()));
    root["properties"]["presets"] = table(presets.collect());
    let mut styles = Map::new();
    for name in style_names() {
        styles.insert(name.to_owned(), texts(STYLE));
        if let Some((group, name)) = name.split_once('.') {
            let group = styles.entry(group).or_insert_with(|| table(Map::new()));
            group["properties"][name] = texts(STYLE);
        }
    }
    root["properties"]["styles"] = table(styles);
    format!("{root:#}\n")
}

fn of_setting(setting: Setting) -> Value {
    let written = setting.values();
    let mut values: Vec<Value> = written.iter().map(|word| json!(word)).collect();
    let numbers = written.iter().filter_map(|word| word.parse::<u32>().ok());
    values.extend(numbers.map(Value::from));
    if written == words::<Switch>() {
        values.extend([json!(false), json!(true)]);
    }
    json!({ "description": setting.help(), "enum": values })
}

/// The names of all styles.
pub(super) fn style_names() -> Vec<&'static str> {
    let mut styles = Settings::default().looks().styles;
    styles.named().map(|(name, _)| name).to_vec()
}
