//! What the commands about a volume of the swarm have in common.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_rest::{SwarmVolume, VolumeOperation, VolumeRequest};
use skep_terminal::output;
use skep_terminal::progress::INTERRUPTED;
use skep_terminal::progress::volume::{operation_ended, swarm_volumes, tasks_started};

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

/// Says where the data is that an operation has replaced, if there was any. The lists are from before and after it.
fn previous_data(
    name: &str,
    operation: &VolumeOperation,
    before: &[SwarmVolume],
    after: &[SwarmVolume],
) -> Option<String> {
    let VolumeOperation { from, kept_suffix, .. } = operation;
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
        return Some(format!("The previous data stays on {from}, in {}{suffix}.{advice}", old.directory));
    }
    // After two operations in one second, that name is the earlier one's, and the node has appended a number.
    if last_operation.is_some_and(|last| last.kept_suffix == *kept_suffix) {
        return Some(format!(
            "The previous data stays on {from}, as {name}{kept_suffix} with a number appended."
        ));
    }
    let kept = format!("{name}{kept_suffix}");
    let mut text =
        format!("The previous data stays on {from}. To delete it: skep volume rm --node {from} {kept}");
    if operation.kind != "move" {
        text += &format!("\nTo go back to it: skep volume restore --source {kept} {name}");
    }
    Some(text)
}
