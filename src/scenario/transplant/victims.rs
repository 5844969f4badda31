//! Chooses the victims (producer, partition, brokers and consumer group) when an incident is
//! applied to another scenario, using the load measured in a healthy run.

use crate::scenario::Scenario;
use crate::scenario::vary::Draws;
use crate::sim::config::host::ClientIndex;
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex, TopicIndex};
use crate::text::strings::listed;

use super::needs::{self, Need};
use super::roles::Roles;

/// A consumer without a `rate` is assumed to have this multiple of the capacity that it needs.
const ASSUMED_HEADROOM: f64 = 2.0;

/// A scenario that an incident is applied to, and the load of its healthy run.
pub(crate) struct Host {
    pub(crate) loaded: Scenario,
    /// The value of `extends` that names it; `None` for the generated cluster of a variant.
    pub(crate) reference: Option<String>,
    /// Its name in messages.
    pub(crate) shown: String,
    /// Acknowledged records per second, by producer.
    pub(crate) producer_rates: Vec<f64>,
    /// Why a producer cannot deliver even without a fault.
    pub(crate) obstacle: Option<String>,
    /// The partitions that have a leader.
    pub(crate) partitions: Vec<PartitionLoad>,
    /// The services and groups that are exact beside the victims and bystanders; `None` for all.
    pub(crate) focus: Option<Vec<String>>,
}

/// The placeholder for [`Victims::stable_offset`].
pub(super) const STABLE_OFFSET: &str = "stable-offset";

/// One partition of a healthy run.
pub(crate) struct PartitionLoad {
    pub(crate) topic: TopicIndex,
    pub(crate) number: u32,
    /// The leader comes first.
    pub(crate) replicas: Vec<BrokerIndex>,
    pub(crate) min_isr: usize,
    /// Records per second.
    pub(crate) records: f64,
    /// Bytes per second.
    pub(crate) bytes: f64,
}

/// The host's producer, partition, brokers and group that take the incident's roles.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Victims {
    pub(super) producer: ProducerIndex,
    pub(crate) topic: TopicIndex,
    pub(crate) partition: u32,
    /// The partition's leader, its followers, then all other brokers.
    pub(super) brokers: Vec<BrokerIndex>,
    pub(super) group: Option<GroupIndex>,
    /// The size in bytes of the producer's values, if the incident changes it.
    record_size: Option<u32>,
    /// The partition's last stable offset at the end of a run without operator action.
    pub(crate) stable_offset: u64,
    /// The records that use error budget in spite of the reference solution.
    pub(crate) unavoidable: u64,
    /// The services that were exact in focused trials. Only their records count.
    pub(crate) counted: Vec<String>,
}

impl Host {
    pub(crate) const fn is_generated(&self) -> bool {
        self.reference.is_none()
    }

    pub(super) fn principal(&self, producer: ProducerIndex) -> Option<String> {
        principal(&self.loaded, producer)
    }

    pub(super) fn producer_rate(&self, producer: ProducerIndex) -> f64 {
        self.producer_rates[producer.index()]
    }

    pub(super) fn topic_rate(&self, topic: TopicIndex) -> f64 {
        self.of_topic(topic).map(|it| it.records).sum()
    }

    pub(super) fn of_topic(&self, topic: TopicIndex) -> impl Iterator<Item = &PartitionLoad> {
        self.partitions.iter().filter(move |it| it.topic == topic)
    }

    /// The number that a placeholder stands for.
    pub(super) fn measure(&self, victims: &Victims, name: &str) -> Option<f64> {
        let topic = victims.topic;
        let broker = victims.brokers[0];
        let rate = self.producer_rate(victims.producer);
        let bytes = |keep: &dyn Fn(&PartitionLoad) -> bool| -> f64 {
            let kept = self.partitions.iter().filter(|it| keep(it));
            kept.map(|it| match victims.record_size {
                Some(size) if it.topic == topic => it.records * f64::from(size),
                _ => it.bytes,
            })
            .sum()
        };
        Some(match name {
            "rate" => rate,
            "partitions" => self.of_topic(topic).count() as f64,
            "leader-bytes" => {
                let share = (rate / self.topic_rate(topic)).min(1.0);
                share * bytes(&|it| it.topic == topic && it.replicas[0] == broker)
            }
            "disk-bytes" => bytes(&|it| it.replicas.contains(&broker)),
            "member-rate" => self.capacity(victims)?.0,
            "group-rate" => self.capacity(victims).map(|(rate, count)| rate * count)?,
            STABLE_OFFSET => victims.stable_offset as f64,
            _ => return None,
        })
    }

