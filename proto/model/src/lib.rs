//! The shared data types of the cluster: typed ids, specs (what users want), objects (what exists), task
//! states and their allowed transitions, limits, and validation.
//!
//! All other crates build on these types, so this crate has no async code, I/O, clock, randomness or wire
//! format (`proto/wire` does the conversion).

mod assigned_content;
mod assignment;
mod attachment_request;
mod backend_changes;
mod budget;
pub mod capability;
mod change;
mod colours;
mod data;
pub mod deadlines;
mod detach_keys;
mod doctor;
mod encoding;
mod endpoint;
mod endpoint_merge;
mod error;
mod free_name;
mod generation;
mod host_facts;
mod host_ranges;
mod ids;
mod image_name;
mod image_reference;
pub mod limits;
mod local_image;
mod node_call;
mod object;
mod pattern;
pub mod protocol;
mod proxy;
mod reason;
mod slot_volume;
mod spec;
mod subnet6;
mod swarm_view;
mod task_state;
mod task_template;
pub mod template;
mod ticks;
mod timestamp;
mod traffic;
mod tunnel_key;
pub mod units;
mod users;
mod validate;
mod volume_order;
mod wait_condition;

pub use assigned_content::{AssignedContent, ContentKey};
pub use assignment::{
    ExpectedPorts, NODE_ID_LABEL, SERVICE_ID_LABEL, TASK_ID_LABEL, TaskAssignment, TaskReport,
};
pub use attachment_request::AttachmentRequest;
pub use backend_changes::{BackendChanges, KnownServices};
pub use budget::{Budget, OverBudget};
pub use change::{Change, Transaction};
pub use colours::without_colours;
pub use data::{
    AdoptedTask, BoundVolume, DataId, NodeData, NodeVolume, SlotPath, TaskData, directory_volume,
};
pub use detach_keys::DetachKeys;
pub use doctor::{
    Bearing, Check, Checkup, Diagnosis, Finding, Inquiry, ManagerReport, NodeReport, PathReport, Severity,
};
pub use encoding::{NotText, decode};
pub use endpoint::{
    Backend, EndpointNetwork, EndpointService, EndpointTable, Peer, PublishedPort, Subnet, Vip,
};
pub use error::{IdError, Invalid, UnknownWord};
pub use free_name::free_name;
pub use generation::{Generation, HeldCopy, Lineage};
pub use host_facts::HostFacts;
pub use host_ranges::HostRanges;
pub use ids::{
    AttachmentId, AuditId, BackupTargetId, CallId, CertificateId, ClusterId, ConfigId, CredentialId,
    ID_DIGITS, NetworkId, NodeId, SecretId, ServiceId, SessionId, StackId, TaskId, VolumeGroupId, VolumeId,
    from_base36, to_base36,
};
pub use image_name::ImageName;
pub use image_reference::{BUILTIN_IMAGE, ImageReference, InvalidReference, is_builtin_image, is_sha256_hex};
pub use local_image::{FoundImage, HeldImage, ImageCopy, ImageDuties, ImageHolder, PulledImage};
pub use node_call::{CallPiece, ExecSpec, LogQuery, NodeCall, Reach, RelayedCall};
pub use object::Quota;
pub use object::{
    AcmeOrder, AttachedNetwork, Attachment, AuditClass, AuditEntry, AuditResult, BackupState, BackupTarget,
    CanaryState, CertIssuer, Certificate, CertificateRequest, ChallengeRecord, ClonedHost, Cluster, Config,
    ContainerStatus, Content, ContentObject, ContentVersion, Credential, CredentialKind, Deferred, Dismissal,
    EarlierAccount, GroupVolume, HttpKeys, JobHistory, JobRun, JoinTokens, Kind, LeftCopy, ManagerStatus,
    MergedGroup, Meta, Network, Node, NodeCertificate, NodeDescription, NodeRole, NodeState, NodeStatus,
    Object, ObjectKey, OneTimeRun, OpenedData, OperationKind, Period, PreStart, PreviousStackSpec,
    RecordedNetwork, RecordedService, Release, ReleaseCause, ReleaseEvent, ReleaseState, Releases,
    RestartHistory, RevisionCause, RevisionOutcome, RootCa, RootRotation, RunRecord, RunResult, ScaleReset,
    Secret, Service, ServiceEndpoint, ServiceRelease, Stack, StackAccess, StackRevision, Task, TaskNetwork,
    TaskRecord, TaskStatus, UnlockKey, UpdateFailure, UpdateState, UpdateStatus, Volume, VolumeCopy,
    VolumeGroup, VolumeOperation,
};
pub use object::{Alert, AlertHistory, Alerting, Channel, Delivery, Notice, Receiver, Silence};
pub use pattern::{Pattern, PatternError, clean_path};
pub use proxy::{
    LeavingTask, NodeProblem, ProxyReport, ProxyStatus, ProxyUpdate, RouteBackend, RouteProblem,
    RouteTraffic, ServedCertificate, ServedRoute,
};
pub use reason::{
    FromLegacyText, NodeMessage, NodeMessageKind, Reason, Redactable, StopReason, StopReasonKind, TaskError,
    TaskErrorKind, TaskMessage, TaskMessageKind,
};
pub use slot_volume::SlotVolume;
pub use spec::{
    ADDRESSES_LABEL, Availability, BALANCE_LABEL, BackupPolicy, Balance, BindingRule, COMPOSE_LABEL, Canary,
    ClusterSpec, ConfigReference, Constraint, ContainerSpec, ContentReference, ContentSpec, DOCKER_SOCKETS,
    DataMount, Dependency, DependencyCondition, Device, DeviceKind, DeviceRule, DiskLimit, DiskLimitKind,
    DnsConfig, DnsProvider, DnsProviderKind, EndpointMode, EndpointSpec, ExternalAccount, FailureAction,
    FileTarget, ForwardAuth, GenericCount, GenericResource, GenericValue, HOME_LABEL, HealthCheck,
    HealthTest, Hook, HostSettings, ImageCommand, ImageMount, KEEP_DATA_LABEL, LOG_DRIVERS, Labels, Limits,
    LogDriver, LogFiles, Mount, MountKind, MountRole, NamedNetwork, NamespaceMode, Neighbours, NetworkMode,
    NetworkSpec, NetworkTarget, NewSubpath, NodeProperty, NodeSpec, OneOff, OperatorSettings,
    PREFER_LOCAL_LABEL, PROJECT_NODE_LABEL, PROJECT_PATHS_LABEL, Placement, Platform, PortConfig, PortMode,
    PreStartStep, ProjectFile, Propagation, Protocol, PullPolicy, RELATIVE_PATHS_LABEL, RESERVED_DOMAINS,
    RateLimit, Recursion, RedirectPattern, ReleasePolicy, RequestedNetwork, Reservations, Resources,
    RestartCondition, RestartMode, RestartPolicy, Retention, Rights, Role, Route, RunOverlap, STACK_LABEL,
    STOPPED_LABEL, SUSPENDED_LABEL, Schedule, SeccompMode, SecretReference, ServiceMode, ServiceNetwork,
    ServiceSpec, SharedMemory, Shares, StackContent, StackSpec, StandaloneNetwork, StandaloneSpec, TaskSpec,
    Ulimit, UpdateConfig, UpdateOrder, VendorDevice, VolumeMount, VolumePolicy, VolumesFrom, address_range,
    host_matches, is_private_name, is_reserved_name, name_matches,
};
pub use spec::{
    Compound, DAILY_BACKUPS_MIN, Grant, GrantKind, HIDDEN, HOST_SETTINGS, JsonField, LinkOptions,
    LocalAddressing, SERVICE_SETTINGS, SettingRow,
};
pub use subnet6::Subnet6;
pub use swarm_view::SwarmView;
pub use task_state::{StateOwner, TaskState};
pub use task_template::{TaskTemplate, check_task_template};
pub use ticks::Ticks;
pub use timestamp::Timestamp;
pub use traffic::Traffic;
pub use tunnel_key::TunnelKey;
pub use users::{RouteUser, route_users};
pub use validate::{
    check_route, check_volume_policy, validate_cluster, validate_container_name, validate_content_spec,
    validate_image, validate_ipv6_in_swarm, validate_local_network, validate_mount_target, validate_name,
    validate_named_network, validate_network, validate_no_overlap, validate_service, validate_stack,
    validate_stack_name, validate_standalone, validate_ulimit, validate_volume_name, validate_volume_options,
};
pub use volume_order::{
    BackupPlace, InboundVolumes, NeededImage, OrderReport, SnapshotCost, VolumeDuties, VolumeOrder,
    VolumeStep,
};
pub use wait_condition::WaitCondition;
