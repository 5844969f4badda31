//! Input as people write it is accepted, or its error names the cause.

use crate::support::sandbox::Sandbox;

const SHOP: &str = "scenario.duration = '9s'
topic = [{ name = 'orders' }]
producer = [{ name = 'shop', count = 2, load = [{ topic = 'orders', rate = 1 }] }]
";
const BROKERS: &str = "broker = [{ id = 1 }, { id = 2 }]\n";

fn check(rest: &str, code: i32) -> crate::support::sandbox::Printed {
    let sandbox = Sandbox::empty();
    sandbox.write("s.toml", [SHOP, rest].concat());
    sandbox.run("check s.toml", code)
}

#[test]
fn broker_tables_need_no_cluster_table() {
    check(BROKERS, 0);
    check("", 2).has("the scenario has no [cluster]");
    check("broker = []", 2).has("the cluster has no brokers");
}

#[test]
fn a_mistyped_command_gets_the_right_advice() {
    for (line, advice) in [
        ("rate Shop 100 --for 1s", "did you mean `shop`?"),
        ("deploy Shop linger.ms=1", "did you mean `shop`?"),
        ("rate shop 100 --for 1,5s", "decimals with a point"),
        ("rate shop 1,000", "has no comma"),
    ] {
        let timeline = format!("timeline = [{{ at = '1s', do = '{line}' }}]");
        check(&[BROKERS, &timeline].concat(), 2).has(advice);
    }
}

#[test]
fn incremental_allocation_takes_a_codec_only_with_batches_below_one_chunk() {
    for (rest, code) in [
        ("compression.type=lz4", 2),
        ("compression.type=lz4\nbatch.size=16383", 0),
        ("compression.type=none", 0),
    ] {
        let sandbox = Sandbox::empty();
        let given = "bootstrap.servers=k:9092\nbuffer.memory.allocation.strategy=incremental\n";
        sandbox.write("p.properties", [given, rest].concat());
        sandbox.run("lint p.properties --version 4.4", code);
    }
}
