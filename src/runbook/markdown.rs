//! Parses a runbook's Markdown into headings, text and commands, and marks the commands to skip.

use std::borrow::Cow;
use std::ops::Range;
use std::sync::LazyLock;

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag, TagEnd};
use regex::{Captures, Regex};

use super::code::{self, Part};
use super::{Command, Entry, Kind};
use crate::compact::SortedSet;
use crate::text::pattern::{compiled, pattern};

const MARKED: &str = "marked with `kdrill: skip`";
const WARNED: &str = "the text warns against it";
const STRUCK: &str = "struck through";

static MARKER: LazyLock<Regex> = LazyLock::new(|| compiled(r"(<!--|#)\s*kdrill:\s*skip(?-u:\b)"));
/// Matches text that ends by forbidding the command after it, such as "do not run".
static WARNING: LazyLock<Regex> = LazyLock::new(|| {
    compiled(
        r"(?ix) (?-u:\b) (?: do\ not | don['’]t | never | must\ not | should\ not | avoid
            | instead\ of | rather\ than )
        (?: (?: \ ever )? \ (?: run|running|use|using|execute|type|try|issue|force|do ) (?-u:\b)
            (?: `[^`]*` | [^.,;!?`] )* )? [\s:]* $",
    )
});
static FILE_NAME: LazyLock<Regex> =
    LazyLock::new(|| compiled(r"[A-Za-z0-9_./-]+\.(?:json|properties)(?-u:\b)"));
/// Bytes of text before a command that are searched for a warning.
const LOOK_BACK: usize = 300;
/// Characters of a line of text that decide whether it looks like a command.
const LOOK_AHEAD: usize = 300;
/// Characters of a heading that are kept. Reports repeat it for each command.
const HEADING_MAX: usize = 300;
/// The most inline commands that are compared with the block after them.
const COMPARED_MAX: usize = 20;

pub(super) fn read(text: &str) -> Vec<Entry> {
    let blank = |found: &Captures<'_>| "\n".repeat(found[0].matches('\n').count());
    let front_matter =
        pattern!(r"\A(?:---|\+\+\+) *\n[\w-]+ *[:=](?s:.*?)\n(?:---|\+\+\+|\.\.\.) *(?:\n|\z)");
    let text = front_matter.replace(text, blank);
    // Without an empty line after it, such a line would make the code below it HTML.
    let fold = pattern!(r"(?m)^( *)(?:</?details[^>\n]*> *|<summary>(.*?)</summary> *)+$");
    let text = fold.replace_all(&text, "$1$2");
    // The mark of a heading or list item, and a no-break space that would make it ordinary text.
    let block_mark = pattern!(r"(?m)^( *(?:#{1,6}|[-*+]|[0-9]+[.)]))\u{a0}");
    let text = block_mark.replace_all(&text, "$1 ");
    let mut reader = Reader {
        line_ends: text.match_indices('\n').map(|(at, _)| at).collect(),
        ..Reader::default()
    };
    let options =
        Options::ENABLE_TABLES | Options::ENABLE_TASKLISTS | Options::ENABLE_STRIKETHROUGH;
    for (event, range) in Parser::new_ext(&text, options).into_offset_iter() {
        reader.take(event, &range, &text);
    }
    reader.end_prose();
    write_files(&mut reader.entries, &reader.files);
    reader.entries
}

