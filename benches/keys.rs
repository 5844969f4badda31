//! Benchmarks the key-distribution pass of `kdrill keys` against bare loops that hash the same
//! keys.
//!
//! Results are in keys per second, and comparable within one run: `hashes` (the three hashes
//! alone), `murmur2` (one of them), `pass` (reading a file, counting, hashing and summing for seven
//! partitioners), and `pass-and-grow`.

use std::hint::black_box;

use clap::Parser;
use criterion::{Criterion, Throughput, criterion_group, criterion_main};
use kdrill::app::keys::KeysArgs;
use kdrill::kafka::hash::murmur2_partition;
use kdrill::kafka::rdkafka_partitioner::KeyHash;

/// Keys of one measurement.
const KEYS: u64 = 1_000_000;
const PARTITIONS: u32 = 12;

#[derive(Parser)]
struct Line {
    #[command(flatten)]
    keys: KeysArgs,
}

fn keys(criterion: &mut Criterion) {
    let mut lines = String::new();
    for n in 0..KEYS {
        lines.extend([
            "tenant-",
            &n.to_string(),
            "/user-",
            &(n * 7).to_string(),
            "\n",
        ]);
    }
    let split: Vec<&[u8]> = lines.as_bytes().split(|&byte| byte == b'\n').collect();
    let mut group = criterion.benchmark_group("keys");
    group.sample_size(10);
    group.throughput(Throughput::Elements(KEYS));
    group.bench_function("murmur2", |bench| {
        bench.iter(|| {
            let partitions = split.iter().map(|key| murmur2_partition(key, PARTITIONS));
            black_box(partitions.map(u64::from).sum::<u64>())
        });
    });
    group.bench_function("hashes", |bench| {
        bench.iter(|| {
            let partitions = split
                .iter()
                .flat_map(|key| KeyHash::ALL.map(|hash| u64::from(hash.of(key) % PARTITIONS)));
            black_box(partitions.sum::<u64>())
        });
    });
    let folder = tempfile::tempdir().expect("a folder");
    let [input, output] = ["keys", "report"].map(|it| folder.path().join(it).display().to_string());
    std::fs::write(&input, &lines).expect("a file");
    let partitions = PARTITIONS.to_string();
    let words = [
        "keys",
        "-f",
        &input,
        "-o",
        &output,
        "-p",
        &partitions,
        "--list",
        "0",
    ];
    for (name, grow) in [("pass", None), ("pass-and-grow", Some("--grow=18"))] {
        let line = Line::parse_from(words.into_iter().chain(grow));
        group.bench_function(name, |bench| {
            bench.iter(|| line.keys.run().expect("a report"));
        });
    }
    group.finish();
}

criterion_group!(benches, keys);
criterion_main!(benches);
