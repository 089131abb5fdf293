//! Every default and limit of the data model. Names or types give the unit.
//!
//! Values that Docker Swarm also has are the same as Swarm's, unless a comment says why not.

use std::time::Duration;

/// Longest name of a service, network or stack, in bytes.
pub const NAME_BYTES_MAX: usize = 63;
/// The name of a service, which is that of its stack and its own. A longer one than [`NAME_BYTES_MAX`] is no name in DNS, so
/// other services use its alias.
pub const SERVICE_NAME_BYTES_MAX: usize = 2 * NAME_BYTES_MAX + 1;
/// Longest name of a standalone container, of a network of one node, or of an alias there, in bytes. DNS has room for
/// 253 (RFC 1035), and Docker has no limit.
pub const LOCAL_NAME_BYTES_MAX: usize = 1024;
/// Longest domain name of a standalone container, in bytes: the kernel's limit.
pub const DOMAIN_BYTES_MAX: usize = 64;
/// Longest image reference, in bytes (the OCI distribution spec allows 255 for the name and 128 for the tag).
pub const IMAGE_BYTES_MAX: usize = 512;
/// Maximum number of replicas of one service.
pub const REPLICAS_MAX: u64 = 100_000;
/// Default number of replicas.
pub const REPLICAS_DEFAULT: u64 = 1;
/// Maximum number of changes in one transaction.
pub const TRANSACTION_CHANGES_MAX: usize = 2_000;
/// Maximum size of one encoded transaction, in bytes.
pub const TRANSACTION_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Largest JSON body of an API request, in bytes. A stack of many services has a few hundred kilobytes.
pub const REQUEST_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Largest stack file, in bytes. The largest stack that fits in one transaction is smaller.
pub const STACK_FILE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Maximum number of values in a stack file after expanding aliases. Without this limit, a few lines could
/// expand to billions of values.
pub const STACK_FILE_VALUES_MAX: usize = 200_000;
/// Maximum nesting depth of a stack file. Compose files need about eight levels.
pub const STACK_FILE_DEPTH_MAX: usize = 48;
/// Largest value in a stack file after replacing its variables, in bytes.
pub const STACK_VALUE_BYTES_MAX: usize = 1024 * 1024;
/// Maximum nesting of variables within defaults, as in `${A:-${B:-c}}`.
pub const VARIABLE_DEPTH_MAX: usize = 8;
/// Largest file of variables (`env_file`), in bytes.
pub const VARIABLE_FILE_BYTES_MAX: u64 = 1024 * 1024;
/// Most bytes to which one input may expand: a stack, a build, the manifests of an image archive, or the secrets and
/// configs of a task. Readers keep a few copies of the result, and stay well below 1 GB.
pub const EXPANSION_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Most values to which one input may expand. Each takes a few hundred bytes of memory.
pub const EXPANSION_STEPS_MAX: usize = 1_000_000;
/// Most bytes that templates may insert into the hostname, environment and mounts of one task.
pub const TASK_TEMPLATE_BYTES_MAX: usize = 1024 * 1024;
/// Largest Dockerfile or `.dockerignore` file, in bytes.
pub const DOCKERFILE_BYTES_MAX: usize = 1024 * 1024;
/// Maximum number of instructions in a Dockerfile.
pub const DOCKERFILE_INSTRUCTIONS_MAX: usize = 10_000;
/// Maximum number of flags of one instruction.
pub const DOCKERFILE_FLAGS_MAX: usize = 256;
/// Largest value in a Dockerfile after replacing its variables, in bytes.
pub const DOCKERFILE_VALUE_BYTES_MAX: usize = 1024 * 1024;
/// Longest pattern for paths or in `${name#pattern}`, in characters.
pub const DOCKERFILE_PATTERN_CHARACTERS_MAX: usize = 4096;
/// Maximum nesting of variables in a Dockerfile.
pub const DOCKERFILE_VARIABLE_DEPTH_MAX: usize = 32;
/// Maximum number of stages that are built only because an `ONBUILD` trigger needs them. They are found while
/// building, so each can add a level of recursion.
pub const TRIGGERED_STAGES_MAX: usize = 16;
/// Maximum number of layers of an image: what overlayfs can stack.
pub const IMAGE_LAYERS_MAX: usize = 500;
/// Largest manifest or configuration of an image that is built or loaded, in bytes. Registries allow 4 MiB.
pub const IMAGE_DOCUMENT_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Maximum nesting of indexes in an image archive.
pub const IMAGE_INDEX_DEPTH_MAX: usize = 4;
/// Maximum nesting of directories that are copied, exported or compared. Each level takes a file descriptor.
pub const DIRECTORY_DEPTH_MAX: usize = 500;
/// Number of ended tasks kept per slot as history.
pub const TASK_HISTORY_PER_SLOT_DEFAULT: u64 = 5;
/// Number of earlier revisions kept per stack, of each kind: releases, failed attempts, and changes of single services.
pub const STACK_REVISIONS_KEPT: usize = 10;
/// Most services of a stack that has a history. One revision must fit into a transaction.
pub const RECORDED_SERVICES_MAX: usize = 2_000;
/// Maximum number of quotas in a swarm.
pub const QUOTAS_MAX: usize = 1_000;
/// Changes of different services of a stack within this time are one revision: Docker's client deploys them one by one.
pub const REVISION_JOINED_WITHIN: Duration = Duration::from_secs(10);
/// Longest message of a revision, in bytes.
pub const REVISION_MESSAGE_BYTES_MAX: usize = 1024;
/// Failures in a row in one slot after which a deployment has failed, if the service has no update that judges it.
pub const RELEASE_FAILURES_MAX: u32 = 3;
/// The same for tasks that their node rejects. That seldom passes by itself.
pub const RELEASE_REJECTIONS_MAX: u32 = 2;
/// How long a release is monitored at most if it replaces no task, as a first deployment does.
pub const FIRST_MONITOR_MAX: Duration = Duration::from_secs(5);
/// Number of slots whose nodes report the running time of a new release. Each report is a write.
pub const MONITORED_SLOTS_MAX: u32 = 100;
/// Number of purged contents of a secret that deployments are checked against.
pub const PURGED_DIGESTS_MAX: usize = 100;
/// How long a one-off command waits for a node, and then for its client.
pub const ONE_OFF_WAIT: Duration = Duration::from_secs(60);
/// Largest file or directory of a project that is sent with a release, as a tar archive.
pub const PROJECT_FILE_BYTES_MAX: usize = 100 * 1024 * 1024;
/// Most `pre_start` steps of a service.
pub const STEPS_MAX: usize = 100;
/// Default time limit of a `pre_start` step.
pub const STEP_TIMEOUT_DEFAULT: Duration = Duration::from_secs(3600);
/// Default time for which a tick of a schedule may be late and still run.
pub const CATCH_UP_DEFAULT: Duration = Duration::from_secs(3600);
/// A tick that is this late still runs with any setting: an election must not cost one.
pub const CATCH_UP_MIN: Duration = Duration::from_secs(60);
/// Shortest period of `@every`.
pub const SCHEDULE_PERIOD_MIN: Duration = Duration::from_secs(1);
/// Longest period of `@every`.
pub const SCHEDULE_PERIOD_MAX: Duration = Duration::from_secs(365 * 24 * 3600);
/// Number of runs of a job whose results are kept.
pub const RUNS_KEPT: usize = 20;
/// Delay between the end of a task and the start of its replacement.
pub const RESTART_DELAY_DEFAULT: Duration = Duration::from_secs(5);
/// Time between the stop signal and SIGKILL.
pub const STOP_GRACE_DEFAULT: Duration = Duration::from_secs(10);
/// Longest accepted stop grace period. A longer one is a typing error or a wish to never stop.
pub const STOP_GRACE_MAX: Duration = Duration::from_secs(86_400);
/// How long a replacement waits for the old task to end before it starts anyway, if that task's grace period is short
/// and the two share no volume.
pub const RESTART_OLD_TASK_WAIT_MAX: Duration = Duration::from_secs(60);
/// Smallest CPU limit or reservation, in billionths of a CPU.
pub const NANO_CPUS_MIN: u64 = 1_000_000;
/// Smallest memory limit or reservation, in bytes.
pub const MEMORY_BYTES_MIN: u64 = 4 * 1024 * 1024;
/// First port that is given out when no published port is specified.
pub const PUBLISHED_PORT_DYNAMIC_FIRST: u16 = 30_000;
/// Last port that is given out when no published port is specified.
pub const PUBLISHED_PORT_DYNAMIC_LAST: u16 = 32_767;
/// Address pool for the subnets of new networks.
pub const ADDRESS_POOL_DEFAULT: crate::Subnet =
    crate::Subnet { address: std::net::Ipv4Addr::new(10, 0, 0, 0), prefix_bits: 8 };