/// The heading, paragraph, item or table row that is being read.
#[derive(Default)]
struct Prose {
    line: usize,
    kind: Kind,
    text: String,
    /// Each with its line, and the reason not to play it.
    commands: Vec<(usize, String, Option<&'static str>)>,
    /// The lines that look like commands, outside code.
    unfenced: Vec<usize>,
    /// The length of the text when its current line or table cell began.
    line_start: usize,
    is_marked: bool,
    is_struck: bool,
}

/// The extent that a `kdrill: skip` comment covers.
#[derive(Clone, Copy, Default, PartialEq)]
enum Skipping {
    #[default]
    Nothing,
    NextBlock,
    UpToLine(usize),
    /// A whole section, with the level of its heading.
    Section(usize),
}

/// A block that is the content of a file.
struct File {
    name: String,
    content: String,
    /// The line on which the block begins.
    line: usize,
}

#[derive(Default)]
struct Reader {
    line_ends: Vec<usize>,
    entries: Vec<Entry>,
    /// The next number of each open list.
    lists: Vec<Option<u64>>,
    prose: Prose,
    /// The first line, info string and content of the open code block.
    code: Option<(usize, String, String)>,
    /// The entry of the last text, if only its own commands have followed it.
    lead: Option<usize>,
    skipping: Skipping,
    files: Vec<File>,
}

impl Reader {
    fn line(&self, offset: usize) -> usize {
        self.line_ends.partition_point(|end| *end < offset) + 1
    }

    fn take(&mut self, event: Event<'_>, range: &Range<usize>, source: &str) {
        let line = self.line(range.start);
        match event {
            Event::Start(Tag::HtmlBlock) => self.html(line, &source[range.clone()]),
            Event::Start(tag) => self.start(&tag, line, self.line(range.end.saturating_sub(1))),
            Event::End(TagEnd::CodeBlock) => {
                if let Some((line, info, content)) = self.code.take() {
                    self.block(line, &info, &content);
                }
            }
            Event::End(TagEnd::List(_)) => drop(self.lists.pop()),
            Event::End(TagEnd::TableCell) => self.end_line(line, " | "),
            Event::End(TagEnd::Strikethrough) => self.prose.is_struck = false,
            Event::End(
                TagEnd::Paragraph
                | TagEnd::Heading(_)
                | TagEnd::Item
                | TagEnd::TableHead
                | TagEnd::TableRow,
            ) => self.end_prose(),
            Event::Text(text) => {
                if let Some((_, _, content)) = &mut self.code {
                    content.push_str(&text);
                } else {
                    self.note_unfenced(line, &source[range.start..]);
                    self.append(line, &code::plain_spaces(&text));
                }
            }
            Event::Code(text) => self.inline_code(line, &code::plain_spaces(&text)),
            Event::InlineHtml(text) if text.starts_with("<!--") => {
                self.prose.is_marked |= MARKER.is_match(&text);
            }
            // In a sentence, `<topic>` is a placeholder.
            Event::InlineHtml(text) => self.append(line, &text),
            Event::SoftBreak | Event::HardBreak => self.end_line(line, " "),
            _ => {}
        }
    }

    fn start(&mut self, tag: &Tag<'_>, line: usize, last_line: usize) {
        if matches!(tag, Tag::Heading { .. } | Tag::List(_) | Tag::CodeBlock(_)) {
            self.end_prose();
        }
        self.skipping = match (self.skipping, tag) {
            (Skipping::NextBlock, Tag::Heading { level, .. }) => Skipping::Section(*level as usize),
            (Skipping::NextBlock, _) => Skipping::UpToLine(last_line),
            (Skipping::Section(outer), Tag::Heading { level, .. }) if *level as usize <= outer => {
                Skipping::Nothing
            }
            (skipping, _) => skipping,
        };
        match tag {
            Tag::Heading { level, .. } => self.prose.kind = Kind::Heading(*level as usize),
            Tag::List(first) => self.lists.push(*first),
            Tag::Item => {
                let next = self.lists.last_mut().and_then(Option::as_mut);
                self.prose.kind = Kind::Item(next.map(|it| std::mem::replace(it, *it + 1)));
            }
            Tag::CodeBlock(CodeBlockKind::Fenced(info)) => {
                self.code = Some((line + 1, code::plain_spaces(info), String::new()));
            }
            Tag::CodeBlock(CodeBlockKind::Indented) => {
                self.code = Some((line, String::new(), String::new()));
            }
            Tag::Strikethrough => self.prose.is_struck = true,
            _ => {}
        }
    }

    fn append(&mut self, line: usize, text: &str) {
        if self.prose.text.is_empty() {
            self.prose.line = line;
        }
        self.prose.text.push_str(text);
    }

