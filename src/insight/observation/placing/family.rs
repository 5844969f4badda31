//! Recognizes what serialized keys stand for: the serializer that wrote them, and the salted keys
//! or sub-keys that belong to one entity.
//!
//! Simplification: both are inferred from the bytes, by the formats that what-ifs use.

use std::borrow::Cow;

use crate::kafka::serializer::KeySerializer;
use crate::sim::config::{KeyChoice, KeyConfig};

/// The maximum number of keys in one family.
const MEMBERS_MAX: usize = 1_024;
/// Up to this many keys are listed anew, because `salt` takes neither an array nor a `cycle`.
pub(crate) const LISTED_MAX: usize = 64;

/// How an entity's records are keyed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    /// By one key.
    Plain,
    /// By `KEY#0`, `KEY#1` and so on.
    Salted,
    /// By `KEY/user-1`, `KEY/user-2` and so on.
    SubKeys,
}

/// The adjacent keys of a load that belong to one entity.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Family<'a> {
    /// The serialized key without its suffix.
    pub(crate) stem: &'a [u8],
    pub(crate) form: Form,
    /// Never empty.
    pub(crate) members: &'a [Vec<u8>],
}

/// The families of a load's keys, in order.
pub(crate) fn families(mut keys: &[Vec<u8>]) -> impl Iterator<Item = Family<'_>> {
    std::iter::from_fn(move || {
        let first = keys.first()?;
        let family = divided(first, keys).unwrap_or(Family {
            stem: first,
            form: Form::Plain,
            members: &keys[..1],
        });
        keys = &keys[family.members.len()..];
        Some(family)
    })
}

/// The family of several keys at the start of `keys`, if there is one.
fn divided<'a>(first: &'a [u8], keys: &'a [Vec<u8>]) -> Option<Family<'a>> {
    let (form, separator) = match first {
        [stem @ .., b'#', b'0'] => (Form::Salted, stem.len()),
        // `orders/1` and `orders/2` are more likely two entities.
        _ => (Form::SubKeys, first.strip_suffix(b"/user-1")?.len()),
    };
    let related = keys.iter().take(MEMBERS_MAX);
    let related = related.take_while(|key| key.starts_with(&first[..=separator]));
    let members = &keys[..related.count()];
    (members.len() > 1).then(|| Family {
        stem: &first[..separator],
        form,
        members,
    })
}

/// Whether the keys are text, and so few or so uneven that dividing them changes the load.
pub(crate) fn can_divide(keys: &KeyConfig) -> bool {
    let is_text = |key: &Vec<u8>| deserialized(key).0 == KeySerializer::String;
    keys.keys.first().is_some_and(is_text)
        && (matches!(keys.choice, KeyChoice::Weighted(_))
            || families(&keys.keys).nth(LISTED_MAX).is_none())
}

/// The items of a `weighted` list of these keys without their suffixes; `None` if there are many.
pub(crate) fn weighted_list(keys: &KeyConfig) -> Option<String> {
    let mut items = Vec::new();
    let mut start = 0;
    for family in families(&keys.keys).take(LISTED_MAX + 1) {
        let members = start..start + family.members.len();
        start = members.end;
        let weight: f64 = match &keys.choice {
            KeyChoice::Weighted(weights) => weights[members].iter().sum(),
            KeyChoice::Uniform | KeyChoice::Cycle => members.len() as f64,
        };
        let key = toml::Value::from(std::str::from_utf8(family.stem).ok()?);
        items.push(match weight {
            1.0 => key.to_string(),
            _ => format!("{{key={key},weight={weight:?}}}"),
        });
    }
    (items.len() <= LISTED_MAX).then(|| items.join(","))
}

/// A key's serializer, and the text that it serialized.
pub(crate) fn deserialized(key: &[u8]) -> (KeySerializer, Cow<'_, [u8]>) {
    let is_text = std::str::from_utf8(key).is_ok_and(|text| !text.contains(char::is_control));
    let digits = |number: i64| Cow::Owned(number.to_string().into_bytes());
    match (key, key.try_into(), key.try_into()) {
        ([b'"', text @ .., b'"'], ..) => (KeySerializer::Json, text.into()),
        _ if is_text => (KeySerializer::String, key.into()),
        (_, Ok(bytes), _) => (
            KeySerializer::Int32,
            digits(i32::from_be_bytes(bytes).into()),
        ),
        (_, _, Ok(bytes)) => (KeySerializer::Int64, digits(i64::from_be_bytes(bytes))),
        _ => (KeySerializer::String, key.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_serializer_of_scenarios_is_recognized() {
        use KeySerializer::{Int32, Int64, Json, String};
        for serializer in [String, Int32, Int64, Json] {
            for text in ["1042", "-7", "12345678"] {
                let mut key = Vec::new();
                serializer.serialize(text.as_bytes(), &mut key).unwrap();
                assert_eq!(deserialized(&key), (serializer, text.as_bytes().into()));
            }
        }
    }

    #[test]
    fn salted_keys_and_sub_keys_form_families_but_plain_numbered_keys_do_not() {
        let keys = [
            "a#0", "a#1", "b/user-1", "b/user-2", "b/user-3", "order#1", "order#2", "c#0", "d/1",
            "d/2",
        ];
        let keys = keys.map(|key| key.as_bytes().to_vec());
        let found: Vec<_> = families(&keys)
            .map(|it| (it.form, it.members.len()))
            .collect();
        let plain = (Form::Plain, 1);
        assert_eq!(
            found,
            [
                (Form::Salted, 2),
                (Form::SubKeys, 3),
                plain,
                plain,
                plain,
                plain,
                plain
            ]
        );
    }
}
