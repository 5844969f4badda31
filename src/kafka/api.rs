//! The request types of Kafka's protocol that simulated clients send, such as Produce and Metadata.

#[derive(
    Clone, Copy, Debug, PartialEq, Hash, Eq, strum::Display, strum::EnumString, strum::VariantNames,
)]
#[strum(ascii_case_insensitive)]
#[expect(
    clippy::enum_variant_names,
    reason = "Kafka names an API `ApiVersions`"
)]
pub enum Api {
    Produce,
    Fetch,
    ListOffsets,
    Metadata,
    OffsetCommit,
    OffsetFetch,
    FindCoordinator,
    JoinGroup,
    Heartbeat,
    LeaveGroup,
    SyncGroup,
    ApiVersions,
    InitProducerId,
    AddPartitionsToTxn,
    AddOffsetsToTxn,
    EndTxn,
    TxnOffsetCommit,
}
