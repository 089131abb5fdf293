//! Roles, and the stacks for which somebody has one.

use std::fmt;

use crate::{Invalid, UnknownWord, limits, validate_name};

/// Each role includes the ones before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum Role {
    /// Sees services, tasks and nodes, without environment values or logs.
    #[default]
    View,
    /// Reads logs, restarts and scales.
    Operate,
    /// Deploys what cannot reach the host or another stack, and runs commands in it.
    Deploy,
    /// For all stacks this is root on every node. For some, it adds their users and their audit log.
    Admin,
}

/// What somebody may do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Rights {
    pub role: Role,
    /// Names of stacks, each of which may end with `*`; empty for all.
    pub stacks: Vec<String>,
}

impl Role {
    pub const ALL: [Self; 4] = [Self::View, Self::Operate, Self::Deploy, Self::Admin];

    /// The role as users write it.
    pub const fn word(self) -> &'static str {
        match self {
            Self::View => "view",
            Self::Operate => "operate",
            Self::Deploy => "deploy",
            Self::Admin => "admin",
        }
    }
}

impl Rights {
    /// All rights.
    pub const ROOT: Self = Self { role: Role::Admin, stacks: Vec::new() };

    pub fn is_root(&self) -> bool {
        *self == Self::ROOT
    }

    /// Whether the role holds for this stack. What belongs to no stack needs the role for all.
    pub fn covers(&self, stack: Option<&str>) -> bool {
        self.stacks.is_empty()
            || stack.is_some_and(|stack| self.stacks.iter().any(|pattern| name_matches(pattern, stack)))
    }

    /// Whether the other rights give nothing more than these.
    pub fn include(&self, other: &Self) -> bool {
        let is_within = !other.stacks.is_empty() && other.stacks.iter().all(|name| self.covers(Some(name)));
        other.role <= self.role && (self.stacks.is_empty() || is_within)
    }

    /// # Errors
    /// If there are too many stacks, or one has no valid name.
    pub fn validate(&self) -> Result<(), Invalid> {
        if self.stacks.len() > limits::RIGHTS_STACKS_MAX {
            let reason =
                format!("name at most {} stacks, or use a prefix like 'shop*'", limits::RIGHTS_STACKS_MAX);
            return Err(Invalid::new("stack", reason));
        }
        for pattern in &self.stacks {
            match pattern.strip_suffix('*') {
                Some("") => {
                    return Err(Invalid::new("stack", "leave the stack out to give the role for all stacks"));
                }
                Some(start) => validate_name("stack", start.trim_end_matches(['-', '_']))?,
                None => validate_name("stack", pattern)?,
            }
        }
        Ok(())
    }
}

/// Whether a name is the pattern, or begins with what the pattern has before a `*` at its end.
pub fn name_matches(pattern: &str, name: &str) -> bool {
    pattern.strip_suffix('*').map_or(pattern == name, |start| name.starts_with(start))
}

impl fmt::Display for Role {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(self.word())
    }
}

impl std::str::FromStr for Role {
    type Err = UnknownWord;

    fn from_str(word: &str) -> Result<Self, UnknownWord> {
        let found = Self::ALL.into_iter().find(|role| role.word() == word);
        found.ok_or_else(|| UnknownWord { word: word.into(), known: "view, operate, deploy, admin" })
    }
}

/// Like `role deploy for stack shop`.
impl fmt::Display for Rights {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.stacks.as_slice() {
            [] => write!(out, "role {} for all stacks", self.role),
            [one] if !one.ends_with('*') => write!(out, "role {} for stack {one}", self.role),
            several => write!(out, "role {} for stacks {}", self.role, several.join(", ")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(role: Role, stacks: &[&str]) -> Rights {
        Rights { role, stacks: stacks.iter().map(|&name| name.into()).collect() }
    }

    #[test]
    fn rights_include_only_smaller_ones() {
        let own = of(Role::Admin, &["shop*", "blog"]);
        assert!(own.covers(Some("shop-eu")) && !own.covers(Some("blog2")) && !own.covers(None));
        assert!(own.include(&of(Role::Deploy, &["shop-*", "blog"])) && Rights::ROOT.include(&own));
        for more in [&[][..], &["sho*"], &["blog*"], &["shop", "wiki"]] {
            assert!(!own.include(&of(Role::View, more)), "{more:?}");
        }
        assert!(!of(Role::Deploy, &[]).include(&own) && !own.is_root());
    }

    #[test]
    fn a_pattern_has_one_star_at_its_end() {
        assert_eq!(of(Role::View, &["shop", "shop-*"]).validate(), Ok(()));
        for bad in ["", "*", "*shop", "a*b", "a**", "a b"] {
            assert!(of(Role::View, &[bad]).validate().is_err(), "{bad}");
        }
    }
}
