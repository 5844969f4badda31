//! The simulated shell's text filters: `sort`, `uniq`, `wc`, `head`, `tail`, `cut`, `tr`, `column`
//! and `paste`.

use std::cmp::Ordering;

use awk_rs::value::parse_leading_number;

use super::{check_size, printf, unlines};
use crate::compact::Sort;
use crate::shell::machine::{Stop, invalid, unsupported};
use crate::shell::options::Options;
use crate::shell::{TEXT_BYTES_MAX, work};
use crate::text::columns::Columns;
use crate::text::pattern::pattern;

pub(super) const SORT: &str = "n,numeric-sort g r,reverse h,human-numeric-sort V,version-sort \
    f,ignore-case b u,unique s,stable k,key= t,field-separator=";
const KEYS_MAX: usize = 8;

/// Fields `first..=last`, from 1, and the letters that say how to compare them.
struct Key {
    first: usize,
    last: usize,
    flags: String,
}

impl Key {
    fn parse(text: &str, default: &str) -> Result<Self, Stop> {
        let key_pattern = pattern!("^([1-9][0-9]{0,3})([nghVrfb]*)(?:,([0-9]{1,4})([nghVrfb]*))?$");
        let found = key_pattern.captures(text);
        let found =
            found.ok_or_else(|| unsupported(format!("sort: the key `{text}` is not supported")))?;
        let part = |group| found.get(group).map_or("", |it| it.as_str());
        let flags = [part(2), part(4)].concat();
        Ok(Self {
            first: part(1).parse().unwrap_or(1),
            last: part(3).parse().unwrap_or(usize::MAX),
            flags: if flags.is_empty() {
                default.to_owned()
            } else {
                flags
            },
        })
    }

    /// A line's sort key: a number, and then a text.
    fn of(&self, line: &str, separator: Option<&str>) -> (f64, String) {
        let digits = pattern!("[0-9]+");
        let fields: Vec<_> = match separator {
            _ if (self.first, self.last) == (1, usize::MAX) => vec![line],
            Some(separator) => line.split(separator).collect(),
            None => line.split_whitespace().collect(),
        };
        let fields = fields.get(self.first - 1..self.last.min(fields.len()));
        let text = fields.unwrap_or_default().join(separator.unwrap_or(" "));
        let number = parse_leading_number(text.trim_start());
        if self.flags.contains('h') {
            let unit = text
                .trim_start()
                .chars()
                .find(|c| !c.is_ascii_digit() && *c != '.');
            let power = unit.and_then(|it| "KMGTPE".find(it.to_ascii_uppercase()));
            let factor = power.map_or(1, |it| 1_u64 << (10 * (it + 1)));
            (number * factor as f64, String::new())
        } else if self.flags.contains(['n', 'g']) {
            (number, String::new())
        } else if self.flags.contains('V') {
            let padded = |it: &regex::Captures<'_>| format!("{:0>20}", &it[0]);
            (0.0, digits.replace_all(&text, padded).into_owned())
        } else if self.flags.contains('f') {
            (0.0, text.to_uppercase())
        } else {
            (0.0, text)
        }
    }
}

pub(super) fn sort(options: &Options, input: &str) -> Result<String, Stop> {
    let flags = ["n", "g", "h", "V", "r", "f"].into_iter();
    let default: String = flags.filter(|it| options.has(it)).collect();
    let keys = Some(options.values("k")).filter(|it| !it.is_empty());
    let keys = keys.unwrap_or_else(|| vec!["1"]).into_iter();
    let keys: Vec<_> = keys
        .map(|it| Key::parse(it, &default))
        .collect::<Result<_, _>>()?;
    if keys.len() > KEYS_MAX {
        return Err(format!("sort: too many keys (limit: {KEYS_MAX})").into());
    }
    for key in &keys {
        let is_padded = key.flags.contains('V');
        work::spend(input.len(), if is_padded { 150 } else { 20 })?;
        work::spend(input.lines().count(), 6 * work::ITEM + key.flags.len())?;
    }
    let separator = options.value("t").filter(|it| !it.is_empty());
    let values = |line| {
        keys.iter()
            .map(|it| it.of(line, separator))
            .collect::<Vec<_>>()
    };
    let mut lines: Vec<_> = input.lines().map(|it| (values(it), it)).collect();
    let turned = |order: Ordering, flags: &str| {
        if flags.contains('r') {
            order.reverse()
        } else {
            order
        }
    };
    let by_keys = |a: &[(f64, String)], b: &[(f64, String)]| {
        let orders = keys.iter().zip(a.iter().zip(b)).map(|(key, (a, b))| {
            turned(a.0.total_cmp(&b.0).then_with(|| a.1.cmp(&b.1)), &key.flags)
        });
        orders.fold(Ordering::Equal, Ordering::then)
    };
    let is_stable = options.has("s") || options.has("u");
    lines.stable_sort_by(|a, b| match by_keys(&a.0, &b.0) {
        Ordering::Equal if !is_stable => turned(a.1.cmp(b.1), &default),
        order => order,
    });
    if options.has("u") {
        lines.dedup_by(|a, b| by_keys(&a.0, &b.0).is_eq());
    }
    Ok(unlines(lines.iter().map(|it| it.1)))
}

