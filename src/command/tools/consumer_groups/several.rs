//! Simulates the forms of `kafka-consumer-groups.sh` that go beyond one group and one position:
//! several groups, resets to a time or from a file, `--export` and `--list --state`.

use super::output::{NO_ACTION, answer, reset_table, width};
use super::{KafkaConsumerGroups, USAGE, describe_line, scope_flags, target_flag};
use crate::command::names::Names;
use crate::command::parse::Resolver;
use crate::command::problem::Problem;
use crate::command::reply::Reply;
use crate::command::tools::query::Query;
use crate::sim::Simulation;
use crate::sim::command::operation::Verb;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::command::tool::{GroupReset, ResetTarget};
use crate::sim::command::{DryRun, GroupDetail, GroupsInquiry};
use crate::sim::config::{Config, Peer};
use crate::sim::ids::{GroupIndex, TopicPartition};
use crate::sim::simulation::tools::OffsetSource;
use crate::sim::time::SimSpan;
use crate::text::pattern::pattern;
use crate::text::strings::append;

/// Parses a date and time to Unix milliseconds; UTC unless the text has a zone.
fn epoch_ms(text: &str) -> Option<i64> {
    // A date and time, its fraction, and the sign, hours and minutes of its zone.
    let datetime =
        pattern!(r"^([0-9-]{10}T[0-9:]{8}(?:\.[0-9]{1,9})?)(?:Z|([+-])([0-9]{2}):?([0-9]{2})?)?$");
    let parts = datetime.captures(text)?;
    let local = humantime::parse_rfc3339(&format!("{}Z", &parts[1])).ok()?;
    let local = local
        .duration_since(std::time::UNIX_EPOCH)
        .ok()?
        .as_millis() as i64;
    let number = |at| {
        parts
            .get(at)
            .and_then(|it| it.as_str().parse().ok())
            .unwrap_or(0_i64)
    };
    let zone = (number(3) * 60 + number(4)) * 60_000;
    let is_west = parts.get(2).is_some_and(|it| it.as_str() == "-");
    Some(if is_west { local + zone } else { local - zone }.max(0))
}

fn datetime(epoch_ms: i64) -> String {
    /// 9999-12-31, the last day that has a four-digit year.
    const EPOCH_MS_MAX: i64 = 253_402_300_799_999;
    let since = std::time::Duration::from_millis(epoch_ms.clamp(0, EPOCH_MS_MAX) as u64);
    humantime::format_rfc3339_millis(std::time::UNIX_EPOCH + since).to_string()
}

fn duration(text: &str) -> Option<SimSpan> {
    let upper = text.to_ascii_uppercase();
    // `java.time.Duration`: days, hours, minutes and seconds.
    let duration =
        pattern!(r"^P(?:([0-9]+)D)?(?:T(?:([0-9]+)H)?(?:([0-9]+)M)?(?:([0-9]+(?:\.[0-9]+)?)S)?)?$");
    let parts = duration
        .captures(&upper)
        .filter(|_| !upper.ends_with(['P', 'T']))?;
    let amounts = parts.iter().skip(1).zip([86_400.0, 3_600.0, 60.0, 1.0]);
    let seconds = amounts.filter_map(|(it, unit)| Some(it?.as_str().parse::<f64>().ok()? * unit));
    let millis = (seconds.sum::<f64>() * 1e3).round() as u64;
    Some(SimSpan::from_nanos(millis.saturating_mul(1_000_000)))
}

