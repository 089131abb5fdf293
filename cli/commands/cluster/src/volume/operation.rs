//! What the commands about a volume of the swarm have in common.

use std::time::Instant;

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_model::limits::VOLUME_REPORT_DELAY;
use skep_rest::{SwarmVolume, VolumeOperation, VolumeRequest};
use skep_terminal::output;
use skep_terminal::progress::INTERRUPTED;
use skep_terminal::progress::volume::{VOLUME_POLL, operation_ended, swarm_volumes, tasks_started};

/// The flags of commands that begin an operation on a volume.
#[derive(Debug, Args)]
pub(crate) struct OperationFlags {
    /// Slot of the replica that has the volume, if several have one of this name.
    #[arg(long, value_name = "NUMBER")]
    slot: Option<u32>,
    /// The node whose volume is meant, if several have one of this name.
    #[arg(long, value_name = "NODE")]
    from: Option<String>,
    /// Return at once. The operation goes on without this command in any case.
    #[arg(short, long)]
    detach: bool,
    /// Suppress progress output.
    #[arg(short, long)]
    quiet: bool,
}

/// The arguments of commands that take effect at once.
#[derive(Debug, Args)]
pub(crate) struct ChosenVolume {
    /// Slot of the replica that has the volume, if several have one of this name.
    #[arg(long, value_name = "NUMBER")]
    slot: Option<u32>,
    /// The node whose volume is meant, if several have one of this name.
    #[arg(long, value_name = "NODE")]
    from: Option<String>,
    /// Name of the volume.
    volume: String,
}

impl ChosenVolume {
    pub(super) async fn request(self, client: &Client, verb: &str) -> Result<(), Failure> {
        let request = VolumeRequest {
            slot: self.slot,
            from: self.from.unwrap_or_default(),
            ..VolumeRequest::default()
        };
        let _: VolumeOperation = client.post(&path(&self.volume, verb), &request).await?;
        output::line(self.volume)
    }
}

/// The path of a call on a volume of the swarm.
pub(crate) fn path(volume: &str, verb: &str) -> String {
    format!("/swarm/volumes/{}/{verb}", Query::segment(volume))
}

impl OperationFlags {
    /// Begins the operation, waits for it and for its tasks, and says where the data from before is.
    pub(super) async fn carry_out(
        &self,
        client: &Client,
        volume: &str,
        verb: &str,
        request: VolumeRequest,
    ) -> Result<(), Failure> {
        if volume.contains('/') {
            return Err(Failure::Invalid(format!(
                "{volume} is a path: \"skep backup status\" shows the name of its volume"
            )));
        }
        let request =
            VolumeRequest { slot: self.slot, from: self.from.clone().unwrap_or_default(), ..request };
        let name = if request.new_name.is_empty() { volume } else { &request.new_name };
        let before = swarm_volumes(client).await?;
        let begun: VolumeOperation = client.post(&path(volume, verb), &request).await?;
        if !begun.message.is_empty() {
            output::warning(&format!("WARNING: {}", begun.message));
        }
        if self.detach {
            return output::line(name);
        }
        let advice = format!("The {verb} continues in the background. To stop it: skep volume cancel {name}");
        let operation =
            unless_interrupted(operation_ended(client, name, &begun.id, self.quiet), &advice).await?;
        let starting = async {
            let after = swarm_volumes(client).await?;
            let names = std::iter::once(name).chain(request.others.iter().map(String::as_str));
            for name in names.filter(|_| !self.quiet) {
                previous_data(name, &operation, &before, &after).map_or(Ok(()), output::line)?;
            }
            let former = former_node(name, &operation.from, &before);
            let is_new_directory =
                |own: &SwarmVolume| own.name == name && !own.directory.is_empty() && own.node_id != former;
            let asks = !self.quiet && operation.kind == "restore" && after.iter().any(is_new_directory);
            if asks {
                report_displaced_files(client, name, former, &operation).await?;
            }
            tasks_started(client, &after, &operation).await
        };
        unless_interrupted(starting, "The data is in place, and its tasks are starting.").await
    }
}

/// Ends with this remark at Ctrl-C.
async fn unless_interrupted<T>(
    waiting: impl Future<Output = Result<T, Failure>>,
    remark: &str,
) -> Result<T, Failure> {
    tokio::select! {
        biased;
        _ = tokio::signal::ctrl_c() => {
            output::warning(remark);
            Err(Failure::Ended(INTERRUPTED))
        }
        done = Box::pin(waiting) => done,
    }
}