/// The pools from which a swarm chooses if the user names none: the private ranges of RFC 1918, then the shared
/// range of RFC 6598. It takes the first one in which the nodes' routes leave room.
pub const ADDRESS_POOLS_AUTOMATIC: [crate::Subnet; 4] = [
    ADDRESS_POOL_DEFAULT,
    crate::Subnet { address: std::net::Ipv4Addr::new(172, 16, 0, 0), prefix_bits: 12 },
    crate::Subnet { address: std::net::Ipv4Addr::new(192, 168, 0, 0), prefix_bits: 16 },
    crate::Subnet { address: std::net::Ipv4Addr::new(100, 64, 0, 0), prefix_bits: 10 },
];
/// Address range for standalone containers outside swarm networks, the same on every node. It belongs to the
/// range for benchmarking networks (RFC 2544), which nobody else uses, and no swarm network may overlap it.
pub const LOCAL_SUBNET: crate::Subnet =
    crate::Subnet { address: std::net::Ipv4Addr::new(198, 19, 0, 0), prefix_bits: 16 };
/// Address range for the networks that users create on single nodes without naming a subnet. It is the other half
/// of the same range.
pub const LOCAL_POOL: crate::Subnet =
    crate::Subnet { address: std::net::Ipv4Addr::new(198, 18, 0, 0), prefix_bits: 16 };