#[expect(clippy::unnecessary_wraps, reason = "the type of a filter")]
pub(super) fn uniq(options: &Options, input: &str) -> Result<String, Stop> {
    let [counts, repeated, unique, folds] = ["c", "d", "u", "i"].map(|it| options.has(it));
    let lines: Vec<_> = input.lines().collect();
    let runs = lines.chunk_by(|a, b| a == b || folds && a.eq_ignore_ascii_case(b));
    let runs = runs.filter(|run| if run.len() > 1 { !unique } else { !repeated });
    Ok(unlines(runs.map(|run| {
        if counts {
            format!("{:7} {}", run.len(), run[0])
        } else {
            run[0].to_owned()
        }
    })))
}

#[expect(clippy::unnecessary_wraps, reason = "the type of a filter")]
pub(super) fn wc(options: &Options, input: &str) -> Result<String, Stop> {
    let all = [
        ("l", input.matches('\n').count()),
        ("w", input.split_whitespace().count()),
        ("m", input.chars().count()),
        ("c", input.len()),
    ];
    let is_default = !all.iter().any(|it| options.has(it.0));
    let asked = all
        .iter()
        .filter(|it| options.has(it.0) || is_default && it.0 != "m");
    let asked: Vec<_> = asked.map(|it| it.1).collect();
    let width = if asked.len() > 1 { 7 } else { 0 };
    let mut cells: Vec<_> = asked.iter().map(|it| format!("{it:width$}")).collect();
    cells.extend(options.operands.iter().cloned());
    Ok(cells.join(" ") + "\n")
}

pub(super) fn head_or_tail(options: &Options, input: &str) -> Result<String, Stop> {
    let (key, units): (_, Vec<_>) = if options.has("c") {
        work::spend(input.len(), size_of::<&str>())?;
        ("c", input.split_inclusive(|_| true).collect())
    } else {
        ("n", input.split_inclusive('\n').collect())
    };
    let count = options.number::<isize>(key)?.unwrap_or(10).unsigned_abs();
    let sign = options.value(key).and_then(|it| it.chars().next());
    let length = units.len();
    let kept = match (options.command.as_str(), sign) {
        ("head", Some('-')) => 0..length.saturating_sub(count),
        ("head", _) => 0..count.min(length),
        (_, Some('+')) => count.saturating_sub(1).min(length)..length,
        _ => length.saturating_sub(count)..length,
    };
    Ok(units[kept].concat())
}

pub(super) fn cut(options: &Options, input: &str) -> Result<String, Stop> {
    let list = options
        .value("f")
        .or(options.value("c"))
        .ok_or_else(|| invalid("cut needs `-f` or `-c`"))?;
    let range = |item: &str| {
        let (first, last) = item.split_once('-').unwrap_or((item, item));
        let end = |text: &str, open| {
            if text.is_empty() {
                Some(open)
            } else {
                text.parse().ok()
            }
        };
        Some(end(first, 1)?..=end(last, usize::MAX)?).filter(|it| *it.start() > 0)
    };
    let ranges: Option<Vec<_>> = list.split(',').map(range).collect();
    let ranges = ranges.filter(|it| it.len() <= 64 && !list.is_empty());
    let ranges = ranges.ok_or_else(|| invalid(format!("cut: invalid list `{list}`")))?;
    let separator = options.value("d").unwrap_or("\t");
    if separator.chars().count() != 1 {
        return Err(invalid("cut: the delimiter must be one character"));
    }
    work::spend(input.len(), size_of::<&str>() + ranges.len())?;
    let kept = |parts: Vec<&str>, gap| {
        let numbered = (1..).zip(parts);
        let kept = numbered.filter(|(number, _)| ranges.iter().any(|it| it.contains(number)));
        kept.map(|it| it.1).collect::<Vec<_>>().join(gap)
    };
    let by_fields = options.has("f");
    let only_delimited = options.has("s");
    Ok(unlines(input.lines().filter_map(|line| match by_fields {
        true if line.contains(separator) => Some(kept(line.split(separator).collect(), separator)),
        true => (!only_delimited).then(|| line.to_owned()),
        false => Some(kept(line.split_inclusive(|_| true).collect(), "")),
    })))
}

