//! Replaces variables in texts, and takes off quotes and escape characters.

use skep_model::Budget;

use crate::span::is_blank;
use crate::substitution::{Glob, TrimSide};
use crate::{MAX_EXPANDED, MAX_NESTING, work};

/// A text whose variables can't be expanded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct ExpandError {
    /// The byte of the text at which it was noticed.
    pub offset: usize,
    /// What is wrong.
    pub message: String,
}

/// Expands a text to one text: variables such as `$A` and `${A:-x}` get their values, quotes and escape characters go
/// away. What is not set is empty. Each value that is looked up, searched or replaced draws on the budget of the build.
///
/// # Errors
///
/// An open quote or brace, an unknown form of `${...}`, a variable that `${A:?...}` requires, a result above
/// [`MAX_EXPANDED`], or an exceeded budget.
pub fn expand(
    text: &str,
    escape: char,
    lookup: &dyn Fn(&str) -> Option<String>,
    budget: &Budget,
) -> Result<String, ExpandError> {
    Expander::new(text, escape, true, lookup, budget).until(None, false).map(|output| output.text)
}

/// Expands a text like [`expand`], then splits it at the blanks that stood outside quotes, in the text or in a value.
///
/// # Errors
///
/// As for [`expand`].
pub fn expand_words(
    text: &str,
    escape: char,
    lookup: &dyn Fn(&str) -> Option<String>,
    budget: &Budget,
) -> Result<Vec<String>, ExpandError> {
    Expander::new(text, escape, true, lookup, budget).until(None, false).map(|output| output.words())
}

/// Expands the content of an [`crate::InlineFile`]. Quotes stay; the escape character is always `\`, and goes away.
///
/// # Errors
///
/// As for [`expand`].
pub fn expand_document(
    text: &str,
    lookup: &dyn Fn(&str) -> Option<String>,
    budget: &Budget,
) -> Result<String, ExpandError> {
    Expander::new(text, '\\', false, lookup, budget).until(None, false).map(|output| output.text)
}

/// Finds what is written wrongly, whatever the values are.
pub(crate) fn check(text: &str, escape: char) -> Result<(), ExpandError> {
    if !text.contains(['$', '"', '\'']) {
        return Ok(());
    }
    expand(text, escape, &|_| Some("x".to_owned()), &Budget::default()).map(|_| ())
}

/// A text that grows, and the places at which it can be split into words.
#[derive(Debug, Default)]
struct Output {
    text: String,
    splits: Vec<usize>,
}

impl Output {
    /// Adds text whose blanks separate words.
    fn add(&mut self, text: &str) {
        let start = self.text.len();
        self.splits.extend(text.match_indices(is_blank).map(|(offset, _)| start + offset));
        self.text.push_str(text);
    }

    fn words(&self) -> Vec<String> {
        let mut start = 0;
        let mut words = Vec::new();
        for end in self.splits.iter().copied().chain([self.text.len()]) {
            words.extend(self.text.get(start..end).filter(|word| !word.is_empty()).map(str::to_owned));
            start = end + 1;
        }
        words
    }
}

struct Expander<'a> {
    text: &'a str,
    /// The offset of the next character.
    at: usize,
    escape: char,
    /// Whether quotes mean something.
    quotes: bool,
    lookup: &'a dyn Fn(&str) -> Option<String>,
    depth: usize,
    budget: &'a Budget,
}

impl<'a> Expander<'a> {
    fn new(
        text: &'a str,
        escape: char,
        quotes: bool,
        lookup: &'a dyn Fn(&str) -> Option<String>,
        budget: &'a Budget,
    ) -> Self {
        Self { text, at: 0, escape, quotes, lookup, depth: 0, budget }
    }

    fn peek(&self) -> Option<char> {
        self.text.get(self.at..)?.chars().next()
    }

    fn next(&mut self) -> Option<char> {
        let c = self.peek()?;
        work::spend(c.len_utf8());
        self.at += c.len_utf8();
        Some(c)
    }

    fn fail<T>(&self, message: impl Into<String>) -> Result<T, ExpandError> {
        Err(ExpandError { offset: self.at, message: message.into() })
    }

    /// Expands up to a closing character, or to the end. A pattern and its replacement keep their escape characters.
    fn until(&mut self, close: Option<char>, pattern: bool) -> Result<Output, ExpandError> {
        let mut output = Output::default();
        loop {
            let Some(c) = self.next() else {
                return match close {
                    Some(close) => self.fail(format!("a {close} is missing at the end of ${{...}}")),
                    None => Ok(output),
                };
            };
            if close == Some(c) {
                return Ok(output);
            }
            match c {
                '$' => output.add(&self.variable()?),
                '\'' if self.quotes => self.single(&mut output.text)?,
                '"' if self.quotes => self.double(&mut output.text, pattern)?,
                _ if c == self.escape => {
                    output.text.extend(pattern.then_some(c));
                    output.text.extend(self.next());
                }
                _ => output.add(c.encode_utf8(&mut [0; 4])),
            }
            if output.text.len() > MAX_EXPANDED {
                return self.fail(format!("the text has more than {MAX_EXPANDED} bytes with its variables"));
            }
        }
    }

    /// Takes everything up to the closing quote as it is.
    fn single(&mut self, text: &mut String) -> Result<(), ExpandError> {
        loop {
            match self.next() {
                Some('\'') => return Ok(()),
                Some(c) => text.push(c),
                None => return self.fail("a closing ' is missing"),
            }
        }
    }

