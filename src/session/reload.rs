//! Reloads an edited scenario as a what-if: the same typed commands, in the scenario as it is now.

use super::narration::summarized;
use super::spec::RunSpec;
use super::{Memory, Session};
use crate::command::{Names, parse_operation};
use crate::rehearsal::log::{CommandLog, Entry, Kind, Scheduled};
use crate::scenario::{Flag, Overrides, Scenario};
use crate::sim::config::Config;
use crate::sim::time::SimTime;

impl Session {
    /// Whether `loaded` comes from other file contents than this run.
    pub(crate) fn is_edited_in(&self, loaded: &Scenario) -> bool {
        let own = &self.spec.scenario;
        own.text != loaded.text || loaded.snapshot.edited_since(&own.snapshot).next().is_some()
    }

    /// Names a flag that undoes an edit from this run's files to those of `loaded`.
    pub(crate) fn overridden_edit(&self, loaded: &Scenario) -> Option<String> {
        let overrides = &loaded.origin.overrides;
        let sets = overrides.set.iter().cloned();
        let sets = sets.map(|set| Flag { name: "--set", set });
        let flags: Vec<_> = sets.chain(overrides.flags()).collect();
        if flags.is_empty() {
            return None;
        }
        let old = self.spec.scenario.reopen(&Overrides::default()).ok()?;
        let new = loaded.reopen(&Overrides::default()).ok()?;
        let edits = |sets: &[String]| {
            let [before, after] = [&old, &new].map(|it| (*it.document).clone().with(sets));
            after.differences(&before, &new.config).len()
        };
        let all = edits(&[]);
        let flag = flags
            .iter()
            .find(|it| edits(std::slice::from_ref(&it.set)) < all)?;
        let path = flag.set.split('=').next()?;
        Some(format!("{} overrides your edit of {path}", flag.name))
    }

    /// A new run of the edited scenario at time zero. It drops the earlier what-ifs, which could
    /// hide the edit, and the typed commands that no longer apply. Its label names all of that.
    pub(crate) fn reloaded(&self, loaded: Scenario) -> Self {
        let old = &self.spec;
        let (log, dropped) = retyped(self.journal(), &loaded.config);
        let mut changes: Vec<_> = dropped
            .iter()
            .map(|it| format!("without {}", it.line))
            .collect();
        let differences = loaded
            .document
            .differences(&old.scenario.document, &loaded.config);
        changes.extend(differences.into_iter().map(|it| it.text));
        changes.extend(old.omitted.iter().map(|it| format!("with {}", it.line)));
        let edited = loaded.snapshot.edited_since(&old.scenario.snapshot);
        // The differences do not cover imported settings, keys and payloads.
        let unexplained =
            edited.filter(|it| changes.is_empty() || it.extension().is_none_or(|it| it != "toml"));
        let files: Vec<_> = unexplained
            .filter_map(|it| Some(format!("edited {}", it.file_name()?.display())))
            .collect();
        let label = summarized(changes.iter().chain(&files).map(String::as_str));

        let mut spec = RunSpec::new(loaded.clone().into());
        spec.attempt.log = log;
        spec.what_ifs.clone_from(&old.what_ifs);
        spec.what_ifs
            .push(label.unwrap_or_else(|| "edited".to_owned()));
        spec.what_ifs_replaced = spec.what_ifs.len();
        let mut next = Self::start(spec.with_scenario(loaded), Memory::Snapshots);
        next.inherit_from(self);
        next
    }

    /// This run in a changed scenario. With other hosts, its commands are parsed again.
    pub(crate) fn spec_for(&self, scenario: Scenario) -> RunSpec {
        let mut spec = self.spec.clone();
        if !scenario.has_hosts_of(&spec.scenario) {
            (spec.attempt.log, _) = retyped(self.journal(), &scenario.config);
        }
        spec.with_scenario(scenario)
    }

    /// Whether the indexes in a command or a metric mean the same in both runs.
    pub(crate) fn is_aligned_with(&self, other: &Self) -> bool {
        self.spec.scenario.has_hosts_of(&other.spec.scenario) && self.journal() == other.journal()
    }
}

/// The commands, parsed again for another configuration, and those that are invalid there.
fn retyped<'a>(commands: &'a [Scheduled], config: &Config) -> (CommandLog, Vec<&'a Scheduled>) {
    let mut config = config.clone();
    let mut names = Names::planned(&config);
    let mut log = CommandLog::default();
    let mut dropped = Vec::new();
    for command in commands {
        let Scheduled { at, line, .. } = command;
        let parsed = parse_operation(line, &names).ok().filter(|operation| {
            let earlier = log
                .schedule()
                .iter()
                .filter_map(|it| it.operation.command());
            *at <= SimTime::ZERO + config.duration
                && config
                    .check_buffer_limit(earlier.chain(operation.command()))
                    .is_ok()
        });
        let Some(operation) = parsed else {
            dropped.push(command);
            continue;
        };
        let meanings = operation.meanings(&config);
        let growth = operation.command().filter(|it| it.growth().is_some());
        if growth.is_some() || config.lacks_slot_for(&operation) {
            config.admit_operation(&operation);
            config
                .timeline
                .extend(growth.map(|it| (*at, it.clone().into())));
            names = Names::planned(&config);
        }
        names.follow_operation(&operation);
        let scheduled = Scheduled {
            operation: operation.into(),
            ..command.clone()
        };
        log.record(Entry {
            meanings,
            operation: Some(scheduled.operation.clone()),
            scheduled: vec![scheduled],
            ..Entry::new(*at, line, Kind::Change)
        });
    }
    (log, dropped)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{Source, open};
    use crate::sim::time::SimSpan;

    fn flagged(cluster: &str) -> Scenario {
        let source = Source::Text {
            name: "flagged".to_owned(),
            text: format!(
                "scenario = {{ title = 't', duration = '9s' }}
                 topic = [{{ name = 't' }}]
                 producer = [{{ name = 'app', load = [{{ topic = 't', rate = 1 }}] }}]
                 [cluster]
                 {cluster}"
            ),
        };
        let flags = Overrides {
            seed: Some(4),
            until: Some(SimSpan::from_seconds(5)),
            set: vec!["cluster.brokers=3".to_owned()],
            vary: None,
        };
        open(source, &flags).unwrap()
    }

    #[test]
    fn only_an_edit_that_a_flag_overrides_gets_a_notice() {
        let run = Session::open(flagged("brokers = 1"), Memory::Snapshots);
        let notice = run.overridden_edit(&flagged("brokers = 2"));
        assert_eq!(
            notice.unwrap(),
            "--set overrides your edit of cluster.brokers"
        );
        assert_eq!(
            run.overridden_edit(&flagged("brokers = 1\nlink.rtt = '9ms'")),
            None
        );
    }

    #[test]
    fn a_what_if_overrides_its_flag_and_keeps_the_others() {
        let run = Session::open(flagged("brokers = 1"), Memory::Snapshots);
        for (key, value, seed, seconds) in [
            ("scenario.seed", "5", 5, 5),
            ("scenario.duration", "7s", 4, 7),
        ] {
            let changes = [(key.to_owned(), value.to_owned())];
            let next = run.what_if(None, &changes, String::new()).unwrap();
            assert_eq!(next.scenario().config.seed, seed);
            assert_eq!(next.end(), SimTime::from_seconds(seconds));
        }
    }
}
