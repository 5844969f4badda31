//! The simulated shell's `jq`, run by the jaq library. Every step is charged to the work budget,
//! and a program can access only its input.

mod search;

use std::mem;

use jaq_core::data::JustLut;
use jaq_core::load::lex::StrPart;
use jaq_core::load::parse::{BinaryOp, Def, Pattern, Term};
use jaq_core::load::{self, Arena, File, Loader};
use jaq_core::ops::Math;
use jaq_core::path::Part;
use jaq_core::{Compiler, Ctx, Exn, RunPtr, Vars, native};
use jaq_json::write::Pp;
use jaq_json::{Num, Val};

use super::check_size;
use crate::shell::machine::{Stop, invalid, unsupported};
use crate::shell::options::Options;
use crate::shell::work;
use crate::text::pattern::is_in;

type Data = JustLut<Val>;
type Variables = Vec<(String, Val)>;

const PROGRAM_BYTES_MAX: usize = 1_000;
const NESTING_MAX: usize = 48;
/// The costs of loading the library, of a step of the program, and of visiting an element.
const LOADING: usize = 1_500_000;
const STEP: usize = 1_200;
const VISIT: usize = 40;
/// The cost of each element of the input of a library function, whose own steps are not metered.
const LIBRARY: usize = 3_000;
/// These do little with their input, apart from running their arguments.
const LIGHT: &str = "select map map_values length has first last limit range not empty type \
    null true false error";
/// The maximum number of elements in a value; 16 bytes of a string count as one.
const ELEMENTS_MAX: usize = 1_000_000;
/// These could recurse without end, or would read the clock, the environment or files.
const REFUSED: &str = "repeat while until combinations env now localtime strflocaltime strftime \
    strptime halt halt_error input inputs debug stderr";
