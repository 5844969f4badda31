//! Error messages of the simulated shell for programs that it lacks (`tcpdump`, `jstack` and so
//! on), each naming what to use instead.

use super::builtins::OFFERED;
use super::machine::{Machine, Stop, unsupported};
use crate::command::{self, Kind, Problem, Resembles};
use crate::text::pattern::is_in;
use crate::text::strings::{listed, nearest};

const HELP: &str = "`help shell` lists what works";
/// How a broker's static configuration is changed.
pub(super) const STATIC_CHANGE: &str = "use `escalate platform` for a static setting, \
    `broker heap ID SIZE` for the heap, or `kafka-configs.sh --alter` for a dynamic setting";

/// Programs that runbooks use, each with a suggested alternative.
const ABSENT: [(&str, &str); 14] = [
    (
        "conntrack iptables nft",
        "use `sysctl net.netfilter` for the firewall's idle timeout, `nc -z`, or `escalate network`",
    ),
    (
        "arp ethtool ifconfig ip lsof mtr netstat nmap ss tc tcpdump tracepath traceroute",
        "use `ping`, `nc -z HOST 9092`, `sysctl -a` and the client's log, or `escalate network`",
    ),
    (
        "free jcmd jmap jstat vmstat",
        "use `query jvm_memory_used_bytes`",
    ),
    (
        "jstack perf strace",
        "use `query kafka_producer_producer_metrics_io_wait_ratio` for a producer's sender thread",
    ),
    (
        "atop htop iotop mpstat sar top uptime",
        "use `iostat`, or `query kafka_network_requestchannel_requestqueuesize`",
    ),
    (
        "dmesg last",
        "use `journalctl -u kafka` or `systemctl status kafka`",
    ),
    (
        "growpart lvextend lvresize mkfs parted pvresize resize2fs xfs_growfs",
        "use `disk resize ID SIZE`",
    ),
    (
        "fdisk findmnt lsblk lvs mount ncdu smartctl vgs",
        "use `df`, `du` or `iostat`",
    ),
    (
        "emacs nano vi vim",
        "use `cat` to read a file, or `escalate platform` to change a host",
    ),
    (
        "keytool",
        "use `openssl s_client`, `openssl x509` or `certificate renew`",
    ),
    ("curl wget", "use `query` for metrics, or `nc -z HOST 9092`"),
    (
        "reboot shutdown",
        "use `systemctl restart kafka` or `systemctl stop kafka`",
    ),
    (
        "config",
        "use `kafka-configs.sh --describe`, or read a client's log",
    ),
    (
        "ansible apt aws az confluent gcloud helm python python3 rpk terraform ulimit yum zkCli.sh",
        HELP,
    ),
];

/// The error for a well-known program that is not simulated.
pub(super) fn refusal(name: &str) -> Option<Stop> {
    let (_, instead) = ABSENT.iter().find(|it| is_in(name, it.0))?;
    Some(unsupported(format!("`{name}` is not simulated; {instead}")))
}

/// A word of a command's usage in the reference.
fn word((usage, _): &(String, String), index: usize) -> Option<&str> {
    usage.split(' ').nth(index)
}

impl Machine<'_> {
    /// Shortens the error for an unknown command; in operator mode, hints omit fault injection.
    pub(super) fn unknown(&self, stop: Stop, words: &[String]) -> Stop {
        let name = words[0].as_str();
        let is_operator = self.backend.is_operator();
        let (Stop::Refused(problem) | Stop::Failed(problem)) = &stop else {
            return stop;
        };
        let is_unknown =
            matches!(problem.kind, Kind::UnknownCommand(it) if it != Resembles::KafkaTool);
        if !is_unknown && (words.len() > 1 || !is_operator || super::tool::is_tool(name)) {
            return stop;
        }
        let has_verb = |it: &(String, String)| word(it, 0) == Some(name);
        let mut usages = command::reference();
        let is_verb = usages.iter().any(has_verb);
        if is_operator {
            usages = command::operator_reference();
        }
        if is_verb && is_operator {
            let own = usages.iter().filter(|it| has_verb(it));
            let verbs: Vec<_> = own.filter_map(|it| word(it, 1)).collect();
            let hint = match verbs.first() {
                None => "it is only available in practice mode".to_owned(),
                Some(it) if it.starts_with(char::is_lowercase) => {
                    format!("expected {}", listed(&verbs, "or"))
                }
                Some(_) => return stop,
            };
            return Stop::Refused(problem.clone().hint(hint));
        }
        if is_verb || !is_unknown {
            return stop;
        }
        let verbs = usages.iter().filter_map(|it| word(it, 0));
        let others = "diagnose escalate grep logs query wait".split(' ');
        let known = verbs.chain(OFFERED.split_whitespace().chain(others));
        let is_typo =
            |it: &&str| it.len() > 3 && strsim::damerau_levenshtein(it, name) <= 1 + name.len() / 8;
        let message = &problem.message;
        let range = problem.range.clone();
        Stop::Refused(match nearest(name, known).filter(is_typo) {
            Some(near) => Problem::new(message, range)
                .hint(format!("did you mean `{near}`?"))
                .of_kind(Kind::UnknownCommand(Resembles::Command)),
            None => Problem::new(format!("{message}: it is not simulated; {HELP}"), range)
                .of_kind(Kind::UnknownCommand(Resembles::Nothing)),
        })
    }
}
