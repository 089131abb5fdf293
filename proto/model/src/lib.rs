//! The shared data types of the cluster.
//!
//! All other crates build on these types, so this crate has no async code, I/O, clock, randomness or wire
//! format (`proto/wire` does the conversion). Types are exported from the root, whatever their directory.
//!
//! What users want, and what managers store:
//!
//! | module | what it holds |
//! |---|---|
//! | `spec` | what users want of services, networks and the swarm; the table of settings |
//! | `validate` | the checks that a spec passes before it is stored |
//! | `object` | what is in the store, and the changes to it |
//! | `reason` | why a task waits, has failed or was stopped |
//!
//! What managers, nodes and clients tell each other:
//!
//! | module | what it holds |
//! |---|---|
//! | `task` | the states of a task, its assignment to a node, and the node's reports |
//! | `network` | the endpoint table, and ranges of addresses |
//! | `proxy` | the routes that proxies serve, their users and their traffic |
//! | `data` | the identity and age of the data in volumes, and orders about it |
//! | `image` | names of images, and which node has which |
//! | `node` | facts about a host and its swarm, and calls to one node |
//! | `container` | capabilities, detach keys, and what a caller can wait for |
//! | `doctor` | the checks of `skep doctor`, and their findings |
//! | [`protocol`] | names and numbers that clients and nodes must agree on |
//! | [`version`] | which versions of Skep work together |
//!
//! What both build on:
//!
//! | module | what it holds |
//! |---|---|
//! | `base` | ids, timestamps, errors for invalid input, and budgets |
//! | `text` | encodings, glob patterns and templates |
//! | [`units`] | sizes and durations as text |
//! | [`limits`] | defaults and limits |
//! | [`deadlines`] | time limits that depend on each other |

mod base;
mod container;
mod data;
pub mod deadlines;
mod doctor;
mod image;
pub mod limits;
mod network;
mod node;
mod object;
pub mod protocol;
mod proxy;
mod reason;
mod spec;
mod task;
mod text;
pub mod units;
mod validate;
pub mod version;

