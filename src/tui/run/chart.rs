//! The `chart` command of the prompt: finds the metrics, samples them, and replays the run for
//! their history.

use std::time::Duration;

use tokio::time::Instant;

use super::{Patience, Run};
use crate::insight::observation::exposition::SIMULATOR_PREFIX;
use crate::insight::observation::metrics::subject::Subject;
use crate::insight::observation::metrics::{Metric, inventory, pattern};
use crate::scenario::view::CHARTED_MAX;
use crate::session::Session;
use crate::sim::Progress;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;
use crate::text::pattern::contains;
use crate::tui::state::footer::Trouble;
use crate::tui::state::msg::parts::PanesMsg;

/// Real time that replaying the history of a chart may take when it opens, and after a seek.
const REPLAY_TIME: Duration = Duration::from_secs(2);
pub(super) const REPLAY_TIME_SEEKING: Duration = Duration::from_millis(200);
/// A search stops after this many matches.
const SEARCHED_MAX: usize = 10_000;
const USAGE: &str = "usage: chart METRIC... or chart off; Tab completes metric paths";

pub(super) fn command(run: &mut Run, paths: &[String]) -> Result<String, Trouble> {
    if paths == ["off"] {
        run.send(PanesMsg::Chart(Vec::new()));
        return Ok("chart closed".to_owned());
    }
    let metrics = resolve(paths, &run.session, run.scene().producer())?;
    if !metrics.iter().all(|it| is_visible(*it, &run.session)) {
        let text = "no real exporter has one of these metrics";
        return Err(Trouble::with_hint(
            text,
            "Tab completes those that an operator has",
        ));
    }
    for session in std::iter::once(&mut run.session).chain(&mut run.other) {
        if metrics.iter().any(|it| session.track(*it).is_err()) {
            return Err(Trouble::with_hint(
                "too many metrics are being sampled",
                "restart the run to free them",
            ));
        }
    }
    run.send(PanesMsg::Chart(metrics));
    let notice = if backfill(run, REPLAY_TIME) {
        "`chart off` closes the chart"
    } else {
        "sampling starts now; rewind to chart earlier values"
    };
    Ok(notice.to_owned())
}

pub(super) fn is_visible(metric: Metric, session: &Session) -> bool {
    !session.is_on_call() || !metric.definition().prometheus.starts_with(SIMULATOR_PREFIX)
}

fn resolve(
    paths: &[String],
    session: &Session,
    followed: Option<ProducerIndex>,
) -> Result<Vec<Metric>, Trouble> {
    let mut metrics = Vec::new();
    for path in paths {
        let found = pattern::expand(path, session.simulation().config());
        metrics.extend(found.or_else(|problem| {
            let nearest = problem.nearest.map(|it| format!("did you mean `{it}`?"));
            let hint = nearest.as_deref().unwrap_or(USAGE);
            search(path, session, followed)?
                .ok_or_else(|| Trouble::with_hint(&problem.message, hint))
        })?);
    }
    match metrics.len() {
        0 => Err(Trouble::with_hint("`chart` requires a metric", USAGE)),
        1..=CHARTED_MAX => Ok(metrics),
        count => {
            let text = format!("{count} metrics match; a chart shows at most {CHARTED_MAX}");
            Err(Trouble::with_hint(&text, "use a narrower pattern"))
        }
    }
}

/// The metrics with this name, or else with this text in their name. Text before the last dot is
/// matched against the path. If too many match, only the followed producer's are kept.
fn search(
    text: &str,
    session: &Session,
    followed: Option<ProducerIndex>,
) -> Result<Option<Vec<Metric>>, Trouble> {
    let config = session.simulation().config();
    let (subject, name) = text.split_at(text.rfind('.').map_or(0, |dot| dot + 1));
    let of_names = |is_wanted: &dyn Fn(&str) -> bool| -> Vec<_> {
        inventory::select(config, |it| is_wanted(it.name))
            .filter(|it| is_visible(*it, session))
            .filter(|it| subject.is_empty() || contains(subject, &it.path(config)))
            .take(SEARCHED_MAX)
            .collect()
    };
    let mut found = of_names(&|it| it == name);
    if found.is_empty() {
        found = of_names(&|it| contains(name, it));
    }
    let is_followed =
        |it: &Metric| followed.is_some_and(|one| it.subject == Subject::Producer(one));
    if found.len() > CHARTED_MAX && found.iter().any(is_followed) {
        found.retain(is_followed);
    }
    if found.len() <= CHARTED_MAX {
        return Ok(Some(found).filter(|it| !it.is_empty()));
    }
    let examples: Vec<_> = found[..3].iter().map(|it| it.path(config)).collect();
    let hint = format!("name one, such as {}", examples.join(", "));
    Err(Trouble::with_hint(
        &format!("`{text}` matches more than {CHARTED_MAX} metrics"),
        &hint,
    ))
}

/// Replays the run if charted metrics lack their history. Returns whether they now have it.
pub(super) fn backfill(run: &mut Run, budget: Duration) -> bool {
    let deadline = (run.patience == Patience::Frame).then(|| Instant::now() + budget);
    let metrics = &run.model.panes.charted;
    std::iter::once(&mut run.session)
        .chain(&mut run.other)
        .all(|session| {
            let sampler = session.insight().sampler();
            let first_sample = SimTime::ZERO + session.simulation().config().sample;
            let mut series = metrics.iter().filter_map(|it| sampler.series_of(*it));
            series.all(|it| it.bucket_start(0) <= first_sample) || replay(session, deadline)
        })
}

/// Replaces the session by its replay, unless that misses the deadline.
fn replay(session: &mut Session, deadline: Option<Instant>) -> bool {
    // The estimate is rough, but a hopeless attempt would copy a large cluster twice.
    let soonest = Instant::now() + session.replay_time(session.now().since(SimTime::ZERO)) / 4;
    if deadline.is_some_and(|it| it < soonest) {
        return false;
    }
    let Some(mut copy) = session.copy_near(SimTime::ZERO) else {
        return false;
    };
    while copy.advance_slice(session.now()) == Progress::BudgetSpent {
        if deadline.is_some_and(|it| it <= Instant::now()) {
            return false;
        }
    }
    *session = copy;
    true
}