    fn end_line(&mut self, line: usize, separator: &str) {
        self.append(line, separator);
        self.prose.line_start = self.prose.text.len();
    }

    /// Records a prose line that looks like a command, either whole or after its first colon.
    fn note_unfenced(&mut self, line: usize, rest: &str) {
        let prose = &self.prose;
        let is_heading = matches!(prose.kind, Kind::Heading(_));
        if prose.text.len() > prose.line_start || is_heading || prose.is_struck {
            return;
        }
        let text = rest.chars().take(LOOK_AHEAD).take_while(|c| *c != '\n');
        let text = code::plain_spaces(&text.collect::<String>());
        let after_colon = text.split_once(": ").map(|it| it.1);
        let is_found = code::is_unfenced(&text) || after_colon.is_some_and(code::is_unfenced);
        if is_found && !self.is_marked(line) && self.prose.unfenced.last() != Some(&line) {
            self.prose.unfenced.push(line);
        }
    }

    fn inline_code(&mut self, line: usize, text: &str) {
        let is_heading = matches!(self.prose.kind, Kind::Heading(_));
        if let Some(command) = code::inline(text).filter(|_| !is_heading) {
            let skip = self.prose.is_struck.then_some(STRUCK);
            let skip = skip.or(is_warning(&self.prose.text).then_some(WARNED));
            self.prose.commands.push((line, command.to_owned(), skip));
        }
        self.append(line, &format!("`{text}`"));
    }

    fn end_prose(&mut self) {
        let prose = std::mem::take(&mut self.prose);
        let text = prose.text.trim_end_matches(" | ").trim();
        if !text.is_empty() {
            let is_heading = matches!(prose.kind, Kind::Heading(_));
            let kept = if is_heading { HEADING_MAX } else { usize::MAX };
            self.lead = Some(self.entries.len());
            self.entries.push(Entry {
                line: prose.line,
                depth: self.lists.len(),
                text: text.chars().take(kept).collect(),
                kind: prose.kind,
                unfenced: if prose.is_marked {
                    Vec::new()
                } else {
                    prose.unfenced
                },
            });
        }
        for (line, input, skip) in prose.commands {
            let skip = prose.is_marked.then_some(MARKED).or(skip);
            self.push_command((line, prose.line), input, skip);
        }
    }

    fn html(&mut self, line: usize, html: &str) {
        self.end_prose();
        if html.trim_start().starts_with("<!--") {
            if MARKER.is_match(html) && !matches!(self.skipping, Skipping::Section(_)) {
                self.skipping = Skipping::NextBlock;
            }
            return;
        }
        if self.skipping == Skipping::NextBlock {
            self.skipping = Skipping::UpToLine(line + html.lines().count() - 1);
        }
        let mut line = line;
        let mut counted = 0;
        let pre = pattern!(r"(?s)<pre[^>]*>(?:<code[^>]*>)?(.*?)(?:</code>)?\s*</pre>");
        for found in pre.captures_iter(html).filter_map(|it| it.get(1)) {
            line += html[counted..found.start()].matches('\n').count();
            counted = found.start();
            self.block(line, "", &unescaped(found.as_str()));
        }
    }

