//! `.dockerignore` files.

use skep_model::{Pattern, clean_path};

use crate::problem::{Position, Problem};
use crate::{MAX_FILE, MAX_PROBLEMS};

/// The rules of a `.dockerignore` file. The default has none and excludes nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Ignore {
    rules: Vec<Rule>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Rule {
    pattern: Pattern,
    /// The line starts with `!`.
    exception: bool,
}

impl Ignore {
    /// Reads the text of a `.dockerignore` file.
    ///
    /// # Errors
    ///
    /// The lines with wrong patterns.
    pub fn parse(text: &str) -> Result<Self, Vec<Problem>> {
        if text.len() > MAX_FILE {
            let message = format!("the file has {} bytes, more than {MAX_FILE}", text.len());
            return Err(vec![Problem::new(Position { line: 1, column: 1 }, message)]);
        }
        let mut rules = Vec::new();
        let mut problems = Vec::new();
        for (index, line) in text.strip_prefix('\u{feff}').unwrap_or(text).lines().enumerate() {
            match rule(line) {
                Ok(found) => rules.extend(found),
                Err(message) => {
                    let column = 1 + line.chars().take_while(|c| c.is_whitespace()).count();
                    problems.push(Problem::new(Position { line: index + 1, column }, message));
                }
            }
        }
        problems.truncate(MAX_PROBLEMS);
        if problems.is_empty() { Ok(Self { rules }) } else { Err(problems) }
    }

    /// Whether a path stays out of the build's context. The path has `/` between names and none at its start or end.
    /// What excludes a directory excludes all in it. The last rule that fits counts.
    pub fn excludes(&self, path: &str) -> bool {
        let last = self.rules.iter().rev().find(|rule| rule.pattern.matches_or_parent(path));
        !path.is_empty() && last.is_some_and(|rule| !rule.exception)
    }

    /// Whether something in an excluded directory may be wanted after all. Without exceptions, a walk can skip excluded
    /// directories.
    pub fn has_exceptions(&self) -> bool {
        self.rules.iter().any(|rule| rule.exception)
    }
}

fn rule(line: &str) -> Result<Option<Rule>, String> {
    let text = line.trim();
    if line.starts_with('#') || text.is_empty() {
        return Ok(None);
    }
    let (path, exception) = text.strip_prefix('!').map_or((text, false), |path| (path.trim(), true));
    if path.is_empty() {
        return Err("a pattern is missing after the !".to_owned());
    }
    let path = clean_path(path);
    let pattern = Pattern::new(&path).map_err(|error| error.to_string())?;
    // The root itself can't be excluded, and what is above it is not in the context.
    let outside = path.is_empty() || path == ".." || path.starts_with("../");
    Ok((!outside).then_some(Rule { pattern, exception }))
}
