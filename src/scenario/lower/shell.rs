//! Validates a scenario's `[shell]` table: the simulated shell's hosts, variables and aliases.

use super::World;
use crate::command::Names;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::shell::{Profile, is_name};
use crate::sim::config::{Config, Peer};

pub(super) fn lower(world: &mut World<'_>, root: Fields<'_>, config: &Config) -> Profile {
    let Some(table) = root.table("shell") else {
        return Profile::default();
    };
    let names = Names::of(config);
    let mut pairs = |key, expected: &str, is_valid: &dyn Fn(&str, &str) -> bool| {
        let mut pairs = Vec::new();
        for node in table.items(key) {
            let pair = node.as_text().and_then(|it| it.split_once('='));
            let pair = pair.map(|(name, value)| (name.trim(), value.trim()));
            if let Some((name, value)) = pair.filter(|(name, value)| is_valid(name, value)) {
                pairs.push((name.to_owned(), value.to_owned()));
            } else {
                let problem = Problem::new(format!("invalid entry in `{key}`"));
                world.problem(problem.at(node.span, format!("expected {expected}")));
            }
        }
        pairs
    };
    let words = |name: &str| name.split(' ').count() * usize::from(!name.is_empty());
    Profile {
        hosts: pairs(
            "hosts",
            "HOST=NAME, where NAME is a broker id, producer, group or `controller`",
            &|host, name| words(host) == 1 && names.peer(name).is_some_and(|it| it != Peer::Any),
        ),
        variables: pairs("variables", "NAME=VALUE", &|name, _| is_name(name)),
        aliases: pairs("aliases", "WORDS=COMMAND", &|name, command| {
            (1..=3).contains(&words(name)) && !command.is_empty()
        }),
        host: table.text("host").map(str::to_owned),
    }
}
