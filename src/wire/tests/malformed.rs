//! Tests that a malformed frame or batch affects only its own connection to the wire server.

use bytes::Bytes;
use kafka_protocol::messages::{ApiVersionsRequest, MetadataRequest};
use proptest::prelude::*;
use proptest::sample::Index;

use super::client::{Cluster, PLAIN, fetch_request, frame, framed, produce_request};
use crate::wire::check_frame;

#[test]
fn a_malformed_frame_closes_only_its_connection() {
    let header = |key: u8, version: u8| vec![0, key, 0, version, 0, 0, 0, 1, 0xff, 0xff];
    let mut cluster = Cluster::new();
    let mut healthy = cluster.connect(1);
    for (bytes, problem) in [
        // Metadata with 2³¹ - 1 topics, and with 2²⁸ - 2 in a flexible version.
        (
            framed(&[header(3, 1), vec![0x7f, 0xff, 0xff, 0xff]].concat()),
            "Metadata v1 request is malformed",
        ),
        (
            framed(&[header(3, 9), vec![0, 0xff, 0xff, 0xff, 0x7f]].concat()),
            "Metadata v9 request is malformed",
        ),
        (framed(&header(0, 2)), "Produce v2 request is malformed"),
        (framed(&header(1, 99)), "Fetch v99 is not supported"),
        (framed(&header(38, 1)), "CreateDelegationToken is not"),
        (vec![0x16, 3, 1, 2, 0], "it uses TLS"),
        (b"GET / HTTP/1.1".to_vec(), "the length of a request"),
    ] {
        let mut stream = cluster.connect(1);
        cluster.write(&mut stream, &bytes);
        assert_eq!(cluster.read(&mut stream, 1), None);
        cluster.until(|it| it.notes().iter().any(|it| it.contains(problem)));
        assert_eq!(
            cluster
                .call(&mut healthy, 3, &ApiVersionsRequest::default())
                .error_code,
            0
        );
    }
}

#[test]
fn records_that_are_longer_than_any_array_pass_in_both_encodings() {
    let mut cluster = Cluster::new();
    let mut stream = cluster.connect(1);
    let request = produce_request(1, &[&"x".repeat(600_000)], PLAIN, None);
    for (offset, version) in [(0, 8), (1, 9)] {
        let response = cluster.call(&mut stream, version, &request);
        assert_eq!(
            response.responses[0].partition_responses[0].base_offset,
            offset
        );
    }
}

#[test]
fn a_damaged_batch_is_refused() {
    let mut cluster = Cluster::new();
    let mut stream = cluster.connect(1);
    let mut request = produce_request(1, &["abc"], PLAIN, None);
    let good = request.topic_data[0].partition_data[0]
        .records
        .clone()
        .unwrap();
    let flipped = [&good[..good.len() - 2], b"x\0"].concat();
    // CORRUPT_MESSAGE for a wrong checksum or a short batch, INVALID_RECORD for two batches.
    for (bytes, error) in [(flipped, 2), (good[..40].to_vec(), 2), (good.repeat(2), 87)] {
        request.topic_data[0].partition_data[0].records = Some(Bytes::from(bytes));
        assert_eq!(cluster.produce(&mut stream, &request).0, error);
    }
}

proptest! {
    #[test]
    fn a_mutated_request_never_panics(
        version in 4..=12_i16,
        edits in prop::collection::vec(
            (any::<Index>(), prop_oneof![Just(0x7f), Just(0xff), any::<u8>()]),
            1..6,
        ),
    ) {
        for mut bytes in [
            frame(version, &produce_request(1, &["a"], PLAIN, None)),
            frame(version, &fetch_request(0)),
            frame(version, &MetadataRequest::default()),
        ] {
            for (at, byte) in &edits {
                *at.get_mut(&mut bytes[8..]) = *byte;
            }
            check_frame(&bytes[4..]);
        }
    }
}