/// Name of the network with the addresses of [`LOCAL_SUBNET`]. Docker clients know it as the default network.
pub const LOCAL_NAME: &str = "bridge";
/// Name of the network that carries traffic for published ports, also in endpoint tables.
pub const INGRESS_NAME: &str = "ingress";
/// Prefix length of the ingress network, if the pool has room (in Swarm it is the same as for any other
/// network).
pub const INGRESS_PREFIX_BITS: u8 = 16;
/// Prefix length up to which the ingress network grows.
pub const INGRESS_PREFIX_BITS_GROWN: u8 = 12;
/// Default prefix length of a subnet taken from the pool.
pub const SUBNET_PREFIX_BITS_DEFAULT: u8 = 24;
/// Time between two heartbeats of an agent. Swarm uses 5 s. Ours is shorter so that the tasks of a dead node
/// run elsewhere within 10 s (a node counts as down after three missed heartbeats).
pub const HEARTBEAT_PERIOD_DEFAULT: Duration = Duration::from_secs(2);
/// Shortest accepted time between two heartbeats. With a shorter one, managers would do little else.
pub const HEARTBEAT_PERIOD_MIN: Duration = Duration::from_millis(100);
/// Longest accepted time between two heartbeats. With a longer one, a dead node would go unnoticed for hours.
pub const HEARTBEAT_PERIOD_MAX: Duration = Duration::from_secs(3600);
/// Heartbeats of all nodes together in a second. In a larger swarm, the leader asks for fewer than are configured.
pub const HEARTBEATS_A_SECOND_MAX: u32 = 500;
/// Missed heartbeats after which a node counts as down.
pub const HEARTBEATS_MISSED_MAX: u32 = 3;
/// The same if most nodes fall silent together, because the leader first suspects itself.
pub const HEARTBEATS_MISSED_BY_MOST_MAX: u32 = 36;
/// How long a node's certificate is valid (90 days).
pub const NODE_CERTIFICATE_VALIDITY: Duration = Duration::from_secs(90 * 24 * 3600);
/// Shortest accepted validity of a node's certificate: nodes need time to renew it.
pub const NODE_CERTIFICATE_VALIDITY_MIN: Duration = Duration::from_secs(3600);
/// How long the root certificate is valid (20 years).
pub const ROOT_CERTIFICATE_VALIDITY: Duration = Duration::from_secs(20 * 365 * 24 * 3600);
/// Shortest remaining validity of a root certificate that a user provides (one year, as in Swarm).
pub const ROOT_CERTIFICATE_LEFT_MIN: Duration = Duration::from_secs(365 * 24 * 3600);
/// Number of cross certificates that are kept and sent. A node that was offline during at most this many root
/// rotations can still reconnect by itself. Every TLS handshake carries them (about 450 bytes each), and
/// verifying a chain tries them in different orders.
pub const CROSS_CERTIFICATES_MAX: usize = 4;
/// Number of nodes that are asked at the same time to renew their certificates in a root rotation.
pub const RENEWALS_AT_A_TIME: usize = 30;
/// How long a node that was asked to renew its certificate can hold up the others.
pub const RENEWAL_PERIOD: Duration = Duration::from_secs(3);
/// New certificates are valid from this long ago, for hosts whose clocks are slow.
pub const CERTIFICATE_BACKDATE: Duration = Duration::from_secs(3600);
/// Log entries after which a manager takes a snapshot at the latest (as in Docker Swarm).
pub const SNAPSHOT_INTERVAL_ENTRIES: u64 = 10_000;
/// Smallest accepted snapshot interval. With a smaller one, a manager would do little else.
pub const SNAPSHOT_INTERVAL_ENTRIES_MIN: u64 = 100;
/// Smallest difference between a node's clock and the leader's that is reported.
pub const CLOCK_SKEW_SHOWN: Duration = Duration::from_secs(1);
/// The managers' port, for swarm members and joining nodes.
pub const CLUSTER_PORT_DEFAULT: u16 = 2377;
/// The UDP port of the tunnel between nodes: the port assigned to VXLAN by IANA.
pub const TUNNEL_PORT_DEFAULT: u16 = 4789;
/// Lowest accepted UDP port for the tunnel between nodes (as in Docker).
pub const DATA_PATH_PORT_MIN: u16 = 1024;
/// Highest accepted UDP port for the tunnel between nodes (as in Docker). Higher ports are ephemeral ones for
/// clients.
pub const DATA_PATH_PORT_MAX: u16 = 49_151;
/// How long a released address or pool subnet stays unused before it is given out again, so that traffic for
/// the former owner does not reach the new one.
pub const ADDRESS_REST: Duration = Duration::from_secs(60);
/// Shortest such time for an address if its network has no other left: tasks that fail again and again must
/// not keep all others from starting. DNS answers live for one second, and nodes apply a new endpoint table
/// within two.
pub const ADDRESS_REST_MIN: Duration = Duration::from_secs(5);
/// Prefix length of the largest subnet that a network may have.
pub const SUBNET_PREFIX_BITS_MIN: u8 = 8;
/// Prefix length of the smallest subnet: it needs room for a gateway, a virtual address and tasks.
pub const SUBNET_PREFIX_BITS_MAX: u8 = 29;
/// Prefix length of the largest IPv6 subnet that a network may have: the size that providers are given.
pub const SUBNET6_PREFIX_BITS_MIN: u8 = 32;
/// Distance of the encrypted networks' UDP port above the tunnel's port: 4790 by default.
pub const SEALED_PORT_ABOVE: u16 = 1;
/// Age at which a node replaces its key for encrypted networks.
pub const TUNNEL_KEY_LIFE: Duration = Duration::from_secs(12 * 3600);
/// Longest time that a replaced key stays valid. Every node that managers can reach learns the new key well
/// before that.
pub const TUNNEL_KEY_FORMER_LIFE: Duration = Duration::from_secs(3600);
/// UDP port inside the tunnel on which nodes answer each other's probes.
pub const PROBE_PORT: u16 = 4788;
/// Time between two background probes of the path to another node. Each may come up to a fifth earlier, so
/// that nodes do not probe in step.
pub const PROBE_PERIOD: Duration = Duration::from_secs(30);
/// Time limit for `skep doctor` to ask all nodes. A node that has not answered by then counts as silent.
pub const DOCTOR_DEADLINE: Duration = Duration::from_secs(8);
/// Remaining validity of a certificate below which the doctor reports a fault.
pub const CERTIFICATE_LEFT_FAULT: Duration = Duration::from_secs(24 * 3600);
/// Packet loss between two nodes from which it is reported, in percent.
pub const LOSS_SHOWN_PERCENT: u32 = 20;
/// Receivers of alerts in a swarm.
pub const RECEIVERS_MAX: usize = 20;
/// Length of a receiver's URL, in bytes.
pub const RECEIVER_URL_BYTES_MAX: usize = 2048;
/// Silences at one time.
pub const SILENCES_MAX: usize = 100;
/// Length of a silence. One that is forgotten must end by itself.
pub const SILENCE_MAX: Duration = Duration::from_secs(30 * 24 * 3600);
/// Open alerts. All further problems are one more alert.
pub const ALERTS_MAX: usize = 100;
/// Free space in the data directory below which the doctor reports a fault, in bytes.
pub const DISK_FREE_BYTES_MIN: u64 = 1 << 30;
/// Free share of the data directory's file system below which the doctor reports a fault, in percent.
pub const DISK_FREE_PERCENT_MIN: u64 = 5;
/// A disk is reported as slow if one write in a hundred takes longer than this to be on disk.
pub const DISK_SYNC_SHOWN: Duration = Duration::from_millis(100);
/// Fill level of the kernel's connection tracking table from which it is reported, in percent.
pub const CONNECTIONS_SHOWN_PERCENT: u64 = 80;
/// Highest node number. Each number stands for a link-local address inside the tunnel, and two of these are
/// reserved.
pub const PEER_NUMBER_MAX: u16 = u16::MAX - 1;
/// Failures of a service's tasks on one node, within [`NODE_FAILURES_WINDOW`], that make the scheduler prefer
/// other nodes.
pub const NODE_FAILURES_MAX: usize = 5;
/// Time window in which these failures are counted.
pub const NODE_FAILURES_WINDOW: Duration = Duration::from_secs(300);
/// How long after a node's last change managers check it for tasks that no longer fit it.
pub const NODE_ENFORCED_WITHIN: Duration = Duration::from_secs(300);
/// How long a node must be down before managers give up waiting for changes of its tasks (as in Docker Swarm).
pub const NODE_DOWN_FOR_GOOD: Duration = Duration::from_secs(24 * 3600);
/// How long a node must be ready before running tasks are moved to it automatically.
pub const REBALANCE_READY: Duration = Duration::from_secs(30);
/// How long after that the node still counts as new or returned.
pub const REBALANCE_WINDOW: Duration = Duration::from_secs(300);
/// How long a node usually takes to report a new volume.
pub const VOLUME_REPORT_DELAY: Duration = Duration::from_secs(3);
/// How long after a task's last change its node may still report a volume that the task created.
pub const VOLUME_REPORT_WAIT: Duration = Duration::from_secs(60);
/// Paths about which one call can ask the nodes.
pub const ASKED_PATHS_MAX: usize = 256;
/// Mounts of relative paths with data, in one deployment of a project.
pub const PROJECT_PATHS_MAX: usize = 4_096;
/// Paths in one call of `GET /batch`.
pub const BATCHED_READS_MAX: usize = 128;
/// Other nodes that can keep a copy of a volume.
pub const VOLUME_COPIES_MAX: u32 = 8;
/// Time between two copies of a volume.
pub const COPY_PERIOD_DEFAULT: Duration = Duration::from_secs(60);
/// How long a node with a copy may be down before another one gets a copy in its place.
pub const COPY_NODE_WAIT: Duration = Duration::from_secs(600);
/// The writes that an automatic failover may lose, if copies are made at least twice as often.
pub const MAX_LOSS_DEFAULT: Duration = Duration::from_secs(300);
/// How long containers may be frozen for a snapshot of their volumes.
pub const FREEZE_DEFAULT: Duration = Duration::from_secs(5);
/// The highest `freeze_limit`.
pub const FREEZE_MAX: Duration = Duration::from_secs(300);
/// How long the command may take whose output is a backup.
pub const DUMP_MAX: Duration = Duration::from_secs(24 * 3600);
/// How long the command before a backup may take.
pub const BEFORE_BACKUP_MAX: Duration = Duration::from_secs(3600);
/// Size at which a log file is rotated, in bytes.
pub const LOG_FILE_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// Number of log files kept per container, including the current one.
pub const LOG_FILES_KEPT: u32 = 3;
/// Default number of slots that are updated at the same time.
pub const UPDATE_PARALLELISM_DEFAULT: u64 = 1;
/// Default time for which an updated task is watched for failures.
pub const UPDATE_MONITOR_DEFAULT: Duration = Duration::from_secs(5);
/// Default time between two health checks.
pub const HEALTH_INTERVAL_DEFAULT: Duration = Duration::from_secs(30);
/// Default time limit of a health check.
pub const HEALTH_TIMEOUT_DEFAULT: Duration = Duration::from_secs(30);
/// Default time between two health checks during the start period.
pub const HEALTH_START_INTERVAL_DEFAULT: Duration = Duration::from_secs(5);
/// Default number of failed health checks in a row that make a container unhealthy.
pub const HEALTH_RETRIES_DEFAULT: u32 = 3;
/// Shortest accepted duration in a health check's settings, apart from zero.
pub const HEALTH_DURATION_MIN: Duration = Duration::from_millis(1);
/// How much of a health check's output is kept, in bytes.
pub const HEALTH_OUTPUT_BYTES_MAX: usize = 4096;
/// Smallest content of a secret or config, in bytes.
pub const CONTENT_BYTES_MIN: usize = 1;
/// Largest content of a secret, in bytes.
pub const SECRET_BYTES_MAX: usize = 511_999;
/// Largest content of a config, in bytes.
pub const CONFIG_BYTES_MAX: usize = 1_023_999;
/// Longest name of a secret or config, in bytes.
pub const CONTENT_NAME_BYTES_MAX: usize = 64;
/// Default file mode of a secret or config in a container.
pub const FILE_MODE_DEFAULT: u32 = 0o444;
/// Number of last output lines that are kept with a failed task.
pub const LOG_TAIL_LINES: usize = 20;
/// Longest of these lines, in bytes. Longer ones are cut.
pub const LOG_TAIL_LINE_BYTES_MAX: usize = 256;
/// Number of records of deleted tasks that are kept in the whole swarm.
pub const TASK_RECORDS_KEPT: usize = 2_000;

