//! A simulated consumer's handling of a fetch position that is not in the leader's log, because the
//! log was truncated (KIP-320) or the offset is out of range.
//!
//! Source: `SubscriptionState.maybeCompleteValidation`, `FetchCollector.handleInitializeErrors`.

use crate::kafka::exception::ExceptionClass;
use crate::kafka::settings::OffsetReset;
use crate::sim::consumer::Consumer;
use crate::sim::consumer::subscription::Position;
use crate::sim::fact::exception::Subclass;
use crate::sim::fact::log_event::ConsumerEvent;
use crate::sim::fact::{Exception, Fact};
use crate::sim::ids::BrokerIndex;
use crate::sim::protocol::consumer::{FetchPart, NO_EPOCH};
use crate::sim::runtime::context::Context;

impl Consumer {
    /// After a truncation it continues where the logs diverge, with `earliest` as with `latest`.
    /// Only other invalid positions are reset. Without a reset policy, `poll()` throws.
    pub(super) fn on_invalid_position(
        &mut self,
        ctx: &mut Context<'_>,
        index: usize,
        part: &FetchPart,
        leader: BrokerIndex,
    ) {
        let partition = part.partition;
        let is_truncated = part.to < part.from;
        let name = ctx.config.partition_name(partition.name());
        if self.settings.offset_reset == OffsetReset::None {
            self.exception = Some(if is_truncated {
                Subclass::LogTruncation.exception(format!(
                    "Truncated partitions detected with divergent offsets \
                     {{{name}=OffsetAndMetadata{{offset={}, leaderEpoch={}, metadata=''}}}}",
                    part.to, part.epoch
                ))
            } else {
                let text = format!(
                    "Fetch position FetchPosition{{offset={}}} is out of range for partition {name}",
                    part.from
                );
                Exception::shared(ExceptionClass::OffsetOutOfRange, text)
            });
            return;
        }
        let position = self.position(partition, part.from, leader);
        if is_truncated {
            let epochs = [self.subscription.assigned()[index].epoch, part.epoch];
            self.log(ctx, ConsumerEvent::Truncated(position, part.to, epochs));
            let fact = Fact::TruncationDetected {
                consumer: self.me,
                partition,
                position: part.from,
                offset: part.to,
            };
            ctx.fact(self.rank, fact);
            ctx.coverage.truncate(self.group, partition.name(), part.to);
            self.subscription.seek(index, Position::At(part.to));
            self.subscription.set_epoch(index, part.epoch);
        } else {
            self.log(ctx, ConsumerEvent::OutOfRange(position));
            self.subscription.seek(index, Position::Reset);
            self.subscription.set_epoch(index, NO_EPOCH);
        }
        self.subscription.make_idle(index);
    }
}
