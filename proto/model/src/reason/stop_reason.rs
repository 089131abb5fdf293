//! Why managers stop a task.

use std::net::Ipv4Addr;

use super::Redactable;
use super::table::reasons;

reasons! {
    /// Why managers have decided to stop a task.
    StopReason, StopReasonKind;

    // Its node.
    NodeRemoved { node: String } = "node-removed" => ("its node {node} was removed");
    NodeDown { host: String } = "node-down" => ("its node {host} is down");
    NodeShuttingDown { host: String } = "node-shutting-down" => ("its node {host} is shutting down");
    NodeDrained { host: String } = "node-drained" => ("its node {host} is drained");
    NodeRestarted = "node-restarted" => ("its node was restarted");
    NodeCannotWrite { host: String } = "node-cannot-write" => ("its node {host} cannot write to its disk");
    NodeTooSmall { host: String } = "node-too-small" => ("its node {host} has fewer resources than its tasks reserve");
    ConstraintUnmet { host: String, constraint: String } = "constraint-unmet" => ("its node {host} does not meet {constraint}");
    ConstraintInvalid = "constraint-invalid" => ("a constraint of its service is invalid");
    WrongPlatform { host: String, platforms: String } = "wrong-platform" => ("the platform of its node {host} is not {platforms}");
    PredecessorReturned = "predecessor-returned" => ("the task that it was to replace came back with its node");

    // Its service.
    ServiceRemoved = "service-removed" => ("its service was removed");
    Scaled { replicas: u64 } = "scaled" => ("the service was scaled to {replicas}");
    Updated { version: u64 } = "updated" => ("the service is updated to version {version}");
    Replaced { version: u64 } = "replaced" => ("a task of version {version} of the service took its place");
    EndedBeforeUpdate = "ended-before-update" => ("it had ended when the service was updated");
    UpdateStopped = "update-stopped" => ("the update stopped before this task took over, so the previous task stays");
    UpdatePostponed = "update-postponed" => ("its slot is updated later, so the previous task stays");
    BackToProvenRelease = "back-to-proven-release" => ("its slot returns to the release that has worked");
    ServiceRestarted = "service-restarted" => ("the service was restarted with the release that has worked");
    RestartPolicy = "restart-policy" => ("it had ended, and the restart policy replaced it");
    StillUnhealthy = "still-unhealthy" => ("it did not become ready, although its release has worked before");
    Unhealthy = "unhealthy" => ("it had turned unhealthy, and its node could not take another task");
    OtherRelease = "other-release" => ("it had ended, and another release took its place");
    Surplus = "surplus" => ("its slot keeps another task");
    EndedBeforeHandover = "ended-before-handover" => ("it has ended before it could take over");
    Rebalanced { host: String } = "rebalanced" => ("it was moved to node {host} to spread the service");
    RebalanceFailed = "rebalance-failed" => ("it did not start to run, so the task that it should replace stays");

    // Its network or its data.
    AddressOfNode { address: Ipv4Addr } = "address-of-node" => ("its address {address} belongs to a node");
    NetworkMoved { network: String, subnet: String } = "network-moved" => ("its network {network} was moved to {subnet}");
    SharedNetworkStopped = "shared-network-stopped" => ("the task whose network it shares has stopped");
    VolumeBehindCopy = "volume-behind-copy" => ("its node came back with a volume that is behind its copy");
    VolumeOperation { operation: String } = "volume-operation" => ("its volume is part of a {operation}");

    // Jobs, steps and one-off commands.
    ByHand = "by-hand" => ("it was stopped by hand");
    JobStartedAgain = "job-started-again" => ("the job was started again");
    JobChanged = "job-changed" => ("the job was changed before this task began");
    JobScaled { completions: u64 } = "job-scaled" => ("the job was set to {completions} completions");
    RunEnded { run: u64, message: Redactable } = "run-ended" => ("run {run} has ended: {message}");
    StepSucceeded = "step-succeeded" => ("the step has succeeded");
    StepFailed { error: Redactable } = "step-failed" => ("{error}");
    StepMoved = "step-moved" => ("the step is no longer to run there");
    CommandEnded = "command-ended" => ("the command has ended");
    CommandNotStarted = "command-not-started" => ("the command was not started in time");

    /// A reason of another version.
    Other { text: Redactable } = "other" => ("{text}");
}
