//! Parses `awk` programs for the simulated shell, and rejects features that its interpreter lacks.

use crate::shell::machine::{self, Stop, unsupported};
use crate::text::pattern::is_in;
use awk_rs::ast::{self, Program};
use awk_rs::{Lexer, Parser, Token, TokenKind};

const TOKENS_MAX: usize = 400;
/// The parser recurses through a dozen functions for each level.
const NESTING_MAX: usize = 12;
/// Variables whose meaning is not implemented.
const REFUSED: &str = "ENVIRON RS FILENAME ARGV ARGC IGNORECASE FPAT FIELDWIDTHS PROCINFO OFMT";

pub(in crate::shell::filters) fn parse(program: &str) -> Result<Program, Stop> {
    let invalid = |error| machine::invalid(format!("awk: {error}"));
    let mut tokens = Vec::<Token>::new();
    let mut depth = 0_usize;
    let read = Lexer::new(program).tokenize().map_err(invalid)?;
    let mut prefixes = 0;
    for (index, token) in read.iter().enumerate() {
        let next = read.get(index + 1).map(|it| &it.kind);
        let like = |kind| Token {
            kind,
            ..token.clone()
        };
        match &token.kind {
            TokenKind::LeftBrace | TokenKind::LeftParen | TokenKind::LeftBracket => depth += 1,
            TokenKind::RightBrace | TokenKind::RightParen | TokenKind::RightBracket => {
                depth = depth.saturating_sub(1);
            }
            TokenKind::Getline | TokenKind::Function | TokenKind::Pipe | TokenKind::Append => {
                return Err(unsupported(
                    "awk: getline, functions and redirection are not supported",
                ));
            }
            TokenKind::Identifier(name) if is_in(name, REFUSED) => {
                return Err(unsupported(format!("awk: `{name}` is not supported")));
            }
            // The parser takes a rule's first regular expression as its whole pattern.
            TokenKind::Regex(_)
                if matches!(next, Some(TokenKind::And | TokenKind::Or))
                    && tokens.last().is_none_or(|it| !is_match_operator(&it.kind))
                    && depth == 0 =>
            {
                tokens.extend([
                    like(TokenKind::LeftParen),
                    token.clone(),
                    like(TokenKind::RightParen),
                ]);
                continue;
            }
            // It also joins a pattern with the action of the next rule.
            TokenKind::Semicolon | TokenKind::Newline if depth == 0 => {
                let last = tokens.last().map(|it| &it.kind);
                if last.is_some_and(|it| it.produces_value() || matches!(it, TokenKind::Regex(_))) {
                    tokens.extend(
                        [
                            TokenKind::LeftBrace,
                            TokenKind::Print,
                            TokenKind::RightBrace,
                        ]
                        .map(like),
                    );
                }
                continue;
            }
            TokenKind::Assign | TokenKind::Question | TokenKind::Caret | TokenKind::If => {
                prefixes += 1;
            }
            _ => {}
        }
        if depth > NESTING_MAX || read.len() > TOKENS_MAX || prefixes > 40 {
            return Err("awk: the program is too long or nested too deeply".into());
        }
        tokens.push(token.clone());
    }
    Parser::new(tokens).parse().map_err(invalid)
}

const fn is_match_operator(kind: &TokenKind) -> bool {
    matches!(kind, TokenKind::Match | TokenKind::NotMatch)
}

/// Whether a program has more than `BEGIN` rules.
pub(in crate::shell::filters) fn reads(program: &Program) -> bool {
    let mut rules = program.rules.iter();
    rules.any(|it| !matches!(it.pattern, Some(ast::Pattern::Begin)))
}
