//! Rejects unsupported syntax anywhere in a simulated shell command, before any part of it runs.

use brush_parser::ast::{
    AndOr, Command, CommandPrefixOrSuffixItem as Item, CompoundCommand, CompoundList,
    ExtendedTestExpr, IoFileRedirectTarget as Target, IoRedirect,
};

use super::machine::{Machine, Stop, unsupported};
use super::{condition, expand, redirect};

pub(super) const CASE: &str = "`case` is not supported";
pub(super) const ARITHMETIC: &str =
    "`((…))` is not supported\nuse `for i in {1..3}` or `[ A -lt B ]`";

type Checked = Result<(), Stop>;

impl Machine<'_> {
    pub(super) fn check_list(&mut self, list: &CompoundList) -> Checked {
        for item in &list.0 {
            let others = item.0.additional.iter();
            let others = others.map(|(AndOr::And(it) | AndOr::Or(it))| it);
            let pipelines = std::iter::once(&item.0.first).chain(others);
            for command in pipelines.flat_map(|it| &it.seq) {
                self.check_command(command)?;
            }
        }
        Ok(())
    }

    fn check_command(&mut self, command: &Command) -> Checked {
        let (compound, redirects) = match command {
            Command::Simple(simple) => {
                for item in simple.prefix.iter().flat_map(|it| &it.0) {
                    if let Item::AssignmentWord(assignment, _) = item {
                        expand::assigned_name(assignment)?;
                    }
                    self.check_item(item)?;
                }
                if let Some(word) = &simple.word_or_name {
                    self.check_word(&word.value)?;
                }
                let mut items = simple.suffix.iter().flat_map(|it| &it.0);
                return items.try_for_each(|it| self.check_item(it));
            }
            Command::ExtendedTest(test) => return self.check_test(&test.expr),
            Command::Compound(compound, redirects) => (compound, redirects),
            Command::Function(function) if function.body.1.is_some() => {
                return Err(unsupported(
                    "redirect a function's call, and not its definition",
                ));
            }
            Command::Function(function) => (&function.body.0, &function.body.1),
        };
        let mut redirects = redirects.iter().flat_map(|it| &it.0);
        redirects.try_for_each(|it| self.check_redirect(it))?;
        let lists = match compound {
            CompoundCommand::BraceGroup(group) => vec![&group.list],
            CompoundCommand::Subshell(group) => vec![&group.list],
            CompoundCommand::ForClause(clause) => {
                let mut values = clause.values.iter().flatten();
                values.try_for_each(|it| self.check_word(&it.value))?;
                vec![&clause.body.list]
            }
            CompoundCommand::IfClause(clause) => {
                let others = clause.elses.iter().flatten();
                let others = others.flat_map(|it| it.condition.iter().chain([&it.body]));
                others.chain([&clause.condition, &clause.then]).collect()
            }
            CompoundCommand::WhileClause(clause) | CompoundCommand::UntilClause(clause) => {
                vec![&clause.0, &clause.1.list]
            }
            CompoundCommand::CaseClause(_) => return Err(unsupported(CASE)),
            CompoundCommand::Arithmetic(_) | CompoundCommand::ArithmeticForClause(_) => {
                return Err(unsupported(ARITHMETIC));
            }
        };
        lists.into_iter().try_for_each(|it| self.check_list(it))
    }

    fn check_item(&mut self, item: &Item) -> Checked {
        match item {
            Item::IoRedirect(redirect) => self.check_redirect(redirect),
            Item::Word(word) | Item::AssignmentWord(_, word) => self.check_word(&word.value),
            Item::ProcessSubstitution(_, inner) => self.check_list(&inner.list),
        }
    }

    fn check_redirect(&mut self, redirect: &IoRedirect) -> Checked {
        match redirect {
            _ if !redirect::is_supported(redirect) => Err(unsupported(redirect::UNSUPPORTED)),
            IoRedirect::File(Some(2), ..) => Ok(()),
            IoRedirect::File(_, _, Target::ProcessSubstitution(_, inner)) => {
                self.check_list(&inner.list)
            }
            IoRedirect::File(_, _, Target::Filename(word))
            | IoRedirect::HereString(_, word)
            | IoRedirect::OutputAndError(word, _) => self.check_word(&word.value),
            IoRedirect::HereDocument(_, document) if document.requires_expansion => {
                let mut words = expand::document_words(&document.doc.value);
                words.try_for_each(|it| self.check_word(it?.as_str()))
            }
            _ => Ok(()),
        }
    }

    fn check_test(&mut self, expr: &ExtendedTestExpr) -> Checked {
        match expr {
            _ if !condition::is_supported(expr) => Err(unsupported(condition::UNSUPPORTED)),
            ExtendedTestExpr::And(left, right) | ExtendedTestExpr::Or(left, right) => {
                self.check_test(left).and_then(|()| self.check_test(right))
            }
            ExtendedTestExpr::Not(inner) | ExtendedTestExpr::Parenthesized(inner) => {
                self.check_test(inner)
            }
            ExtendedTestExpr::UnaryTest(_, word) => self.check_word(&word.value),
            ExtendedTestExpr::BinaryTest(_, left, right) => {
                self.check_word(&left.value)?;
                self.check_word(&right.value)
            }
        }
    }

    fn check_word(&mut self, word: &str) -> Checked {
        self.pieces(word).map(drop)
    }
}