/// The characters of a set of `tr`, in order.
fn set(text: &str) -> Result<Vec<char>, Stop> {
    let classes = [
        ("[:lower:]", "a-z"),
        ("[:upper:]", "A-Z"),
        ("[:digit:]", "0-9"),
        ("[:alpha:]", "A-Za-z"),
        ("[:alnum:]", "0-9A-Za-z"),
        ("[:space:]", "\t-\r "),
        ("[:blank:]", "\t "),
    ];
    let text = printf::unescape(text);
    let text = classes
        .iter()
        .fold(text, |text, (name, set)| text.replace(name, set));
    if text.contains("[:") || text.len() > 100 {
        return Err(unsupported("tr: this set is not supported"));
    }
    let chars = text.chars().collect::<Vec<_>>();
    let mut set = Vec::new();
    let mut rest = &chars[..];
    while let [first, after @ ..] = rest {
        let (last, after) = match after {
            ['-', last, after @ ..] if last.is_ascii() => (last, after),
            _ => (first, after),
        };
        set.extend(*first..=*last);
        rest = after;
    }
    Ok(set)
}

pub(super) fn tr(options: &Options, input: &str) -> Result<String, Stop> {
    let sets: Vec<_> = options
        .operands
        .iter()
        .map(|it| set(it))
        .collect::<Result<_, _>>()?;
    let [deletes, squeezes, inverts] = ["d", "s", "c"].map(|it| options.has(it));
    let (from, to) = match &sets[..] {
        [from] if deletes || squeezes => (from, None),
        [from, to] if !to.is_empty() => (from, Some(to)),
        _ => return Err("usage: tr [-cds] SET [SET]".into()),
    };
    work::spend(
        input.len(),
        10 + usize::midpoint(from.len(), to.map_or(0, Vec::len)),
    )?;
    let place = |c: char| match from.iter().position(|it| *it == c) {
        found if inverts => found.is_none().then_some(usize::MAX),
        found => found,
    };
    let mut text = String::new();
    for c in input.chars() {
        let c = match (place(c), to) {
            (Some(_), _) if deletes => continue,
            (Some(index), Some(to)) => to[index.min(to.len() - 1)],
            _ => c,
        };
        let is_squeezed = || to.map_or_else(|| place(c).is_some(), |it| it.contains(&c));
        if !(squeezes && text.ends_with(c) && is_squeezed()) {
            text.push(c);
        }
    }
    Ok(text)
}

/// Rows with aligned columns. It stops once it is too large to print.
pub(in crate::shell) fn aligned(rows: &[Vec<String>], gap: &str) -> String {
    let columns = Columns::by_characters(rows);
    let mut text = String::new();
    for row in rows {
        for (index, cell) in row.iter().enumerate() {
            text.push_str(cell);
            if index + 1 < row.len() && text.len() <= TEXT_BYTES_MAX {
                text.extend([&columns.padding(index, cell), gap]);
            }
        }
        text.push('\n');
    }
    text
}

pub(super) fn column(options: &Options, input: &str) -> Result<String, Stop> {
    if !options.has("t") {
        return Err("only `column -t` is supported".into());
    }
    let separators = options.value("s");
    work::spend(input.len(), 2 * work::ITEM + separators.map_or(0, str::len))?;
    let cells = |line: &str| match separators {
        Some(separators) => line
            .split(|c| separators.contains(c))
            .map(str::to_owned)
            .collect(),
        None => line.split_whitespace().map(str::to_owned).collect(),
    };
    let lines = input.lines().filter(|it| !it.trim().is_empty());
    let text = aligned(&lines.map(cells).collect::<Vec<_>>(), "  ");
    check_size(&text)?;
    Ok(text)
}

pub(super) fn paste(options: &Options, input: &str) -> Result<String, Stop> {
    let separator = printf::unescape(options.value("d").unwrap_or("\t"));
    if !options.has("s") || separator.chars().count() > 1 {
        return Err("only `paste -s` with one delimiter is supported".into());
    }
    Ok(input.lines().collect::<Vec<_>>().join(&separator) + "\n")
}
