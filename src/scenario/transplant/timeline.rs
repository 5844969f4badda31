//! Applies the timeline of a scenario that is not a rehearsal, such as a lesson, to a host.
//!
//! Only the commands and the duration move. The title, captions and expectations describe the
//! scenario's own cluster and clients, so they stay behind.

use toml::Value;

use crate::command::mentions::NameKind::{Broker, Client, ListedBroker};
use crate::scenario::{Scenario, Source};
use crate::sim::time::SimTime;
use crate::text::strings::escaped;

use super::needs::Need;
use super::phrases::Rewriter;
use super::roles::column;
use super::{Host, Incident, Victims, focus, items, subjects, table};

impl Incident {
    /// An incident whose commands all aim at one producer and one group.
    pub(crate) fn of_timeline(loaded: Scenario, host: &Host) -> Result<Self, String> {
        let mut producers = loaded.config.producers.iter();
        let count = loaded.config.producers.len();
        let is_late = |start| count > 1 && start > SimTime::ZERO;
        if let Some(it) = producers.find(|it| it.loads.is_empty() || is_late(it.start)) {
            let name = escaped(&it.name);
            return Err(format!(
                "it depends on the script or the late start of its producer `{name}`"
            ));
        }
        let mut incident = Self::new(loaded, host, 0)?;
        let config = &incident.loaded.config;
        let roles = &mut incident.roles;
        let mut names = Vec::new();
        for command in column(&incident.document, "timeline", "do") {
            let found = subjects::find("do", command, config).0.into_iter();
            names.extend(found.map(|it| (it.kind, &command[it.range])));
        }
        let is_named = |kind, name: &str| names.contains(&(kind, name));
        let producers = config.producers.iter().map(|it| it.name.clone());
        let producers = producers.filter(|it| !roles.brings.contains(it));
        roles
            .merged
            .extend(producers.map(|it| (it, roles.producer.name.clone())));
        for group in config.groups.iter().filter(|it| is_named(Client, &it.name)) {
            let role = roles.group.get_or_insert_with(|| group.name.clone());
            roles.merged.push((group.name.clone(), role.clone()));
        }
        // By position, so that the first broker is the leader even if no command names it.
        let ids: Vec<_> = config.brokers.iter().map(|it| it.id).collect();
        let named = ids.iter().rposition(|it| {
            [Broker, ListedBroker]
                .iter()
                .any(|&kind| is_named(kind, &it.to_string()))
        });
        roles.brokers = named.map_or_else(Vec::new, |last| ids[..=last].to_vec());
        roles.other_clients.clear();
        roles.partition.get_or_insert(0);
        let client = &roles.producer.client;
        let transport = client.transport();
        let acls = &incident.loaded.config.acls;
        let needs = [
            client.transactional_id().map(|_| Need::Transactional),
            transport.sasl.map(|_| Need::Sasl),
            acls.as_ref().map(|_| Need::Authorizer),
        ];
        roles.needs.extend(needs.into_iter().flatten());
        Ok(incident)
    }

    /// The scenario in which the timeline happens to these victims.
    pub(crate) fn timeline_on(&self, host: &Host, victims: &Victims) -> Source {
        let mut root = self.portable_part();
        root.retain(|key, _| ["timeline", "producer"].contains(&key));
        let mut root = Value::Table(root);
        Rewriter::new(&self.roles, host, victims).rewrite(&mut root);
        let mut root = root.as_table().cloned().unwrap_or_default();
        // Commands for several producers or groups may now be the same.
        let mut timeline = Vec::new();
        for entry in items(&root, "timeline") {
            if !timeline.contains(entry) {
                timeline.push(entry.clone());
            }
        }
        root.insert("timeline".to_owned(), timeline.into());
        for key in ["step", "victory", "escalation", "narration"] {
            root.insert(key.to_owned(), Value::Array(Vec::new()));
        }
        let name = &self.loaded.name;
        let cluster = &host.loaded.name;
        let mut scenario = table(&self.document, "scenario");
        scenario.retain(|key, _| key == "duration");
        let title = format!("The faults of {name}, on {cluster}");
        scenario.insert("title".to_owned(), title.into());
        scenario.insert("description".to_owned(), "".into());
        scenario.insert("blind".to_owned(), false.into());
        root.insert("scenario".to_owned(), scenario.into());
        focus::apply(&mut root, host, victims);
        root.extend(
            host.reference
                .clone()
                .map(|it| ("extends".to_owned(), it.into())),
        );
        Source::Text {
            name: format!("{name}-on-{cluster}"),
            text: format!("# What do these faults do to your cluster?\n\n{root}"),
        }
    }
}
