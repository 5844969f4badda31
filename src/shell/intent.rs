//! Tells an inspection from a change by its words alone, for a command that has failed and so has
//! no meaning. Anything that is not recognized counts as a change.

use super::files::base_name;
use crate::text::pattern::{is_in, pattern};

/// Programs that only read, without the suffix `.sh`.
const READERS: &str = "logs query journalctl dmesg df du iostat vmstat free top htop uptime ps jps \
    pgrep jstack jstat lsof netstat ss ping traceroute mtr nc telnet dig nslookup host openssl \
    curl cat ls less head tail grep jq kafka-get-offsets kafka-dump-log kafka-log-dirs \
    kafka-console-consumer kafka-broker-api-versions kafka-metadata-shell kafka-jmx smartctl \
    lsblk lscpu sar mpstat pidstat iotop tcpdump zgrep stat uname hostname whoami which status \
    atop dstat nmon iftop nload nethogs ncdu findmnt lvs vgs pvs blkid lspci lsmod nproc id who w \
    last printenv getent nmap tracepath nstat pidof pstree jinfo jmap file diff tree readlink \
    md5sum sha256sum zcat zless kafka-replica-verification";
/// Programs that read unless they have one of these words. `=` stands for any assignment.
const READERS_UNLESS: [(&str, &str); 8] = [
    (
        "ip tc route",
        "add del delete set change replace flush exec",
    ),
    ("ifconfig", "up down mtu netmask"),
    ("ethtool", "-s -K -G -A -C -L -r"),
    (
        "iptables ip6tables",
        "-A -I -D -R -F -X -N -P -Z --append --insert --flush",
    ),
    ("arp conntrack", "-d -s -D -F -I -U"),
    ("sysctl", "-w -p --system ="),
    ("find", "-delete -exec -execdir -ok"),
    ("jcmd", "GC.run VM.set_flag"),
];
/// Programs that read if they have one of [`READ_ACTIONS`]; so do Kafka's other tools.
const CONTROLLERS: &str = "kubectl oc docker docker-compose podman systemctl service kcat \
    kafkacat helm gcloud az rpk confluent kafkactl aws terraform git crictl keytool chronyc \
    timedatectl java";
const READ_ACTIONS: &str = "get describe logs events top history status is-active ps inspect stats \
    list find-hanging describe-producers --describe --list --generate --dry-run -L -C -Q plan show \
    version view diff log info cluster-info current-context can-i port-forward proxy explain \
    is-enabled is-failed cat df ls images port api-resources api-versions tracking sources -list \
    -version --version --help debug execute-command";
const CHANGE_ACTIONS: &str = "--alter --execute --create --delete --add --remove restart delete \
    POST PUT PATCH DELETE -XPOST -XPUT -XPATCH -XDELETE --data apply prune rm kill";

/// Programs that only transform or print text, unless they edit a file in place.
const FILTERS: &str = "awk sed sort uniq wc cut tr column egrep yq more echo printf date sleep for \
    cd pwd true open xdg-open man rg fgrep nl tac paste comm base64 basename dirname export \
    test [ [[";
/// Programs that cannot touch Kafka, whatever their arguments are.
const UNRELATED: &str = "psql pg_dump pg_isready mysql mysqldump sqlite3 mongosh redis-cli cqlsh \
    mail mailx sendmail logger wall notify-send amtool promtool jira pbcopy xclip";
/// Stands for the address of a chat, paging or annotation service.
const NOTIFIER: &str = "NOTIFIER";
/// Words before a command.
const PREFIXES: &str = "sudo watch time timeout do done if then else fi while until";

/// Whether a command with these words is meant only to read.
pub(super) fn is_inspection(words: &[impl AsRef<str>]) -> bool {
    let words = words.iter().flat_map(|it| it.as_ref().split_whitespace());
    let words: Vec<&str> = words.collect();
    let has = |list| words.iter().any(|it| is_in(it, list));
    let is_query = |word: &&str| {
        ["describe-", "list-", "get-"]
            .iter()
            .any(|it| word.starts_with(it))
    };
    let reads = |word: &&str| {
        let program = base_name(word).trim_end_matches(".sh");
        let has_actions = is_in(program, CONTROLLERS) || program.starts_with("kafka-");
        let has_assignment = |list| is_in("=", list) && words.iter().any(|it| it.contains('='));
        let is_unchanged = |&(programs, changes)| {
            is_in(program, programs) && !has(changes) && !has_assignment(changes)
        };
        is_in(program, READERS)
            || READERS_UNLESS.iter().any(is_unchanged)
            || has_actions && (has(READ_ACTIONS) || words.iter().any(is_query))
    };
    // A remote command fails before it is dispatched if its host is unknown.
    let programs = if has("ssh exec") { words.len() } else { 1 };
    // A consumer in a named group commits offsets.
    let commits = has("--group") && words.iter().any(|it| it.contains("kafka-console-consumer"));
    !has(CHANGE_ACTIONS) && !commits && words.iter().take(programs).any(reads)
}

/// Whether a command cannot touch Kafka: it formats JSON, or talks to a database or to people.
fn is_unrelated(words: &[&str]) -> bool {
    match words {
        ["python" | "python3", "-m", "json.tool", ..] => true,
        ["curl", arguments @ ..] => arguments.contains(&NOTIFIER),
        _ => words
            .first()
            .is_some_and(|it| is_in(base_name(it), UNRELATED)),
    }
}

/// Whether no command of a whole input is meant to change anything about Kafka.
pub(crate) fn only_reads(input: &str) -> bool {
    let joined = input.replace("\\\n", " ");
    let notifier = pattern!(
        r#"(?xi) ["']? (?: https?:// [^\s"']* (?: slack\.com | pagerduty\.com | opsgenie\.com
            | /api/v[12]/silence | /api/annotations ) [^\s"']* | \$ \{? SLACK_ \w* \}? ) ["']?"#
    );
    let joined = notifier.replace_all(&joined, NOTIFIER);
    // Quoted text is an argument, unless another shell runs it.
    let is_nested =
        pattern!(r"\b(ssh|sh|bash|watch)\s|\$\(|`").is_match(&joined.replace(".sh ", " "));
    let unquoted =
        pattern!(r#"'[^']*'|"[^"]*""#).replace_all(&joined, |quoted: &regex::Captures<'_>| {
            if is_nested {
                quoted[0].replace(['"', '\''], " ")
            } else {
                String::new()
            }
        });
    let code = pattern!(r"\d?>&\d|\d?> */dev/null|(?m)(^|\s)#.*").replace_all(&unquoted, "");
    // A console producer without input waits for what a person types.
    let is_interactive = pattern!(r"^[^|<;&\n]*kafka-console-producer[^|<;&\n]*$");
    if is_interactive.is_match(code.trim()) {
        return true;
    }

    let mut commands = code.split(['|', ';', '&', '\n', '(', ')', '`']);
    commands.all(|command| {
        let is_prefix = |word: &&str| {
            is_in(word, PREFIXES)
                || word.starts_with(|c: char| c == '-' || c.is_ascii_digit())
                || pattern!(r"^[A-Z_]+=\S*$").is_match(word)
        };
        let words: Vec<_> = command.split_whitespace().skip_while(is_prefix).collect();
        let is_post = words.contains(&"curl") && words.contains(&"-d");
        let is_filter = words
            .first()
            .is_none_or(|it| is_in(it, FILTERS) && !words.contains(&"-i"));
        // A file that it writes may be the input of a change.
        is_unrelated(&words)
            || !command.contains('>') && (is_filter || is_inspection(&words) && !is_post)
    })
}
