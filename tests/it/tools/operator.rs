//! Tests operator commands on a running simulation, such as scaling, deploys and topic or broker
//! changes. This file has their shared scenario and helpers.

mod anything;
mod brokers;
mod clones;
mod deploys;
mod groups;
mod inside;
mod rollbacks;
mod scaling;
mod topics;

use kdrill::insight::observation::ledger::Tally;
use kdrill::scenario::{self, Overrides, Source};
use kdrill::session::Session;
use kdrill::sim::time::SimSpan;

use crate::support::{run_to, seconds, written};

/// A scenario whose producer `shop` writes to one topic. Appended keys belong to that producer.
const SHOP: &str = r#"# What can an operator do?
    scenario = { format = 1, title = "shop", duration = "60s" }
    cluster.brokers = 3
    [[topic]]
    name = "events"
    partitions = 3
    replication-factor = 3
    [[producer]]
    name = "shop"
    load = [{ topic = "events", rate = 100, key = { uniform = 50 }, value = { bytes = 200 } }]
    "#;

/// A group that reads that topic.
const BILLING: &str = "[[consumer]]\ngroup = 'billing'\ntopic = 'events'\n";

/// A session driven through its prompt.
struct Desk(Session);

impl Desk {
    /// One second into a scenario.
    fn of(text: &str) -> Self {
        Self(run_to(written(text), seconds(1.0)))
    }

    /// `SHOP` with `more` appended.
    fn shop(more: &str) -> Self {
        Self::of(&format!("{SHOP}{more}"))
    }

    /// Like `shop`, with a broker setting.
    fn shop_on(config: &str, more: &str) -> Self {
        let cluster = format!("cluster.config.{config}\ncluster.brokers");
        Self::of(&(SHOP.replace("cluster.brokers", &cluster) + more))
    }

    fn types(&mut self, line: &str) -> &mut Self {
        self.reads(line);
        self
    }

    fn reads(&mut self, line: &str) -> String {
        let reply = self.0.command(line);
        reply.unwrap_or_else(|problem| panic!("{line}: {problem}"))
    }

    #[track_caller]
    fn sees(&mut self, line: &str, part: &str) {
        let text = self.reads(line);
        assert!(text.contains(part), "{text}");
    }

    #[track_caller]
    fn is_refused(&mut self, line: &str, part: &str) {
        let text = self.0.command(line).expect_err(line).to_string();
        assert!(text.contains(part), "{text}");
    }

    fn waits(&mut self, seconds: f64) -> &mut Self {
        let span = SimSpan::from_nanos((seconds * 1e9) as u64);
        let _ = self.0.advance_to(self.0.now() + span, u64::MAX);
        self
    }

    fn tally(&self, producer: &str) -> Tally {
        let index = self.0.names().producer(producer).expect(producer);
        self.0.insight().ledger().of(index)
    }

    /// The run after being saved, loaded and replayed to the same time.
    fn saved(&self) -> Self {
        let folder = tempfile::tempdir().expect("there is room");
        let path = self.0.save(Some(&folder.path().join("kept")));
        let source = Source::Path(path.expect("it can be saved"));
        let read = scenario::open(source, &Overrides::default()).expect("it can be read");
        Self(run_to(read.into(), self.0.now()))
    }
}
