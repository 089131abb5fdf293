//! Makes a context outlast the managers that it began with.

use std::sync::Arc;

use super::{ChosenBy, Context, Contexts};
use crate::ssh_managers::SshManagers;
use crate::{Client, Failure, Scope};

impl Client {
    /// A client for the context with this name.
    pub fn of_context(name: &str, context: &Context, debug: bool) -> Result<Self, Failure> {
        let mut client = context.client(debug)?;
        client.chosen_by = ChosenBy::Context(name.to_owned());
        Ok(client)
    }

    /// Lets the client use the other hosts that its context knows. `warn` hears of a change of host.
    pub fn with_other_managers(mut self, scope: Scope, warn: fn(&str)) -> Result<Self, Failure> {
        if let ChosenBy::Context(name) = &self.chosen_by {
            let managers =
                SshManagers::of(name, Contexts::read()?.get(name)?, &self.connections, scope, warn);
            self.ssh_managers = managers.map(Arc::new);
        }
        Ok(self)
    }

    /// Stores in the client's context which managers the swarm has named, if that is news.
    pub fn remember_managers(&self) -> Result<(), Failure> {
        let ChosenBy::Context(name) = &self.chosen_by else { return Ok(()) };
        let mut contexts = Contexts::read()?;
        let mut context = contexts.get(name)?.clone();
        if let Some(me) = self.connections.endpoint.managers().and_then(|managers| managers.me()) {
            context.managers = me.managers;
        } else if let Some(managers) = &self.ssh_managers {
            managers.update(&mut context);
        }
        if context.host != self.host() || context == *contexts.get(name)? {
            return Ok(());
        }
        contexts.replace(name, context);
        contexts.write()
    }
}
