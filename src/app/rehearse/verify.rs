//! `kdrill rehearse --verify`: plays incidents in several settings, in parallel, and reports what
//! is wrong with them.

mod notes;
mod reckless;
mod rows;
pub(crate) mod twists;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde::Serialize;

use super::Format;
use crate::app::batch::pool::{self, Pool};
use crate::app::placement::open_rehearsal;
use crate::app::placement::own_cluster::try_arrange;
use crate::app::placement::setting::Setting;
use crate::app::{print, refuse};
use crate::compact::SortedSet;
use crate::os::{Exit, progress};
use crate::rehearsal::Mode;
use crate::scenario::Source;
use crate::scenario::transplant::is_portable;
use crate::text::strings::{append, escaped, escaped_json};
use crate::text::wrap::wrapped;

use rows::Row;

/// The seeds and variants that are played unless the command line chooses one.
const SEEDS: [u64; 2] = [1, 2];
const VARIANTS: [u64; 3] = [1, 2, 3];
const HELP_COLUMNS: usize = 67;

/// One incident in one setting.
pub(crate) struct Job<'a> {
    /// The incident as the command line names it.
    pub(crate) name: &'a str,
    pub(crate) incident: &'a Source,
    pub(crate) setting: Setting<'a>,
    /// Whether runs without a problem get a line each, instead of sharing one.
    pub(crate) is_detailed: bool,
    /// Whether the command line chose the setting.
    pub(crate) is_chosen: bool,
}

/// The result of a [`Job`].
#[derive(Serialize)]
struct Game {
    incident: String,
    /// The arguments of `kdrill rehearse` that open it.
    arguments: String,
    is_sound: bool,
    runs: Vec<Row>,
}

/// Each incident in the `chosen` setting, then with other seeds and, if `can_vary`, in variants.
pub(crate) fn jobs<'a>(
    incidents: &'a [(String, Source)],
    chosen: Setting<'a>,
    can_vary: bool,
) -> Vec<Job<'a>> {
    let seeds = SEEDS.map(Some).map(|seed| Setting { seed, ..chosen });
    let seeds = seeds
        .into_iter()
        .filter(|_| chosen.seed.is_none() && chosen.variant == 0);
    let variants = VARIANTS.map(|variant| Setting { variant, ..chosen });
    let others = seeds.chain(variants.into_iter().filter(|_| can_vary));
    let settings: Vec<_> = std::iter::once(chosen).chain(others).collect();
    let jobs = incidents.iter().flat_map(|(name, incident)| {
        settings
            .iter()
            .enumerate()
            .map(move |(index, &setting)| Job {
                name,
                incident,
                setting,
                is_chosen: index == 0,
                is_detailed: index == 0 && incidents.len() == 1,
            })
    });
    jobs.collect()
}

