//! Tests of secret masking: how much of a command is masked, and which values are not credentials.

use proptest::prelude::*;

use super::*;

fn knowing(variables: &[(&str, &str)]) -> Secrets {
    let mut secrets = Secrets::default();
    secrets.set_public(&["orders", "tokens"]);
    for (name, value) in variables {
        secrets.learn_variable(name, value).unwrap();
    }
    secrets
}

#[test]
fn a_command_keeps_everything_but_its_credentials() {
    // `«` and `»` enclose what must be masked.
    for marked in [
        "set producer p linger.ms=5",
        "set producer p our.key=«a b» linger.ms=5",
        "x --topic=t my.pin=«12 34»",
        "x 'sasl.jaas.config=«a --b»' --c",
        "x --add-config ssl.key.password=«a,b»,retention.ms=5 --alter",
        "x ssl.key.password «open»",
        "set producer p bootstrap.servers=«me:pw@host»",
        "PASSWORD=«a» kafka-topics.sh --list; echo done",
        "keytool -storepass «a» -list",
        "curl -H \"Authorization: Bearer «abc»\" http://host:8083/",
        "curl -su admin:«abc» http://host",
        "echo ${TOKEN:-«abc»} ${TOKEN:?missing}",
        "echo \"Password: \" && true",
        "kubectl set env deployment/p KAFKA_LINGER_MS=40",
        "export PASSWORD_FILE=/run/pw TP=password-resets:0",
        "kafka-consumer-groups.sh --topic refresh-token:0,1 --to-latest",
        "docker run -u 1000:1000 image",
        "follow token=5",
        "echo \"topic $t has lag=5\"; kubectl get pods -n consumer -l app=web",
        "openssl enc -k «abc» -in f",
        "x 'SCRAM-SHA-256=[password=«a»],SCRAM-SHA-512=[iterations=8192,password=«b»]' --alter",
        "kafka-configs.sh --add-config 'SCRAM-SHA-512=[iterations=8192,password=«b»]'",
        "kafka-configs.sh --add-config 'SCRAM-SHA-512=[password=«b»,iterations=8192]'",
        "x SCRAM-SHA-256=[password=«a,b],c=d»,iterations=8192] --alter",
        r"x 'SCRAM-SHA-256=[password=«a'\''b] c»]'",
        r#"x "SCRAM-SHA-256=[password=«'a'-b»]""#,
        "x --add-config 'ssl.key.password=«a»,ssl.keystore.password=«b»,retention.ms=5'",
        r#"deploy p 'sasl.jaas.config=«M required password="a";»' our.key=«b» rate=5"#,
        "deploy p OUR_KEY=«a» rate=5",
        "kcat -X sasl.password=«a» -L",
        "PW=«$(cat f | head -1)» && true",
        "what-if producer.p.config.ssl.key.pem=«a» producer.p.config.linger.ms=5",
        "kubectl set env deploy/p KAFKA_SSL_KEY_PEM=«a» KAFKA_HEAP_OPTS=-Xmx1g --namespace=x",
    ] {
        let mut expected = marked.to_owned();
        while let Some((start, end)) = expected.find('«').zip(expected.find('»')) {
            expected.replace_range(start..end + '»'.len_utf8(), MASK);
        }
        assert_eq!(masked(&marked.replace(['«', '»'], "")), expected);
    }
}

#[test]
fn a_short_value_is_masked_only_where_it_stands_alone() {
    let secrets = knowing(&[("API_KEY", "test"), ("PASS", "1"), ("TOKEN", "orders")]);
    assert_eq!(
        secrets.mask("test latest PASS=1 broker 1 orders"),
        "[hidden] latest PASS=[hidden] broker 1 orders"
    );
}

#[test]
fn an_ordinary_word_as_a_password_does_not_change_a_command() {
    let secrets = knowing(&[("PASSWORD", "kafka"), ("TOKEN", "hunter2")]);
    assert_eq!(
        secrets.mask_arguments("kafka-topics.sh -b kafka-1:9092 --topic x-hunter2 kafka"),
        "kafka-topics.sh -b kafka-1:9092 --topic x-[hidden] [hidden]"
    );
}

#[test]
fn a_known_value_is_starred_while_it_is_typed() {
    let secrets = knowing(&[("PASSWORD", "hunter2")]);
    assert_eq!(secrets.starred("echo hunt"), "echo ****");
    assert_eq!(secrets.starred("echo tokens:a"), "echo tokens:a");
}

#[test]
fn an_error_does_not_quote_a_part_of_a_value() {
    let message = knowing(&[]).mask_error("no metric `token=ab`, or `cd`", "chart token=ab.cd");
    assert_eq!(message, "no metric `token=[hidden]`, or `[hidden]`");
}

#[test]
fn a_long_value_is_masked_whole() {
    let value: String = (0..150)
        .flat_map(|it| ["é".to_owned(), it.to_string()])
        .collect();
    let secrets = knowing(&[("TOKEN", &value)]);
    assert_eq!(secrets.mask(&format!("a {value} b")), "a [hidden] b");
}

#[test]
fn too_many_values_are_refused() {
    let text: String = (0..=KNOWN_MAX)
        .flat_map(|it| ["\npw=a".to_owned(), it.to_string()])
        .collect();
    assert!(Secrets::default().learn(&text, Syntax::Data).is_err());
    assert!(TooMany::MESSAGE.contains(&format!("limit: {KNOWN_MAX}")));
}

proptest! {
    #[test]
    fn any_text_is_masked_within_its_bounds(
        text in r#"(pw|--token|a\.b|name|value|config |\$\{|<<|</|é|[ =:,>|\\"'\n}-]|x1){0,30}"#,
    ) {
        let mut secrets = Secrets::default();
        for syntax in [Syntax::Command, Syntax::Data, Syntax::Properties] {
            secrets.learn(&text, syntax).unwrap();
        }
        prop_assert_eq!(secrets.starred(&text).chars().count(), text.chars().count());
        prop_assert!(secrets.spans(&text).iter().all(|it| text.get(it.clone()).is_some()));
    }
}