fn way_back(name: &str, host: &str, VolumeOperation { kind, kept_suffix, .. }: &VolumeOperation) -> String {
    match kind.as_str() {
        "move" => String::new(),
        _ => format!(
            "\nTo go back to it: skep volume restore --node {host} --source {name}{kept_suffix} {name}"
        ),
    }
}

/// The id of the node that had the volume. A host that was installed again has the same name and another id.
fn former_node<'v>(name: &str, host: &str, before: &'v [SwarmVolume]) -> &'v str {
    let on_host = before.iter().filter(|own| own.name == name && own.hostname == host);
    on_host.max_by_key(|own| own.node_state == "removed").map_or("", |own| &own.node_id)
}

/// Says where the files are that the new node has had in the volume's directory, if any. It reports them a moment later.
async fn report_displaced_files(
    client: &Client,
    name: &str,
    former_node: &str,
    operation: &VolumeOperation,
) -> Result<(), Failure> {
    let (kept, end) = (format!("{name}{}", operation.kept_suffix), Instant::now() + VOLUME_REPORT_DELAY);
    while Instant::now() < end {
        let all = swarm_volumes(client).await?;
        if let Some(SwarmVolume { hostname, directory, .. }) =
            all.iter().find(|own| own.name == kept && own.node_id != former_node)
        {
            return output::line(format!(
                "What {hostname} had there stays in {directory}.{}",
                way_back(name, hostname, operation)
            ));
        }
        tokio::time::sleep(VOLUME_POLL).await;
    }
    Ok(())
}

/// Says where the data is that an operation has replaced, if there was any. The lists are from before and after it.
fn previous_data(
    name: &str,
    operation: &VolumeOperation,
    before: &[SwarmVolume],
    after: &[SwarmVolume],
) -> Option<String> {
    let VolumeOperation { from, kept_suffix, .. } = operation;
    let (kept, way_back) = (format!("{name}{kept_suffix}"), way_back(name, from, operation));
    let old =
        before.iter().find(|own| own.name == name && own.hostname == *from && own.node_state != "removed")?;
    let last_operation = old.protection.as_ref().and_then(|protection| protection.operation.as_ref());
    // It was listed only to show why a restore had failed to make it.
    if old.data_id.is_empty()
        && old.service.is_empty()
        && last_operation.is_some_and(|last| !last.error.is_empty())
    {
        return None;
    }
    let is_replaced =
        after.iter().any(|own| own.name == name && own.node_id == old.node_id && own.data_id != old.data_id);
    if is_replaced && !old.directory.is_empty() && !before.iter().any(|own| own.name == name && own.in_use) {
        return Some(format!(
            "No service mounts {0} at present. If your project has moved, copy the data from there. Whatever was there before is in {0}{kept_suffix}.",
            old.directory
        ));
    }
    if !old.directory.is_empty() {
        let suffix = if is_replaced { kept_suffix } else { "" };
        let advice = if is_replaced {
            " If the directory is a symbolic link, look beside its target. A shell that was in that directory has to enter the restored one with cd."
        } else {
            ""
        };
        let way_back = if is_replaced { &way_back } else { "" };
        return Some(format!(
            "The previous data stays on {from}, in {}{suffix}.{advice}{way_back}",
            old.directory
        ));
    }
    // After two operations in one second, that name is the earlier one's, and the node has appended a number.
    if last_operation.is_some_and(|last| last.kept_suffix == *kept_suffix) {
        return Some(format!(
            "The previous data stays on {from}, as {name}{kept_suffix} with a number appended."
        ));
    }
    Some(format!(
        "The previous data stays on {from}. To delete it: skep volume rm --node {from} {kept}{way_back}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_two_nodes_of_one_host_the_removed_one_had_the_volume() {
        let on = |node: &str, state: &str| {
            let (name, hostname) = ("pg".into(), "a".into());
            SwarmVolume {
                name,
                hostname,
                node_id: node.into(),
                node_state: state.into(),
                ..SwarmVolume::default()
            }
        };
        assert_eq!(former_node("pg", "a", &[on("1", "removed"), on("2", "ready")]), "1");
    }
}
