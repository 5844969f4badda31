//! The history of one producer: its buffer's fill, and when its records were delayed or harmed.

use crate::insight::measurement::accounts::thresholds::{FILL_COST, STALL, is_remarkable};
use crate::insight::measurement::accounts::{Accounts, ProducerAccount};
use crate::insight::measurement::impact::{Impact, Periods, Point, Tick, Track};
use crate::insight::observation::metrics::latency::windowed::Period;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};

/// After a command, latency has a cost once it is this many times its usual value, and higher by at
/// least this step. Batching and queueing in a healthy cluster vary by less.
const STEP_FACTOR: u64 = 3;
const STEP_MIN: SimSpan = SimSpan::from_millis(50);

#[derive(Clone, Debug)]
pub(crate) struct ProducerHistory {
    /// The used share of the buffer or queue.
    pub(crate) fill: Track,
    /// When its records were delayed or harmed.
    pub(crate) periods: Periods,
    /// Its late records, with those that still waited at the last whole second.
    pub(crate) late: u64,
    /// Those that reached `send()` late.
    pub(crate) backlogged: u64,
    /// The highest latency beyond `linger.ms`, between its start-up and the first command.
    usual: Option<SimSpan>,
    /// At the previous sample.
    harmed: u64,
    queued: u64,
    waited: SimSpan,
    queue_full: u64,
}

/// What one sample shows about a producer.
pub(super) struct ProducerSample {
    pub(super) account: ProducerAccount,
    /// The seconds of its slowest record.
    pub(super) latency: Point,
    /// Whether a record is late, and not only slower than before.
    pub(super) is_late: bool,
    /// A waiting record that is older than this is one of the delayed ones.
    pub(super) delay_limit: SimSpan,
    /// The records that were harmed since the previous sample.
    pub(super) harmed: Point,
}

impl ProducerAccount {
    /// The outcomes of which a single one is a problem.
    const fn errors(self) -> u64 {
        self.lost + self.failed + self.refusals + self.duplicated + self.reordered
    }

    /// The records with a harmful outcome. One that has two counts twice.
    const fn harmed(self) -> u64 {
        self.errors() + self.never_sent + self.abandoned + self.aborted
    }

    /// A clean restart misses a few records, and an application may abort on purpose.
    pub(crate) const fn impact(self) -> Impact {
        let is_behind = is_remarkable(self.never_sent + self.abandoned, self.sent);
        let is_mostly_aborted = self.acknowledged < 2 * self.aborted;
        Impact::of(
            self.errors() > 0 || is_behind || is_mostly_aborted,
            self.harmed() + self.at_risk + self.unsettled > 0,
        )
    }
}

impl ProducerHistory {
    pub(super) fn new(tick: Tick, buckets: usize) -> Self {
        Self {
            fill: Track::new(tick, buckets),
            periods: Periods::default(),
            late: 0,
            backlogged: 0,
            usual: None,
            harmed: 0,
            queued: 0,
            waited: SimSpan::ZERO,
            queue_full: 0,
        }
    }

    /// The records harmed since the last sample. Those that queue in the application are only late.
    fn newly_harmed(&mut self, account: ProducerAccount) -> Point {
        let harmed = account.harmed() - account.queued;
        let added = harmed.saturating_sub(self.harmed);
        let falls_behind = self.queued < account.queued && account.is_behind();
        self.harmed = harmed;
        self.queued = account.queued;

        let impact = account.impact().when(added > 0);
        Point::new(added as f64, impact.max(Impact::Cost.when(falls_behind)))
    }

    /// `is_disturbed` tells whether a command has been applied since the start.
    pub(super) fn sample(
        &mut self,
        producer: ProducerIndex,
        accounts: Accounts<'_>,
        tick: Tick,
        is_disturbed: bool,
    ) -> ProducerSample {
        let account = accounts.producer(producer);
        let harmed = self.newly_harmed(account);

        let (latency, is_late, delay_limit) = self.latency(producer, accounts, is_disturbed);
        self.periods.note(tick, latency.impact.max(harmed.impact));
        self.sample_fill(producer, accounts, tick);
        ProducerSample {
            account,
            latency,
            is_late,
            delay_limit,
            harmed,
        }
    }

    /// Counts the late records. Those that still wait are costly to count, so that is only done if
    /// `counts_waiting`.
    pub(super) fn sample_late(
        &mut self,
        producer: ProducerIndex,
        accounts: Accounts<'_>,
        counts_waiting: bool,
    ) {
        let measured = accounts.latencies.producer(producer);
        self.backlogged = measured.map_or(0, |it| it.backlog.records);
        // The records of a producer without a rate limit are never delayed.
        self.late = match measured.filter(|_| !self.periods.all().is_empty()) {
            None => 0,
            Some(own) if own.overdue.is_none() => own.late.records,
            Some(own) if !counts_waiting => own.late.records.max(self.late),
            Some(_) => {
                let latencies = accounts.latencies;
                let all = latencies.read(accounts.simulation, [producer], Period::Recent);
                all.late.records
            }
        };
    }

    /// The slowest record that has just completed or still waits, whether it is late, and the age
    /// from which a waiting record counts as delayed.
    fn latency(
        &mut self,
        producer: ProducerIndex,
        accounts: Accounts<'_>,
        is_disturbed: bool,
    ) -> (Point, bool, SimSpan) {
        let simulation = accounts.simulation;
        let now = simulation.now();
        let linger = simulation.client_settings(producer).linger();
        let limit = simulation.latency_limit(producer);
        let measured = accounts.latencies.producer(producer);
        let slowest = measured.map_or(SimSpan::ZERO, |it| it.latest);

        // Without a rate limit, a full buffer and its queueing time are normal.
        let is_paced = !simulation.is_unpaced(producer);
        let is_late = is_paced && measured.is_some_and(|it| it.last_late == Some(now));
        let has_started = limit.from <= now - slowest;
        let step = self.usual.filter(|_| is_disturbed);
        let step = step.map(|it| linger + it.times(STEP_FACTOR).max(it + STEP_MIN));
        let is_delayed = is_late || (has_started && step.is_some_and(|it| it < slowest));

        if has_started && !is_disturbed && !is_delayed && slowest > SimSpan::ZERO {
            let beyond = (SimTime::ZERO + slowest).since(SimTime::ZERO + linger);
            self.usual = self.usual.max(Some(beyond));
        }

        let point = Point {
            value: slowest.as_seconds(),
            impact: Impact::of(is_delayed && linger + STALL < slowest, is_delayed),
            subject: producer.index(),
        };
        // A record that only just exceeds the limit is seldom found waiting beyond it.
        let most = step.map_or(limit.latency, |it| it.min(limit.latency));
        let halfway = most.as_nanos().midpoint(linger.as_nanos());
        (point, is_late, SimSpan::from_nanos(halfway))
    }

    fn sample_fill(&mut self, producer: ProducerIndex, accounts: Accounts<'_>, tick: Tick) {
        let view = &accounts.views.producers[producer.index()];
        let (fill, _) = view.fill();
        let queue_full = view.queue.map_or(0, |it| it.full);
        let is_full = self.waited < view.totals.true_wait || self.queue_full < queue_full;
        self.waited = view.totals.true_wait;
        self.queue_full = queue_full;

        let is_paced = !accounts.simulation.is_unpaced(producer);
        let impact = Impact::of(is_full, FILL_COST <= fill).when(is_paced);
        self.fill.push(tick, Point::new(fill, impact));
    }
}
