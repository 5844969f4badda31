//! `kdrill rehearse --verify --twist`: tries incidents with twists, and counts the combinations
//! that apply.

use serde::Serialize;

use crate::app::placement::own_cluster::try_arrange;
use crate::app::placement::setting::{Setting, Twists};
use crate::app::rehearse::Format;
use crate::os::Exit;
use crate::scenario::Source;
use crate::scenario::transplant::twist::Twist;
use crate::text::strings::escaped;

use super::{conclude, play_all};

#[derive(Serialize)]
struct Combination<'a> {
    incident: &'a str,
    twist: &'static str,
    /// Why it does not apply; `None` if it does.
    refusal: Option<String>,
    /// Whether the incident's own solution loses, or scores under 60.
    defeats_usual_solution: bool,
}

/// Tries each incident with the twists of `setting`. Fails if an incident has none that applies.
pub(crate) fn run(
    incidents: &[(String, Source)],
    setting: Setting<'_>,
    format: Format,
) -> Result<Exit, Exit> {
    let twists: Vec<_> = match setting.twist {
        Some(Twists::Named(twist)) => vec![twist],
        _ => Twist::all().iter().filter(|it| it.is_some()).collect(),
    };
    let jobs = incidents
        .iter()
        .flat_map(|it| twists.iter().map(move |twist| (it, *twist)));
    let jobs: Vec<_> = jobs.collect();
    let work = |&(incident, twist): &_| combine(incident, twist, setting);
    let (all, exit) = play_all(&jobs, format, work, |_, it| line(it))?;

    let applies = |it: &Combination<'_>| it.refusal.is_none();
    let valid = all.iter().filter(|it| applies(it)).count();
    let defeating = all.iter().filter(|it| it.defeats_usual_solution).count();
    // One twist need not suit every incident.
    let group = if twists.len() == 1 {
        all.len()
    } else {
        twists.len()
    };
    let is_sound = all.chunks(group).all(|it| it.iter().any(applies));
    let summary = format!(
        "{valid} of {} combinations apply. In {defeating}, the usual solution loses or scores under \
         60.",
        all.len()
    );
    Ok(exit.merge(conclude(is_sound, &summary, ("combinations", &all), format)))
}

/// Fails if the incident or the host is invalid.
fn combine<'a>(
    (name, incident): &'a (String, Source),
    twist: &'static Twist,
    setting: Setting<'_>,
) -> Result<Combination<'a>, String> {
    let setting = Setting {
        twist: Some(Twists::Named(twist)),
        ..setting
    };
    let arranged = try_arrange(incident, setting)?;
    Ok(Combination {
        incident: name,
        twist: &twist.name,
        defeats_usual_solution: arranged.as_ref().is_ok_and(|it| it.defeats_usual),
        refusal: arranged.err(),
    })
}

fn line(it: &Combination<'_>) -> String {
    let (word, result) = match &it.refusal {
        Some(why) => ("skipped", why.as_str()),
        None if it.defeats_usual_solution => ("ok", "the usual solution fails"),
        None => ("ok", "the usual solution still wins"),
    };
    let name = escaped(it.incident);
    let twist = it.twist;
    format!("{word:7}  {name} --twist {twist}: {result}\n")
}
