//! Refuses SASL, share groups and the protocol of KIP-848, with a note that says what to change.
//!
//! Their APIs are advertised, because a client that misses one gives up without telling the broker.
//! A plaintext listener, and a broker that has the protocol disabled, return the same errors.

use kafka_protocol::ResponseError;
use kafka_protocol::messages::{
    ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, SaslHandshakeRequest,
    SaslHandshakeResponse, ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse,
};

use super::context::{Context, Plan, text};

const NO_SASL: &str = "a client uses SASL, which kdrill lacks; set security.protocol=PLAINTEXT";
const NO_KIP_848: &str =
    "a consumer uses the protocol of KIP-848, which kdrill lacks; set group.protocol=classic";
const NO_SHARE_GROUPS: &str =
    "a consumer joins a share group, which kdrill lacks; use an ordinary consumer group";

pub(super) fn sasl_handshake(
    context: &mut Context<'_>,
    _: SaslHandshakeRequest,
) -> Plan<SaslHandshakeResponse> {
    context.shared.note_problem(NO_SASL.to_owned());
    let error = ResponseError::IllegalSaslState.code();
    Plan::read(move |_| SaslHandshakeResponse::default().with_error_code(error))
}

pub(super) fn consumer_group_heartbeat(
    context: &mut Context<'_>,
    _: ConsumerGroupHeartbeatRequest,
) -> Plan<ConsumerGroupHeartbeatResponse> {
    context.shared.note_problem(NO_KIP_848.to_owned());
    Plan::read(|_| {
        ConsumerGroupHeartbeatResponse::default()
            .with_error_code(ResponseError::UnsupportedVersion.code())
            .with_error_message(Some(text(NO_KIP_848)))
    })
}

pub(super) fn share_group_heartbeat(
    context: &mut Context<'_>,
    _: ShareGroupHeartbeatRequest,
) -> Plan<ShareGroupHeartbeatResponse> {
    context.shared.note_problem(NO_SHARE_GROUPS.to_owned());
    Plan::read(|_| {
        ShareGroupHeartbeatResponse::default()
            .with_error_code(ResponseError::UnsupportedVersion.code())
            .with_error_message(Some(text(NO_SHARE_GROUPS)))
    })
}
