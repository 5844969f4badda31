//! Conformance of static consumer group membership: restarts, session expiry, fencing and the
//! output of `kafka-consumer-groups.sh`.

use std::fmt::Write;

use kdrill::scenario::{self, Overrides, Paint, Source};
use kdrill::session::{Memory, Session};
use kdrill::sim::fact::Fact;
use kdrill::sim::ids::ConsumerIndex;
use kdrill::sim::time::{SimSpan, SimTime};
use kdrill::sim::view::{MemberStage, ProcessState};
use serde_json::{Value, json};

use crate::comparison::{Comparison, Tolerance};
use crate::golden::{self, Golden};

const MECHANISM: &str = "static membership";
/// Client and instance id, in start order. The probe waits for the group to settle in between.
const MEMBERS: [(&str, &str); 3] = [("pod-c", "pod-c"), ("pod-a", "pod-a"), ("pod-b", "pod-b")];
const FORMED: u64 = 15;
const SHORT_POLL_INTERVAL: &str = "config.max.poll.interval.ms = 3000";
const TIMING: Tolerance = Tolerance::Absolute(
    1000.0,
    "two heartbeat intervals: the last heartbeat, and the one that reports the rebalance",
);

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("static-members");
    let cooperative = "config.partition.assignment.strategy = \
                       \"org.apache.kafka.clients.consumer.CooperativeStickyAssignor\"";
    vec![
        restart(&golden, "restart/static", Group::new(true, "", None)),
        restart(
            &golden,
            "restart/cooperative",
            Group::new(true, cooperative, None),
        ),
        restart(&golden, "restart/dynamic", Group::new(false, "", None)),
        duplicate(&golden),
        tool(&golden),
        absence(&golden, "expiry", "", None),
        absence(&golden, "join-while-absent", "", Some(("pod-d", "pod-d"))),
        absence(
            &golden,
            "rebalance-timeout",
            SHORT_POLL_INTERVAL,
            Some(("pod-d", "pod-d")),
        ),
        poll_interval(&golden),
    ]
}

struct Group {
    session: Session,
    names: Vec<&'static str>,
}

impl Group {
    /// A settled group of [`MEMBERS`], which `late` joins at [`FORMED`].
    fn new(is_static: bool, config: &str, late: Option<(&'static str, &'static str)>) -> Self {
        let members: Vec<_> = MEMBERS.into_iter().chain(late).collect();
        let mut text = "[scenario]\ntitle = \"members\"\nduration = \"100s\"\n\
            [cluster]\nbrokers = 1\nconfig.group.initial.rebalance.delay.ms = 0\n\
            [[topic]]\nname = \"orders\"\npartitions = 6\nreplication-factor = 1\n\
            [[producer]]\nname = \"filler\"\n"
            .to_owned();
        if config.contains("\nrate =") {
            // Only pod-b reads partition 2.
            let call = "produce orders partition=2";
            let _written = writeln!(text, "script = [{{ at = \"{FORMED}s\", do = \"{call}\" }}]");
        }
        for ((name, instance), start) in members.iter().zip((0..).step_by(5)) {
            let _written = writeln!(
                text,
                "[[consumer]]\ngroup = \"readers\"\ntopic = \"orders\"\nstart = \"{start}s\"\n\
                 config.client.id = \"client-{name}\"\nconfig.session.timeout.ms = 10000\n\
                 config.heartbeat.interval.ms = 500\n{config}"
            );
            if is_static {
                let _written = writeln!(text, "config.group.instance.id = \"{instance}\"");
            }
        }
        let name = "members".to_owned();
        let loaded = scenario::open(Source::Text { name, text }, &Overrides::default())
            .unwrap_or_else(|problems| panic!("{}", problems.render(Paint::Plain)));
        let mut session = Session::open(loaded, Memory::ForwardsOnly);
        let _ = session.advance_to(SimTime::from_millis(FORMED * 1000 - 1), u64::MAX);
        let names = members.iter().map(|(name, _)| *name).collect();
        Self { session, names }
    }

    fn wait(&mut self, millis: u64) {
        let until = self.session.now() + SimSpan::from_millis(millis);
        let _ = self.session.advance_to(until, u64::MAX);
    }

    fn command(&mut self, line: &str) -> String {
        self.session.command(line).expect("a valid command")
    }

    /// The running members that have an assignment, in the recording's form.
    fn state(&self) -> Value {
        let mut state = json!({});
        for (index, name) in (0..).zip(&self.names) {
            let view = self.session.simulation().consumer(ConsumerIndex(index));
            if view.state == ProcessState::Running && view.stage == MemberStage::Stable {
                let assigned = view.assigned.iter();
                let partitions: Vec<_> = assigned.map(|it| it.partition.name().number).collect();
                state[name] = json!({"generation": view.generation, "partitions": partitions});
            }
        }
        state
    }

