//! Wire protocol test of group coordinator failover: the coordinator moves only with a leader
//! election, and a pending `JoinGroup` then gets its response.

use kafka_protocol::messages::join_group_request::JoinGroupRequestProtocol;
use kafka_protocol::messages::{FindCoordinatorRequest, JoinGroupRequest};

use super::client::{Cluster, frame};
use crate::sim::time::SimSpan;
use crate::wire::context::text;

fn coordinator_id(cluster: &mut Cluster) -> i32 {
    let request = FindCoordinatorRequest::default().with_key(text("g"));
    cluster.call(&mut cluster.connect(3), 3, &request).node_id.0
}

#[test]
fn a_coordinator_moves_back_only_on_election_and_fails_a_pending_join() {
    let mut cluster = Cluster::new();
    assert_eq!(coordinator_id(&mut cluster), 1);
    for line in ["broker stop 1", "broker start 1"] {
        cluster.command(line);
        cluster.skip(SimSpan::from_seconds(10));
        assert_eq!(coordinator_id(&mut cluster), 2, "after {line}");
    }

    // The join waits 3 s for more members.
    let join = JoinGroupRequest::default()
        .with_group_id(text("g").into())
        .with_session_timeout_ms(30_000)
        .with_rebalance_timeout_ms(30_000)
        .with_protocol_type(text("consumer"))
        .with_protocols(vec![JoinGroupRequestProtocol::default()]);
    let mut stream = cluster.connect(2);
    cluster.write(&mut stream, &frame(3, &join));
    (0..20).for_each(|_| cluster.step());
    cluster.command("kafka-leader-election.sh --election-type preferred --all-topic-partitions");
    assert_eq!(
        cluster
            .receive::<JoinGroupRequest>(&mut stream, 3)
            .error_code,
        16
    );
    assert_eq!(coordinator_id(&mut cluster), 1);
}