/// Most routes of one service.
pub const ROUTES_MAX: usize = 1_000;
/// Longest path of a route.
pub const ROUTE_PATH_BYTES_MAX: usize = 1_024;
/// Most headers that a route changes in requests, and in responses.
pub const ROUTE_HEADERS_MAX: usize = 32;
/// Most redirect patterns of one route.
pub const REDIRECT_PATTERNS_MAX: usize = 16;
/// Largest compiled redirect pattern. That is enough for about 500 characters.
pub const REDIRECT_PATTERN_BYTES_MAX: usize = 16 * 1024;
/// Largest maintenance page of a route.
pub const MAINTENANCE_PAGE_BYTES_MAX: usize = 64 << 10;
/// The address from which tasks get the requests of routes. It is private, so that applications trust its headers.
pub const PROXY_ADDRESS: std::net::Ipv4Addr = std::net::Ipv4Addr::new(10, 254, 254, 254);
/// How long a task may take to become ready, beyond its `start_period`.
pub const READY_TIME: Duration = Duration::from_secs(120);
/// How long the stop of a task waits for its open requests, unless it has a `stop_grace_period`.
pub const REQUEST_DRAIN_DEFAULT: Duration = Duration::from_secs(30);
/// The same if no other task is ready, so that new requests wait for its successor.
pub const REQUEST_DRAIN_BRIEF: Duration = Duration::from_secs(1);
/// How far `stop_grace_period` extends that. The new requests are held for a minute, in which the successor has to start too.
pub const REQUEST_DRAIN_HOLDING_MAX: Duration = Duration::from_secs(20);
/// Fewest requests that each version needs before a canary is promoted.
pub const CANARY_REQUESTS_MIN: u64 = 100;
/// Highest cost of a bcrypt hash in a route's users. Checking one takes about a second.
pub const BCRYPT_COST_MAX: u32 = 14;

/// Maximum number of users and tokens.
pub const CREDENTIALS_MAX: usize = 1_000;
/// Maximum number of stack names and patterns of one user or token.
pub const RIGHTS_STACKS_MAX: usize = 64;
/// How long an invitation can be accepted.
pub const INVITATION_VALIDITY: Duration = Duration::from_hours(7 * 24);
/// Maximum number of grants of one stack.
pub const GRANTS_MAX: usize = 256;
/// Maximum length of a grant's value.
pub const GRANT_BYTES_MAX: usize = 1_024;
/// Maximum number of volume names that one stack owns.
pub const OWNED_VOLUMES_MAX: usize = 1_000;
/// Number of changes that the audit log keeps.
pub const AUDIT_CHANGES_KEPT: usize = 10_000;
/// Number of accesses that it keeps, and of refusals.
pub const AUDIT_OTHERS_KEPT: usize = 2_000;
/// Longer texts in an audit entry are cut.
pub const AUDIT_TEXT_BYTES_MAX: usize = 400;
