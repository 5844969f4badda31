//! The kinds of harm to a record, such as failed, lost or duplicated.

use std::sync::Arc;

use crate::insight::observation::events::message::count;
use crate::insight::observation::ledger::DuplicateCause;
use crate::insight::observation::measure::Measure;
use crate::kafka::rdkafka_error::RdkafkaError;
use crate::sim::config::ClientConfig;
use crate::sim::fact::{ErrorClass, Exception};
use crate::sim::ids::{PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::number::plural;

/// A bad outcome of a record. Causes come before their consequences.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum Harm {
    /// Accepted by `send()`, and failed in its callback.
    Failed(ErrorClass),
    Refused(ErrorClass),
    /// Acknowledged, and in no log.
    Lost,
    /// Still in the client when its process ended.
    Abandoned,
    /// Acknowledged, and its transaction was aborted.
    Aborted,
    Duplicated(DuplicateCause),
    Reordered,
}

impl Harm {
    /// The total that counts it.
    pub(crate) const fn measure(self) -> Measure {
        match self {
            Self::Failed(_) => Measure::Failed,
            Self::Refused(_) => Measure::Refused,
            Self::Lost => Measure::Lost,
            Self::Abandoned => Measure::Abandoned,
            Self::Aborted => Measure::Aborted,
            Self::Duplicated(_) => Measure::Duplicated,
            Self::Reordered => Measure::Reordered,
        }
    }

    pub(crate) const fn error(self) -> Option<ErrorClass> {
        match self {
            Self::Failed(class) | Self::Refused(class) => Some(class),
            _ => None,
        }
    }

    pub(super) fn text(self, records: u64, owner: &str, exception: Option<&Exception>) -> String {
        let error = exception.map_or_else(String::new, |it| {
            format!("{}: {}", it.name(), it.text.trim_end_matches('.'))
        });
        let were = plural(records, "was", "were");
        let (noun, what) = match self {
            Self::Failed(_) => ("record", format!("failed with {error}")),
            Self::Refused(_) => ("send() call", format!("{were} refused with {error}")),
            Self::Lost => ("acknowledged record", format!("{were} lost")),
            Self::Abandoned => ("record", format!("{were} abandoned in the client")),
            Self::Aborted => ("acknowledged record", format!("{were} aborted")),
            Self::Duplicated(_) => ("record", format!("{were} written again")),
            Self::Reordered => ("record", format!("{were} written out of order")),
        };
        format!("{} of {owner} {what}", count(records, noun))
    }
}

/// The latest occurrence of one kind of harm.
#[derive(Clone, Debug)]
pub(super) struct Incident {
    pub(super) producer: ProducerIndex,
    pub(super) harm: Harm,
    pub(super) at: SimTime,
    pub(super) topic: Option<TopicIndex>,
    pub(super) partition: Option<PartitionIndex>,
    pub(super) exception: Option<Arc<Exception>>,
}

impl Incident {
    pub(super) const fn new(producer: ProducerIndex, harm: Harm, at: SimTime) -> Self {
        Self {
            producer,
            harm,
            at,
            topic: None,
            partition: None,
            exception: None,
        }
    }

    /// Whether a batch failed because all its attempts timed out within the delivery timeout.
    /// librdkafka reports that as an expiry, which it cannot be if no record has waited so long.
    pub(super) fn has_spent_retries(&self, client: &ClientConfig, longest_wait: SimSpan) -> bool {
        let (Some(exception), Harm::Failed(_)) = (&self.exception, self.harm) else {
            return false;
        };
        let Some(java) = client.java() else {
            let has_expired = client
                .delivery_timeout()
                .is_some_and(|it| it <= longest_wait);
            return exception.class == RdkafkaError::MsgTimedOut.into()
                && client.retries() < i32::MAX.cast_unsigned()
                && !has_expired;
        };

        let attempts = u64::from(java.retries) + 1;
        exception.is_request_timeout()
            && attempts.saturating_mul(java.request_timeout_ms) < java.delivery_timeout_ms
    }
}
