//! Tests the simulated shell's filters. Expected output was recorded from GNU grep, sed, coreutils,
//! awk and jq, with `LC_ALL=C`.

use super::Shell;

const TEXT: &str = "printf 'b 10 x:1\\na 9 y:2\\nb 10 x:1\\nC 2.5 (z)\\n'";
const JSON: &str = r#"echo '{"brokers":[{"broker":1,"logDirs":[{"error":null,"partitions":[{"partition":"t-0","size":5},{"partition":"t-1","size":70}]}]}]}'"#;

const OF_TEXT: &[(&str, &str)] = &[
    ("grep -c b", "2\n"),
    ("grep -vn '^[ab]'", "4:C 2.5 (z)\n"),
    ("grep -iw c", "C 2.5 (z)\n"),
    ("grep -o '[0-9]\\+'", "10\n1\n9\n2\n10\n1\n2\n5\n"),
    ("grep -E '^(a|C) [0-9]{1,2}' -o", "a 9\nC 2\n"),
    ("grep '(z)'", "C 2.5 (z)\n"),
    ("grep -F 2.5", "C 2.5 (z)\n"),
    ("grep -oP '(?<=x:)\\d|y:\\K\\d'", "1\n2\n1\n"),
    ("grep -A1 '^a'", "a 9 y:2\nb 10 x:1\n"),
    (
        "grep -B1 -e '^C' -e '^a' -n",
        "1-b 10 x:1\n2:a 9 y:2\n3-b 10 x:1\n4:C 2.5 (z)\n",
    ),
    ("grep -m1 'x:\\|y:'", "b 10 x:1\n"),
    ("egrep '[[:upper:]]'", "C 2.5 (z)\n"),
    ("sort", "C 2.5 (z)\na 9 y:2\nb 10 x:1\nb 10 x:1\n"),
    ("sort -k2,2n", "C 2.5 (z)\na 9 y:2\nb 10 x:1\nb 10 x:1\n"),
    (
        "sort -t: -k2 -rn",
        "a 9 y:2\nb 10 x:1\nb 10 x:1\nC 2.5 (z)\n",
    ),
    ("sort -u", "C 2.5 (z)\na 9 y:2\nb 10 x:1\n"),
    (
        "sort | uniq -c | sort -rn",
        "      2 b 10 x:1\n      1 a 9 y:2\n      1 C 2.5 (z)\n",
    ),
    ("sort | uniq -d", "b 10 x:1\n"),
    ("wc -l", "4\n"),
    ("head -n 2 | tail -1", "a 9 y:2\n"),
    ("tail -n +4", "C 2.5 (z)\n"),
    ("cut -d' ' -f1,3", "b x:1\na y:2\nb x:1\nC (z)\n"),
    ("cut -c2-4", " 10\n 9 \n 10\n 2.\n"),
    (
        "tr -d '0-9' | tr -s ' ' | tr '[:lower:]' '[:upper:]'",
        "B X:\nA Y:\nB X:\nC . (Z)\n",
    ),
    ("paste -sd,", "b 10 x:1,a 9 y:2,b 10 x:1,C 2.5 (z)\n"),
    (
        "sed 's/\\([a-z]\\) \\([0-9]*\\)/\\2=\\1/'",
        "10=b x:1\n9=a y:2\n10=b x:1\nC 2.5 (z)\n",
    ),
    (
        "sed -E 's#[0-9]+#<&>#g; 1d'",
        "a <9> y:<2>\nb <10> x:<1>\nC <2>.<5> (z)\n",
    ),
    ("sed -n '/^a/,$p'", "a 9 y:2\nb 10 x:1\nC 2.5 (z)\n"),
    ("sed -n '/^a/{n;p}'", "b 10 x:1\n"),
    ("sed -n '2s/[0-9]*/-/gp'", "-a- - -y-:-\n"),
    ("sed 2q", "b 10 x:1\na 9 y:2\n"),
    ("awk '$2 > 9 {print $1, NR}'", "b 1\nb 3\n"),
    (
        "awk -F: 'NF > 1 {s += $2} END {print s, s / 3}'",
        "4 1.33333\n",
    ),
    ("awk '/^b/ && NR > 1 {print $NF}'", "x:1\n"),
    (
        "awk '{n[$1] += $2} END {for (k in n) printf \"%-3s%5.1f\\n\", k, n[k]}' | sort",
        "C    2.5\na    9.0\nb   20.0\n",
    ),
    ("awk -v m=9 'NR == 1 || $2 == m'", "b 10 x:1\na 9 y:2\n"),
    (
        "awk '!seen[$0]++ {gsub(/[0-9]/, \"#\"); print toupper($1) substr($3, 2)}'",
        "B:#\nA:#\nCz)\n",
    ),
    (
        "awk '{for (i = 1; i <= NF; i++) if ($i ~ /:/) {split($i, p, \":\"); print p[2]}}'",
        "1\n2\n1\n",
    ),
    (
        "awk 'BEGIN {OFS = \"-\"} {$1 = $1; print}'",
        "b-10-x:1\na-9-y:2\nb-10-x:1\nC-2.5-(z)\n",
    ),
    ("awk '/^a/,/^b/ {print length($0)}'", "7\n8\n"),
];

const OF_JSON: &[(&str, &str)] = &[
    (
        "jq '.brokers[].logDirs[].partitions | map(.size) | add'",
        "75\n",
    ),
    (
        "jq -r '.brokers[] | .broker as $b | .logDirs[].partitions[] | [$b, .partition, .size * 2] | @tsv'",
        "1\tt-0\t10\n1\tt-1\t140\n",
    ),
    (
        "jq -c '[.. | objects | select(.size > 10) | {partition}]'",
        "[{\"partition\":\"t-1\"}]\n",
    ),
    (
        "jq --arg p t-0 '.brokers[0].logDirs[0].partitions[] | select(.partition == $p)'",
        "{\n  \"partition\": \"t-0\",\n  \"size\": 5\n}\n",
    ),
    (
        "jq -r '.brokers[].logDirs[] | \"\\(.error // \"none\") \\(.partitions | length)\"'",
        "none 2\n",
    ),
    (
        "jq -c '.brokers[0].broker += 2 | .brokers[0] | del(.logDirs)'",
        "{\"broker\":3}\n",
    ),
    (
        "jq -c '[.brokers[].logDirs[].partitions[] | select(.partition | test(\"-1$\")) | .size]'",
        "[70]\n",
    ),
    (
        r#"jq -c '"é-10, T-2" | [gsub("(?<n>\\d+)"; "<\(.n)>"), sub("t"; "u"; "i")]'"#,
        "[\"é-<10>, T-<2>\",\"é-10, u-2\"]\n",
    ),
    (
        r#"jq -c '"é-1, t-2" | [[match("-"; "g").offset], split(", *"; ""), capture("(?<t>t)-")]'"#,
        "[[1,6],[\"é-1\",\"t-2\"],{\"t\":\"t\"}]\n",
    ),
    (
        "jq -c '[[1, 2], [3]] | [transpose, contains([[2]]), index([[3]])]'",
        "[[[1,3],[2,null]],true,1]\n",
    ),
];

#[test]
fn filters_print_what_the_real_ones_print() {
    let mut shell = Shell::new();
    for (input, cases) in [(TEXT, OF_TEXT), (JSON, OF_JSON)] {
        for (filter, expected) in cases {
            shell.prints(&format!("{input} | {filter}"), expected);
        }
    }
}

#[test]
fn column_aligns_a_table() {
    Shell::new().prints(
        "printf 'a bb c\\nddd e f\\n' | column -t",
        "a    bb  c\nddd  e   f\n",
    );
}
