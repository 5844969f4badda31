//! Performs the runs of `kdrill sweep` that its results file lacks, and records each one as it
//! finishes.

use std::io;
use std::sync::atomic::Ordering;
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::SweepArgs;
use super::plan::{Plan, Point, Run};
use super::results::Results;
use super::search::{Search, SearchState};
use super::subject::Subject;
use crate::app::batch::journal::{self, Header, Journal, Kind};
use crate::app::batch::pool::Pool;
use crate::app::batch::shard::Shard;
use crate::os::{Exit, home, print_error};

/// The points that can run next: the whole grid, or the next round of every search.
fn next_points(plan: &Plan, results: &Results) -> Vec<Point> {
    let of_cell = |cell| {
        let positions = match plan
            .find
            .as_ref()
            .map(|it| Search::new(&it.range, results, cell).state)
        {
            None => vec![0],
            Some(SearchState::Needs(positions)) => positions,
            Some(_) => Vec::new(),
        };
        positions.into_iter().map(move |at| Point { cell, at })
    };
    (0..plan.cells()).flat_map(of_cell).collect()
}

fn runs_of(plan: &Plan, shard: Shard, points: Vec<Point>) -> impl Iterator<Item = Run> + Send {
    let seeds = plan.spec.seeds;
    let runs = points
        .into_iter()
        .flat_map(move |point| (0..seeds).map(move |nth| (point, nth)));
    runs.filter(move |run| plan.is_in(shard, *run))
}

/// Whether a shard is complete, given the number of its runs that `results` has.
pub(super) fn is_complete(plan: &Plan, results: &Results, shard: Shard, runs: u64) -> bool {
    let Some(find) = &plan.find else {
        return runs == plan.runs(shard);
    };
    let mut cells = (0..plan.cells()).filter(|it| shard.has(*it as u64));
    cells.all(|it| {
        !matches!(
            Search::new(&find.range, results, it).state,
            SearchState::Needs(_)
        )
    })
}

/// A sweep in progress.
pub(super) struct Runner {
    pub(super) subject: Subject,
    pub(super) shard: Shard,
    results: Mutex<Results>,
}

impl Runner {
    pub(super) fn new(subject: Subject, shard: Option<Shard>) -> Self {
        Self {
            subject,
            shard: shard.unwrap_or(Shard::WHOLE),
            results: Mutex::default(),
        }
    }

    pub(super) fn results(&self) -> MutexGuard<'_, Results> {
        self.results.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn is_complete(&self) -> bool {
        let results = self.results();
        is_complete(&self.subject.plan, &results, self.shard, results.runs)
    }

    /// Opens the results file and loads its runs. Without `--results` or `--shard`, the file is in
    /// the state folder, if there is one.
    pub(super) fn resume(&self, args: &SweepArgs) -> Result<Option<Journal>, Exit> {
        let plan = &self.subject.plan;
        let header = Header::new(Kind::Sweep, self.shard, &plan.spec);
        let journal = match args.shards.file(&plan.spec.scenario) {
            Some(file) => Some(Journal::open(&file)?),
            None => default_journal(&header)
                .inspect_err(|error| {
                    print_error(&format!(
                        "warning: cannot use the default results file, so this sweep cannot be \
                         resumed: {error}"
                    ));
                })
                .ok(),
        };
        let Some(mut journal) = journal else {
            return Ok(None);
        };
        let mut results = self.results();
        journal.resume(&header, |record| results.add(plan, self.shard, record))?;
        Ok(Some(journal))
    }

    /// Runs until the shard is complete or the pool is stopped, and passes the number of finished
    /// runs to `progress`. Fails if the results file cannot be written.
    pub(super) fn run(
        &self,
        pool: Pool<'_>,
        mut journal: Option<&mut Journal>,
        mut progress: impl FnMut(u64),
    ) -> io::Result<()> {
        let plan = &self.subject.plan;
        let mut written = Ok(());
        while !pool.is_stopped() && !self.is_complete() {
            let points = next_points(plan, &self.results());
            let jobs = pool.jobs.min(points.len() * plan.spec.seeds as usize);
            let runs = runs_of(plan, self.shard, points).filter(|run| !self.results().has(*run));
            let work = |run| self.subject.run(run, pool.stop);
            Pool { jobs, ..pool }.run(runs, work, |record| {
                let Some(record) = record.filter(|_| written.is_ok()) else {
                    return;
                };
                written = journal.as_mut().map_or(Ok(()), |it| it.append(&record));
                let mut results = self.results();
                if written.is_ok() {
                    written = results
                        .add(plan, self.shard, record)
                        .map_err(io::Error::other);
                }
                pool.stop.fetch_or(written.is_err(), Ordering::Relaxed);
                let done = results.runs;
                drop(results);
                progress(done);
            });
        }
        written.and_then(|()| journal.map_or(Ok(()), |it| it.sync()))
    }

    /// Prints how many runs have finished, and how to resume.
    pub(super) fn stopped(&self, journal: Option<&Journal>) -> Exit {
        let done = self.results().runs;
        let all = self.subject.plan.runs(self.shard);
        let resume = journal.map_or_else(String::new, |it| {
            format!(
                "; the same command resumes from {}",
                journal::shown(it.path())
            )
        });
        print_error(&format!("stopped after {done} of {all} runs{resume}"));
        Exit::Interrupted
    }
}

fn default_journal(header: &Header) -> io::Result<Journal> {
    let state = home::state_folder().ok_or_else(|| io::Error::other("HOME is not set"))?;
    // Creates the folder for its owner alone.
    let _state = home::State::open(Some(state.clone()));
    let folder = state.join("sweeps");
    std::fs::create_dir_all(&folder)?;
    Journal::lock(&header.default_file(&folder))
}
