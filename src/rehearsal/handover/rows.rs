//! Builds the rows of a handover from a survey of the cluster.

mod restarts;

use super::effects::{Effect, THROTTLED};
use super::harm::{Harm, Risk};
use super::row::Scoring;
use super::rule::Rule;
use super::wording::Form;
use super::{Handover, Row, Standing, Survey, code, wording};
use crate::compact::push_new;
use crate::rehearsal::grade;
use crate::rehearsal::log::Entry;
use crate::sim::command::Command;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::command::operation::{Operation, Verb};
use crate::sim::command::property::{Property, PropertyOwner, RATE, Value};
use crate::sim::command::tool::ToolProducer;
use crate::sim::config::Peer;

/// What replays have shown about a command.
#[derive(Clone, Debug)]
pub(crate) enum Proof {
    /// The timeline credits it with a gain.
    Helps,
    /// More records are lost, duplicated, reordered or skipped.
    ProtectsData,
    /// The goal with this name is met, which the attempt has missed.
    ObstructsGoal(String),
}

struct Builder<'a> {
    survey: &'a Survey<'a>,
    rule: Rule<'a>,
    proofs: &'a [(usize, Proof)],
    rows: Vec<Row>,
}

impl Survey<'_> {
    /// Each of the `proofs` follows the log index of its command.
    pub(crate) fn handover(&self, proofs: &[(usize, Proof)]) -> Handover {
        let mut builder = Builder {
            survey: self,
            rule: Rule::new(self),
            proofs,
            rows: Vec::new(),
        };
        let harms = Harm::of(self.entries, self.simulation, self.insight, |_, _| true);
        builder.add_harms(&harms);
        for (index, entry) in self.entries.iter().enumerate() {
            let steps = entry.operation.iter().flat_map(|it| &it.commands);
            for (step, effects) in steps.zip(&entry.impact.effects) {
                builder.add_command(index, step, effects);
            }
        }
        let withheld = builder.add_pauses();
        builder.add_obstructions();
        builder.add_forbidden();
        builder.add_outage();
        for fault in self.faults() {
            builder.add_fault(&fault);
        }
        builder.add_loose_ends();
        let scoring = if self.playbook().is_maintenance() {
            Scoring::Maintenance
        } else {
            Scoring::Points
        };
        Handover {
            withheld,
            explained_losses: harms
                .iter()
                .flat_map(|it| it.risk.losers(self.config()))
                .collect(),
            ..Handover::new(builder.rows, self.entries, scoring)
        }
    }
}

