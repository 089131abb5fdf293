//! Glob patterns for paths and image names: `*` and `?` stay within a name, `**` crosses directories, `[a-z]` is one of several characters.

use std::iter::Peekable;
use std::str::Chars;

use crate::limits::DOCKERFILE_PATTERN_CHARACTERS_MAX as MAX_PATTERN;

/// A pattern that is written wrongly.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{pattern:?} is not a valid pattern: {message}")]
pub struct PatternError {
    pub pattern: String,
    /// What is wrong with it.
    pub message: String,
}

/// A pattern for paths with `/` between names and none at their start.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pattern {
    tokens: Vec<Token>,
    literal: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Token {
    Char(char),
    /// `?`
    Any,
    /// `*`
    Star,
    /// `**` that takes any text.
    Deep,
    /// `**` that takes whole directories or nothing. [`Token::Inside`] follows it.
    Directories,
    Inside,
    Class {
        negated: bool,
        ranges: Vec<(char, char)>,
    },
}

/// The shortest form of a path: no empty names, no `.`, and `..` taken together with the name before it. `..` at the
/// start stays, except after a `/`.
pub fn clean_path(path: &str) -> String {
    let rooted = path.starts_with('/');
    let mut names: Vec<&str> = Vec::new();
    for name in path.split('/') {
        match name {
            "" | "." => {}
            ".." if names.last().is_some_and(|last| *last != "..") => drop(names.pop()),
            ".." if rooted => {}
            _ => names.push(name),
        }
    }
    names.join("/")
}

impl Pattern {
    /// Reads a pattern. Like a source of `COPY` it starts at the root: a leading `/`, `./` or `../` means nothing.
    ///
    /// # Errors
    ///
    /// A bracket without end, an empty or wrong class, a `\` at the end, or more than the maximum number of characters.
    pub fn new(pattern: &str) -> Result<Self, PatternError> {
        Self::parse(pattern, clean_path(&format!("/{pattern}")), true)
    }

    /// Reads a pattern as Go's `path.Match` does: as it is written, and `**` is no more than `*`.
    ///
    /// # Errors
    ///
    /// As [`Self::new`].
    pub fn shallow(pattern: &str) -> Result<Self, PatternError> {
        Self::parse(pattern, pattern.to_owned(), false)
    }

    fn parse(pattern: &str, path: String, recursive: bool) -> Result<Self, PatternError> {
        let fail = |message: &str| PatternError { pattern: pattern.to_owned(), message: message.to_owned() };
        if path.chars().count() > MAX_PATTERN {
            return Err(PatternError {
                pattern: "...".to_owned(),
                message: format!("it is too long: the limit is {MAX_PATTERN} characters"),
            });
        }
        if !path.contains(['*', '?', '[', '\\']) {
            return Ok(Self { tokens: Vec::new(), literal: Some(path) });
        }
        let mut tokens = Vec::new();
        let mut chars = path.chars().peekable();
        while let Some(c) = chars.next() {
            match c {
                '*' if recursive && chars.next_if_eq(&'*').is_some() => {
                    read_double_star(&mut chars, &mut tokens)
                }
                '*' => tokens.push(Token::Star),
                '?' => tokens.push(Token::Any),
                '[' => tokens
                    .push(read_class(&mut chars).ok_or_else(|| fail("a [ has no proper class after it"))?),
                '\\' => {
                    tokens.push(Token::Char(chars.next().ok_or_else(|| fail("nothing follows the last \\"))?))
                }
                _ => tokens.push(Token::Char(c)),
            }
        }
        Ok(Self { tokens, literal: None })
    }

    /// The only path that fits, if the pattern has no wildcards. It is empty for the root.
    pub fn literal(&self) -> Option<&str> {
        self.literal.as_deref()
    }

    /// Whether a path fits.
    pub fn matches(&self, path: &str) -> bool {
        match &self.literal {
            Some(literal) => literal == path,
            None => self.search(path, false),
        }
    }

