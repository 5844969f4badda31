//! `--on` and `--variant`: apply an incident to a team's own scenario, or to a generated cluster.

use std::path::Path;

use crate::app::draw;
use crate::app::draw::record::Record;
use crate::app::placement::setting::{Arranged, Setting};
use crate::app::placement::trial::Trial;
use crate::app::placement::{ClusterOptions, drill, load, open_rehearsal};
use crate::os::print_error;
use crate::os::progress::supervise;
use crate::scenario::transplant::common_briefing;
use crate::scenario::{Scenario, Source};
use crate::text::strings::{append, escaped};
use crate::text::wrap::wrapped;

/// The progress line does not name the incident, which may be a blind one.
pub(super) const FITTING: &str = "fitting the incident";
/// How many further variants are tried after a drawn one.
const REDRAWS_MAX: u64 = 3;
/// How many games a random draw tries with their first victims alone. Victims that fail one trial
/// tend to fail that of every twist.
const QUICK_DRAWS_MAX: usize = 3;
const BRIEFING_COLUMNS: usize = 79;

/// An incident as it happens in `setting`, or the drill of another scenario.
pub(crate) fn arrange(incident: &Source, setting: Setting<'_>) -> Result<Arranged, String> {
    try_arrange(incident, setting)?.map_err(|refusal| format!("error: {refusal}"))
}

/// The incident as `kdrill rehearse --on` plays it.
pub fn open(
    incident: &Source,
    on: &Path,
    seed: Option<u64>,
    set: &[String],
) -> Result<Scenario, String> {
    let cluster = ClusterOptions {
        on: Some(on.to_owned()),
        ..ClusterOptions::default()
    };
    open_rehearsal(
        &arrange(incident, cluster.setting(seed, set))?.source,
        seed,
        set,
    )
}

/// [`arrange`], whose inner error says why a valid incident does not apply to a valid host, or why
/// a scenario without goals makes no drill.
pub(crate) fn try_arrange(
    incident: &Source,
    setting: Setting<'_>,
) -> Result<Result<Arranged, String>, String> {
    if setting.is_as_written() {
        let scenario = load(incident, setting.seed, setting.set)?;
        if !scenario.playbook.victory.is_empty() {
            return Ok(Ok(incident.clone().into()));
        }
        let name = escaped(&scenario.name);
        let refusal = |why| format!("`{name}` makes no drill: {why}");
        return Ok(drill::arrange(&scenario, setting).map_err(refusal));
    }
    let loaded = open_rehearsal(incident, None, &[])?;
    let trial = brief(setting)?;
    let _progress = supervise(FITTING, None);
    let name = loaded.name.clone();
    let fitted = trial.fit(loaded, &Record::default());
    Ok(fitted.map_err(|why| trial.refusal(&name, &why)))
}

/// [`arrange`] for an incident of the library that applies, drawn by the seed or variant. With
/// `games` it is a game, of the incidents and twists that this record lacks. Also returns its name.
pub(crate) fn arrange_any(
    level: Option<u8>,
    games: Option<&Record>,
    setting: Setting<'_>,
) -> Result<(String, Arranged), String> {
    let trial = brief(setting)?;
    let _progress = supervise(FITTING, None);
    let draw = setting.seed.unwrap_or(setting.variant);
    let names = match games {
        Some(record) => record.incidents(draw, level),
        None => draw::shuffle(draw, draw::names(level)),
    };
    let quick = games.filter(|_| setting.is_random).and_then(|record| {
        names.iter().take(QUICK_DRAWS_MAX).find_map(|name| {
            let incident = open_rehearsal(&Source::Embedded(name.clone()), None, &[]).ok()?;
            Some((name.clone(), trial.fit_first(incident, record)?))
        })
    });
    if let Some(found) = quick {
        return Ok(found);
    }
    first_that_applies(&trial, names, games.unwrap_or(&Record::default()))
}

/// [`arrange`] for a variant that was drawn. If it does not apply to its generated cluster,
/// `setting` moves on to the next variants.
pub(crate) fn arrange_drawn(
    incident: &Source,
    record: &Record,
    setting: &mut Setting<'_>,
) -> Result<Arranged, String> {
    let loaded = open_rehearsal(incident, None, &[])?;
    let mut trial = brief(*setting)?;
    let _progress = supervise(FITTING, None);
    for _ in 0..setting.on.map_or(QUICK_DRAWS_MAX, |_| 0) {
        if let Some(arranged) = trial.fit_first(loaded.clone(), record) {
            return Ok(arranged);
        }
        setting.variant += 1;
        trial = Trial::new(*setting)?;
    }

    let last = setting.variant + setting.on.map_or(REDRAWS_MAX, |_| 0);
    loop {
        match trial.fit(loaded.clone(), record) {
            Ok(arranged) => return Ok(arranged),
            Err(_) if setting.variant < last => setting.variant += 1,
            Err(why) => return Err(format!("error: {}", trial.refusal(&loaded.name, &why))),
        }
        trial = Trial::new(*setting)?;
    }
}

fn first_that_applies(
    trial: &Trial<'_>,
    names: Vec<String>,
    record: &Record,
) -> Result<(String, Arranged), String> {
    let mut reasons = format!("error: no incident applies to {}", trial.host.shown);
    for name in names {
        let incident = open_rehearsal(&Source::Embedded(name.clone()), None, &[])?;
        match trial.fit(incident, record) {
            Ok(arranged) => return Ok((name, arranged)),
            Err(why) => append(&mut reasons, format_args!("\n  {name}: {why}")),
        }
    }
    Err(reasons)
}

/// Measures the host, and prints the briefing for a player to read during the trials.
fn brief(setting: Setting<'_>) -> Result<Trial<'_>, String> {
    let progress = supervise(FITTING, None);
    let trial = Trial::new(setting)?;
    drop(progress);
    if setting.player.is_some() {
        let briefing = escaped(&common_briefing(&trial.host, setting.variant));
        print_error(&(wrapped(&briefing, BRIEFING_COLUMNS) + "\n"));
    }
    Ok(trial)
}
