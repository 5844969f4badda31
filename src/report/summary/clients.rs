//! The summary's rows about producers and consumers.

use super::sparkline::Sparkline;
use super::{Mark, Row, Source};
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::warning::Subject;
use crate::insight::measurement::accounts::simulated;
use crate::insight::measurement::accounts::thresholds::{FILL_COST, WAIT_COST, WAIT_PROBLEM};
use crate::insight::measurement::delay::ServiceLatency;
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::insight::run_summary::RowKind;
use crate::sim::time::SimSpan;
use crate::text::number;

/// The least scale of a sparkline of latency, in seconds.
const LATENCY_SCALE: f32 = 2.0;
/// How far a p99 can exceed the limit for late records without a mark, as it does at start-up.
const UNMARKED_DELAY: SimSpan = SimSpan::from_seconds(2);

impl Source<'_> {
    /// Notes real clients, whose side brokers cannot see. Returns whether there is no other client.
    fn has_only_real_clients(self, row: &mut Row) -> bool {
        let has_real = self.simulation.external_producer().is_some();
        if has_real {
            row.add_marked(Mark::Unknown, "not measured for real clients");
        }
        has_real && simulated(self.simulation).next().is_none()
    }

    pub(super) fn delivery(self, row: &mut Row) {
        let summary = self.summary;
        let is_short = summary.value(Measure::LeastDelivered) < Some(1.0);
        let worst = summary
            .measures
            .worst(Measure::LeastDelivered)
            .filter(|_| is_short);
        let producers = self.insight.curves.producers.iter();
        let accounts = self.insight.accounts(self.simulation);
        let drawn =
            producers.filter(|&(&it, _)| worst.is_none_or(|name| name == accounts.service_of(it)));
        let seconds = self.simulation.now().as_seconds();
        row.sparkline = Some(Sparkline::of_traffic(
            drawn.map(|(_, it)| &it.fill),
            seconds,
        ));

        match summary.count(Measure::Offered) {
            _ if self.has_only_real_clients(row) => {
                row.add(format!("{} acknowledged", self.text(Measure::Acked)));
            }
            0 => row.add_marked(Mark::Unknown, "no record has a result"),
            offered => row.add(format!(
                "{} of {}",
                self.text(Measure::Delivered),
                count(offered, "record")
            )),
        }
        if let Some(name) = worst {
            row.add(format!(
                "{} in `{name}`",
                self.text(Measure::LeastDelivered)
            ));
        }
        if summary.measures.has(Measure::Throughput) {
            row.add(format!("{} records/s", self.text(Measure::Throughput)));
        }
        row.add_counts();

        if summary.count(Measure::Unsettled) + summary.count(Measure::AtRisk) > 0 {
            let marks = [RowKind::Latency, RowKind::Buffer].map(|it| self.mark_of_findings(it));
            row.raise(marks.into_iter().fold(Mark::Unknown, Mark::max));
            row.extension = Some(seconds);
        }
        if let deleted @ 1.. = summary.count(Measure::Deleted) {
            row.conclusion = Some(format!(
                "Deleting a topic removed {}",
                count(deleted, "record")
            ));
            row.raise(Mark::Problem);
        }
        let outside =
            self.simulation.config().producers.len() - self.simulation.exact_producers().count();
        if outside > 0 {
            row.add(format!(
                "not measured for {} outside the focus",
                count(outside as u64, "producer")
            ));
        }
    }

    pub(super) fn latency(self, row: &mut Row) {
        if self.has_only_real_clients(row) {
            return;
        }

        // The row is about the slowest of the services whose records were held up, or else of all.
        let services = &self.summary.services;
        let accounts = self.insight.accounts(self.simulation);
        let measured = services.iter().filter(|it| it.records > 0).rev();
        let slowest = measured.clone().max_by_key(|it| it.quantiles[2]);
        let shown = measured.max_by_key(|it| {
            let delivery = accounts.sum(it.producers.iter().copied()).delivery();
            let has_timeouts = it.limit < it.quantiles[2] && delivery.share() < Some(1.0);
            let is_harmed = it.late.records + it.backlog.records > 0 || has_timeouts;
            (is_harmed, it.quantiles[2])
        });
        let drawn = shown.map(|it| it.producers[0]);
        let drawn = drawn.or_else(|| simulated(self.simulation).next());
        let curve = drawn.and_then(|it| self.insight.curves.latency(it));
        row.sparkline = curve.map(|it| Sparkline::of_peaks(it, LATENCY_SCALE));

        let text = |span: SimSpan| Measure::Latency.text(Some(span.as_seconds()));
        let name = self.summary.measures.worst(Measure::Latency);
        row.subject = name.map(str::to_owned);
        if let Some(shown) = shown {
            let place = name.map(|_| format!(" in `{}`", shown.name));
            row.add(format!(
                "p50 {}, p99 {}{}",
                text(shown.quantiles[0]),
                text(shown.quantiles[2]),
                place.unwrap_or_default()
            ));
            if self.summary.count(Measure::Acked) == 0 {
                row.add_marked(Mark::Unknown, "none acknowledged");
            }
        } else {
            row.add_marked(Mark::Unknown, "no record was sent");
        }

        row.add_counts();
        // Failed records and unpolled reports are slow without being late.
        if services
            .iter()
            .any(|it| it.limit + UNMARKED_DELAY < it.quantiles[2])
        {
            row.raise(Mark::Cost);
        }
        let delayed = services
            .iter()
            .filter(|it| it.late.max.max(it.backlog.max) > SimSpan::ZERO);
        let waits = delayed.map(|it| (it.quantiles[3].max(it.backlog.max), &it.name));
        if let Some((wait, name)) = waits.max() {
            let place = if services.len() > 1 {
                format!(" in `{name}`")
            } else {
                String::new()
            };
            row.add(format!("longest wait {}{place}", number::span(wait)));
        }

        if let Some((slowest, shown)) = slowest.zip(shown) {
            self.add_polling(row, slowest, slowest.name == shown.name);
        }
    }

    /// Says if only the wait for `poll()` makes the slowest service exceed its limit.
    fn add_polling(self, row: &mut Row, slowest: &ServiceLatency, is_shown: bool) {
        let p99 = slowest.quantiles[2];
        let client = self.simulation.client_settings(slowest.producers[0]);
        let account = self
            .insight
            .accounts(self.simulation)
            .sum(slowest.producers.iter().copied());
        let is_polled_late = client.rdkafka().is_some()
            && slowest.limit < p99
            && slowest.late.records + account.failed == 0;
        if !is_shown {
            let reason = if is_polled_late {
                ", which waits for its next poll()"
            } else {
                ""
            };
            let p99 = Measure::Latency.text(Some(p99.as_seconds()));
            row.add(format!("p99 {p99} in `{}`{reason}", slowest.name));
        } else if is_polled_late {
            row.add("brokers acknowledged in time, but the reports wait for the next poll()");
        }
    }

    pub(super) fn buffer(self, row: &mut Row) {
        if self.has_only_real_clients(row) {
            return;
        }

        let (text, measure) = match self.summary.value(Measure::BufferFull) {
            Some(at) => (
                format!("full at {}", self.clock.show(at)),
                Measure::BufferFull,
            ),
            None => (
                format!("peak {}", self.text(Measure::PeakFill)),
                Measure::PeakFill,
            ),
        };
        let name = self.summary.measures.worst(measure);
        let mut producers = self.insight.curves.producers.iter();
        let named = producers.find(|&(&it, _)| {
            name.is_none_or(|name| name == names::producer(self.simulation.config(), it))
        });
        row.sparkline = named.map(|(_, it)| Sparkline::of_peaks(&it.fill, 1.0));

        row.add(text + &self.worst(measure));
        let has_blocked = self.summary.value(Measure::SendBlocked) > Some(0.0);
        if has_blocked {
            row.add_marked(
                Mark::Cost,
                format!("send() blocked for {}", self.text(Measure::SendBlocked)),
            );
        } else {
            row.add("never blocked");
        }

        if self.summary.value(Measure::PeakFill) >= Some(FILL_COST) {
            row.raise(Mark::Cost);
        }
        if measure == Measure::BufferFull || has_blocked {
            row.raise(self.mark_of_findings(RowKind::Delivery));
        }
        let noun = |it: Subject| format!("the backlog of {}", it.label(self.simulation.config()));
        self.add_trend(row, |it| matches!(it, Subject::Producer(_)), &noun);
    }

    pub(super) fn batches(self, row: &mut Row) {
        let has_batches = self.summary.value(Measure::BatchSize).is_some();
        if has_batches {
            row.add(self.text(Measure::BatchSize));
        }
        row.add(format!("{} requests/s", self.text(Measure::RequestRate)));
        if has_batches {
            row.add(format!("ratio {}", self.text(Measure::Compression)));
        }
        if self.simulation.external_producer().is_some() {
            row.add("sizes not measured for real clients");
        }
    }

    pub(super) fn transactions(self, row: &mut Row) {
        let curve = &self.insight.curves.readers_blocked;
        row.sparkline = Some(Sparkline::of_peaks(curve, WAIT_PROBLEM));

        let commits = count(self.summary.count(Measure::Commits), "commit");
        let aborts = self.summary.count(Measure::Aborts) + self.summary.count(Measure::Timeouts);
        row.add(format!("{commits}, {}", count(aborts, "abort")));
        row.add(format!(
            "readers blocked for up to {}",
            self.text(Measure::ReadersBlocked)
        ));
        row.add_counts();

        if aborts > 0 || curve.whole().max >= WAIT_COST {
            row.raise(Mark::Cost);
        }
        let config = self.simulation.config();
        let undelivered = self.summary.triage.leads().filter(|it| it.is_undelivered());
        let mut victims = undelivered.flat_map(|it| it.main().producers());
        let cannot_commit = self.summary.count(Measure::Commits) == 0
            && victims.any(|it| names::transactional_id(config, it).is_some());
        if cannot_commit || self.summary.count(Measure::Hanging) > 0 {
            row.raise(Mark::Problem);
        }
    }

    pub(super) fn consumers(self, row: &mut Row) {
        let groups = self.insight.accounts(self.simulation).groups;
        if let Some(group) = self.summary.worst_group {
            let curve = &groups[group.index()].backlog;
            if groups[group.index()].joined_at.is_some() {
                row.sparkline = Some(Sparkline::of_peaks(
                    curve,
                    WAIT_PROBLEM * curve.notable_level(),
                ));
            }
            if curve.whole().max >= WAIT_COST * curve.notable_level()
                || groups[group.index()].waits.stall.is_some()
            {
                row.raise(Mark::Cost);
            }

            let name = names::group(self.simulation.config(), group);
            row.subject = (groups.len() > 1).then(|| name.to_owned());
            row.add(match self.summary.value(Measure::Lag) {
                Some(_) => format!("`{name}` ends with lag {}", self.text(Measure::Lag)),
                None => format!("`{name}` ends without offsets"),
            });
            if self.summary.value(Measure::PeakLag).is_some() {
                row.add(format!("peak {}", self.text(Measure::PeakLag)));
            }
        }
        let noun = |it: Subject| {
            if self.summary.worst_group.map(Subject::Group) == Some(it) {
                "the lag".to_owned()
            } else {
                format!("the lag of {}", it.label(self.simulation.config()))
            }
        };
        self.add_trend(row, |it| matches!(it, Subject::Group(_)), &noun);
        row.add_counts();
        if let Some((records, group)) = self.insight.accounts(self.simulation).most_unreadable() {
            let name = names::group(self.simulation.config(), group);
            let records = count(records, "record");
            let mark = self.mark_of_findings(RowKind::Replicas).max(Mark::Cost);
            row.add_marked(mark, format!("{records} unreadable"));
            row.conclusion.get_or_insert(format!(
                "Group `{name}` cannot read {records} until their partitions have \
                 min.insync.replicas in sync"
            ));
        }

        let unmeasured = groups.iter().filter(|it| it.joined_at.is_none()).count();
        if unmeasured > 0 {
            row.add(format!(
                "trend not measured for {} that no simulated member has joined",
                count(unmeasured as u64, "group")
            ));
        }
        if unmeasured == groups.len() {
            row.raise(Mark::Unknown);
            row.extension = Some(self.simulation.now().as_seconds());
        }
    }
}
