//! The summary's rows about partitions, replicas and disks.

use std::cmp::Reverse;

use super::sparkline::Sparkline;
use super::{Mark, Row, Source};
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::warning::Subject;
use crate::insight::measurement::accounts::{Health, PartitionAccount};
use crate::insight::measurement::condition::SATURATED;
use crate::insight::observation::events::message::count;
use crate::insight::observation::metrics::reading::of_topic;
use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::fact::symptom::SymptomKind;
use crate::sim::view::PartitionView;
use crate::text::number::{self, plural};

/// The clause on partitions that are being moved. It describes the first that is furthest behind.
fn moving_text<'a>(
    moving: impl Iterator<Item = &'a PartitionView> + Clone,
    simulation: &Simulation,
) -> Option<String> {
    let missing = |it: &&PartitionView| Reverse(it.replicas.len().saturating_sub(it.isr.len()));
    let view = moving.clone().min_by_key(missing)?;
    let subject = match moving.count() - 1 {
        0 => "is".to_owned(),
        more => format!("and {more} more are"),
    };
    Some(format!(
        "`{}` {subject} being moved, with {} of {} in sync",
        names::partition(simulation.config(), view.index),
        view.isr.len(),
        view.replicas.len()
    ))
}

/// The seconds to add to a run that ends under-replicated: its length, or the rest of a roll.
fn replica_extension(simulation: &Simulation) -> f64 {
    let roll = simulation.roll_time_left().as_seconds();
    roll.max(simulation.now().as_seconds())
}