/// Plays the jobs, and prints their results in order.
pub(crate) fn run(jobs: &[Job<'_>], mode: Mode, format: Format) -> Result<Exit, Exit> {
    let mut helped = Vec::new();
    let mut noted = SortedSet::new();
    let show = |job: &Job<'_>, game: &Game| lines(game, job.is_detailed, &mut helped, &mut noted);
    let (games, exit) = play_all(jobs, format, |job| play(job, mode), show)?;
    let sound = games.iter().filter(|it| it.is_sound).count();
    let all = jobs.len();
    let skipped = games
        .iter()
        .filter(|it| it.is_sound && it.runs.iter().all(Row::is_unfit))
        .count();
    let summary = match skipped {
        0 => format!("{sound} of {all} verified."),
        _ => format!(
            "{} of {} verified, and {skipped} skipped.",
            sound - skipped,
            all - skipped
        ),
    };
    Ok(exit.merge(conclude(sound == all, &summary, ("games", &games), format)))
}

/// The results of `work` in the order of `jobs`, and the outcome of printing them. As text, each is
/// printed as soon as those before it are. The first error stops the rest.
fn play_all<J: Sync, R: Send>(
    jobs: &[J],
    format: Format,
    work: impl Fn(&J) -> Result<R, String> + Sync,
    mut show: impl FnMut(&J, &R) -> String,
) -> Result<(Vec<R>, Exit), Exit> {
    let bar = progress::bar(Some(jobs.len() as u64));
    let stop = Arc::new(AtomicBool::new(false));
    let mut results: Vec<_> = jobs.iter().map(|_| None).collect();
    let mut done = Vec::new();
    let mut exit = Exit::Held;
    bar.set_message("verifying");
    let pool = Pool {
        jobs: pool::jobs(None),
        stop: &stop,
    };
    let work = |(index, job)| (index, work(job));
    pool.run(jobs.iter().enumerate(), work, |(index, result)| {
        stop.fetch_or(result.is_err(), Ordering::Relaxed);
        results[index] = Some(result);
        while let Some(next) = results.get_mut(done.len())
            && let Some(Ok(result)) = next.take_if(|it| it.is_ok())
        {
            if format == Format::Text {
                let text = show(&jobs[done.len()], &result);
                exit = exit.merge(bar.suspend(|| print(&text)));
            }
            done.push(result);
        }
        bar.inc(1);
    });
    bar.finish_and_clear();
    match results.into_iter().flatten().find_map(Result::err) {
        Some(problem) => Err(refuse(problem)),
        None => Ok((done, exit)),
    }
}

/// Prints `summary`, or a JSON report with `results` under `key`.
fn conclude(
    is_sound: bool,
    summary: &str,
    (key, results): (&str, &impl Serialize),
    format: Format,
) -> Exit {
    let text = match format {
        Format::Text => format!("\n{summary}\n"),
        Format::Json => {
            let report = serde_json::json!({"format": 1, "is_sound": is_sound, key: results});
            let json = format!("{report:#}");
            json.lines().map(|it| escaped_json(it) + "\n").collect()
        }
    };
    let verdict = if is_sound { Exit::Held } else { Exit::Failed };
    verdict.merge(print(&text))
}

/// Fails if the incident or the host is invalid.
fn play(job: &Job<'_>, mode: Mode) -> Result<Game, String> {
    let Setting { seed, set, .. } = job.setting;
    open_rehearsal(job.incident, None, &[])?;
    let (arranged, runs) = match try_arrange(job.incident, job.setting)? {
        Ok(arranged) => {
            let scenario = arranged.open(seed, set)?;
            let runs = rows::of(&scenario, mode, arranged.trials.is_some(), job);
            (arranged, runs.map_err(|it| it.to_string())?)
        }
        Err(why) => (
            job.incident.clone().into(),
            vec![Row::unfit(&why, job.is_chosen || is_portable(job.incident))],
        ),
    };
    let mut arguments = job.setting.arguments(job.name, &arranged);
    if job.setting.is_as_written() && seed.is_none() && set.is_empty() {
        // Without the option, a terminal would draw a variant.
        arguments += " --variant 0";
    }
    Ok(Game {
        incident: job.name.to_owned(),
        arguments,
        is_sound: runs.iter().all(|it| it.problems.is_empty()),
        runs,
    })
}

/// `helped` and `noted` have the advice and the notes that are printed already.
fn lines(
    game: &Game,
    is_detailed: bool,
    helped: &mut Vec<&'static str>,
    noted: &mut SortedSet<String>,
) -> String {
    let word = |is_sound| if is_sound { "ok" } else { "FAILED" };
    let arguments = escaped(&game.arguments);
    let mut notes = |row: &Row| {
        let mut text = String::new();
        for note in row.notes.iter().filter(|it| noted.insert((*it).clone())) {
            append(
                &mut text,
                format_args!("          note: {}\n", escaped(note)),
            );
        }
        text
    };
    if game.is_sound && !is_detailed {
        let results: Vec<_> = game.runs.iter().map(|it| it.result.as_str()).collect();
        let word = if game.runs.iter().all(Row::is_unfit) {
            "skipped"
        } else {
            "ok"
        };
        let notes: String = game.runs.iter().map(notes).collect();
        return format!("{word:8}{arguments}: {}\n{notes}", results.join("; "));
    }
    let mut text = format!("{:6}  {arguments}\n", word(game.is_sound));
    for row in &game.runs {
        let word = word(row.problems.is_empty());
        append(&mut text, format_args!("  {word:6}  {}\n", row.result));
        text += &notes(row);
        for problem in &row.problems {
            append(
                &mut text,
                format_args!(
                    "          - {}\n",
                    escaped(&problem.text.replace('\n', "; "))
                ),
            );
            if !helped.contains(&problem.help) {
                helped.push(problem.help);
                let help = wrapped(&format!("help: {}", problem.help), HELP_COLUMNS);
                text.extend(help.lines().map(|it| format!("            {it}\n")));
            }
        }
    }
    text
}
