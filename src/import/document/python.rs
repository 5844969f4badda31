//! Configuration import: extracts Kafka configuration dicts and client keyword arguments from
//! Python source, without executing it.

use tree_sitter::{Node, Parser};

use crate::compact::{SortedMap, SortedSet};
use crate::import::pattern;

use super::{Entries, Form, Written, deeper, joined};

/// Error recovery on a larger file can take seconds.
const SOURCE_BYTES_MAX: usize = 128 << 10;
/// Stands for a value that only running the program would give.
const COMPUTED: &str = "${computed}";

pub(super) fn dicts(text: &str, out: &mut Entries) -> Result<(), String> {
    if text.len() > SOURCE_BYTES_MAX {
        return Err(format!(
            "a Python file has at most {} KiB; copy the dict into its own file",
            SOURCE_BYTES_MAX >> 10
        ));
    }
    let lacks_braces = pattern!(r#"^\s*['"][a-z._]+['"] *:"#).is_match(text);
    let text = &if lacks_braces {
        format!("{{{text}\n}}")
    } else {
        text.to_owned()
    };
    let mut parser = Parser::new();
    parser
        .set_language(&tree_sitter_python::LANGUAGE.into())
        .map_err(|error| error.to_string())?;
    let tree = parser.parse(text, None).ok_or("invalid Python")?;
    let mut node = tree.root_node();
    if node.has_error() {
        while let Some(child) = children(node).find(Node::has_error) {
            node = child;
        }
        return Err(format!("line {}: invalid Python", line(node)));
    }
    let mut reader = Reader {
        text,
        out,
        constants: SortedMap::new(),
        variables: SortedMap::new(),
        merged: SortedSet::new(),
    };
    reader.statement(node, 0)?;
    let Reader {
        merged,
        constants,
        out,
        ..
    } = reader;
    out.list.retain(|entry| !merged.contains(&entry.group));
    // A settings module: KAFKA_LINGER_MS = 40.
    if !out.list.iter().any(|entry| entry.key.contains("bootstrap")) {
        "settings".clone_into(&mut out.group);
        for (name, (value, line)) in constants
            .iter()
            .filter(|(name, _)| name.starts_with("KAFKA_"))
        {
            out.push(
                name,
                value,
                *line,
                Written::new(name, Form::PythonAssignment),
            )?;
        }
    }
    Ok(())
}

fn line(node: Node<'_>) -> usize {
    node.start_position().row + 1
}

fn children(node: Node<'_>) -> impl Iterator<Item = Node<'_>> {
    let all: Vec<_> = node.named_children(&mut node.walk()).collect();
    all.into_iter().filter(|child| child.kind() != "comment")
}

struct Reader<'a> {
    text: &'a str,
    out: &'a mut Entries,
    /// Scalar variables, with their values and lines.
    constants: SortedMap<&'a str, (String, usize)>,
    /// The group that each dict variable holds.
    variables: SortedMap<&'a str, String>,
    /// Groups that became part of another.
    merged: SortedSet<String>,
}

impl<'a> Reader<'a> {
    fn source(&self, node: Option<Node<'_>>) -> &'a str {
        node.and_then(|node| self.text.get(node.byte_range()))
            .unwrap_or_default()
    }

    fn field(&self, node: Node<'_>, name: &str) -> &'a str {
        self.source(node.child_by_field_name(name))
    }

    fn is_config(&self, node: Node<'_>) -> bool {
        match node.kind() {
            "dictionary" => true,
            "call" => pattern!(r"(^dict|Producer|Consumer|AdminClient|copy)$")
                .is_match(self.field(node, "function")),
            "binary_operator" => self.field(node, "operator") == "|",
            _ => self.variables.contains_key(self.source(Some(node))),
        }
    }

    fn statement(&mut self, node: Node<'_>, depth: usize) -> Result<(), String> {
        let depth = deeper(depth)?;
        let updated = self.field(node, "function").strip_suffix(".update");
        let updated =
            updated.or((self.field(node, "operator") == "|=").then(|| self.field(node, "left")));
        if let Some(group) = updated.and_then(|name| self.variables.get(name)) {
            self.out.group.clone_from(group);
            return children(node)
                .skip(1)
                .try_for_each(|it| self.merge(it, "", depth));
        }
        match (
            node.kind(),
            node.child_by_field_name("left"),
            node.child_by_field_name("right"),
        ) {
            ("assignment", Some(left), Some(right)) => self.assign(left, right, depth),
            ("dictionary" | "call", ..) if self.is_config(node) => self.define("dict", node, depth),
            _ => children(node).try_for_each(|child| self.statement(child, depth)),
        }
    }

    fn assign(&mut self, left: Node<'_>, right: Node<'_>, depth: usize) -> Result<(), String> {
        if let Some(group) = self.variables.get(self.field(left, "value")) {
            self.out.group.clone_from(group);
            let name = self.field(left, "subscript").trim_matches(['"', '\'']);
            return self.set("", Written::new(name, Form::PythonPair), right, depth);
        }
        if self.is_config(right) {
            return self.define(self.source(Some(left)), right, depth);
        }
        let value = self
            .scalar(right, depth)
            .unwrap_or_else(|| COMPUTED.to_owned());
        self.constants
            .insert(self.source(Some(left)), (value, line(right)));
        self.statement(right, depth)
    }

    fn define(&mut self, name: &'a str, value: Node<'_>, depth: usize) -> Result<(), String> {
        let class =
            pattern!(r"(Producer|Consumer|AdminClient)$").find(self.field(value, "function"));
        let label = name
            .rsplit('.')
            .next()
            .filter(|it| it.chars().all(|c| c.is_alphanumeric() || c == '_'))
            .unwrap_or("dict");
        let mut group = class.map_or(label.to_owned(), |class| {
            format!("{label}-{}", class.as_str())
        });
        if self.variables.contains_key(name) {
            group = format!("{group}-{}", line(value));
        }
        self.out.group.clone_from(&group);
        self.merge(value, "", depth)?;
        self.variables.insert(name, group);
        Ok(())
    }

    /// Adds the keys of a dict-valued expression to the current group.
    fn merge(&mut self, node: Node<'_>, path: &str, depth: usize) -> Result<(), String> {
        let depth = deeper(depth)?;
        if let Some(group) = self.variables.get(self.source(Some(node))).cloned() {
            let copied: Vec<_> = self
                .out
                .list
                .iter()
                .filter(|it| it.group == group)
                .cloned()
                .collect();
            // A dict that only a consumer copies may still be the producer's.
            if !self.out.group.to_lowercase().contains("consumer") {
                self.merged.insert(group);
            }
            return copied.into_iter().try_for_each(|it| {
                self.out
                    .push(&joined(path, &it.key), &it.value, it.line, it.written)
            });
        }
        let written = match node.kind() {
            "pair" => {
                let name = self.field(node, "key").trim_matches(['"', '\'']);
                Written::new(name, Form::PythonPair)
            }
            "keyword_argument" => Written::new(self.field(node, "name"), Form::PythonAssignment),
            _ => return children(node).try_for_each(|child| self.merge(child, path, depth)),
        };
        node.child_by_field_name("value")
            .map_or(Ok(()), |value| self.set(path, written, value, depth))
    }

    fn set(
        &mut self,
        path: &str,
        written: Written,
        value: Node<'_>,
        depth: usize,
    ) -> Result<(), String> {
        let key = &joined(path, &written.name);
        if value.kind() == "none" {
            return Ok(());
        }
        if self.is_config(value) {
            return self.merge(value, key, depth);
        }
        let text = self.scalar(value, depth);
        let text = text.as_deref().unwrap_or(COMPUTED);
        self.out.push(key, text, line(value), written)
    }

    fn scalar(&self, node: Node<'_>, depth: usize) -> Option<String> {
        let source = self.source(Some(node));
        let depth = deeper(depth).ok()?;
        let nth = |node, index| self.scalar(children(node).nth(index)?, depth);
        let value = match node.kind() {
            "integer" | "float" | "unary_operator" | "true" | "false" => {
                source.replace('_', "").to_lowercase()
            }
            "string" => children(node)
                .map(|part| match part.kind() {
                    "string_content" => self.source(Some(part)),
                    "interpolation" => COMPUTED,
                    _ => "",
                })
                .collect(),
            "identifier" => self.constants.get(source)?.0.clone(),
            "parenthesized_expression" => nth(node, 0)?,
            "list" => children(node)
                .map(|it| self.scalar(it, depth))
                .collect::<Option<Vec<_>>>()?
                .join(","),
            "binary_operator" => {
                let left: i64 = nth(node, 0)?.parse().ok()?;
                let right: i64 = nth(node, 1)?.parse().ok()?;
                match self.field(node, "operator") {
                    "*" => left.checked_mul(right)?,
                    "+" => left.checked_add(right)?,
                    _ => return None,
                }
                .to_string()
            }
            "call" => match (
                self.field(node, "function").trim_start_matches("os."),
                node.child_by_field_name("arguments")?,
            ) {
                ("int" | "str", arguments) => nth(arguments, 0)?,
                ("getenv" | "environ.get", arguments) => {
                    format!("${{variable:{}}}", nth(arguments, 1)?)
                }
                _ => return None,
            },
            _ => return None,
        };
        // Lists of lists could otherwise double with each line.
        (value.len() <= 4_096).then_some(value)
    }
}
