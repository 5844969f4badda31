//! Benchmarks a dashboard what-if that replays all of `full-buffer`, as a ratio to its headless
//! run. The target is 2. It doubles `buffer.memory`, so each sample reads twice as many batches.
#![expect(clippy::print_stdout, reason = "the figures are what it is for")]
#![expect(clippy::disallowed_methods, reason = "real time is what it measures")]

use std::time::{Duration, Instant};

use kdrill::scenario::{self, Overrides, Source};
use kdrill::session::{Memory, Session};
use kdrill::tui::Run;
use kdrill::tui::run::Loader;
use kdrill::tui::state::front_end::Origin;
use kdrill::tui::state::msg::Msg;
use kdrill::tui::state::pace::Speed;
use kdrill::tui::state::settings::Settings;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

const PAIRS: usize = 21;

fn finished(memory: Memory) -> Session {
    let source = Source::Embedded("full-buffer".to_owned());
    let loaded = scenario::open(source, &Overrides::default()).expect("the scenario loads");
    let mut session = Session::open(loaded, memory);
    let _reached = session.advance_to(session.end(), u64::MAX);
    session
}

/// The total time of a what-if, and that of its longest frame, which bounds input latency.
fn what_if() -> (Duration, Duration) {
    let session = finished(Memory::Snapshots);
    let mut run = Run::new(
        session,
        Settings::default(),
        Speed::REAL,
        Origin::CommandLine,
    );
    let load: Box<Loader<'static>> = Box::new(|_| Err(String::new()));
    let mut buffer = Buffer::empty(Rect::new(0, 0, 120, 36));
    run.handle(Msg::OpenPrompt, &load);
    run.handle(
        Msg::Paste("what-if buffer.memory=67108864".to_owned()),
        &load,
    );
    let start = Instant::now();
    let mut longest = Duration::ZERO;
    let mut msg = Msg::Accept;
    loop {
        let frame = Instant::now();
        run.handle(msg, &load);
        run.measure(buffer.area);
        buffer.reset();
        run.draw(&mut buffer);
        longest = longest.max(frame.elapsed());
        if run.model.playback.seek.is_none() {
            assert!(run.other.is_some() && run.session.is_over());
            return (start.elapsed(), longest);
        }
        msg = Msg::Frame(Duration::from_millis(50));
    }
}

fn main() {
    let mut ratios = Vec::new();
    let mut longest = Duration::ZERO;
    for _ in 0..PAIRS {
        let start = Instant::now();
        finished(Memory::ForwardsOnly);
        let headless = start.elapsed();
        let (whole, frame) = what_if();
        ratios.push((whole.div_duration_f64(headless) * 100.0).round() as u32);
        longest = longest.max(frame);
    }
    let (_, median, _) = ratios.select_nth_unstable(PAIRS / 2);
    let median = f64::from(*median) / 100.0;
    println!("what-if / headless: {median:.2} (median of {PAIRS}); longest frame: {longest:.0?}");
}
