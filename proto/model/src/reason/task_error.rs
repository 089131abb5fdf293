//! Why a task waits or has failed.

use std::hash::Hash;
use std::net::Ipv4Addr;

use super::Redactable;
use super::table::reasons;
use crate::{TaskId, limits};

/// Docker begins the errors of a task's process with this.
const TASK: &str = "task: ";

reasons! {
    /// Why a task cannot start, or has failed. A `detail` is the error of the part of the node that failed.
    TaskError, TaskErrorKind;

    // No node fits.
    /// `filters` counts the nodes that each filter has refused, and `examples` names one for each.
    NoSuitableNode { filters: String, examples: String } = "no-suitable-node"
        => ("no suitable node{}{}", unless_empty(" (", filters, ")"), unless_empty(": ", examples, ""));
    VolumeNodeUnsuitable { volume: String, host: String, refusal: String, movable: bool } = "volume-node-unsuitable"
        => ("no suitable node (volume {volume} is on {host}, which {refusal}{})",
            if *movable { format!("; run \"skep volume move {volume}\"") } else { String::new() });
    SharedNetworkUnsuitable { owner: String, host: String, refusal: String } = "shared-network-unsuitable"
        => ("no suitable node (it shares the network of {owner} on {host}, which {refusal}; {})", place_again(owner));
    SharedNetworkElsewhere { owner: String, host: String, volume_host: String } = "shared-network-elsewhere"
        => ("no suitable node (it shares the network of {owner} on {host}, but its volume is on {volume_host}; {})",
            place_again(owner));
    ServiceRemoved = "service-removed" => ("its service was removed");

    // It waits for other tasks.
    WaitingForStep { step: u32, steps: u32 } = "waiting-for-step" => ("waiting for pre_start step {step} of {steps}");
    WaitingForEarlierStep { step: u32, steps: u32, task: TaskId, service: String } = "waiting-for-earlier-step"
        => ("waiting for pre_start step {step} of {steps}, which waits for task {task}, a step of an earlier release: to end \
             that, run \"skep job stop {service}\"");
    StepFailed { step: u32, steps: u32, error: Redactable } = "step-failed"
        => ("pre_start step {step} of {steps} failed: {error}");
    WaitingForNewerRelease = "waiting-for-newer-release" => ("waiting for a task of the newer release to take its place");
    DependencyMissing { service: String } = "dependency-missing" => ("waiting for service {service}, which does not exist");
    DependencyRolledBack { service: String } = "dependency-rolled-back"
        => ("waiting for another deployment, because service {service} was rolled back");
    RunLost { host: String, service: String } = "run-lost"
        => ("waiting for node {host}, where it may still be running; to run it again elsewhere: skep restart {service}");
    /// `goal` is what the service has to do, such as `be healthy`.
    WaitingForDependency { service: String, new_release: bool, goal: String } = "waiting-for-dependency"
        => ("waiting for {}service {service} to {goal}", if *new_release { "the new release of " } else { "" });
    WaitingForSharedNetwork { service: String, on_node: bool } = "waiting-for-shared-network"
        => ("waiting for service {service} to start{}, to share its network", if *on_node { " on this node" } else { "" });
    WaitingForRoom { task: TaskId, host: String } = "waiting-for-room" => ("waiting for task {task} to stop on {host}");
    WaitingForWriter { task: TaskId, service: String, volume: String } = "waiting-for-writer"
        => ("waiting for task {task} of {service} to stop, which writes to volume {volume}");
    WaitingForTurn = "waiting-for-turn" => ("waiting for its turn to start");

    // Its data is not at hand.
    VolumeBusy { volume: String, operation: String } = "volume-busy" => ("waiting for volume {volume} during its {operation}");
    VolumeBeingSetAside { volume: String } = "volume-being-set-aside"
        => ("waiting for volume {volume} with outdated data to be set aside");
    VolumeNodeRemoved { volume: String, host: String } = "volume-node-removed"
        => ("volume {volume} is on {host}, which was removed: join that host again, use \"skep volume failover\" or \"skep volume \
             restore\", or {}", give_up(volume, host));
    VolumeNodeDown { volume: String, host: String } = "volume-node-down"
        => ("no suitable node (volume {volume} is on {host}, which is down): wait for that host, or {}", give_up(volume, host));
    VolumeSetAside { volume: String, host: String, name: String } = "volume-set-aside"
        => ("its volume {volume} was set aside on {host}, as {name}: rename that back, on another node if the name is taken. If \
             there is newer data, run \"skep volume restore {volume}\", or rename a copy that \"skep doctor\" names to {volume} and \
             then give {name} any other name. Or delete it with \"skep volume rm --force --node {host} {name}\": the task then \
             starts with the volume {volume} that its node has, or else empty");
    VolumeMissing { volume: String, host: String } = "volume-missing"
        => ("the data of volume {volume} is missing on {host}: is its disk mounted? Use \"skep volume failover --force\" or \
             \"skep volume restore\", or give it up with \"skep volume rm --force --node {host} {volume}\"");
    VolumeBehindCopy { volume: String, host: String, holder: String } = "volume-behind-copy"
        => ("volume {volume} on {host} lacks writes that its copy on {holder} has: use the copy with \"skep volume failover \
             {volume}\", or go on without them with \"skep volume keep {volume}\"");
    WaitingForCopyHolder { volume: String, holder: String } = "waiting-for-copy-holder"
        => ("waiting to hear whether {holder} has a newer copy of volume {volume}");
    VolumesApart { first: String, to: String, volume: String, from: String, movable: bool } = "volumes-apart"
        => ("volume {first} is on {to}, but {volume} is on {from}: {}", reunite(volume, from, to, *movable));
    VolumeOutdated { volume: String, host: String, current_host: String } = "volume-outdated"
        => ("{host} has an outdated copy of volume {volume}, which is now on {current_host}: rename it, or run \"skep volume rm \
             --node {host} {volume}\"");
    VolumeOfOtherService { volume: String, host: String, service: String } = "volume-of-other-service"
        => ("volume {volume} on {host} is that of {service}: run \"skep volume move --from {host} {volume}\"");
    VolumeElsewhere { volume: String } = "volume-elsewhere" => ("volume {volume} is on another node");

    // It gets no address.
    NetworkRemoved { network: String } = "network-removed" => ("the network {network} no longer exists");
    NetworkWithoutSubnet { network: String } = "network-without-subnet"
        => ("the network {network} has no subnet: the swarm's address pools are used up, or the requested subnet belongs to \
             another network; remove unused networks, or create it with another --subnet");
    NetworkFull { network: String } = "network-full" => ("the network {network} has no free address: give it a larger subnet");
    AddressesResting { network: String } = "addresses-resting"
        => ("the network {network} has no address available yet: the free ones were in use less than {} s ago",
            limits::ADDRESS_REST_MIN.as_secs());
    AddressHeldByTask { task: TaskId, address: Ipv4Addr } = "address-held-by-task"
        => ("waiting for task {task} to give up the address {address}");
    AddressHeldByService { address: Ipv4Addr } = "address-held-by-service"
        => ("waiting for another service to give up the address {address}");
    AddressUnusable { address: Ipv4Addr, detail: String } = "address-unusable"
        => ("it cannot have the address {address}: {detail}");

    // Its node cannot create or start the container.
    Image { detail: String } = "image" => ("{detail}");
    Command { detail: String } = "command" => ("{detail}");
    BindSourceMissing { detail: String } = "bind-source-missing" => ("{detail}");
    Mount { detail: String } = "mount" => ("{detail}");
    Device { detail: String } = "device" => ("{detail}");
    PortInUse { detail: String } = "port-in-use" => ("{detail}");
    ResourceLimit { detail: String } = "resource-limit" => ("{detail}");
    DiskFull { detail: String } = "disk-full" => ("{detail}");
    NodeCannotWrite { detail: String } = "node-cannot-write" => ("its node cannot write to its disk: {detail}");
    /// Any other error of the node.
    Node { detail: String } = "node" => ("{detail}");
    NetworkUnknown { network: String } = "network-unknown" => ("network {network} is not known on this node yet");
    SharedNetworkStopped { service: String } = "shared-network-stopped"
        => ("the task of {service} whose network it shares is not running");
    WaitingForLease = "waiting-for-lease" => ("waiting for a lease from the managers");
    ContainerGone = "container-gone" => ("the container is gone");

    // Its process has ended.
    NonZeroExit { code: i32 } = "non-zero-exit" => ("{TASK}non-zero exit ({code})");
    FirstImportFailed { code: i32 } = "first-import-failed"
        => ("{TASK}non-zero exit ({code}) while it first wrote to a volume, which may be half filled: empty that before the next try");
    OutOfMemory { code: i32 } = "out-of-memory" => ("{TASK}non-zero exit ({code}): out of memory");
    KilledWithHost = "killed-with-host" => ("{TASK}ended by a shutdown or power failure of its node, or with its keeper");
    Unhealthy { code: i32, output: Redactable } = "unhealthy" => ("{}dockerexec: unhealthy container: {output}", stopped(*code));
    HookFailed { code: i32, output: Redactable } = "hook-failed" => ("{}post-start hook failed: {output}", stopped(*code));
    NeverReady { code: i32, awaited: String } = "never-ready"
        => ("{}not ready in time: gave up waiting for {awaited}", stopped(*code));
    LeaseExpired = "lease-expired" => ("stopped because this node lost contact with the managers and its lease expired");

    // Nobody knows how it ended.
    StatusUnreadable = "status-unreadable" => ("the task's final status cannot be read from its node's disk");
    NodeRemoved = "node-removed" => ("its node was removed from the swarm");
    NodeGone = "node-gone" => ("its node has been down for a day");
    StepLost { cause: String } = "step-lost"
        => ("its result is unknown, because {cause}; check what it has done before you deploy again");

    // It fails a release without an error of its own.
    EndedEarly = "ended-early" => ("it ended by itself");
    StepStopped = "step-stopped" => ("it was stopped by hand");
    StepTimedOut { timeout: String } = "step-timed-out" => ("it took longer than its timeout of {timeout}");
    CanaryFailed { verdict: String } = "canary-failed" => ("{verdict}");
    AnswersWithErrors { verdict: String } = "answers-with-errors" => ("{verdict}");
    CanaryRejected = "canary-rejected" => ("a user rejected the canary");

    /// An error of another version.
    Other { text: Redactable } = "other" => ("{text}");
}

