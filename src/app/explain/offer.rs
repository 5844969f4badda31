//! The scenarios that `kdrill explain` offers to open, and the transfer of the user's producer
//! settings to one of them.

use crate::explain::{self, Diagnosis, Settings};
use crate::insight::diagnosis::warning::WarningKind;
use crate::insight::diagnosis::why::Harm;
use crate::kafka::config::catalog::Component;
use crate::kafka::version::KafkaVersion;
use crate::scenario::{self, Overrides, Scenario, Source};
use crate::session::{Memory, Session};
use crate::sim::time::SimTime;
use crate::text::pattern::pattern;
use crate::text::strings::escaped;
use crate::text::wrap::labelled;

const COLUMNS: usize = 80;

pub(crate) struct Offer {
    /// The key, title and `kdrill` arguments of those of the first three causes with a scenario.
    causes: Vec<(char, &'static str, &'static str)>,
    /// The user's producer.
    settings: Option<Settings>,
}

/// A scenario that is ready to be shown.
pub(crate) struct Opening {
    pub(crate) scenario: Scenario,
    pub(crate) at: SimTime,
    /// One line for the dashboard.
    pub(crate) notice: String,
    /// What became of each of the user's settings.
    pub(crate) details: String,
}

impl Offer {
    pub(super) fn new(diagnosis: &Diagnosis, files: Vec<Settings>) -> Option<Self> {
        let causes = ('1'..='3').zip(super::text::leading(diagnosis));
        let causes = causes.filter_map(|(key, it)| Some((key, it.title, it.run.or(it.related)?)));
        let offer = Self {
            causes: causes.collect(),
            settings: files
                .into_iter()
                .find(|it| it.component != Component::Consumer),
        };
        (!offer.causes.is_empty()).then_some(offer)
    }

    pub(crate) fn prompt(&self) -> String {
        let own = self.settings.as_ref().map_or("", |_| " with your settings");
        let mut text = format!("\nPress a number to watch that cause{own}. Any other key exits.\n");
        for (key, title, _) in &self.causes {
            labelled(&mut text, &format!("  {key}"), 5..COLUMNS, title);
        }
        text
    }

    /// The `kdrill` arguments of the scenario that a key chooses.
    pub(crate) fn run_of(&self, key: char) -> Option<&'static str> {
        self.causes.iter().find(|it| it.0 == key).map(|it| it.2)
    }

    /// Opens `run` with those of the user's settings that leave its problems in place.
    pub(crate) fn open(&self, run: &str) -> Option<Opening> {
        let plain = Trial::new(run, &[], self.settings.is_some())?;
        let (own, mut pending): (Vec<_>, Vec<_>) = self
            .settings
            .iter()
            .flat_map(|it| transfers(it, &plain.scenario))
            .partition(|it| it.is_scenarios_own);
        let shows = |transfers: &[Transfer]| {
            Trial::new(run, transfers, true).filter(|it| it.covers(&plain))
        };
        let mut applied = Vec::new();
        let mut withheld = Vec::new();
        // Settings can depend on each other, so they are tried together first.
        let mut best = (!pending.is_empty()).then(|| shows(&pending)).flatten();
        if best.is_some() {
            applied.append(&mut pending);
        }
        for transfer in pending {
            applied.push(transfer);
            match shows(&applied) {
                Some(trial) => best = Some(trial),
                None => withheld.extend(applied.pop()),
            }
        }
        let mut details = String::new();
        for (heading, list) in [
            ("Applied from your file and its client's defaults", &applied),
            ("Not applied, as the scenario sets them itself", &own),
            (
                "Not applied, as the scenario would fail or lose a problem that it shows",
                &withheld,
            ),
        ] {
            let pairs: Vec<_> = list.iter().map(|it| it.pair.as_str()).collect();
            if !pairs.is_empty() {
                let line = format!("{heading}: {}.", pairs.join(", "));
                labelled(&mut details, "-", 2..COLUMNS, &line);
            }
        }
        let trial = best.unwrap_or(plain);
        // With `--set`, the condition of the key caption may never hold.
        let (at, place) = match (trial.key_moment, trial.first_warning) {
            (Some(at), _) => (at, "key moment"),
            (None, Some(at)) => (at, "first warning"),
            (None, None) => (SimTime::ZERO, "start"),
        };
        let notice = match (&self.settings, applied.len(), own.len() + withheld.len()) {
            (None, ..) => format!("paused at the {place}; Space continues, Home rewinds"),
            (_, 0, 0) => {
                format!("{place}; your file changes no setting that this scenario simulates")
            }
            (_, used, unused) => {
                format!("{place}; your settings: {used} applied, {unused} not (listed on exit)")
            }
        };
        Some(Opening {
            scenario: trial.scenario,
            at,
            notice,
            details,
        })
    }
}