    fn block(&mut self, line: usize, info: &str, content: &str) {
        let language = info
            .trim_start()
            .trim_start_matches(['{', '.'])
            .to_lowercase();
        let language = language.split([' ', ',', ':', '{', '}']).next();
        let parts = code::split(language.unwrap_or_default(), content);
        let lead = self.lead.take();
        let intro = lead.map_or("", |it| &self.entries[it].text);
        let skip = is_warning(intro).then_some(WARNED);
        let name = FILE_NAME.find(info).or(FILE_NAME.find_iter(intro).last());
        if let Some(name) = name.filter(|_| parts.iter().all(|it| matches!(it, Part::Other(..)))) {
            let name = name.as_str().to_owned();
            let content = content.to_owned();
            self.files.push(File {
                name,
                content,
                line,
            });
        }
        // Inline code that only names a command of the block is not played as well.
        let inline = self
            .entries
            .split_off(lead.map_or(self.entries.len(), |it| it + 1));
        let words = |input: &str| code::words(input).into_iter().collect::<SortedSet<_>>();
        let spelled = parts.iter().filter_map(|part| match part {
            Part::Command(_, input) if !inline.is_empty() => Some(words(input)),
            _ => None,
        });
        let spelled: Vec<_> = spelled.collect();
        for (index, entry) in inline.into_iter().enumerate() {
            let own = words(entry.command().map_or("", |it| &it.input));
            let has_all = |all: &SortedSet<String>| own.iter().all(|it| all.contains(it));
            if index >= COMPARED_MAX || !spelled.iter().any(has_all) {
                self.entries.push(entry);
            }
        }
        for part in parts {
            match part {
                Part::Command(index, input) => {
                    let skip = MARKER.is_match(&input).then_some(MARKED).or(skip);
                    self.push_command((line + index, line), input, skip);
                }
                Part::Other(index, text) => self.push(line + index, text, Kind::Listing),
            }
        }
    }

    /// Whether a `kdrill: skip` comment covers this line.
    const fn is_marked(&self, line: usize) -> bool {
        match self.skipping {
            Skipping::Nothing | Skipping::NextBlock => false,
            Skipping::UpToLine(last) => line <= last,
            Skipping::Section(_) => true,
        }
    }

    fn push_command(
        &mut self,
        (line, step): (usize, usize),
        input: String,
        skip: Option<&'static str>,
    ) {
        let command = Command {
            input,
            step,
            missing: Vec::new(),
            skip: self.is_marked(line).then_some(MARKED).or(skip),
        };
        self.push(line, String::new(), Kind::Command(command));
    }

    fn push(&mut self, line: usize, text: String, kind: Kind) {
        self.entries.push(Entry {
            line,
            depth: self.lists.len(),
            text,
            kind,
            unfenced: Vec::new(),
        });
    }
}

fn is_warning(text: &str) -> bool {
    let from =
        (text.len().saturating_sub(LOOK_BACK)..=text.len()).find(|it| text.is_char_boundary(*it));
    WARNING.is_match(&text[from.unwrap_or(0)..])
}

fn unescaped(html: &str) -> Cow<'_, str> {
    let entity = pattern!("&(lt|gt|amp|quot|#39|nbsp|#160);");
    entity.replace_all(html, |found: &Captures<'_>| match &found[1] {
        "lt" => "<",
        "gt" => ">",
        "amp" => "&",
        "quot" => "\"",
        "#39" => "'",
        _ => " ",
    })
}

/// "Save this as `plan.json`": a block becomes the command that writes it, if the first command to
/// name that file comes later.
fn write_files(entries: &mut Vec<Entry>, files: &[File]) {
    const FILES_MAX: usize = 100;
    for file in files.iter().take(FILES_MAX) {
        let names = |it: &&Entry| it.command().is_some_and(|it| it.input.contains(&file.name));
        let lines = file.line..file.line + file.content.lines().count();
        let Some(user) = entries.iter().find(names).filter(|it| lines.end <= it.line) else {
            continue;
        };
        // No line of the file may end its here-document.
        let tags = file.content.lines().filter(|it| it.starts_with("EOF"));
        let tag = "EOF".to_owned() + &"_".repeat(tags.map(str::len).max().unwrap_or(0));
        let name = &file.name;
        let content = file.content.trim_end();
        let command = Command {
            input: format!("cat > {name} <<'{tag}'\n{content}\n{tag}"),
            step: file.line,
            missing: Vec::new(),
            skip: user.command().and_then(|it| it.skip),
        };
        if let Some(first) = entries.iter_mut().find(|it| lines.contains(&it.line)) {
            first.kind = Kind::Command(command);
        }
        entries.retain(|it| it.kind != Kind::Listing || !lines.contains(&it.line));
    }
}