pub use base::{
    AttachmentId, AuditId, BackupTargetId, Budget, CallId, CertificateId, ClusterId, ConfigId, CredentialId,
    ID_DIGITS, IdError, Invalid, NetworkId, NodeId, OverBudget, SecretId, ServiceId, SessionId, StackId,
    TaskId, Timestamp, UnknownWord, VolumeGroupId, VolumeId, from_base36, to_base36,
};
pub use container::{DetachKeys, WaitCondition, capability};
pub use data::{
    AdoptedTask, BackupPlace, BoundVolume, DataId, Generation, HeldCopy, InboundVolumes, Lineage,
    NeededImage, NodeData, NodeVolume, OrderReport, SlotPath, SlotVolume, SnapshotCost, TaskData,
    VolumeDuties, VolumeOrder, VolumeStep, directory_volume,
};
pub use doctor::{
    Bearing, Check, Checkup, Diagnosis, Finding, Inquiry, ManagerReport, NodeReport, PathReport, Severity,
};
pub use image::{
    BUILTIN_IMAGE, FoundImage, HeldImage, ImageCopy, ImageDuties, ImageHolder, ImageName, ImageReference,
    InvalidReference, PulledImage, is_builtin_image, is_sha256_hex,
};
pub use network::{
    AttachmentRequest, Backend, BackendChanges, EndpointNetwork, EndpointService, EndpointTable, HostRanges,
    KnownServices, Peer, PublishedPort, Subnet, Subnet6, TunnelKey, Vip,
};
pub use node::{
    CallPiece, ExecSpec, FirewallMode, HostFacts, LogQuery, NodeCall, Reach, RelayedCall, SwarmView,
};
pub use object::{
    AcmeOrder, Alert, AlertHistory, Alerting, AttachedNetwork, Attachment, AuditClass, AuditEntry,
    AuditResult, BackupState, BackupTarget, CanaryState, CertIssuer, Certificate, CertificateRequest,
    ChallengeRecord, Change, Channel, ClonedHost, Cluster, Config, ContainerStatus, Content, ContentObject,
    ContentVersion, Credential, CredentialKind, Deferred, Delivery, Dismissal, EarlierAccount, GroupVolume,
    HttpKeys, JobHistory, JobRun, JoinTokens, Kind, LeftCopy, ManagerStatus, MergedGroup, Meta, Network,
    Node, NodeCertificate, NodeDescription, NodeRole, NodeState, NodeStatus, Notice, Object, ObjectKey,
    OneTimeRun, OpenedData, OperationKind, Period, PreStart, Quota, Receiver, RecordedNetwork,
    RecordedService, Release, ReleaseCause, ReleaseEvent, ReleaseState, Releases, RestartHistory,
    RevisionCause, RevisionOutcome, RootCa, RootRotation, RunRecord, RunResult, ScaleReset, Secret,
    SendFailure, Service, ServiceEndpoint, ServiceRelease, Silence, Stack, StackAccess, StackRevision, Task,
    TaskNetwork, TaskRecord, TaskStatus, Transaction, UnlockKey, UpdateFailure, UpdateState, UpdateStatus,
    Volume, VolumeCopy, VolumeGroup, VolumeOperation,
};
pub use proxy::{
    LeavingTask, NodeProblem, ProxyReport, ProxyStatus, ProxyUpdate, RouteBackend, RouteProblem,
    RouteTraffic, RouteUser, ServedCertificate, ServedRoute, Traffic, route_users,
};
pub use reason::{
    NodeMessage, NodeMessageKind, Reason, Redactable, StopReason, StopReasonKind, TaskError, TaskErrorKind,
    TaskMessage, TaskMessageKind,
};
pub use spec::{
    ADDRESSES_LABEL, Availability, BACKUP_EXCLUDE_LABEL, BACKUP_INCLUDE_LABEL, BALANCE_LABEL, BackupPolicy,
    Balance, BindingRule, COMPOSE_LABEL, Canary, ClusterSpec, ConfigReference, Constraint, ContainerSpec,
    ContentReference, ContentSpec, Conventions, DEFAULT_ORDER_LABEL, DEFAULT_RESTART_LABEL, DISPOSABLE_LABEL,
    DOCKER_SOCKETS, DataMount, Dependency, DependencyCondition, Device, DeviceKind, DeviceRule, DiskLimit,
    DiskLimitKind, DnsConfig, DnsProvider, DnsProviderKind, EndpointMode, EndpointSpec, ExternalAccount,
    FailureAction, FileTarget, ForwardAuth, GenericCount, GenericResource, GenericValue, HOME_LABEL,
    HealthCheck, HealthTest, Hook, HostSettings, ImageCommand, ImageMount, KEEP_DATA_LABEL, LOG_DRIVERS,
    Labels, Limits, LogDriver, LogFiles, Mount, MountKind, MountRole, NamedNetwork, NamespaceMode,
    Neighbours, NetworkMode, NetworkSpec, NetworkTarget, NewSubpath, NodeProperty, NodeSpec, OneOff,
    OperatorSettings, PREFER_LOCAL_LABEL, PROJECT_NODE_LABEL, PROJECT_PATHS_LABEL, Placement, Platform,
    PortConfig, PortMode, PreStartStep, ProjectFile, Propagation, Protocol, PullPolicy, RELATIVE_PATHS_LABEL,
    RESERVED_DOMAINS, RateLimit, Recursion, RedirectPattern, ReleasePolicy, RequestedNetwork, Reservations,
    Resources, RestartCondition, RestartMode, RestartPolicy, Retention, Rights, Role, Route, RunOverlap,
    SETTING_LABELS, STACK_LABEL, STOPPED_LABEL, SUSPENDED_LABEL, Schedule, SeccompMode, SecretReference,
    ServiceMode, ServiceNetwork, ServiceSpec, SharedMemory, Shares, StackContent, StackSpec,
    StandaloneNetwork, StandaloneSpec, TaskSpec, Ulimit, UpdateConfig, UpdateOrder, VendorDevice,
    VolumeMount, VolumePolicy, VolumesFrom, address_range, host_matches, is_private_name, is_reserved_name,
    is_scratch_path, name_matches,
};
pub use spec::{
    Compound, DAILY_BACKUPS_MIN, Grant, GrantKind, HIDDEN, HOST_SETTINGS, JsonField, LinkOptions,
    LocalAddressing, SERVICE_SETTINGS, SettingRow,
};
pub use spec::{DataPath, DeployedPaths, Ticks, project_volume, shown_relative};
pub use task::{
    AssignedContent, ContentKey, ExpectedPorts, NODE_ID_LABEL, SERVICE_ID_LABEL, StateOwner, TASK_ID_LABEL,
    TaskAssignment, TaskReport, TaskState, TaskTemplate, check_task_template,
};
pub use text::{NotText, Pattern, PatternError, clean_path, decode, free_name, template, without_colours};
pub use validate::{
    check_route, check_volume_policy, validate_cluster, validate_container_name, validate_content_spec,
    validate_image, validate_ipv6_in_swarm, validate_local_network, validate_mount_target, validate_name,
    validate_named_network, validate_network, validate_no_overlap, validate_service, validate_stack,
    validate_stack_name, validate_standalone, validate_ulimit, validate_volume_name, validate_volume_options,
};