    /// Whether a path or one of the directories above it fits.
    pub fn matches_or_parent(&self, path: &str) -> bool {
        match &self.literal {
            Some(literal) => path
                .strip_prefix(literal.as_str())
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('/')),
            None => self.search(path, true),
        }
    }

    /// Follows all ways through the pattern at once, so that time grows with path and pattern only.
    fn search(&self, path: &str, parents: bool) -> bool {
        let mut places = Places::default();
        let mut next = Places::default();
        self.enter(0, &mut places);
        for c in path.chars() {
            if parents && c == '/' && places.has(self.tokens.len()) {
                return true;
            }
            next.clear();
            for place in &places.list {
                self.step(*place, c, &mut next);
            }
            if next.list.is_empty() {
                return false;
            }
            std::mem::swap(&mut places, &mut next);
        }
        places.has(self.tokens.len())
    }

    /// Adds a place and those that are reached from it without a character.
    fn enter(&self, mut place: usize, places: &mut Places) {
        while places.add(place) {
            match self.tokens.get(place) {
                Some(Token::Star | Token::Deep) => place += 1,
                Some(Token::Directories) => {
                    places.add(place + 1);
                    place += 2;
                }
                _ => return,
            }
        }
    }

    fn step(&self, place: usize, c: char, next: &mut Places) {
        match self.tokens.get(place) {
            Some(Token::Char(wanted)) if *wanted == c => self.enter(place + 1, next),
            Some(Token::Any) if c != '/' => self.enter(place + 1, next),
            Some(Token::Class { negated, ranges }) if c != '/' && in_class(ranges, c) != *negated => {
                self.enter(place + 1, next);
            }
            Some(Token::Star) if c != '/' => self.enter(place, next),
            Some(Token::Deep) => self.enter(place, next),
            Some(Token::Inside) => {
                next.add(place);
                if c == '/' {
                    self.enter(place + 1, next);
                }
            }
            _ => {}
        }
    }
}

/// A set of places in a pattern.
#[derive(Debug, Default)]
struct Places {
    list: Vec<usize>,
    marks: Vec<bool>,
}

impl Places {
    /// Adds a place. Says whether it is new.
    fn add(&mut self, place: usize) -> bool {
        if self.marks.len() <= place {
            self.marks.resize(place + 1, false);
        }
        let new = !self.marks[place];
        if new {
            self.marks[place] = true;
            self.list.push(place);
        }
        new
    }

    fn has(&self, place: usize) -> bool {
        self.marks.get(place).copied().unwrap_or_default()
    }

    fn clear(&mut self) {
        for place in self.list.drain(..) {
            if let Some(mark) = self.marks.get_mut(place) {
                *mark = false;
            }
        }
    }
}

/// Reads what follows `**`.
fn read_double_star(chars: &mut Peekable<Chars<'_>>, tokens: &mut Vec<Token>) {
    let dir = chars.next_if_eq(&'/').is_some();
    let plain = chars.clone().all(|c| !matches!(c, '*' | '?' | '[' | '\\'));
    // `**.log` at the start takes every name that ends so, as users of `.dockerignore` expect.
    if chars.peek().is_none() || (!dir && tokens.is_empty() && plain) {
        tokens.push(Token::Deep);
    } else {
        tokens.extend([Token::Directories, Token::Inside]);
    }
}

fn in_class(ranges: &[(char, char)], c: char) -> bool {
    ranges.iter().any(|(low, high)| (*low..=*high).contains(&c))
}

/// Reads a class after its `[`.
fn read_class(chars: &mut Peekable<Chars<'_>>) -> Option<Token> {
    let negated = chars.next_if_eq(&'^').is_some();
    let mut ranges = Vec::new();
    while ranges.is_empty() || chars.next_if_eq(&']').is_none() {
        let low = read_class_member(chars)?;
        let high = if chars.next_if_eq(&'-').is_some() { read_class_member(chars)? } else { low };
        ranges.push((low, high));
    }
    Some(Token::Class { negated, ranges })
}

fn read_class_member(chars: &mut Peekable<Chars<'_>>) -> Option<char> {
    match chars.next()? {
        '-' | ']' => None,
        '\\' => chars.next(),
        c => Some(c),
    }
}

#[cfg(test)]
mod tests {
    use super::Pattern;

    #[test]
    fn shallow_patterns_follow_go() {
        let fits =
            |pattern: &str, text: &str| Pattern::shallow(pattern).is_ok_and(|pattern| pattern.matches(text));
        for (pattern, text) in [
            ("a*c", "abbc"),
            ("*", ""),
            ("a?c/*", "abc/d"),
            ("[a-c]x[^0-9]", "bxy"),
            ("a\\*", "a*"),
            ("**b", "ab"),
        ] {
            assert!(fits(pattern, text), "{pattern} {text}");
        }
        for (pattern, text) in [
            ("a*c", "ab/c"),
            ("**", "a/b"),
            ("/a", "a"),
            ("", "a"),
            ("?", "/"),
            ("[a-c", "a"),
            ("[^a]", "a"),
            ("a\\", "a"),
            ("a", "ab"),
        ] {
            assert!(!fits(pattern, text), "{pattern} {text}");
        }
        assert!(!fits(&"*a".repeat(200), &"a".repeat(199)), "and it does not take long");
    }
}
