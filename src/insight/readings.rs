//! Reads the accounts and the limits on them at a fixed interval, whatever the scenario's `sample`.

use super::Insight;
use crate::insight::diagnosis::warning::Subject;
use crate::insight::measurement::accounts::{GroupAccount, READING_INTERVAL};
use crate::insight::measurement::history::{History, Sources};
use crate::insight::measurement::impact::{Period, Periods};
use crate::sim::Simulation;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;

impl Insight {
    pub(crate) const fn next_reading(&self) -> SimTime {
        self.next_reading
    }

    /// Takes a reading that is due between two samples.
    pub(crate) fn read_accounts(&mut self, simulation: &Simulation) {
        self.add_group_accounts(simulation);
        let groups = simulation.config().group_indices();
        for (group, account) in groups.zip(&mut self.group_accounts) {
            if simulation.focus().has_group(group) {
                let members = simulation.members_of(group);
                let members: Vec<_> = members.map(|it| simulation.consumer(it)).collect();
                let members: Vec<_> = members.iter().collect();
                account.read(&simulation.group(group), &members, simulation);
            }
        }
        self.complete_reading(simulation);
    }

    /// Reads the groups outside the focus, and everything else if that is due.
    pub(super) fn read_accounts_at_sample(&mut self, simulation: &Simulation) {
        let is_due = self.next_reading <= simulation.now();
        let mut members = Vec::new();
        for (view, account) in self.views.groups.iter().zip(&mut self.group_accounts) {
            members.clear();
            if simulation.focus().has_group(view.index) {
                if !is_due {
                    continue;
                }
                let own = simulation.members_of(view.index);
                members.extend(own.map(|it| &self.views.consumers[it.index()]));
            }
            account.read(view, &members, simulation);
        }

        if is_due {
            self.complete_reading(simulation);
        }
    }

    /// When a producer's records were late, failed or went unsent, or a group was behind.
    pub(crate) fn trouble_of(&self, subject: Subject) -> &[Period] {
        let periods = match subject {
            Subject::Producer(it) => self.curves.producers.get(&it).map(|it| &it.trouble),
            Subject::Group(it) => self.group_accounts.get(it.index()).map(|it| &it.trouble),
            _ => None,
        };
        periods.map_or(&[], Periods::all)
    }

    /// When the last trouble of each producer and group ended.
    pub(crate) fn last_troubles(&self) -> impl Iterator<Item = (SimTime, Subject)> + '_ {
        let producers = self
            .curves
            .producers
            .keys()
            .map(|&it| Subject::Producer(it));
        let all = producers.chain(self.config.group_indices().map(Subject::Group));
        all.filter_map(|it| Some((self.trouble_of(it).last()?.to, it)))
    }

    /// Records the dashboard's history from the sample at `start` on, unless it already does.
    pub(crate) fn record_lanes(&mut self, start: SimTime) {
        let new = || Box::new(History::new(start, self.config.sample));
        self.lanes.get_or_insert_with(new);
    }

    pub(super) fn sample_lanes(&mut self, simulation: &Simulation) {
        let Some(mut lanes) = self.lanes.take().filter(|_| !self.is_trial) else {
            return;
        };
        lanes.sample(Sources {
            accounts: self.accounts(simulation),
            curves: &self.curves,
            traffic: self.sampler.traffic(),
            transactions: self.transaction_history(),
            calm: self.calm(simulation),
            is_disturbed: self.history.last_time() > SimTime::ZERO,
        });
        self.lanes = Some(lanes);
    }

    /// Commands and real clients can add groups.
    pub(super) fn add_group_accounts(&mut self, simulation: &Simulation) {
        let groups = simulation.config().group_indices();
        let added = groups.skip(self.group_accounts.len());
        self.group_accounts
            .extend(added.map(|it| self.curves.new_account(it, simulation)));
    }

    fn complete_reading(&mut self, simulation: &Simulation) {
        // A trial is judged at samples. Between them, only the start-up of a group affects that.
        let has_joined = |it: &GroupAccount| it.joined_at.is_some();
        let interval = if self.is_trial && self.group_accounts.iter().all(has_joined) {
            self.config.sample.max(READING_INTERVAL).as_nanos()
        } else {
            READING_INTERVAL.as_nanos()
        };
        let next = (simulation.now().as_nanos() + 1).next_multiple_of(interval);
        self.next_reading = SimTime::from_nanos(next);

        if !self.is_trial {
            let last_command = self.history.last_time();
            self.curves
                .read_backlogs(simulation, &self.ledger, last_command);
            let is_idle = || is_idle(simulation, &self.group_accounts);
            self.commands.read(simulation.now(), last_command, is_idle);
        }
        self.with_judge(simulation, None, |judge, records, _| {
            judge.read_limits(records);
        });
    }
}

/// Whether no record waits to be sent or read. A script or a transaction may be under way anyway.
fn is_idle(simulation: &Simulation, groups: &[GroupAccount]) -> bool {
    let is_done = |it: ProducerIndex| {
        let own = &simulation.config().producers[it.index()];
        own.script.is_empty()
            && own.client.transactional_id().is_none()
            && !simulation.has_backlog(it)
    };
    let has_read = |it: &GroupAccount| it.lag.is_none_or(|lag| lag <= it.uncommitted);
    !simulation.focus().is_partial()
        && simulation.exact_producers().all(is_done)
        && groups.iter().all(has_read)
}
