//! Describes a release that changes how an application uses its producer. Its command has keys of
//! the scenario format, which an operator does not know.

use crate::insight::observation::events::message::count;
use crate::insight::observation::monitor::and_more;
use crate::insight::observation::names;
use crate::sim::command::Command;
use crate::sim::command::deploy::{ApplicationChanges, Target};
use crate::sim::config::Config;
use crate::text::number;

/// `None` for any other command, and for a release that changes more than this describes.
pub(crate) fn words(command: &Command, config: &Config) -> Option<String> {
    let Command::Deploy(deploy) = command else {
        return None;
    };
    let Target::Producers(producers) = &deploy.target else {
        return None;
    };
    let mut rest = deploy.application;
    let lifetime = rest.records_per_client.take().map(|it| match it {
        0 => "reuses one producer".to_owned(),
        1 => "creates a new producer for every record".to_owned(),
        _ => format!(
            "creates a new producer every {}",
            count(it.into(), "record")
        ),
    });
    let callback = rest
        .callback_time
        .take()
        .map(|it| format!("spends {} in each delivery callback", number::span(it)));
    let changes: Vec<_> = lifetime.into_iter().chain(callback).collect();
    let is_complete = rest == ApplicationChanges::default() && deploy.settings.is_empty();
    let name = names::producer(config, *producers.first()?);
    let name = and_more(name, producers.len());
    (is_complete && !changes.is_empty())
        .then(|| format!("a release of {name} {}", changes.join(" and ")))
}