impl Source<'_> {
    pub(super) fn partitions(self, row: &mut Row) {
        let summary = self.summary;
        row.add_counts();
        row.add(match summary.value(Measure::Skew) {
            _ if self.insight.partitions().len() == 1 => "1 partition".to_owned(),
            Some(skew) => format!("busiest {skew:.2}x the mean{}", self.worst(Measure::Skew)),
            None => "too few records to compare".to_owned(),
        });
        if summary.value(Measure::MovedKeys) > Some(0.0) {
            row.add(format!(
                "{} of the keys move{}",
                self.text(Measure::MovedKeys),
                self.worst(Measure::MovedKeys)
            ));
        }
        if summary.measures.has(Measure::CrossRack) {
            row.add(format!("{} cross-rack", self.text(Measure::CrossRack)));
        }
    }

    pub(super) fn replicas(self, row: &mut Row) {
        let curves = &self.insight.curves;
        let partitions = self.insight.partitions();
        let config = self.simulation.config();
        let Some((smallest, topic)) = curves.smallest_isr else {
            return row.add("no partition exists");
        };
        row.sparkline = Some(Sparkline::of_lows(&curves.in_sync));

        let account = |view| PartitionAccount::of(view, self.simulation);
        let lacking = partitions.iter().filter(|it| account(it).lacks_replicas());
        let weakest = lacking.min_by_key(|it| (Reverse(account(it).health), account(it).in_sync));
        let moving = partitions
            .iter()
            .filter(|it| account(it).health == Health::Moving);
        if let Some(text) = moving_text(moving.clone(), self.simulation) {
            row.add_marked(Mark::Cost, text);
        }

        if weakest.is_none() && curves.in_sync.whole().min >= 1.0 {
            if moving.count() == 0 {
                row.add(format!("{smallest} of {smallest} in sync throughout"));
            }
        } else {
            let has_others = of_topic(partitions, topic).len() < partitions.len();
            let place = if has_others {
                format!(" in `{}`", names::topic(config, topic))
            } else {
                String::new()
            };
            row.add_marked(Mark::Cost, format!("smallest ISR {smallest}{place}"));
            match weakest {
                Some(view) => self.under_replicated(row, view),
                None if moving.count() == 0 => row.add("all in sync at the end"),
                None => {}
            }
        }
        let noun = |it: Subject| format!("the lag of {}", it.label(config));
        self.add_trend(row, |it| matches!(it, Subject::Broker(_)), &noun);

        // Kafka lowers the minimum to the number of replicas.
        let min_isr = |view: &PartitionView| {
            self.simulation
                .topic_settings(view.topic)
                .map_or(1, |it| it.min_insync_replicas as usize)
        };
        let mut topics = partitions.iter().filter(|it| it.number == 0);
        if let Some(view) = topics.find(|it| it.replicas.len() < min_isr(it).max(2)) {
            row.add(format!(
                "`{}` has only {}",
                names::topic(config, view.topic),
                count(view.replicas.len() as u64, "replica")
            ));
            if view.min_isr < min_isr(view) {
                row.add(format!(
                    "min.insync.replicas={} acts as {}",
                    min_isr(view),
                    view.replicas.len()
                ));
            }
        }
    }

    /// `weakest` is the under-replicated partition with the fewest replicas in sync.
    fn under_replicated(self, row: &mut Row, weakest: &PartitionView) {
        let simulation = self.simulation;
        let config = simulation.config();
        let since = self
            .insight
            .curves
            .under_replicated_since
            .unwrap_or(simulation.now());
        let partitions = count(self.summary.count(Measure::UnderReplicated), "partition");
        let PartitionAccount {
            in_sync: left,
            replicas,
            ..
        } = PartitionAccount::of(weakest, simulation);
        row.add_marked(
            Mark::Unknown,
            format!(
                "{partitions} under-replicated since {}",
                self.clock.at(since)
            ),
        );
        row.add(format!(
            "`{}` ends with {left} of {replicas} in sync",
            names::partition(config, weakest.index),
        ));
        row.extension = Some(replica_extension(simulation));

        let has_replica = |broker| {
            self.insight
                .partitions()
                .iter()
                .any(|it| it.replicas.contains(&broker))
        };
        let down = config
            .broker_indices()
            .filter(|&it| simulation.stays_down(it) && has_replica(it));
        let has_had = |kind| {
            let has = |broker| {
                simulation
                    .symptoms(kind, None)
                    .any(|it| it.symptom.broker == broker)
            };
            down.clone().all(has)
        };
        let reason = match [SymptomKind::OutOfMemory, SymptomKind::LogDirectoryFailed].map(has_had)
        {
            [true, _] => " (out of heap)",
            [_, true] => " (disk full)",
            _ => "",
        };
        let down: Vec<_> = down.map(|it| config.brokers[it.index()].id).collect();
        if down.is_empty() {
            return;
        }

        let margin = self.margin(weakest, left);
        row.raise(Mark::Problem);
        row.conclusion = Some(format!(
            "The run ends without {} {}{reason}, so {partitions} {} under-replicated, and {margin}",
            plural(down.len(), "broker", "brokers"),
            names::numbers(&down),
            plural(self.summary.count(Measure::UnderReplicated), "is", "are"),
        ));
    }

    /// What the partitions that are as weak as `weakest`, with `left` replicas in sync, can bear.
    fn margin(self, weakest: &PartitionView, left: usize) -> String {
        let simulation = self.simulation;
        let config = simulation.config();
        let views = self.insight.partitions().iter();
        let alike = views.filter(|it| {
            let account = PartitionAccount::of(it, simulation);
            account.lacks_replicas()
                && account.in_sync == left
                && (left == 0 || it.min_isr == weakest.min_isr)
        });
        let alike = alike.count() as u64;
        let subject = match alike {
            0 | 1 => format!("`{}`", names::partition(config, weakest.index)),
            _ if alike == self.summary.count(Measure::UnderReplicated) => "they".to_owned(),
            _ => format!("{alike} of them"),
        };
        let margin = match (left, left.checked_sub(weakest.min_isr)) {
            (0, _) => format!("{} offline", plural(alike, "is", "are")),
            (_, None) => format!(
                "{} writes with acks=all",
                plural(alike, "refuses", "refuse")
            ),
            (1, _) => format!(
                "{} only one copy of each new record",
                plural(alike, "has", "have")
            ),
            (_, Some(0)) => "cannot lose another replica and still accept acks=all".to_owned(),
            (_, Some(spare)) => format!(
                "can lose {} and still accept acks=all",
                count(spare as u64, "more replica")
            ),
        };
        format!("{subject} {margin}")
    }

    pub(super) fn disks(self, row: &mut Row) {
        let disks = &self.ending.disks;
        let fullest = disks
            .iter()
            .rev()
            .max_by(|one, other| one.share.total_cmp(&other.share));
        let Some((first, fullest)) = disks.first().zip(fullest) else {
            return;
        };
        row.sparkline = Some(Sparkline::of_peaks(&self.insight.curves.disk, 1.0));

        let name = |broker| names::broker(self.simulation.config(), broker);
        row.add(format!(
            "{} on broker {}",
            self.text(Measure::DiskUsed),
            name(fullest.broker)
        ));
        let other = if first.broker == fullest.broker {
            String::new()
        } else {
            format!("broker {} ", name(first.broker))
        };
        let most = disks.iter().map(|it| it.final_share).fold(0.0, f64::max);
        match first.seconds_left {
            Some(..=0.0) => row.add_marked(Mark::Problem, format!("{other}full")),
            Some(_) => row.add_marked(
                Mark::Cost,
                format!("{other}full in {}", self.text(Measure::DiskFull)),
            ),
            None if most < SATURATED => row.add(format!("at most {} later", number::share(most))),
            None => row.add_marked(
                Mark::Unknown,
                format!("retention may let it reach {}", number::share(most)),
            ),
        }
    }
}
