//! Benchmarks drawing one dashboard frame into a buffer. The targets are 2 ms at 200×60 and 1 ms at
//! 120×36 for `full-buffer`, and three times that for 300 producers and 2,400 partitions.

use std::hint::black_box;

use criterion::{BenchmarkId, Criterion, criterion_group, criterion_main};
use kdrill::command::screen::preset::Preset;
use kdrill::scenario::{Overrides, Source, open};
use kdrill::session::{Memory, Session};
use kdrill::sim::time::SimTime;
use kdrill::tui::Run;
use kdrill::tui::state::front_end::Origin;
use kdrill::tui::state::pace::Speed;
use kdrill::tui::state::panes::Detail;
use kdrill::tui::state::settings::Settings;
use kdrill::tui::style::theme::{Charset, Colors};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

/// 50 services of six producers, each with a topic and a consumer group. A broker dies at 5 s.
fn fleet() -> Source {
    let mut text = r#"
        scenario = { format = 1, title = "A fleet", duration = "20s", seed = 7 }
        cluster = { brokers = 12, link = { rtt = "1ms", bandwidth = "10Gbit/s" } }
        timeline = [{ at = "5s", do = "broker kill 2" }]
    "#
    .to_owned();
    text.extend((0..50).map(|n| {
        let client = if n % 4 == 3 { "librdkafka" } else { "java" };
        format!(
            r#"
            [[topic]]
            name = "topic{n}"
            partitions = 48
            replication-factor = 3
            config.min.insync.replicas = 2

            [[producer]]
            name = "service{n}"
            client = "{client}"
            count = 6

            [[producer.load]]
            topic = "topic{n}"
            rate = 200
            arrival = "poisson"
            pacing = "open"
            key = {{ uniform = 10000, format = "id-{{n}}" }}
            value = {{ bytes = 500 }}

            [[consumer]]
            group = "readers{n}"
            topic = "topic{n}"
            members = 3
            rate = 50000
            "#
        )
    }));
    Source::Text {
        name: "fleet".to_owned(),
        text,
    }
}

fn run(source: Source, seconds: u64) -> Run {
    let scenario = open(source, &Overrides::default()).expect("the scenario loads");
    let session = Session::open(scenario, Memory::Snapshots);
    let settings = Settings::new(Colors::True, Charset::Unicode);
    // The history that the panes draw is recorded only once a run has the session.
    let mut run = Run::new(session, settings, Speed::REAL, Origin::CommandLine);
    run.go_to(SimTime::from_seconds(seconds));
    run
}

fn frame(criterion: &mut Criterion) {
    let full_buffer = Source::Embedded("full-buffer".to_owned());
    frames(criterion, "frame", run(full_buffer, 130));
    frames(criterion, "fleet-frame", run(fleet(), 12));
}

fn frames(criterion: &mut Criterion, name: &str, mut run: Run) {
    let mut group = criterion.benchmark_group(name);
    for (width, height) in [(80, 24), (120, 36), (200, 60)] {
        let area = Rect::new(0, 0, width, height);
        let mut buffer = Buffer::empty(area);
        for (name, detail, preset) in [
            ("dashboard", Detail::Dashboard, Preset::Overview),
            ("producer", Detail::Dashboard, Preset::Producer),
            ("expanded", Detail::Expanded, Preset::Overview),
        ] {
            run.model.panes.detail = detail;
            run.model.settings.preset = preset;
            let id = BenchmarkId::new(name, format!("{width}x{height}"));
            group.bench_function(id, |bencher| {
                bencher.iter(|| {
                    buffer.reset();
                    run.measure(area);
                    black_box(run.draw(&mut buffer))
                });
            });
        }
    }
    group.finish();
}

criterion_group!(benches, frame);
criterion_main!(benches);