/// The codes with which `_times` and a search halt at what is not supported. Limits use 1.
const HALT_REPEATING: i32 = 2;
const HALT_PATTERN: i32 = 3;
const PRELUDE: &str = r#"
    def _metered: if _fits then . else . end;
    def _weighed: if _affordable then . else . end;
    def _paired(f): f as $other | _comparable($other) | $other;
    def transpose: [range([.[] | length] | max // 0) as $i | [.[][$i] | _metered]];
    def _short: if length > 64 and type == "string" then error("too long") else . end;
    def _times($a; $b):
        if ($a | type) == "string" or ($b | type) == "string" then halt(2) else $a * $b end;
    def _row(f): map(if type == "string" then f elif . == null then "" else tostring end);
    def @tsv: _row(split("\\") | join("\\\\") | split("\t") | join("\\t")
        | split("\n") | join("\\n")) | join("\t");
    def @csv: _row("\"" + (split("\"") | join("\"\"")) + "\"") | join(",");
"#;

/// The options, and the variables of `--arg` and `--argjson`.
pub(super) fn options(words: &[String]) -> Result<(Options, Variables), Stop> {
    const OPTIONS: &str = "r,raw-output c,compact-output s,slurp n,null-input R,raw-input \
        e,exit-status j,join-output S,sort-keys M C";
    let mut others = Vec::new();
    let mut variables = Vec::new();
    let mut rest = words;
    while let [word, after @ ..] = rest {
        rest = after;
        match (word.as_str(), after) {
            ("--arg" | "--argjson", [name, value, after @ ..]) => {
                let json = if word == "--arg" {
                    None
                } else {
                    values(value)?.pop()
                };
                variables.push((format!("${name}"), json.unwrap_or(value.clone().into())));
                rest = after;
            }
            _ => others.push(word.clone()),
        }
    }
    Ok((Options::parse(&others, OPTIONS)?, variables))
}

fn values(text: &str) -> Result<Vec<Val>, Stop> {
    work::spend(text.len(), VISIT)?;
    work::spend(text.matches(['{', '[']).count(), STEP)?;
    // Unlike jaq's reader, this one limits nesting.
    for value in serde_json::Deserializer::from_str(text).into_iter::<serde_json::Value>() {
        value.map_err(|error| {
            invalid(format!(
                "jq: the input is not JSON: {error}\nselect the JSON first, as with `grep '^{{'`"
            ))
        })?;
    }
    let values = jaq_json::read::parse_many(text.as_bytes());
    values
        .collect::<Result<_, _>>()
        .map_err(|error| invalid(format!("jq: {error}")))
}

/// Subtracts a value's element count from `left`; `None` if it is too large or deep.
fn weigh(value: &Val, left: &mut usize, depth: usize) -> Option<()> {
    let depth = Some(depth + 1).filter(|it| *it <= NESTING_MAX)?;
    let weight = match value {
        Val::TStr(text) | Val::BStr(text) => 1 + text.len() / 16,
        Val::Num(Num::BigInt(number)) if number.bits() > 256 => return None,
        _ => 1,
    };
    *left = left.checked_sub(weight)?;
    match value {
        Val::Arr(items) => items.iter().try_for_each(|it| weigh(it, left, depth)),
        Val::Obj(map) => map.iter().try_for_each(|(key, value)| {
            weigh(key, left, depth).and_then(|()| weigh(value, left, depth))
        }),
        _ => Some(()),
    }
}

/// The number of elements of a value; `None` if it is too large or deep.
fn weight(value: &Val) -> Option<usize> {
    let mut left = ELEMENTS_MAX;
    weigh(value, &mut left, 0).map(|()| ELEMENTS_MAX - left)
}

/// Charges for a step, plus `cost` per element of its value; `false` if a limit is exceeded.
fn fits(value: &Val, cost: usize) -> bool {
    weight(value).is_some_and(|it| work::spend(it, cost).and(work::spend(1, STEP)).is_ok())
}

fn is_shallow(text: &[u8]) -> bool {
    let mut depths = text.iter().scan(0_usize, |depth, byte| {
        *depth += usize::from(b"[{(".contains(byte));
        *depth = depth.saturating_sub(usize::from(b"]})".contains(byte)));
        Some(*depth)
    });
    depths.all(|it| it <= NESTING_MAX / 2)
}

/// Native filters that halt the program at a limit, which `try` cannot catch.
fn guards() -> [native::Fun<Data>; 5] {
    fn verdict<'a>(passes: bool, value: Val) -> jaq_core::ValXs<'a, Val> {
        Box::new(std::iter::once(if passes {
            Ok(value)
        } else {
            Err(Exn::halt(1))
        }))
    }
    let weighed: RunPtr<Data> = |cv| verdict(fits(&cv.1, VISIT), cv.1);
    let affordable: RunPtr<Data> = |cv| verdict(fits(&cv.1, LIBRARY), cv.1);
    let comparable: RunPtr<Data> = |mut cv| {
        let others = weight(&cv.0.pop_var());
        verdict(others.is_some_and(|it| fits(&cv.1, it * 10)), cv.1)
    };
    let search: RunPtr<Data> = |cv| Box::new(std::iter::once(search::split_matches(cv)));
    let parsable: RunPtr<Data> = |cv| {
        let openings = |text: &[u8]| text.iter().filter(|it| b"[{".contains(it)).count();
        verdict(
            !matches!(&cv.1, Val::TStr(it) | Val::BStr(it) if openings(it) > 200),
            cv.1,
        )
    };
    [
        ("_fits", 0, weighed),
        ("_affordable", 0, affordable),
        ("_comparable", 1, comparable),
        ("_parsable", 0, parsable),
        ("split_matches", 2, search),
    ]
    .map(|(name, arity, run)| native::run::<Data>((name, native::v(arity), run)))
}

fn binary<'a>(left: Term<&'a str>, op: BinaryOp<&'a str>, right: Term<&'a str>) -> Term<&'a str> {
    Term::BinOp(Box::new(left), op, Box::new(right))
}

fn piped<'a>(term: Term<&'a str>, filter: &'a str) -> Term<&'a str> {
    binary(term, BinaryOp::Pipe(None), Term::Call(filter, Vec::new()))
}

fn children<'t, 'a>(term: &'t mut Term<&'a str>) -> Vec<&'t mut Term<&'a str>> {
    match term {
        Term::Str(_, parts) => {
            let terms = parts.iter_mut().filter_map(|part| match part {
                StrPart::Term(term) => Some(term),
                _ => None,
            });
            terms.collect()
        }
        Term::Arr(Some(inner)) | Term::Neg(inner) | Term::Label(_, inner) => vec![inner],
        Term::Obj(entries) => {
            let entries = entries.iter_mut();
            entries
                .flat_map(|(key, value)| std::iter::once(key).chain(value))
                .collect()
        }
        Term::BinOp(left, _, right) => vec![left, right],
        Term::Fold(_, source, _, terms) => std::iter::once(&mut **source).chain(terms).collect(),
        Term::TryCatch(body, handler) => std::iter::once(&mut **body)
            .chain(handler.as_deref_mut())
            .collect(),
        Term::IfThenElse(branches, other) => {
            let branches = branches.iter_mut().flat_map(|(test, then)| [test, then]);
            branches.chain(other.as_deref_mut()).collect()
        }
        Term::Call(_, arguments) => arguments.iter_mut().collect(),
        Term::Path(head, path) => {
            let indices = path.0.iter_mut().flat_map(|(part, _)| match part {
                Part::Index(index) => [Some(index), None],
                Part::Range(from, to) => [from.as_mut(), to.as_mut()],
            });
            std::iter::once(&mut **head)
                .chain(indices.flatten())
                .collect()
        }
        _ => Vec::new(),
    }
}