    /// Milliseconds until pod-a has partitions in a later generation.
    fn until_next_generation(&mut self) -> f64 {
        let generation = |group: &Self| group.state()["pod-a"]["generation"].as_i64();
        let before = generation(self);
        let mut millis = 0_u32;
        while generation(self) <= before && !self.session.is_over() {
            self.wait(10);
            millis += 10;
        }
        millis.into()
    }
}

/// Each member's generation, and whether it has the partitions that it had `before`.
fn continuity(before: &Value, after: &Value) -> Vec<String> {
    let members = after.as_object().into_iter().flatten();
    members
        .map(|(name, member)| {
            let is_same = member["partitions"] == before[name]["partitions"];
            format!(
                "{name}: generation {}, same partitions: {is_same}",
                member["generation"]
            )
        })
        .collect()
}

fn restart(golden: &Golden, case: &str, mut group: Group) -> Comparison {
    let real = &golden.cases[case];
    let before = group.state();
    let mut comparison = Comparison::new(golden.path(case), MECHANISM);
    for (place, (name, _)) in MEMBERS.iter().enumerate() {
        group.command(&format!("consumer close readers/{}", place + 1));
        group.wait(3_000);
        group.command(&format!("consumer restart readers/{}", place + 1));
        group.wait(3_000);
        comparison = comparison.list(
            &format!("after restarting {name}"),
            &continuity(&real["before"], &real["after_each"][place]),
            &continuity(&before, &group.state()),
        );
    }
    comparison
}

fn duplicate(golden: &Golden) -> Comparison {
    let mut group = Group::new(true, "", Some(("twin", "pod-a")));
    group.wait(3_000);
    let mut state = group.state();
    for entry in group.session.insight().log().entries() {
        if let Fact::ConsumerFailed {
            consumer,
            exception,
        } = &entry.first.fact
        {
            let class = format!("org.apache.kafka.common.errors.{}", exception.class.name());
            let error = json!({"error": {"class": class, "text": exception.text}});
            state[group.names[consumer.index()]] = error;
        }
    }
    let real = &golden.cases["duplicate"]["after"];
    members(
        Comparison::new(golden.path("duplicate"), MECHANISM),
        "after",
        real,
        &state,
    )
}

fn members(comparison: Comparison, name: &str, real: &Value, simulated: &Value) -> Comparison {
    let rows = |state: &Value| {
        let members = state.as_object().into_iter().flatten();
        let mut rows: Vec<_> = members.map(|(name, it)| format!("{name}: {it}")).collect();
        rows.sort();
        rows
    };
    comparison.list(name, &rows(real), &rows(simulated))
}

/// Rows are sorted, because the real tool lists members in hash order.
fn tool(golden: &Golden) -> Comparison {
    let mut group = Group::new(true, "", None);
    group.command("consumer close readers/3");
    group.wait(5_000);
    let number = regex::Regex::new(r"-\d{12}\b").expect("a valid pattern");
    let rows = |text: &str| {
        let text = number.replace_all(text, "-000000000000");
        let mut rows: Vec<_> = text.lines().map(str::to_owned).collect();
        rows.sort();
        rows
    };
    let mut comparison = Comparison::new(golden.path("tool"), MECHANISM);
    for (flags, real) in golden.cases["tool"].as_object().expect("outputs by flag") {
        let line = format!("kafka-consumer-groups.sh --describe --group readers {flags}");
        let real = rows(&crate::tools::readdressed(
            real.as_str().unwrap_or_default(),
        ));
        comparison = comparison.list(flags, &real, &rows(&group.command(&line)));
    }
    comparison
}

/// pod-b closes and never returns.
fn absence(
    golden: &Golden,
    case: &str,
    config: &str,
    late: Option<(&'static str, &'static str)>,
) -> Comparison {
    let mut group = Group::new(true, config, late);
    group.command("consumer close readers/3");
    let real = &golden.cases[case];
    let mut comparison = next_generation(golden, case, &mut group);
    group.wait(1_000);
    if late.is_some() {
        comparison = members(comparison, "first", &real["first"], &group.state());
    }
    // Less than a session, so only the rebalance timeout can remove an absent member.
    group.wait(4_000);
    members(comparison, "after", &real["after"], &group.state())
}

/// pod-b takes 100 s for one record.
fn poll_interval(golden: &Golden) -> Comparison {
    let mut group = Group::new(true, &format!("{SHORT_POLL_INTERVAL}\nrate = 0.01"), None);
    let comparison = next_generation(golden, "poll-interval", &mut group);
    group.wait(1_000);
    members(
        comparison,
        "after",
        &golden.cases["poll-interval"]["after"],
        &group.state(),
    )
}

fn next_generation(golden: &Golden, case: &str, group: &mut Group) -> Comparison {
    let real = &golden.cases[case];
    let comparison = Comparison::new(golden.path(case), MECHANISM);
    members(comparison, "before", &real["before"], &group.state()).number(
        "ms until the next generation",
        real["until_next_generation_ms"]["median"]
            .as_f64()
            .unwrap_or(f64::NAN),
        group.until_next_generation(),
        TIMING,
    )
}
