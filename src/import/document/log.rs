//! Configuration import: parses the `ProducerConfig values:` blocks, and their consumer and broker
//! equivalents, that Java processes log at startup.

use crate::compact::SortedMap;
use crate::import::pattern;
use crate::kafka::version::KafkaVersion;

use super::{Entries, Written};

/// Reads every block of `class`. Each becomes a group, named after its `client.id`.
pub(super) fn blocks(text: &str, class: &str, out: &mut Entries) -> Result<(), String> {
    let header = format!("{class} values:");
    // The open block of each Compose service, whose lines may interleave.
    let mut open: SortedMap<&str, usize> = SortedMap::new();
    let mut names = SortedMap::new();
    if !text.contains("Config values:") {
        open.insert("", 0);
    }
    for (number, line) in (1..).zip(text.lines()) {
        let service = pattern!(r"^[A-Za-z0-9._-]+ +\|")
            .find(line)
            .map_or("", |it| it.as_str());
        // JSON logs have a whole block on one line.
        for part in line[service.len()..].split("\\n") {
            if part.contains(&header) {
                open.insert(service, number);
            } else if part.contains("Config values:") || part.contains("Kafka version") {
                open.remove(service);
            } else if let Some(&block) = open.get(service)
                && let Some(found) =
                    pattern!(r"(?:^ *|\t|\\t|  )([a-z][a-z0-9.]*) = ?(.*)$").captures(part)
            {
                let value = found[2].trim();
                if &found[1] == "client.id" {
                    names.insert(
                        block,
                        format!("{}-{value}", service.trim_end_matches([' ', '|'])),
                    );
                }
                out.document = block;
                let list = value.strip_prefix('[').and_then(|it| it.strip_suffix(']'));
                let value = list
                    .unwrap_or(value)
                    .replace("class ", "")
                    .replace(", ", ",");
                if !matches!(value.as_str(), "null" | "") {
                    out.push(&found[1], &value, number, Written::default())?;
                }
            }
        }
    }
    // A client that restarted logged its block again; the last one counts.
    let name = |block: usize| {
        names
            .get(&block)
            .map(|it| it.trim_matches('-').chars().take(200).collect::<String>())
            .filter(|it| !it.is_empty())
            .unwrap_or_else(|| format!("line-{block}"))
    };
    let last: SortedMap<_, _> = out
        .list
        .iter()
        .map(|entry| (name(entry.document), entry.document))
        .collect();
    out.list.retain_mut(|entry| {
        entry.group = name(entry.document);
        last[&entry.group] == entry.document
    });
    Ok(())
}

/// The Apache Kafka version that a client logs at or after `line`.
pub(in crate::import) fn client_version(text: &str, line: usize) -> Option<KafkaVersion> {
    let pattern = pattern!(r"Kafka version ?: ([0-9]{1,2}\.[0-9]{1,2}\.[0-9]+)(-c)?");
    let found = text
        .lines()
        .skip(line.saturating_sub(1))
        .find_map(|line| pattern.captures(line))?;
    let version: KafkaVersion = found[1].parse().ok()?;
    // Confluent Platform numbers its builds (`-ccs`, `-ce`) differently.
    Some(
        found
            .get(2)
            .map_or(version, |_| version.of_confluent_platform()),
    )
}