/// Whether a pattern computes a key, which would not be metered.
fn computes(pattern: &Pattern<&str>) -> bool {
    let is_literal = |key: &Term<&str>| matches!(key, Term::Str(..)) && is_constant(key);
    match pattern {
        Pattern::Var(_) => false,
        Pattern::Arr(items) => items.iter().any(computes),
        Pattern::Obj(entries) => entries
            .iter()
            .any(|it| !is_literal(&it.0) || computes(&it.1)),
    }
}

/// Makes every value that a term computes pass through `_fits`.
fn meter(term: &mut Term<&str>, depth: usize) -> Result<(), Stop> {
    if depth > NESTING_MAX {
        return Err("jq: the program is nested too deeply".into());
    }
    if let Term::BinOp(path, BinaryOp::UpdateMath(op), value) = term {
        let update = binary(Term::Id, BinaryOp::Math(*op), Term::Var("$_operand"));
        let update = binary(mem::take(path), BinaryOp::Update, update);
        let bind = BinaryOp::Pipe(Some(Pattern::Var("$_operand")));
        *term = binary(mem::take(value), bind, update);
    }
    for child in children(term) {
        meter(child, depth + 1)?;
    }
    let refused = |what: &str| Err(unsupported(format!("jq: `{what}` is not supported")));
    let guard = match term {
        Term::Call(name, _) if is_in(name, "length has error") => Some("_metered"),
        Term::Call(name, _) if !is_in(name, LIGHT) => Some("_weighed"),
        _ => None,
    };
    let inner = match mem::take(term) {
        Term::Def(..) => return refused("def"),
        Term::BinOp(_, BinaryOp::Pipe(Some(it)), _) | Term::Fold(_, _, it, _) if computes(&it) => {
            return refused("as {(…): …}");
        }
        Term::Call(name, arguments)
            if is_in(name, REFUSED) || name == "recurse" && !arguments.is_empty() =>
        {
            return refused(name);
        }
        Term::Call(name @ ("join" | "sub" | "gsub"), arguments) => Term::Call(
            name,
            arguments
                .into_iter()
                .map(|it| piped(it, "_short"))
                .collect(),
        ),
        Term::Call(name @ ("contains" | "inside" | "indices" | "index" | "rindex"), arguments) => {
            let paired = |it| Term::Call("_paired", vec![it]);
            Term::Call(name, arguments.into_iter().map(paired).collect())
        }
        call @ Term::Call("fromjson" | "tonumber" | "toboolean", _) => binary(
            Term::Call("_parsable", Vec::new()),
            BinaryOp::Pipe(None),
            call,
        ),
        Term::BinOp(a, BinaryOp::Math(Math::Mul), b) => {
            Term::Call("_times", vec![piped(*a, "_weighed"), *b])
        }
        // Dividing a string splits it.
        Term::BinOp(a, op @ BinaryOp::Math(Math::Div), b) => binary(piped(*a, "_weighed"), op, *b),
        // These read large operands for a small result.
        Term::BinOp(a, op @ (BinaryOp::Cmp(_) | BinaryOp::Math(Math::Sub)), b) => {
            binary(operand(*a), op, operand(*b))
        }
        // Their values are metered where they are computed, or as parts of an object.
        same @ (Term::Id | Term::Num(_) | Term::Var(_) | Term::Str(..)) if is_constant(&same) => {
            *term = same;
            return Ok(());
        }
        other => other,
    };
    let guarded = match guard {
        Some(name) => binary(Term::Call(name, Vec::new()), BinaryOp::Pipe(None), inner),
        None => inner,
    };
    *term = piped(guarded, "_metered");
    Ok(())
}

/// Meters the two terms that yield a value of any size without computing it.
fn operand(term: Term<&str>) -> Term<&str> {
    match term {
        Term::Id | Term::Var(_) => piped(term, "_metered"),
        other => other,
    }
}

