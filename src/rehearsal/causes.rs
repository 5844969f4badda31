//! The list of causes that `diagnose` offers, in which a custom answer must not stand out.

use super::operator::CAUSES;
use super::playbook::Playbook;
use crate::compact::SortedMap;
use crate::text::strings::nearest;

/// They accompany a custom answer that has no decoys. None is simulated, so none can be right.
const DECOYS: [(&str, &str); 6] = [
    ("clock-skew", "a host's clock is wrong"),
    ("corrupt-segment", "a log segment fails its checksum"),
    ("file-descriptor-limit", "a broker cannot open more files"),
    ("mirror-loop", "two clusters copy records to each other"),
    ("page-cache-evicted", "old reads displace recent records"),
    ("schema-registry-down", "serializers cannot get schemas"),
];

impl Playbook {
    /// A warning for each answer that is neither built in nor in `causes`.
    pub(crate) fn undeclared_causes(&self) -> Vec<String> {
        let known = CAUSES
            .iter()
            .map(|it| it.0)
            .chain(self.causes.iter().map(|it| it.0.as_str()));
        let undeclared = self
            .diagnoses
            .iter()
            .filter(|name| known.clone().all(|it| it != *name));
        undeclared
            .map(|name| {
                let is_like = |it: &&str| {
                    it.split('-')
                        .filter(|word| !["too", "not"].contains(word))
                        .any(|word| name.split('-').any(|own| own == word))
                };
                let advice = nearest(name, known.clone())
                    .or_else(|| known.clone().find(is_like))
                    .map(|it| format!(", or accept `{it}` if it means the same"));
                format!(
                    "the cause `{name}` is not built in; declare it in `causes`{}",
                    advice.unwrap_or_default()
                )
            })
            .collect()
    }

    /// The causes that `diagnose` accepts, sorted by name, with their descriptions. If an answer
    /// has no description, no cause has one.
    pub(crate) fn offered_causes(&self) -> Vec<(&str, &str)> {
        let is_custom = |name: &str| CAUSES.iter().all(|it| it.0 != name);
        let answers = self.diagnoses.iter().map(String::as_str);
        let own = self.causes.iter().map(|it| (it.0.as_str(), it.1.as_str()));
        let is_decoy = |name| is_custom(name) && answers.clone().all(|it| it != name);
        let mut all: SortedMap<_, _> = answers.clone().map(|it| (it, "")).collect();
        if answers.clone().any(is_custom) && !own.clone().any(|it| is_decoy(it.0)) {
            all.extend(DECOYS);
        }
        all.extend(own);
        all.extend(CAUSES);
        let is_described = all.values().all(|it| !it.is_empty());
        let shown = |(name, description)| (name, if is_described { description } else { "" });
        all.into_iter().map(shown).collect()
    }
}
