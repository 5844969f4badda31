//! Converts a scenario's `[[quota]]` tables to validated producer byte-rate quotas.

use crate::kafka::quota::{Quota, QuotaEntity, QuotaName};
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::sim::config::ProducerConfig;

use super::{World, zero};

/// The name of the default quota entity.
const DEFAULT: &str = "<default>";

/// The quotas in file order; of two for the same entity, the later one wins.
pub(super) fn quotas(
    world: &mut World<'_>,
    root: Fields<'_>,
    producers: &[ProducerConfig],
) -> Vec<Quota> {
    let mut quotas: Vec<Quota> = Vec::new();
    for fields in root.tables("quota") {
        let name = |key: &str| {
            fields.text(key).map(|name| match name {
                DEFAULT => QuotaName::Default,
                name => QuotaName::Of(name.to_owned()),
            })
        };
        let entity = QuotaEntity {
            user: name("user"),
            client_id: name("client-id"),
        };
        if entity.user.is_none() && entity.client_id.is_none() {
            let problem =
                Problem::new("[[quota]] requires `client-id` or `user`").at(fields.span, "");
            world.problem(problem.hint("client-id = \"NAME\", or \"<default>\" for all others"));
            continue;
        }
        let Some(producer_byte_rate) = fields.byte_rate("producer-byte-rate") else {
            continue;
        };
        if producer_byte_rate == 0 {
            world.problem(zero(&fields, "producer-byte-rate"));
            continue;
        }

        if let Some(QuotaName::Of(id)) = &entity.client_id
            && !producers.is_empty()
            && producers.iter().all(|it| it.client.client_id() != id)
        {
            let note = Problem::new("no producer has this client.id at the start");
            let note = note.at(fields.span_of("client-id"), "");
            let hint = "a producer's name is not its client.id; set config.client.id";
            world.diagnostics.note(note.hint(hint));
        }
        quotas.retain(|quota| quota.entity != entity);
        quotas.push(Quota {
            entity,
            producer_byte_rate,
        });
    }
    quotas
}
