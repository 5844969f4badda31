//! Conformance of the configuration catalog: every key of real Kafka's `ConfigDef`s is accepted,
//! and is either modelled or gets a note.

use std::collections::BTreeMap;

use kdrill::kafka::config::{
    ConfigKey, DefaultValue, MASK, Modelling, Note, NoteKind, broker, consumer, java, shown, topic,
};
use kdrill::kafka::settings::TopicSettings;
use kdrill::kafka::version::KafkaVersion;

use crate::comparison::Comparison;
use crate::golden;

/// The lower bound in a validator's description, such as `[1,...]`.
fn minimum(validator: &str) -> Option<&str> {
    let (bound, _) = validator.strip_prefix('[')?.split_once(",...")?;
    bound.parse::<i64>().is_ok().then_some(bound)
}

fn keys(case: &serde_json::Value) -> BTreeMap<String, [String; 3]> {
    serde_json::from_value(case.clone()).expect("keys with definitions")
}

fn check(component: &str, name: &str, value: &str) -> Option<Vec<Note>> {
    let version = KafkaVersion::NEWEST;
    let mut pairs = vec![(name.to_owned(), value.to_owned())];
    if name == "group.remote.assignor" {
        pairs.push(("group.protocol".to_owned(), "consumer".to_owned()));
    }
    match component {
        "broker" => broker::validate(version, &pairs).map(|it| it.1),
        "topic" => topic::validate(version, &TopicSettings::defaults(), &pairs).map(|it| it.1),
        "producer" => java::validate(version, &pairs).map(|it| it.1),
        _ => consumer::validate(version, &pairs).map(|it| it.1),
    }
    .ok()
}

fn is_handled(component: &str, name: &str, [kind, validator, _]: &[String; 3]) -> bool {
    let key = match component {
        "broker" => broker::find(name),
        "topic" => topic::find(name),
        "producer" => java::find(name),
        _ => consumer::find(name),
    };
    let value = match (key.map(ConfigKey::default_of_newest), kind.as_str()) {
        (Some(DefaultValue::Text(default)), _) => default,
        (_, "BOOLEAN") => "true",
        (_, "SHORT" | "INT" | "LONG" | "DOUBLE") => minimum(validator)
            .filter(|it| it.len() > 3)
            .unwrap_or("1000"),
        _ => "com.example:1",
    };
    let is_modelled = key.is_some_and(|it| it.modelling == Modelling::Modelled);
    let has_note = |notes: Vec<Note>| {
        notes
            .iter()
            .any(|it| it.key == name && it.kind == NoteKind::NotModelled)
    };
    check(component, name, value).is_some_and(|notes| is_modelled || has_note(notes))
        && (kind != "PASSWORD" || shown(name, value) == MASK)
}

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("config-keys");
    let cases = golden.cases.iter().map(|(case, recorded)| {
        let component = case.split('-').next().unwrap_or_default();
        let mut wrong = keys(recorded);
        // Values are checked as the newest release checks them.
        let newest = keys(&golden.cases[&format!("{component}-4.4.0")]);
        wrong.retain(|name, own| !is_handled(component, name, newest.get(name).unwrap_or(own)));
        Comparison::new(golden.path(case), "accepted configuration keys").text(
            "refused, silent or exposed keys",
            "",
            wrong.into_keys().collect::<Vec<_>>().join(" "),
        )
    });
    cases.collect()
}

#[test]
fn the_lowest_value_that_kafka_allows_is_accepted() {
    let golden = golden::of("config-keys");
    for component in ["broker", "topic"] {
        for (name, [_, validator, _]) in keys(&golden.cases[&format!("{component}-4.4.0")]) {
            assert!(
                minimum(&validator).is_none_or(|it| check(component, &name, it).is_some()),
                "{name}"
            );
        }
    }
}

#[test]
fn the_catalog_is_generated_from_the_recording() {
    // Cases are in release order, so each key gets its latest definition.
    let mut rows = BTreeMap::new();
    for (case, recorded) in &golden::of("config-keys").cases {
        for (name, [kind, validator, update]) in keys(recorded) {
            let id = format!("{}\t{name}", case.split('-').next().unwrap());
            rows.insert(
                id.clone(),
                format!(
                    "{id}\t{}\t{}\t{update}\n",
                    kind.to_lowercase(),
                    minimum(&validator).unwrap_or("-")
                ),
            );
        }
    }
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/src/kafka/config/catalog.tsv");
    let catalog = rows.into_values().collect::<String>();
    if std::env::var_os("KDRILL_UPDATE").is_some() {
        std::fs::write(path, &catalog).unwrap();
    }
    assert_eq!(std::fs::read_to_string(path).unwrap(), catalog);
}

#[test]
fn no_recorded_kafka_config_key_is_rejected_or_silently_ignored() {
    let mut wrong = compare();
    wrong.retain(|comparison| !comparison.holds());
    assert!(wrong.is_empty(), "{wrong:?}");
}