impl Builder<'_> {
    /// The standing of a command's difference, once the replays are taken into account.
    fn revised(&self, entry: usize, standing: Standing) -> Standing {
        use Standing::{Containment, DiscardedRecords, Disruption, Unrelated, UnsentRecords};

        let proof = self.proofs.iter().rfind(|it| it.0 == entry);
        let is_single = self.survey.entries[entry].impact.is_single_change();
        match (proof.map(|it| &it.1), standing) {
            (Some(Proof::Helps), Disruption | Unrelated) if is_single => Standing::Mitigation,
            (Some(Proof::Helps), Disruption | Unrelated) => Standing::Untested,
            (Some(Proof::ProtectsData), UnsentRecords | DiscardedRecords | Disruption) => {
                Standing::Protection
            }
            (Some(Proof::ObstructsGoal(_)), Containment) => Standing::Obstruction,
            // The purpose of maintenance is unknown.
            (_, Unrelated) if self.survey.playbook().is_maintenance() => Standing::Remark,
            _ => standing,
        }
    }

    /// Adds a difference to the row of its command, or else of its subject.
    fn add(
        &mut self,
        entry: Option<usize>,
        standing: Standing,
        part: PropertyOwner,
        text: String,
    ) -> &mut Row {
        let entries = self.survey.entries;
        let standing = entry.map_or(standing, |it| self.revised(it, standing));
        let is_blanket = entry.is_some_and(|it| self.is_blanket(it));
        let subject = if is_blanket {
            PropertyOwner::Cluster
        } else {
            self.subject(part)
        };
        let is_same = |row: &Row| {
            let is_same_fault = entry.is_none() && row.entries.is_empty() && row.subject == subject;
            row.standing == standing && (row.is_of(entry, entries) || is_same_fault)
        };
        let index = self.rows.iter().position(is_same).unwrap_or_else(|| {
            self.rows.push(Row::new(
                standing,
                subject,
                entry.map(|it| entries[it].quoted().to_owned()),
            ));
            self.rows.len() - 1
        });
        let row = &mut self.rows[index];
        row.entries.extend(entry);
        row.is_certain |= is_blanket;

        push_new(&mut row.differences, text);
        row
    }

    fn add_difference(
        &mut self,
        entry: Option<usize>,
        standing: Standing,
        property: &Property,
    ) -> &mut Row {
        let survey = self.survey;
        let undo = wording::undo(
            property,
            survey.healthy.own(property),
            Form::Shell,
            survey.config(),
        );
        let row = self.add(entry, standing, property.part(), survey.describe(property));
        row.is_lasting = true;
        row.is_certain |= survey.state.get(property).is_fault();
        row.undo.extend(undo.filter(|it| !row.undo.contains(it)));
        row
    }

    fn add_harms(&mut self, harms: &[Harm]) {
        let survey = self.survey;
        let config = survey.config();
        for harm in harms {
            let entry = &survey.entries[harm.entry];
            // Unlike a release or a stop, restarting a process that works contains nothing.
            let is_bare_restart = entry
                .meanings
                .iter()
                .any(|it| it.verb == Verb::RestartClient && !survey.playbook().calls_for(it))
                && entry.impact.changes().next().is_none();
            let standing = match harm.risk {
                Risk::Abandoned(it)
                    if is_bare_restart
                        && self.replaces_faulty(
                            harm.entry,
                            PropertyOwner::Host(Peer::Producer(it)),
                        ) =>
                {
                    Standing::Fix
                }
                Risk::Abandoned(_) if is_bare_restart => Standing::DiscardedRecords,
                Risk::Abandoned(it) if self.rule.is_culprit(Peer::Producer(it), entry) => {
                    Standing::Containment
                }
                _ if entry.team().is_some() || survey.rehearsal.allows(harm.risk) => Standing::Fix,
                Risk::Abandoned(_) => Standing::DiscardedRecords,
                Risk::Repeated(_) => Standing::RepeatedRecords,
                _ => Standing::LostRecords,
            };
            let part = match harm.risk {
                Risk::Deleted(it) | Risk::Expired(it) => PropertyOwner::Topic(it),
                Risk::Skipped(it) | Risk::SkippedAtStart(it) | Risk::Repeated(it) => {
                    PropertyOwner::Host(Peer::Group(it))
                }
                Risk::Abandoned(it) => PropertyOwner::Host(Peer::Producer(it)),
                Risk::Lost => PropertyOwner::Cluster,
            };
            let row = self.add(Some(harm.entry), standing, part, harm.text(config));
            row.is_lasting |= !matches!(harm.risk, Risk::Repeated(_));
            row.require_intent_if(
                matches!(harm.risk, Risk::Expired(_)) && survey.playbook().is_maintenance(),
            );
            if let Risk::Skipped(group) | Risk::SkippedAtStart(group) = harm.risk {
                row.undo.extend(wording::rewind(group, survey.simulation));
            }
            row.advice = harm.advice(entry, survey.simulation).or(row.advice);
        }
    }

    fn add_command(&mut self, index: usize, command: &Command, effects: &[Effect]) {
        let survey = self.survey;
        let entry = &survey.entries[index];
        let mut is_judged = self.add_kill(index, command);
        for Effect {
            property,
            before,
            after,
        } in effects
        {
            let now = survey.state.get(property);
            if matches!((property, after), (Property::Partitions(_), Value::Unset))
                && entry.impact.exposures.iter().all(|it| it.before > 0)
            {
                // The deleted records have a row already.
                return;
            } else if survey.is_different(property) && survey.writer(property) == Some(index) {
                let standing = self.rule.judge(property, now, command, entry);
                let needs_intent = self.rule.needs_intent(standing, property, now);
                self.add_difference(Some(index), standing, property)
                    .require_intent_if(needs_intent);
                is_judged = true;
            } else if survey.is_healthy(property, after) {
                // It repairs a fault, or undoes an earlier command.
                is_judged |= !survey.is_healthy(property, before);
            } else if before != after {
                let standing = self.rule.judge(property, after, command, entry);
                let is_still_weak =
                    survey.is_different(property) && self.rule.weakness(property, now).is_some();
                if standing.is_weaker() && !is_still_weak {
                    let text = wording::difference(
                        property,
                        after,
                        survey.healthy.get(property),
                        survey.config(),
                    );
                    let text = format!("until it was restored, {text}");
                    let needs_intent = self.rule.needs_intent(standing, property, after);
                    self.add(Some(index), Standing::WeakerForATime, property.part(), text)
                        .require_intent_if(needs_intent);
                }
                // A harmless setting that has been undone or replaced is free.
                let is_setting = match property {
                    Property::Setting(_, key) => key != RATE,
                    _ => matches!((property, after), (Property::Members(_), Value::Number(_))),
                };
                is_judged |= is_setting || !standing.is_needless();
            }
        }
        if let Command::Produce(tool) = command {
            self.add_test_records(index, tool);
        } else if !is_judged {
            for meaning in command.meanings(survey.config()) {
                self.add_disruption(index, &meaning);
            }
        }
    }

    /// Charges for killing a broker that could have shut down, and returns whether it does.
    fn add_kill(&mut self, index: usize, command: &Command) -> bool {
        let Some(broker) = self
            .rule
            .needless_kill(command, &self.survey.entries[index])
        else {
            return false;
        };
        let part = PropertyOwner::Host(Peer::Broker(broker));
        let text = format!("{} was killed", wording::part(part, self.survey.config()));
        self.add(Some(index), Standing::UncleanStop, part, text);
        true
    }

    /// Charges for holding back producers that do not cause the incident, and returns the records
    /// that count against the operator.
    fn add_pauses(&mut self) -> u64 {
        let survey = self.survey;
        let mut withheld = 0;
        // The run may have gone on after its verdict.
        for pause in survey
            .rehearsal
            .pauses
            .0
            .iter()
            .filter(|it| it.entry < survey.entries.len())
        {
            let host = Peer::Producer(pause.producer);
            if self.rule.is_culprit(host, &survey.entries[pause.entry]) {
                continue;
            }

            for row in self
                .rows
                .iter_mut()
                .filter(|it| it.entries.contains(&pause.entry))
            {
                row.is_certain = true;
            }
            if pause.withheld() > 0 {
                let text = pause.text(survey.config());
                let row = self.add(
                    Some(pause.entry),
                    Standing::UnsentRecords,
                    PropertyOwner::Host(host),
                    text,
                );
                row.is_lasting |= !pause.is_over && survey.is_different(&pause.property());
                if row.standing == Standing::UnsentRecords {
                    withheld += pause.withheld();
                }
            }
        }
        withheld
    }

    fn add_obstructions(&mut self) {
        for (entry, proof) in self.proofs {
            if let Proof::ObstructsGoal(goal) = proof {
                let text = format!("the goal \"{goal}\" is met only without this");
                self.add(
                    Some(*entry),
                    Standing::Obstruction,
                    PropertyOwner::Cluster,
                    text,
                );
            }
        }
    }

    /// Charges for what a tool has written to a topic that applications use.
    fn add_test_records(&mut self, index: usize, tool: &ToolProducer) {
        let survey = self.survey;
        let (topic, name) = &tool.topic;
        let is_called_for = survey.entries[index]
            .meanings
            .iter()
            .any(|it| survey.playbook().calls_for(it));
        if survey.is_in_use(*topic)
            && !is_called_for
            && survey.insight.ledger().of(tool.index).acknowledged_present > 0
        {
            let text = format!("topic {name} has records from {}", tool.name);
            self.add(
                Some(index),
                Standing::Unrelated,
                PropertyOwner::Topic(*topic),
                text,
            )
            .is_lasting = true;
        }
    }

    /// Charges for an action that leaves no difference, but interrupts something without need.
    fn add_disruption(&mut self, index: usize, meaning: &Meaning) {
        let survey = self.survey;
        let entry = &survey.entries[index];
        let part = meaning
            .hosts()
            .next()
            .map_or(PropertyOwner::Cluster, PropertyOwner::Host);
        let is_disruptive = entry
            .meanings
            .iter()
            .any(|it| it.is_disruptive && it.subjects() == meaning.subjects())
            || matches!(
                meaning.verb,
                Verb::CloneProducer | Verb::Credentials(_) | Verb::Certificate(_)
            );
        let is_repair = self.replaces_faulty(index, part) || self.applies_change(index, meaning);
        let has_harm = self
            .rows
            .iter()
            .any(|it| it.entries.contains(&index) && it.standing.points() > 0);
        if is_disruptive && !is_repair && !has_harm && !self.is_called_for(entry, meaning) {
            let standing = if survey.playbook().is_maintenance() {
                Standing::Remark
            } else {
                Standing::Disruption
            };
            self.add(
                Some(index),
                standing,
                part,
                wording::action(meaning, part, &entry.impact.out_of_sync, survey.config()),
            );
        }
    }

    fn add_outage(&mut self) {
        let survey = self.survey;
        let outage = &survey.rehearsal.outages.outage;
        // The run may have gone on after its verdict.
        let given = outage
            .entries
            .iter()
            .filter(|&&it| it < survey.entries.len());
        let mut given = given.copied();
        if let Some(first) = given.next() {
            let row = self.add(
                Some(first),
                Standing::Outage,
                PropertyOwner::Cluster,
                outage.text(),
            );
            row.entries.extend(given);
            row.points = outage.surcharge();
        }
    }

    /// Charges the first command that each step's `forbid` matches.
    fn add_forbidden(&mut self) {
        let survey = self.survey;
        for index in grade::forbidden(survey.rehearsal, survey.entries) {
            match self.rows.iter_mut().find(|it| it.entries.contains(&index)) {
                Some(row) if row.standing == Standing::LostRecords => {}
                Some(row) => row.standing = Standing::Forbidden,
                None => {
                    self.add(
                        Some(index),
                        Standing::Forbidden,
                        PropertyOwner::Cluster,
                        "a step of the playbook forbids this".to_owned(),
                    );
                }
            }
        }
    }

    fn add_fault(&mut self, fault: &Property) {
        let survey = self.survey;
        let playbook = survey.playbook();
        let changes = |operations: &[Operation]| {
            operations
                .iter()
                .flat_map(|it| &it.commands)
                .flat_map(|it| survey.effects(it))
                .any(|it| it.property == *fault)
        };
        // A team that has referred the operator to another has not taken the fault over.
        let is_referred = |it: &Entry| {
            it.scheduled.is_empty()
                && !it.is_in_progress(survey.state.at)
                && playbook
                    .escalations
                    .iter()
                    .any(|other| Some(other.team) != it.team() && changes(&other.operations))
        };
        let report = survey
            .entries
            .iter()
            .rposition(|it| it.impact.reported.contains(fault) && !is_referred(it));
        let hosts = fault.hosts(survey.simulation);
        let needs_repair = match (fault, survey.state.get(fault)) {
            (Property::IdleTimeout(..), _) => survey.rehearsal.recovery.is_none(),
            (Property::Scrapes(_), _) | (Property::Process(Peer::Producer(_)), Value::Stopped) => {
                changes(&playbook.solution.operations)
            }
            (_, value) if value.is_fault() => true,
            _ => {
                survey.rehearsal.recovery.is_none()
                    || (changes(&playbook.solution.operations) && !self.is_contained(&hosts))
            }
        };

        let standing = match report {
            Some(_) => Standing::HandedOver,
            None if needs_repair => Standing::OpenFault,
            None => Standing::Remark,
        };
        let is_own = wording::undo(
            fault,
            survey.healthy.own(fault),
            Form::Shell,
            survey.config(),
        )
        .is_some()
            || matches!(fault, Property::Partitions(_));
        let row = self.add_difference(report, standing, fault);
        if let Some(&host) = hosts
            .first()
            .filter(|_| report.is_none() && !is_own && row.undo.is_empty())
        {
            let kind = if matches!(host, Peer::Broker(_)) {
                "broker "
            } else {
                ""
            };
            row.undo.push(format!(
                "escalate {} {kind}{}",
                fault.owner(),
                wording::host(host, survey.config())
            ));
        }
    }

    /// Whether the operator has stopped or limited one of these
    /// clients, or replaced its quota or ACL.
    fn is_contained(&self, hosts: &[Peer]) -> bool {
        let survey = self.survey;
        let rows = self.rows.iter().filter(|it| {
            matches!(
                it.standing,
                Standing::Containment | Standing::Fix | Standing::WiderAccess
            )
        });
        let mut effects = rows
            .flat_map(|it| &it.entries)
            .flat_map(|&it| survey.entries[it].impact.all());
        effects.any(|it| {
            it.property
                .hosts(survey.simulation)
                .iter()
                .any(|it| hosts.contains(it))
        })
    }

    /// Lists what is unfinished, at no cost.
    fn add_loose_ends(&mut self) {
        let survey = self.survey;
        let simulation = survey.simulation;
        let last_move = survey
            .entries
            .iter()
            .rposition(|it| it.has_verb(Verb::Reassign));
        for partition in simulation.moving_partitions() {
            let text = format!(
                "the reassignment of {} is unfinished",
                simulation.partition_name(partition)
            );
            self.add(last_move, Standing::Remark, PropertyOwner::Cluster, text)
                .is_lasting = true;
        }
        let is_own_move = last_move.is_some_and(|it| {
            let mut meanings = survey.entries[it].meanings.iter();
            !meanings.any(|it| survey.playbook().calls_for(it))
        });
        for property in survey
            .differences()
            .filter(|it| matches!(it, Property::Setting(_, key) if key.contains(THROTTLED)))
        {
            if survey.writer(property).is_none() && !survey.struck.contains(property) {
                self.add_difference(last_move, Standing::Throttle, property)
                    .require_intent_if(is_own_move);
            }
        }
        // An alert from before the recovery only lags behind, or repeats another row.
        let firing = survey.rehearsal.pages().iter().filter(|it| {
            it.resolved.is_none()
                && survey
                    .rehearsal
                    .recovery
                    .is_none_or(|recovery| recovery.is_undone || recovery.since < it.fired)
        });
        let firing = firing.map(|it| {
            format!(
                "alert {} is firing",
                survey.playbook().alerts[it.alert].name
            )
        });
        let pending = survey
            .entries
            .iter()
            .filter(|it| it.is_in_progress(survey.state.at) && !survey.log.is_taken_over(it));
        for text in firing.chain(pending.map(|it| format!("{} is in progress", code(it.quoted()))))
        {
            self.add(None, Standing::Unfinished, PropertyOwner::Cluster, text)
                .is_lasting = true;
        }
    }
}