impl Resolver<'_> {
    /// The rows of `--from-file`: `GROUP,TOPIC,N,OFFSET`, or without the group if there is one.
    pub(super) fn listed_offsets(
        &self,
        csv: &str,
        groups: &[GroupIndex],
    ) -> Result<Vec<(GroupIndex, TopicPartition, u64)>, Problem> {
        let row = |line: &str| {
            let cells: Vec<_> = line
                .split(',')
                .map(|it| it.trim().trim_matches('"'))
                .collect();
            let (group, [topic, number, offset]) = match (&cells[..], groups) {
                (&[topic, number, offset], &[group]) => (group, [topic, number, offset]),
                (&[group, topic, number, offset], _) => {
                    (self.names.group(group)?, [topic, number, offset])
                }
                _ => return None,
            };
            let partition = self.names.partition(&format!("{topic}-{number}"))?;
            Some((group, partition, offset.parse().ok()?))
        };
        let invalid = |what: &str| {
            Problem::new(format!("invalid reset plan: {what}"), self.place.of(csv))
                .hint("expected rows of TOPIC,PARTITION,OFFSET, as --export --dry-run prints them")
        };
        let lines = csv
            .lines()
            .zip(1..)
            .filter(|(line, _)| !line.trim().is_empty());
        let rows =
            lines.map(|(line, number)| row(line).ok_or_else(|| invalid(&format!("row {number}"))));
        let mut rows = rows.collect::<Result<Vec<_>, _>>()?;
        rows.retain(|it| groups.contains(&it.0));
        if rows.is_empty() {
            return Err(invalid("it has no row for these groups"));
        }
        Ok(rows)
    }

    /// The targets of `--to-datetime` and `--by-duration`.
    pub(super) fn timed_targets(
        &self,
        tool: &KafkaConsumerGroups,
    ) -> Result<[Option<ResetTarget>; 2], Problem> {
        let invalid = |text: &str, expected: &str| {
            let message = format!("invalid value `{text}`: expected {expected}");
            Problem::new(message, self.place.of(text)).hint(USAGE)
        };
        let at = tool.to_datetime.as_deref().map(|text| {
            let target = epoch_ms(text).map(ResetTarget::Datetime);
            target.ok_or_else(|| invalid(text, "YYYY-MM-DDTHH:mm:SS.sss"))
        });
        let ago = tool.by_duration.as_deref().map(|text| {
            let target = duration(text).map(ResetTarget::Ago);
            target.ok_or_else(|| invalid(text, "PnDTnHnMnS, such as PT5M"))
        });
        Ok([at.transpose()?, ago.transpose()?])
    }
}

/// `--reset-offsets` without `--execute`.
pub(super) struct PlanReset {
    pub(super) reset: GroupReset,
    pub(super) dry_run: DryRun,
}

fn group_flags(groups: &[GroupIndex], names: &Names) -> String {
    let flag = |&it: &GroupIndex| format!(" --group {}", names.group_name(it));
    groups.iter().map(flag).collect::<Vec<_>>().concat()
}

impl Query for PlanReset {
    fn meaning(&self, config: &Config) -> Meaning {
        let groups = self.reset.groups.iter().copied().map(Peer::Group);
        Meaning::read(Verb::PlanReset)
            .on(groups)
            .scope(&self.reset.scope, config)
    }

    fn line(&self, names: &Names) -> String {
        let reset = &self.reset;
        let groups = if reset.is_all {
            " --all-groups".to_owned()
        } else {
            group_flags(&reset.groups, names)
        };
        let to = match reset.to {
            ResetTarget::Position(to) => target_flag(to),
            ResetTarget::Datetime(ms) => format!("--to-datetime {}", datetime(ms)),
            ResetTarget::Listed => {
                let rows = reset.listed.iter().map(|&(group, it, offset)| {
                    let group = names.group_name(group);
                    let topic = names.topic_name(it.topic);
                    format!("{group},{topic},{},{offset}", it.number)
                });
                format!(
                    "--from-file {}",
                    shell_words::quote(&rows.collect::<Vec<_>>().join("\n"))
                )
            }
            ResetTarget::Ago(span) => format!("--by-duration PT{}S", span.as_seconds()),
        };
        let scope = scope_flags(&reset.scope, names);
        let export = if reset.exports { " --export" } else { "" };
        format!("kafka-consumer-groups.sh --reset-offsets{groups}{scope} {to} --dry-run{export}")
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        // The real warning goes to standard error, and must not end up in an exported file.
        let mut reply = planned(&self.reset, simulation)?;
        if self.dry_run == DryRun::Assumed && !self.reset.exports {
            reply.stdout.insert_str(0, NO_ACTION);
        }
        Ok(reply)
    }
}