    /// The records per second that a member of the group can process, and the members that get
    /// partitions of the topic.
    fn capacity(&self, victims: &Victims) -> Option<(f64, f64)> {
        let consumers = self.loaded.config.consumers.iter();
        let members: Vec<_> = consumers
            .filter(|it| Some(it.group) == victims.group)
            .collect();
        let member = members.first()?;
        let needed = member.topics.iter().map(|&topic| {
            let busiest = self
                .of_topic(topic)
                .map(|it| it.records)
                .fold(0.0, f64::max);
            busiest * self.of_topic(topic).count().div_ceil(members.len()) as f64
        });
        let assumed = ASSUMED_HEADROOM * needed.sum::<f64>();
        let rate = member
            .micro_records_per_second
            .map_or(assumed, |it| it as f64 / 1e6);
        let active = members.len().min(self.of_topic(victims.topic).count());
        Some((rate, active as f64))
    }

    /// Each producer that sends, with each partition of its topics that receives records.
    fn candidates(&self) -> impl Iterator<Item = (ProducerIndex, &PartitionLoad)> {
        let producers = (0..).map(ProducerIndex).zip(&self.loaded.config.producers);
        let sending = producers.filter(|(index, _)| self.producer_rate(*index) > 0.0);
        sending.flat_map(move |(index, producer)| {
            let partitions = self.partitions.iter().filter(move |partition| {
                partition.records > 0.0
                    && producer.loads.iter().any(|it| it.topic == partition.topic)
            });
            partitions.map(move |it| (index, it))
        })
    }

    /// The candidates that meet all needs.
    pub(super) fn suitable<'a>(
        &'a self,
        needs: &'a [Need],
    ) -> impl Iterator<Item = (ProducerIndex, &'a PartitionLoad)> {
        let candidates = self.candidates();
        candidates
            .filter(move |(producer, at)| needs.iter().all(|it| it.is_met(self, *producer, at)))
    }

    /// Why no candidate meets all needs.
    fn lack(&self, needs: &[Need]) -> String {
        let shown = &self.shown;
        if self.candidates().next().is_none() {
            return match &self.obstacle {
                Some(why) => {
                    format!("it needs a producer that delivers records; in {shown}, {why}")
                }
                None => format!("it needs a producer with a steady load; {shown} has none"),
            };
        }
        let alone = |it: &&Need| self.suitable(&[**it]).next().is_none();
        let unmet: Vec<_> = needs.iter().filter(alone).map(|it| it.text()).collect();
        if unmet.is_empty() {
            let all: Vec<_> = needs.iter().map(|it| it.text()).collect();
            let all = listed(&all, "and");
            return format!("it needs {all}; no producer and topic of {shown} have all of these");
        }
        format!("it needs {}; {shown} has none", listed(&unmet, "and"))
    }
}

/// Without `User:`; `None` for an anonymous producer.
pub(super) fn principal(scenario: &Scenario, producer: ProducerIndex) -> Option<String> {
    scenario.config.principal(ClientIndex::Producer(producer))
}

pub(super) fn choose(
    roles: &Roles,
    record_size: Option<u32>,
    host: &Host,
    seed: u64,
) -> Result<Victims, String> {
    let config = &host.loaded.config;
    let shown = &host.shown;
    if config.brokers.len() < roles.brokers.len() {
        let wanted = roles.brokers.len();
        let found = config.brokers.len();
        return Err(format!("it needs {wanted} brokers; {shown} has {found}"));
    }
    if let Some(it) = config
        .producers
        .iter()
        .find(|it| roles.brings.contains(&it.name))
    {
        let name = &it.name;
        return Err(format!(
            "it adds a producer named `{name}`; {shown} already has one"
        ));
    }
    let mut needs = roles.needs.clone();
    if roles.group.is_some() && !needs.contains(&Need::ReadCommitted) {
        needs.push(Need::Group);
    }
    needs.extend(roles.rack.as_ref().map(|_| Need::Racks));
    needs.dedup();
    let mut draws = Draws::new(seed, "victims");
    let mut draw = |count: usize| draws.below(count as u64) as usize;
    let chosen = host
        .suitable(&needs)
        .nth(draw(host.suitable(&needs).count()));
    let (producer, partition) = chosen.ok_or_else(|| host.lack(&needs))?;
    let groups = needs::groups(host, partition, &needs);
    let all = (0..config.brokers.len()).map(|it| BrokerIndex(it as u16));
    let others = all.filter(|it| !partition.replicas.contains(it));
    Ok(Victims {
        producer,
        topic: partition.topic,
        partition: partition.number,
        brokers: partition.replicas.iter().copied().chain(others).collect(),
        group: groups.get(draw(groups.len())).copied(),
        record_size,
        stable_offset: 0,
        unavoidable: 0,
        counted: Vec::new(),
    })
}
