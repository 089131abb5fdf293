//! `skep service exec`.

use clap::Args;
use skep_client::{Client, Failure, Filters, Query};
use skep_rest::{Service, Task};

use super::one;
use crate::container::exec::ExecFlags;

/// Run a command in a running task of a service, on any node.
#[derive(Debug, Args)]
pub struct Exec {
    #[command(flatten)]
    flags: ExecFlags,
    /// Run in the task with this slot number (default: the first running one).
    #[arg(long, value_name = "NUMBER")]
    slot: Option<u32>,
    /// Name or id of the service, and the command with its arguments. Options must come before the service.
    #[arg(required = true, num_args = 2.., trailing_var_arg = true, value_names = ["SERVICE", "COMMAND"])]
    words: Vec<String>,
}

impl Exec {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let Some((name, command)) = self.words.split_first() else { return Ok(()) };
        let command =
            command.strip_prefix(&["--".to_owned()]).filter(|rest| !rest.is_empty()).unwrap_or(command);
        let task = running_task(client, &one(client, name).await?, self.slot).await?;
        self.flags.run(client, &format!("/tasks/{task}"), command).await
    }
}

/// The id of a running task of a service: in this slot, or else the first one. If none runs, one that is not healthy yet will do.
pub(crate) async fn running_task(
    client: &Client,
    service: &Service,
    slot: Option<u32>,
) -> Result<String, Failure> {
    let tasks = wanted_tasks(client, &service.id).await?;
    let fits = |task: &Task| {
        matches!(task.status.known_state(), "running" | "starting")
            && slot.is_none_or(|slot| slot == task.slot)
    };
    let first = tasks
        .into_iter()
        .filter(fits)
        .min_by_key(|task| (task.status.known_state() != "running", task.slot, task.node_id.clone()));
    first.map(|task| task.id).ok_or_else(|| {
        let name = &service.spec.name;
        let which = slot.map(|slot| format!(" in slot {slot}")).unwrap_or_default();
        Failure::Invalid(format!("service {name} has no running task{which}; see: skep service ps {name}"))
    })
}

/// The tasks of a service that should run.
pub async fn wanted_tasks(client: &Client, service_id: &str) -> Result<Vec<Task>, Failure> {
    let filters = Filters::default().with("service", service_id).with("desired-state", "running");
    let query = Query::new("/tasks").with_some("filters", filters.json().as_deref());
    Ok(client.get::<Option<Vec<Task>>>(query.as_str()).await?.unwrap_or_default())
}
