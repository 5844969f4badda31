//! Tests importing key lists, payload samples and units in the forms that users write them.

use kdrill::sim::config::{KeyChoice, ValueConfig};

use crate::support::sandbox::Sandbox;

const KEY_FILE: &str = r#"producer.p.load.1.key={file="list"}"#;

#[test]
fn both_key_readers_take_exports_and_uniq_counts() {
    let sandbox = Sandbox::of("import");
    let expected = sandbox
        .pipe("oslo\t90\nrome\t7", "keys --format csv", 0)
        .out;
    for text in [
        &sandbox.read("keys.csv"),
        "city;n\r\noslo;90\r\n;\r\nrome;7\r\n",
        "Report\ncount,key\n90,oslo\n7,rome\n",
        "     90 oslo\n      7 rome\n\n",
    ] {
        sandbox.write("list", text);
        assert_eq!(
            sandbox
                .run("keys -f list --format csv", 0)
                .has("read as")
                .out,
            expected
        );
        let loaded = sandbox.open("base.toml", &[KEY_FILE]);
        let keys = &loaded.config.producers[0].loads[0].keys;
        assert_eq!(keys.keys, [b"oslo", b"rome"]);
        assert_eq!(keys.choice, KeyChoice::Weighted(vec![90.0, 7.0]));
    }
}

#[test]
fn an_ambiguous_list_stays_literal_with_a_hint() {
    let sandbox = Sandbox::of("import");
    sandbox
        .pipe("a,1\nb,2\n", "keys --format csv", 0)
        .has(r#""b,2",1,"#)
        .has("--input-format");
    sandbox
        .pipe("a,1\nb,2\n", "keys --format csv --input-format csv", 0)
        .has(" b,2,");
    sandbox
        .pipe("a\nnull\n\n", "keys", 0)
        .has("2 keys")
        .has("--null-marker null");
}

#[test]
fn console_consumer_output_gives_its_keys() {
    let sandbox = Sandbox::of("import");
    let expected = sandbox.run("keys a null b --null-marker null", 0).out;
    for text in [
        "a\t{}\nnull\t{}\nb\tnull\n",
        "a\t5\nnull\t6\nb\t7\nProcessed a total of 3 messages\n",
    ] {
        assert_eq!(sandbox.pipe(text, "keys", 0).out, expected);
    }
}

#[test]
fn a_key_list_may_be_larger_than_a_scenario() {
    let sandbox = Sandbox::of("import");
    let keys: Vec<_> = (0..400_000).map(|it| format!("customer-{it:06}")).collect();
    sandbox.write("list", keys.join("\n"));
    assert_eq!(
        sandbox.open("base.toml", &[KEY_FILE]).config.producers[0].loads[0]
            .keys
            .keys
            .len(),
        400_000
    );
}

#[test]
fn indented_json_is_one_payload_per_value() {
    let sandbox = Sandbox::of("import");
    let expected =
        ValueConfig::Sample([br#"{"b":"x \" y","a":1.0}"#[..].into(), b"{}"[..].into()].into());
    let first = "{\n \"b\": \"x \\\" y\",\n \"a\": 1.0\n}";
    for text in [
        format!("[\n{first},\n{{}}\n]\n"),
        format!("{first}\n{{}}\n"),
    ] {
        sandbox.write("sample", text);
        let loaded = sandbox.open(
            "base.toml",
            &[r#"producer.p.load.1.value={sample="sample"}"#],
        );
        assert_eq!(loaded.config.producers[0].loads[0].values, expected);
    }
}

#[test]
fn typed_forms_equal_their_plain_forms() {
    let sandbox = Sandbox::of("import");
    for (path, typed, plain) in [
        ("scenario.duration", "5 seconds", "5s"),
        ("cluster.link.bandwidth", "2Gbps", "250MB/s"),
        ("producer.p.client", "Librdkafka", "librdkafka"),
        ("producer.p.load.1.rate", "10k", "10000"),
        ("producer.p.load.1.value.bytes", "2KiB", "2048"),
    ] {
        let [typed, plain] =
            [typed, plain].map(|value| sandbox.open("base.toml", &[&format!("{path}={value}")]));
        assert_eq!(typed.config, plain.config, "{path}");
    }
}

#[test]
fn trailing_empty_lines_are_skipped_in_a_long_key_list() {
    let list = format!("{}\nlast\n\n\n", "customer\n".repeat(10_000));
    Sandbox::of("import")
        .pipe(list, "keys", 0)
        .has("empty lines skipped: 2;");
}
