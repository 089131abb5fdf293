//! The modes that `--chmod` gives.

use crate::BuildError;

/// A mode, or a change of modes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Mode {
    Fixed(u32),
    Changes(Vec<ModeClause>),
}

/// Such as `go-w`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ModeClause {
    who: String,
    action: char,
    rights: String,
}

impl Mode {
    /// Reads an octal number such as `755`, or changes such as `u=rwX,go=rX`.
    pub(crate) fn read(text: &str) -> Result<Self, BuildError> {
        if let Ok(mode) = u32::from_str_radix(text, 8)
            && mode <= 0o7777
        {
            return Ok(Self::Fixed(mode));
        }
        text.split(',').map(change).collect::<Option<_>>().map(Self::Changes).ok_or_else(|| {
            BuildError::Refused(format!("--chmod must be a mode such as 755 or u=rwX,go=rX, not {text:?}"))
        })
    }

    /// What a mode becomes.
    pub(crate) fn apply(&self, old: u32, dir: bool) -> u32 {
        match self {
            Self::Fixed(mode) => *mode,
            Self::Changes(changes) => changes.iter().fold(old, |mode, change| change.apply(mode, dir)),
        }
    }
}

fn change(text: &str) -> Option<ModeClause> {
    let at = text.find(['+', '-', '='])?;
    let (who, rest) = text.split_at_checked(at)?;
    let mut rest = rest.chars();
    let (action, rights) = (rest.next()?, rest.as_str());
    let known = who.chars().all(|c| "ugoa".contains(c)) && rights.chars().all(|c| "rwxXst".contains(c));
    known.then(|| ModeClause { who: who.to_owned(), action, rights: rights.to_owned() })
}

impl ModeClause {
    fn apply(&self, mode: u32, dir: bool) -> u32 {
        let is_for = |who: char| self.who.is_empty() || self.who.contains(['a', who]);
        let (mut bits, mut all) = (0, 0);
        for (who, shift, special) in [('u', 6, 0o4000), ('g', 3, 0o2000), ('o', 0, 0)] {
            if !is_for(who) {
                continue;
            }
            all |= 0o7 << shift | special;
            bits |= self.rights.chars().fold(0, |bits, right| {
                bits | match right {
                    'r' => 0o4 << shift,
                    'w' => 0o2 << shift,
                    'x' => 0o1 << shift,
                    'X' if dir || mode & 0o111 != 0 => 0o1 << shift,
                    's' => special,
                    't' => 0o1000,
                    _ => 0,
                }
            });
        }
        match self.action {
            '+' => mode | bits,
            '-' => mode & !bits,
            _ => mode & !all | bits,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Mode;

    #[test]
    fn modes_are_numbers_or_changes() {
        let apply = |text: &str, old, dir| Mode::read(text).unwrap().apply(old, dir);
        assert_eq!(apply("0750", 0o644, false), 0o750);
        assert_eq!(apply("u=rwX,go=rX", 0o600, false), 0o644);
        assert_eq!(apply("u=rwX,go=rX", 0o700, true), 0o755);
        assert_eq!(apply("+x", 0o644, false), 0o755);
        assert_eq!(apply("go-rwx,u+s", 0o755, false), 0o4700);
        assert_eq!(apply("a+t", 0o777, true), 0o1777);
        for text in ["", "999", "77777", "u", "z+x", "u+q", "u=rw,"] {
            assert!(Mode::read(text).is_err(), "{text}");
        }
    }
}