    /// Expands variables up to the closing quote. Only quotes, `$` and the escape character can be escaped.
    fn double(&mut self, text: &mut String, pattern: bool) -> Result<(), ExpandError> {
        loop {
            match self.next() {
                Some('"') => return Ok(()),
                Some('$') => text.push_str(&self.variable()?),
                Some(c) if c == self.escape => {
                    let special = self.peek().filter(|next| matches!(next, '"' | '$') || *next == c);
                    text.extend((pattern || special.is_none()).then_some(c));
                    if special.is_some() {
                        text.extend(self.next());
                    }
                }
                Some(c) => text.push(c),
                None => return self.fail("a closing \" is missing"),
            }
            if text.len() > MAX_EXPANDED {
                return self.fail(format!("the text has more than {MAX_EXPANDED} bytes with its variables"));
            }
        }
    }

    /// Reads a variable after its `$`.
    fn variable(&mut self) -> Result<String, ExpandError> {
        if self.peek() != Some('{') {
            let name = self.name();
            return if name.is_empty() {
                Ok("$".to_owned())
            } else {
                Ok(self.value(name)?.unwrap_or_default())
            };
        }
        self.next();
        let name = self.name();
        if name.is_empty() {
            return self.fail("a variable's name is missing in ${...}");
        }
        self.depth += 1;
        if self.depth > MAX_NESTING {
            return self.fail(format!("more than {MAX_NESTING} variables stand inside each other"));
        }
        let value = self.modified(name)?;
        self.depth -= 1;
        Ok(value)
    }

    /// The name at this place: letters, digits and `_`, or one of the shell's special characters.
    fn name(&mut self) -> &'a str {
        let rest = self.text.get(self.at..).unwrap_or_default();
        let first = rest.chars().next().unwrap_or(' ');
        let end = if first.is_numeric() {
            rest.find(|c: char| !c.is_numeric())
        } else if matches!(first, '@' | '*' | '#' | '?' | '-' | '$' | '!') {
            Some(1)
        } else {
            rest.find(|c: char| !c.is_alphanumeric() && c != '_')
        };
        let name = rest.get(..end.unwrap_or(rest.len())).unwrap_or_default();
        self.at += name.len();
        name
    }

    fn value(&mut self, name: &str) -> Result<Option<String>, ExpandError> {
        let value = (self.lookup)(name);
        self.spend(value.as_ref().map_or(0, String::len))?;
        Ok(value)
    }

    fn spend(&self, bytes: usize) -> Result<(), ExpandError> {
        self.budget.spend(1, bytes).or_else(|over| self.fail(format!("the build {over}")))
    }

    /// Reads what follows the name in `${...}`.
    fn modified(&mut self, name: &str) -> Result<String, ExpandError> {
        let value = self.value(name)?;
        let Some(mut sign) = self.next() else { return self.fail("a } is missing at the end of ${...}") };
        let filled = sign == ':';
        if filled {
            sign = self.next().unwrap_or(' ');
        }
        let value = if filled { value.filter(|value| !value.is_empty()) } else { value };
        match sign {
            '}' if !filled => Ok(value.unwrap_or_default()),
            '-' => self.until(Some('}'), false).map(|word| value.unwrap_or(word.text)),
            '+' => self.until(Some('}'), false).map(|word| value.map(|_| word.text).unwrap_or_default()),
            '?' => self.required(name, value, filled),
            '#' | '%' if !filled => self.trimmed(&value.unwrap_or_default(), sign),
            '/' if !filled => self.replaced(&value.unwrap_or_default()),
            _ => self.fail(format!("${{{name}...}} has an unknown form")),
        }
    }

    fn required(&mut self, name: &str, value: Option<String>, filled: bool) -> Result<String, ExpandError> {
        let word = self.until(Some('}'), false)?.text;
        match value {
            Some(value) => Ok(value),
            None if !word.is_empty() => self.fail(format!("{name}: {word}")),
            None if filled => self.fail(format!("{name} must have a value")),
            None => self.fail(format!("{name} must be set")),
        }
    }

    fn trimmed(&mut self, value: &str, sign: char) -> Result<String, ExpandError> {
        let longest = self.peek() == Some(sign);
        if longest {
            self.next();
        }
        let pattern = self.until(Some('}'), true)?.text;
        let glob = self.glob(&pattern, value)?;
        Ok(glob.trim(value, if sign == '#' { TrimSide::Start } else { TrimSide::End }, longest))
    }

    fn replaced(&mut self, value: &str) -> Result<String, ExpandError> {
        let all = self.peek() == Some('/');
        if all {
            self.next();
        }
        let pattern = self.until(Some('/'), true)?.text;
        let replacement = self.until(Some('}'), true)?.text;
        let replaced = self.glob(&pattern, value)?.replace(value, &replacement, all);
        self.spend(replaced.len())?;
        Ok(replaced)
    }

    fn glob(&mut self, pattern: &str, value: &str) -> Result<Glob, ExpandError> {
        self.spend(value.len().saturating_mul(pattern.len() + 1))?;
        match Glob::new(pattern, self.escape) {
            Some(glob) => Ok(glob),
            None => self.fail(format!("the pattern has more than {} characters", crate::MAX_PATTERN)),
        }
    }
}
