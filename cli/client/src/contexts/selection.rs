//! Which daemon a command line is for.

use skep_access::{Access, AccessKind};

use super::{CONTEXT_VARIABLE, Context, Contexts, DEFAULT, HOST_VARIABLE};

use super::UserKey;
use crate::failure::Failure;
use crate::{Client, SWARM_SCHEME, TlsFlags};

const TOKEN_VARIABLE: &str = "SKEP_TOKEN";

/// How the daemon of a client was chosen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChosenBy {
    /// Nothing names one, so it is that of this computer.
    Default,
    /// By an address, a token, or the name of the default context.
    Address,
    Context(String),
}

/// What a user says about the daemon to connect to. What is typed wins over the environment, and a host wins over a
/// context, as in Docker. A token wins over the rest of the environment.
#[derive(Clone, Debug, Default)]
pub struct DaemonSelection {
    /// `--host`.
    pub typed_host: Option<String>,
    /// `--context`.
    pub typed_context: Option<String>,
    /// `SKEP_HOST`.
    pub host: Option<String>,
    /// `SKEP_CONTEXT`.
    pub context: Option<String>,
    /// `SKEP_TOKEN`, even if it is empty.
    pub token: Option<UserKey>,
}

impl DaemonSelection {
    /// The flags, and what the environment says.
    pub fn new(typed_host: Option<String>, typed_context: Option<String>) -> Self {
        let variable = |name: &str| std::env::var(name).ok();
        let filled = |value: Option<String>| value.filter(|value| !value.is_empty());
        Self {
            typed_host: filled(typed_host),
            typed_context: filled(typed_context),
            host: filled(variable(HOST_VARIABLE)),
            context: filled(variable(CONTEXT_VARIABLE)),
            token: std::env::var_os(TOKEN_VARIABLE)
                .map(|token| UserKey(token.to_string_lossy().into_owned())),
        }
    }

    /// The name of the context in use.
    pub fn name<'c>(&'c self, contexts: &'c Contexts) -> &'c str {
        match (&self.typed_host, &self.typed_context, &self.host, &self.context) {
            (Some(_), ..) => DEFAULT,
            (None, Some(typed), ..) => typed,
            (None, None, Some(_), _) => DEFAULT,
            (None, None, None, Some(named)) => named,
            (None, None, None, None) => contexts.current(),
        }
    }

    /// Whether a flag, a variable or the current context names a daemon.
    ///
    /// # Errors
    /// If the contexts cannot be read.
    pub fn names_a_daemon(&self) -> Result<bool, Failure> {
        Ok(self.typed_host.is_some()
            || self.host.is_some()
            || self.token.is_some()
            || self.name(&Contexts::read()?) != DEFAULT)
    }

    /// A client for the chosen daemon.
    ///
    /// # Errors
    /// If host and context are both typed, if there is no such context, or if its address cannot be used.
    pub fn client(&self, tls: &TlsFlags, debug: bool) -> Result<Client, Failure> {
        if self.typed_host.is_some() && self.typed_context.is_some() {
            return Err(Failure::Invalid(
                "conflicting options: cannot specify both --host and --context".to_owned(),
            ));
        }
        let host = self.typed_host.as_ref().or(self.host.as_ref().filter(|_| self.typed_context.is_none()));
        let managers = host.filter(|host| host.starts_with(SWARM_SCHEME));
        let is_overruled = self.typed_context.is_some() || (self.typed_host.is_some() && managers.is_none());
        if let Some(UserKey(token)) = self.token.as_ref().filter(|_| !is_overruled) {
            return Client::for_swarm(read_token(token)?, None, managers.map(String::as_str), debug);
        }
        let (mut context, chosen_by) = match host {
            Some(host) => (Context::of_environment(Some(host.clone())), ChosenBy::Address),
            None => self.named()?,
        };
        if context.tls == Default::default() && context.host.starts_with("tcp://") {
            context.tls = tls.read()?;
        }
        let mut client = context.client(debug)?;
        client.chosen_by = chosen_by;
        Ok(client)
    }

    fn named(&self) -> Result<(Context, ChosenBy), Failure> {
        let contexts = Contexts::read()?;
        let name = self.name(&contexts);
        if name != DEFAULT {
            return Ok((contexts.get(name)?.clone(), ChosenBy::Context(name.to_owned())));
        }
        let is_named = self.typed_context.is_some() || self.context.is_some();
        Ok((
            Context::of_environment(self.host.clone()),
            if is_named { ChosenBy::Address } else { ChosenBy::Default },
        ))
    }
}

/// A pipeline whose secret is missing must not go on with another daemon, or start one.
fn read_token(text: &str) -> Result<Access, Failure> {
    let unusable = |reason: &dyn std::fmt::Display| {
        Failure::Invalid(format!("{TOKEN_VARIABLE} cannot be used: {reason}"))
    };
    match text.parse::<Access>() {
        _ if text.trim().is_empty() => Err(unusable(&"it is empty; set it to an access token, or unset it")),
        Ok(access) if access.kind == AccessKind::Invitation => {
            Err(unusable(&"it is an invitation; accept it with \"skep user login\""))
        }
        read => read.map_err(|error| unusable(&error)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn choice(words: [&str; 4]) -> DaemonSelection {
        let [typed_host, typed_context, host, context] =
            words.map(|word| Some(word.to_owned()).filter(|word| !word.is_empty()));
        DaemonSelection { typed_host, typed_context, host, context, token: None }
    }

    #[test]
    fn what_is_typed_wins_and_a_host_wins_over_a_context() {
        let none = Contexts::default();
        for (words, wanted) in [
            (["", "", "", ""], DEFAULT),
            (["", "", "", "lab"], "lab"),
            (["", "", "unix:///a", "lab"], DEFAULT),
            (["", "prod", "unix:///a", "lab"], "prod"),
            (["unix:///b", "", "", "lab"], DEFAULT),
        ] {
            assert_eq!(choice(words).name(&none), wanted, "{words:?}");
        }
        let host =
            |words| choice(words).client(&TlsFlags::default(), false).map(|client| client.host().to_owned());
        assert_eq!(host(["", "", "unix:///a", "lab"]).unwrap(), "unix:///a");
        assert_eq!(host(["unix:///b", "", "unix:///a", ""]).unwrap(), "unix:///b");
        assert!(host(["unix:///b", "prod", "", ""]).unwrap_err().to_string().contains("conflicting options"));
    }
}