impl TaskError {
    /// The error without the facts that change all the time. Tasks with the same cause wait for the same thing.
    pub fn cause(&self) -> impl Eq + Hash + '_ {
        // `Result` only serves to hold either of two types.
        match self {
            Self::NoSuitableNode { filters, .. } => Err(filters),
            other => Ok(other),
        }
    }

    /// The wording for a sentence that is about the task already.
    pub fn brief(&self) -> String {
        let text = self.to_string();
        text.strip_prefix(TASK).unwrap_or(&text).to_owned()
    }
}

impl TaskErrorKind {
    /// Whether it waits for another task to stop, which needs nobody's help.
    pub fn is_handover(self) -> bool {
        matches!(self, Self::WaitingForRoom | Self::WaitingForWriter | Self::AddressHeldByTask)
    }

    /// Whether it waits for something to happen, and not for a node that fits.
    pub fn is_waiting(self) -> bool {
        self.is_handover()
            || matches!(
                self,
                Self::WaitingForStep
                    | Self::WaitingForEarlierStep
                    | Self::WaitingForNewerRelease
                    | Self::DependencyMissing
                    | Self::DependencyRolledBack
                    | Self::RunLost
                    | Self::WaitingForDependency
                    | Self::WaitingForSharedNetwork
                    | Self::WaitingForTurn
                    | Self::VolumeBusy
                    | Self::VolumeBeingSetAside
                    | Self::WaitingForCopyHolder
                    | Self::AddressHeldByService
            )
    }
}

fn unless_empty(before: &str, text: &str, after: &str) -> String {
    if text.is_empty() { String::new() } else { format!("{before}{text}{after}") }
}

fn place_again(owner: &str) -> String {
    format!("'skep service update --force {owner}' places both again")
}

fn give_up(volume: &str, host: &str) -> String {
    let files = match volume.starts_with(crate::data::identity::DIRECTORY_PREFIX) {
        true => ": that deletes no files, and the task starts on what its next host has at that path",
        false => "",
    };
    let command = crate::Volume::command_to_give_up_on(host, volume);
    format!("give the data up with \"{command}\"{files}. For a cache, list its path under x-skep.disposable")
}

/// Advice for a task whose volumes are on two nodes.
fn reunite(volume: &str, from: &str, to: &str, movable: bool) -> String {
    if movable {
        format!("run \"skep volume move --from {from} {volume} {to}\"")
    } else {
        format!(
            "to go on without the data of the second, run \"skep volume rm --force --node {from} {volume}\""
        )
    }
}

/// How the error of a process that the node has stopped begins.
fn stopped(code: i32) -> String {
    if code == 0 { TASK.to_owned() } else { format!("{}: ", TaskError::NonZeroExit { code }) }
}
