//! Tests `kafka-consumer-groups.sh --delete-offsets` on a group with active members.

use super::{BILLING, Desk};

const GROUP: &str = "kafka-consumer-groups.sh --group billing";

#[test]
fn offsets_of_a_topic_that_a_member_reads_are_not_deleted() {
    let line = format!("{GROUP} --delete-offsets --topic events");
    Desk::shop(BILLING)
        .waits(5.0)
        .is_refused(&line, "actively subscribed");
}

#[test]
fn offsets_of_a_topic_that_no_member_reads_are_deleted_beside_those_that_stay() {
    let mut desk = Desk::shop(&format!("{BILLING}start = '2s'\n[[topic]]\nname = 'old'"));
    desk.types(&format!(
        "{GROUP} --reset-offsets --topic old --to-latest --execute"
    ));
    desk.waits(9.0)
        .sees(&format!("{GROUP} --describe"), " old ");
    desk.sees(
        &format!("{GROUP} --delete-offsets --topic old --topic events"),
        "partition-level error",
    );
    assert!(!desk.reads(&format!("{GROUP} --describe")).contains(" old "));
}