fn is_constant(term: &Term<&str>) -> bool {
    !matches!(term, Term::Str(_, parts) if parts.iter().any(|it| matches!(it, StrPart::Term(_))))
}

fn compile(program: &str, variables: &Variables) -> Result<jaq_core::Filter<Data>, Stop> {
    if program.len() > PROGRAM_BYTES_MAX || !is_shallow(program.as_bytes()) {
        return Err("jq: the program is too long or nested too deeply".into());
    }
    work::spend(1, LOADING + program.len() * STEP)?;
    let code = if program.trim().is_empty() {
        "."
    } else {
        program
    };
    let mut body = load::parse(code, |it| it.term())
        .ok_or_else(|| invalid("jq: syntax error in the program"))?;
    meter(&mut body, 0)?;
    let main = Def {
        name: "_main",
        args: variables.iter().map(|it| it.0.as_str()).collect(),
        body,
    };
    let names: Vec<_> = variables.iter().map(|it| it.0.as_str()).collect();
    let call = if names.is_empty() {
        "_main".to_owned()
    } else {
        format!("_main({})", names.join(";"))
    };
    let prelude = load::parse(PRELUDE, |it| it.defs()).unwrap_or_default();
    let mut defs: Vec<Def<&str>> = jaq_core::defs()
        .chain(load::parse(search::DEFINITIONS, |it| it.defs()).unwrap_or_default())
        .chain(jaq_std::defs())
        .chain(jaq_json::defs())
        .collect();
    defs.extend(prelude);
    defs.push(main);
    let arena = Arena::default();
    let file = File {
        code: call.as_str(),
        path: (),
    };
    let modules = Loader::new(defs)
        .load(&arena, file)
        .map_err(|_| "jq: invalid variable name")?;
    let funs = jaq_core::funs()
        .chain(jaq_std::funs().filter(|it| !is_in(it.0, "matches split_matches split_")))
        .chain(jaq_json::funs())
        .chain(guards());
    let compiler = Compiler::default().with_funs(funs).with_global_vars(names);
    compiler.compile(modules).map_err(|errors| {
        let name = errors
            .iter()
            .flat_map(|it| &it.1)
            .next()
            .map_or("", |it| it.0);
        unsupported(format!("jq: `{name}` is not defined or not supported"))
    })
}

pub(super) fn run(
    options: &Options,
    (program, variables): (&str, &Variables),
    input: &str,
) -> Result<(String, u8), Stop> {
    let filter = compile(program, variables)?;
    let inputs = match (options.has("R"), options.has("s")) {
        _ if options.has("n") => vec![Val::Null],
        (true, true) => vec![input.to_owned().into()],
        (true, false) => input.lines().map(|it| it.to_owned().into()).collect(),
        (false, true) => vec![values(input)?.into_iter().collect()],
        (false, false) => values(input)?,
    };
    let style = Pp {
        indent: (!options.has("c")).then(|| "  ".to_owned()),
        sort_keys: options.has("S"),
        sep_space: !options.has("c"),
        ..Pp::default()
    };
    let is_raw = options.has("r") || options.has("j");
    let end = if options.has("j") { "" } else { "\n" };
    let mut text = String::new();
    let mut is_true = false;
    search::forget();
    work::spend(inputs.len(), STEP / 4 + variables.len() * work::ITEM)?;
    for input in inputs {
        let values = Vars::new(variables.iter().map(|it| it.1.clone()));
        for output in filter
            .id
            .run((Ctx::<Data>::new(&filter.lut, values), input))
        {
            let value = output.map_err(|stop| match stop.get_err().map_err(Exn::get_halt) {
                Ok(error) => invalid(format!("jq: error: {:.200}", error.to_string())),
                Err(Ok(HALT_REPEATING)) => unsupported("jq: repeating a string is not supported"),
                Err(Ok(HALT_PATTERN)) => {
                    unsupported("jq: a very large or recursive regular expression is not supported")
                }
                Err(_) => work::exhausted().into(),
            })?;
            is_true = !matches!(value, Val::Null | Val::Bool(false));
            let mut bytes = Vec::new();
            match &value {
                Val::TStr(raw) if is_raw => bytes.extend_from_slice(raw),
                _ => jaq_json::write::write(&mut bytes, &style, 0, &value)
                    .map_err(|error| error.to_string())?,
            }
            text.extend([&String::from_utf8_lossy(&bytes), end]);
            check_size(&text)?;
        }
    }
    Ok((text, u8::from(options.has("e") && !is_true)))
}