/// The new offsets, and an error for each active group. Fails if every group is refused.
pub(crate) fn planned(reset: &GroupReset, simulation: &Simulation) -> Result<Reply, String> {
    let config = simulation.config();
    let now = simulation.now();
    let mut text = String::new();
    let mut rows = Vec::new();
    let mut errors = Vec::new();
    let groups = simulation.groups_to_reset(reset);
    for &group in &groups {
        match simulation.plan_group_reset(reset, group, now) {
            Ok(offsets) => rows.extend(offsets.into_iter().map(|it| (group, it))),
            Err(why) => errors.push(format!("Error: {why}")),
        }
    }
    if !errors.is_empty() && errors.len() == groups.len() {
        return Err(errors.join(" "));
    }
    text.extend(errors.iter().map(|it| format!("\n{it}\n")));
    for (group, row) in &rows {
        let name = row.partition.name();
        let offset = row.offset;
        let topic = &config.topics[name.topic.index()].name;
        let number = name.number;
        if reset.exports {
            let is_one = reset.groups.len() == 1 && !reset.is_all;
            text.extend((!is_one).then(|| format!("{},", config.groups[group.index()].name)));
            append(&mut text, format_args!("{topic},{number},{offset}\n"));
        } else if row.source == OffsetSource::Latest {
            let fallback = "Falling back to latest known offset.";
            append(
                &mut text,
                format_args!(
                    "\nWarn: Partition {number} from topic {topic} is empty. {fallback}\n"
                ),
            );
        }
    }
    if !reset.exports {
        let cells = rows
            .iter()
            .map(|(group, it)| (*group, it.partition, it.offset));
        text += &reset_table(&cells.collect::<Vec<_>>(), simulation);
    }
    let mut reply = Reply::from(text);
    reply.refusal = errors.into_iter().next();
    if rows
        .iter()
        .any(|(_, it)| it.source == OffsetSource::Estimated)
    {
        reply.stderr +=
            "# kdrill: offsets are interpolated; history = \"batches\" makes them exact\n";
    }
    let now_ms = simulation.epoch_ms(now);
    if matches!(reset.to, ResetTarget::Datetime(ms) if ms > now_ms) {
        append(
            &mut reply.stderr,
            format_args!(
                "# kdrill: that time is in the future; it is now {}\n",
                datetime(now_ms)
            ),
        );
    }
    Ok(reply)
}

/// `--describe` with more than one `--group`.
pub(super) struct Describe(pub(super) Vec<GroupIndex>, pub(super) GroupDetail);

impl Query for Describe {
    fn meaning(&self, _config: &Config) -> Meaning {
        Meaning::read(Verb::DescribeGroups).on(self.0.iter().copied().map(Peer::Group))
    }

    fn line(&self, names: &Names) -> String {
        describe_line(&group_flags(&self.0, names), self.1)
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        let one = |&it: &GroupIndex| answer(&GroupsInquiry::Describe(Some(it), self.1), simulation);
        let text: Result<String, _> = self.0.iter().map(one).collect();
        text.map(Reply::from)
    }
}

/// `--list --state [STATE,…]`.
pub(super) struct ListStates(pub(super) String);

impl Query for ListStates {
    fn meaning(&self, _config: &Config) -> Meaning {
        Meaning::read(Verb::ListGroups)
    }

    fn line(&self, _names: &Names) -> String {
        let line = format!("kafka-consumer-groups.sh --list --state {}", self.0);
        line.trim_end().to_owned()
    }

    fn output(&self, simulation: &Simulation) -> Result<Reply, String> {
        let groups = (0..).map(GroupIndex).zip(&simulation.config().groups);
        let rows: Vec<_> = groups
            .filter(|(it, _)| simulation.is_group_known(*it))
            .map(|(it, group)| (group.name.as_str(), simulation.group(it).state.name()))
            .filter(|(_, state)| {
                self.0.is_empty() || self.0.split(',').any(|it| it.eq_ignore_ascii_case(state))
            })
            .collect();
        let width = width(rows.iter().map(|it| it.0)) + 10;
        let mut text = String::new();
        for (group, state) in [("GROUP", "STATE")].into_iter().chain(rows) {
            append(&mut text, format_args!("{group:width$} {state:20}\n"));
        }
        Ok(text.into())
    }
}
