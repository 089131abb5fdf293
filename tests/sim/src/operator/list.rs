//! A list of the operator's commands, and its form as text. The README describes that.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use super::writes::{Verb, WEIGHTS};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct CommandList {
    /// The choices for the first file of each stack.
    pub(super) app: Vec<String>,
    pub(super) shop: Vec<String>,
    pub(crate) commands: Vec<ListedCommand>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ListedCommand {
    /// Since the first deployments.
    pub(super) at: Duration,
    pub(super) verb: Verb,
    pub(super) choices: Vec<String>,
}

impl fmt::Display for CommandList {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(out, "app {}\nshop {}", self.app.join(" "), self.shop.join(" "))?;
        for ListedCommand { at, verb, choices } in &self.commands {
            writeln!(out, "{} {verb:?} {}", at.as_millis(), choices.join(" "))?;
        }
        Ok(())
    }
}

impl FromStr for CommandList {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut list = Self::default();
        for line in text.lines().filter(|line| !line.starts_with('#')) {
            let mut words = line.split_whitespace().map(str::to_owned);
            match words.next().as_deref() {
                None => {}
                Some("app") => list.app = words.collect(),
                Some("shop") => list.shop = words.collect(),
                Some(millis) => {
                    let at =
                        Duration::from_millis(millis.parse().map_err(|_| format!("'{line}' has no time"))?);
                    let name = words.next().unwrap_or_default();
                    let known = WEIGHTS.iter().find(|(verb, _)| format!("{verb:?}") == name);
                    let (verb, _) = *known.ok_or_else(|| format!("'{line}' has no known command"))?;
                    list.commands.push(ListedCommand { at, verb, choices: words.collect() });
                }
            }
        }
        Ok(list)
    }
}
