//! What the name in `NAME:PATH` stands for.

use skep_client::{Client, Failure, Query};

use crate::names::{on_this_node, task_named};

/// What holds the files that are not on this machine.
#[derive(Clone, Copy, Debug)]
pub(crate) enum RemoteKind {
    /// A container of the daemon's node.
    Container,
    /// A task on any node.
    Task,
}

impl RemoteKind {
    /// The API's path for the archives of what has this name.
    pub(super) async fn endpoint(self, client: &Client, name: &str) -> Result<String, Failure> {
        let (kind, id) = match self {
            Self::Container => {
                let with_hint = |failure| match failure {
                    Failure::Invalid(text) => {
                        Failure::Invalid(format!("{text}. 'skep service cp' reaches tasks on any node"))
                    }
                    other => other,
                };
                ("containers", on_this_node(client, name).await.map_err(with_hint)?)
            }
            Self::Task => ("tasks", task_named(client, name).await?.id),
        };
        Ok(format!("/{kind}/{}/archive", Query::segment(&id)))
    }

    /// For messages: what it is called, its command, and how the help writes its name.
    pub(super) fn words(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::Container => ("container", "skep cp", "CONTAINER"),
            Self::Task => ("service", "skep service cp", "SERVICE"),
        }
    }
}