/// One of the user's settings, for the producers of a scenario.
struct Transfer {
    /// `name=value`.
    pair: String,
    /// The `--set` values that apply it.
    overrides: Vec<String>,
    is_scenarios_own: bool,
}

/// The user's settings that would change a producer of `scenario`.
fn transfers(user: &Settings, scenario: &Scenario) -> Vec<Transfer> {
    // These belong to the user's cluster, and can hold secrets.
    let connection = pattern!(r"^(bootstrap|sasl|ssl|security|metadata\.broker)\.|\.(id|rack)$");
    let mut all: Vec<Transfer> = Vec::new();
    for service in scenario.config.focus.services() {
        let producer = &scenario.config.producers[usize::from(service.producers.start)];
        let client = producer.client.component();
        for (name, key) in client.keys() {
            let is_wanted =
                name == key.name && client.simulates(name) && !connection.is_match(name);
            let given = user
                .component
                .given(&user.pairs, name)
                .filter(|_| is_wanted);
            let Some((written, value)) = given else {
                continue;
            };
            let read = |pairs: &[_]| client.number_or_text(KafkaVersion::DEFAULT, pairs, name);
            if read(&producer.given) == read(&[(name.to_owned(), value.clone())]) {
                continue;
            }
            let pair = escaped(&format!("{written}={value}"));
            let index = all
                .iter()
                .position(|it| it.pair == pair)
                .unwrap_or(all.len());
            if index == all.len() {
                all.push(Transfer {
                    pair,
                    overrides: Vec::new(),
                    is_scenarios_own: false,
                });
            }
            let table = &service.name;
            let value = scenario::set_value(value);
            all[index]
                .overrides
                .push(format!("producer.{table}.config.{name}={value}"));
            all[index].is_scenarios_own |= client.given(&producer.given, name).is_some();
        }
    }
    all
}

/// What a run of a scenario shows.
struct Trial {
    scenario: Scenario,
    key_moment: Option<SimTime>,
    first_warning: Option<SimTime>,
    harms: Vec<Harm>,
    warnings: Vec<WarningKind>,
}

impl Trial {
    /// `None` if the settings are invalid in that scenario. Unless `is_whole`, the run stops at its
    /// key moment.
    fn new(run: &str, transfers: &[Transfer], is_whole: bool) -> Option<Self> {
        let mut overrides = Overrides {
            set: explain::overrides_of(run),
            ..Overrides::default()
        };
        overrides
            .set
            .extend(transfers.iter().flat_map(|it| it.overrides.clone()));
        let source = Source::Embedded(explain::scenario_of(run).to_owned());
        let scenario = scenario::open(source, &overrides).ok()?;
        let mut session = Session::open(scenario.clone(), Memory::ForwardsOnly);
        while session.now() < session.end() && (is_whole || session.key_condition_met().is_none()) {
            let next = session.now() + scenario.config.sample;
            session.advance_while(next, |_| true).ok()?;
        }
        session.finish();
        let insight = session.insight();
        Some(Self {
            scenario,
            key_moment: session.key_condition_met(),
            first_warning: insight.warnings().all().iter().map(|it| it.first).min(),
            harms: insight.diagnoses().all().iter().map(|it| it.harm).collect(),
            warnings: insight.warnings().all().iter().map(|it| it.kind).collect(),
        })
    }

    /// Whether this run has every harm and warning of `plain`, and its key moment.
    fn covers(&self, plain: &Self) -> bool {
        (self.key_moment.is_some() || plain.key_moment.is_none())
            && plain.harms.iter().all(|it| self.harms.contains(it))
            && plain.warnings.iter().all(|it| self.warnings.contains(it))
    }
}
