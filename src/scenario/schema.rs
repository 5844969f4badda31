//! Generates the JSON Schema of the scenario file format for editors (`kdrill schema`).

use serde_json::{Map, Value, json};
use strum::VariantArray;

use crate::compact::{SortedMap, SortedSet};
use crate::insight::observation::outcome::RecordOutcome;
use crate::text::strings::append;

use super::fields::{Field, Kind, Merge, Presence, ROOT, TableSpec};
use super::shape::described;

/// The schema as JSON text, ending with a line feed.
pub(crate) fn schema() -> String {
    let mut definitions = SortedMap::new();
    let mut schema = table(&ROOT, &mut definitions);
    schema["$schema"] = "http://json-schema.org/draft-07/schema#".into();
    schema["title"] = "kdrill scenario".into();
    schema["definitions"] = Value::Object(definitions.into_iter().collect());
    if let Value::Object(object) = &mut schema {
        // Required keys can be inherited through `extends`.
        object.remove("required");
    }
    format!("{schema:#}\n")
}

type Definitions = SortedMap<String, Value>;

fn table(spec: &'static TableSpec, definitions: &mut Definitions) -> Value {
    let mut properties = Map::new();
    for field in spec.fields {
        properties.insert(field.name.to_owned(), property(field, definitions));
    }
    let required: Vec<&str> = spec
        .fields
        .iter()
        .filter(|field| field.presence == Presence::Required && !is_inherited(spec, field))
        .map(|field| field.name)
        .collect();
    let mut schema = json!({
        "type": "object",
        "description": spec.help,
        "properties": properties,
        "additionalProperties": false,
    });
    if !required.is_empty() {
        schema["required"] = required.into();
    }
    schema
}

/// Whether a key of a table may come from the scenario that its file extends.
fn is_inherited(spec: &TableSpec, field: &Field) -> bool {
    ROOT.fields.iter().any(|parent| match parent.kind {
        Kind::Table(own) => std::ptr::eq(own, spec),
        Kind::Tables(own, Merge::By(key)) => std::ptr::eq(own, spec) && key != field.name,
        _ => false,
    })
}

fn property(field: &'static Field, definitions: &mut Definitions) -> Value {
    let mut schema = kind(&field.kind, definitions);
    let mut help = field.help.to_owned();
    if let Presence::Default(value) = field.presence {
        append(&mut help, format_args!(" (default: {value})"));
    }
    schema["description"] = help.into();
    schema
}

fn kind(of: &'static Kind, definitions: &mut Definitions) -> Value {
    match of {
        Kind::Text | Kind::Payload | Kind::Path | Kind::Command | Kind::Call => {
            json!({ "type": "string" })
        }
        Kind::Name => json!({ "type": "string", "pattern": "^[A-Za-z0-9._-]+$" }),
        Kind::Word(words) => json!({ "enum": words }),
        Kind::Outcome => {
            let outcomes = RecordOutcome::VARIANTS.iter();
            let words: SortedSet<_> = outcomes.flat_map(|it| it.spellings()).collect();
            json!({ "enum": words })
        }
        Kind::Bytes(most) => {
            json!({ "type": ["integer", "string"], "minimum": 0, "maximum": most })
        }
        Kind::Flag => json!({ "type": "boolean" }),
        Kind::Whole(least, most) => {
            let mut schema = json!({ "type": "integer", "minimum": *least as i64 });
            if let Ok(most) = i64::try_from(*most)
                && most < i64::MAX
            {
                schema["maximum"] = most.into();
            }
            schema
        }
        Kind::Number(least, most) if *most < 1e12 => {
            json!({ "type": "number", "minimum": least, "maximum": most })
        }
        Kind::Number(..) => json!({ "type": "number" }),
        Kind::Quantity(quantity) => quantity_schema(*quantity, of),
        Kind::Instant => json!({ "type": "string", "format": "date-time" }),
        Kind::Version => json!({ "type": "string", "pattern": "^[0-9]+\\.[0-9]+(\\.[0-9]+)?$" }),
        Kind::Kafka => json!({ "type": "object" }),
        Kind::List(inner) => json!({ "type": "array", "items": kind(inner, definitions) }),
        Kind::Table(spec) => reference(spec, definitions),
        Kind::Tables(spec, _) => {
            json!({ "type": "array", "items": reference(spec, definitions) })
        }
        Kind::Numbered(inner) => json!({
            "type": "object",
            "patternProperties": { "^[0-9]+$": kind(inner, definitions) },
            "additionalProperties": false,
        }),
        Kind::Either(kinds) => {
            let any: Vec<Value> = kinds.iter().map(|inner| kind(inner, definitions)).collect();
            json!({ "anyOf": any })
        }
    }
}

fn quantity_schema(quantity: crate::command::units::Quantity, of: &Kind) -> Value {
    use crate::command::units::Quantity;
    match quantity {
        Quantity::RecordRate => json!({ "type": ["number", "string"], "minimum": 0 }),
        Quantity::Share => json!({ "type": ["number", "string"] }),
        _ => json!({ "type": "string", "title": described(of) }),
    }
}

fn reference(spec: &'static TableSpec, definitions: &mut Definitions) -> Value {
    let name = definition_name(spec);
    if !definitions.contains_key(&name) {
        // A placeholder, so that a recursive table definition terminates.
        definitions.insert(name.clone(), Value::Null);
        let schema = table(spec, definitions);
        definitions.insert(name.clone(), schema);
    }
    json!({ "allOf": [{ "$ref": format!("#/definitions/{name}") }] })
}

/// `[[link]]` and `link = { … }` are two definitions.
fn definition_name(spec: &TableSpec) -> String {
    let is_in_name = |c: &char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-');
    let name: String = spec.name.chars().filter(is_in_name).collect();
    if spec.name.contains('=') {
        format!("{name}.value")
    } else {
        name
    }
}
