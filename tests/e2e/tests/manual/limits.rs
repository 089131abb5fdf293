//! Tests that docs/limits.md shows the limits and defaults that the program has.

use std::fmt::Display;
use std::time::Duration;

use skep_harness::workspace;
use skep_model::{deadlines, limits as own};

/// Marks the start of the tables in the document. The text before it is written by hand.
const MARK: &str = "<!-- The rest is made by a test of tests/e2e. -->\n";

fn time(time: Duration) -> String {
    let (seconds, millis) = (time.as_secs(), time.subsec_millis());
    let units = [(365 * 86_400, "year"), (86_400, "day"), (3600, "hour"), (60, "minute")];
    let unit = units.into_iter().find(|(length, _)| seconds > 0 && seconds % length == 0);
    match unit {
        _ if millis > 0 => format!("{} ms", time.as_millis()),
        Some((length, name)) if seconds == length => format!("1 {name}"),
        Some((length, name)) => format!("{} {name}s", seconds / length),
        None => format!("{seconds} s"),
    }
}

/// Number of addresses for tasks in a subnet: all but its own, the gateway's and the last one.
fn addresses(prefix_bits: u32) -> u32 {
    (1 << (32 - prefix_bits)) - 3
}

fn bytes(bytes: u64) -> String {
    let unit =
        [(30, "GiB"), (20, "MiB"), (10, "KiB")].into_iter().find(|(bits, _)| bytes.is_multiple_of(1 << bits));
    unit.map_or_else(
        || format!("{} bytes", number(bytes)),
        |(bits, name)| format!("{} {name}", bytes >> bits),
    )
}

/// A number with commas between thousands.
fn number(number: impl Display) -> String {
    let digits = number.to_string();
    let start = digits.len() % 3;
    let groups =
        digits.as_bytes()[start..].chunks(3).map(|group| String::from_utf8_lossy(group).into_owned());
    let first = Some(digits[..start].to_owned()).filter(|first| !first.is_empty());
    first.into_iter().chain(groups).collect::<Vec<_>>().join(",")
}

fn size(size: usize) -> String {
    bytes(u64::try_from(size).unwrap())
}

type Rows = Vec<(&'static str, String)>;

fn services() -> Rows {
    vec![
        ("name of a network or stack", format!("at most {} characters", own::NAME_BYTES_MAX)),
        (
            "name of a service, with its stack's",
            format!("at most {} characters", own::SERVICE_NAME_BYTES_MAX),
        ),
        ("tasks of one service", format!("at most {}", number(own::REPLICAS_MAX))),
        ("`pre_start` steps of one service", format!("at most {}", own::STEPS_MAX)),
        ("time limit of a `pre_start` step", time(own::STEP_TIMEOUT_DEFAULT)),
        ("runs of a job whose results are kept", number(own::RUNS_KEPT)),
        ("time by which a scheduled run may be late", time(own::CATCH_UP_DEFAULT)),
        ("copies of a volume on other nodes", format!("at most {}", own::VOLUME_COPIES_MAX)),
        ("time until a copy on a node that is down is replaced", time(own::COPY_NODE_WAIT)),
        (
            "freeze for a snapshot",
            format!("{}, at most {}", time(own::FREEZE_DEFAULT), time(own::FREEZE_MAX)),
        ),
        ("lease of a task with `failover: auto`", time(deadlines::TASK_LEASE)),
        ("services of a stack that has a history", format!("at most {}", number(own::RECORDED_SERVICES_MAX))),
        ("CPU limit or reservation", format!("at least {} CPU", own::NANO_CPUS_MIN as f64 / 1e9)),
        ("memory limit or reservation", format!("at least {}", bytes(own::MEMORY_BYTES_MIN))),
        (
            "ended tasks kept for each slot (`--task-history-limit`)",
            own::TASK_HISTORY_PER_SLOT_DEFAULT.to_string(),
        ),
        ("delay before a task is restarted", time(own::RESTART_DELAY_DEFAULT)),
        (
            "time between the stop signal and SIGKILL",
            format!("{}, at most {}", time(own::STOP_GRACE_DEFAULT), time(own::STOP_GRACE_MAX)),
        ),
        ("tasks updated at the same time", own::UPDATE_PARALLELISM_DEFAULT.to_string()),
        ("time for which an updated task is watched", time(own::UPDATE_MONITOR_DEFAULT)),
        (
            "health check: interval, time limit, failures in a row",
            format!(
                "{}, {}, {}",
                time(own::HEALTH_INTERVAL_DEFAULT),
                time(own::HEALTH_TIMEOUT_DEFAULT),
                own::HEALTH_RETRIES_DEFAULT
            ),
        ),
        (
            "log files of a container",
            format!("{} of {}", own::LOG_FILES_KEPT, bytes(own::LOG_FILE_BYTES_MAX)),
        ),
    ]
}

fn contents() -> Rows {
    vec![
        ("name of a secret or config", format!("at most {} characters", own::CONTENT_NAME_BYTES_MAX)),
        ("secret", format!("at most {}", size(own::SECRET_BYTES_MAX))),
        ("config", format!("at most {}", size(own::CONFIG_BYTES_MAX))),
        (
            "file or directory of a project that is sent with a release",
            format!("at most {}", size(own::PROJECT_FILE_BYTES_MAX)),
        ),
        ("stack file", format!("at most {}", size(own::STACK_FILE_BYTES_MAX))),
        ("values in a stack file", format!("at most {}", number(own::STACK_FILE_VALUES_MAX))),
        ("nesting in a stack file", format!("at most {} levels", own::STACK_FILE_DEPTH_MAX)),
        (
            "value in a stack file, with its variables",
            format!("at most {}", size(own::STACK_VALUE_BYTES_MAX)),
        ),
        ("nesting of variables, as in `${A:-${B}}`", format!("at most {} levels", own::VARIABLE_DEPTH_MAX)),
        ("file of variables (`env_file`)", format!("at most {}", bytes(own::VARIABLE_FILE_BYTES_MAX))),
        (
            "other text files that commands read, such as `.env`",
            format!("at most {}", size(own::REQUEST_BYTES_MAX)),
        ),
        ("all changes of one deployment", format!("at most {}", size(own::TRANSACTION_BYTES_MAX))),
        (
            "objects that one deployment changes; a service counts as two, so just under 1,000 fit",
            format!("at most {}", number(own::TRANSACTION_CHANGES_MAX)),
        ),
        (
            "mounts of relative paths with data in a project",
            format!("at most {}", number(own::PROJECT_PATHS_MAX)),
        ),
        ("earlier revisions of each kind kept for a stack", own::STACK_REVISIONS_KEPT.to_string()),
        ("body of an API request in JSON", format!("at most {}", size(own::REQUEST_BYTES_MAX))),
    ]
}

fn expansion() -> Rows {
    vec![
        (
            "text of one stack, build or image archive, or the secrets and configs of one task",
            format!("at most {}", size(own::EXPANSION_BYTES_MAX)),
        ),
        (
            "values in it; a port in a stack file counts as five",
            format!("at most {}", number(own::EXPANSION_STEPS_MAX)),
        ),
        (
            "what templates insert into the hostname, environment and mounts of one task",
            format!("at most {}", size(own::TASK_TEMPLATE_BYTES_MAX)),
        ),
        (
            "result of one template, such as a secret or config",
            format!("at most {}", size(own::CONFIG_BYTES_MAX)),
        ),
    ]
}

fn images() -> Rows {
    vec![
        ("Dockerfile or `.dockerignore`", format!("at most {}", size(own::DOCKERFILE_BYTES_MAX))),
        ("instructions in a Dockerfile", format!("at most {}", number(own::DOCKERFILE_INSTRUCTIONS_MAX))),
        ("flags of one instruction", format!("at most {}", own::DOCKERFILE_FLAGS_MAX)),
        (
            "value in a Dockerfile, with its variables",
            format!("at most {}", size(own::DOCKERFILE_VALUE_BYTES_MAX)),
        ),
        (
            "nesting of variables in a Dockerfile",
            format!("at most {} levels", own::DOCKERFILE_VARIABLE_DEPTH_MAX),
        ),
        (
            "pattern for paths or variables",
            format!("at most {} characters", number(own::DOCKERFILE_PATTERN_CHARACTERS_MAX)),
        ),
        ("stages that only `ONBUILD` triggers need", format!("at most {}", own::TRIGGERED_STAGES_MAX)),
        ("layers of an image", format!("at most {}; about 200 before Linux 6.8", own::IMAGE_LAYERS_MAX)),
        (
            "manifest or configuration of an image that is built or loaded",
            format!("at most {}", size(own::IMAGE_DOCUMENT_BYTES_MAX)),
        ),
        ("nesting of indexes in an image archive", format!("at most {} levels", own::IMAGE_INDEX_DEPTH_MAX)),
        (
            "nesting of directories for `cp`, `export` and `diff`",
            format!("at most {} levels", own::DIRECTORY_DEPTH_MAX),
        ),
    ]
}

fn networks() -> Rows {
    vec![
        ("addresses for new networks (`--default-addr-pool`)", own::ADDRESS_POOL_DEFAULT.to_string()),
        (
            "subnet of a network",
            format!(
                "/{}, from /{} to /{}",
                own::SUBNET_PREFIX_BITS_DEFAULT,
                own::SUBNET_PREFIX_BITS_MIN,
                own::SUBNET_PREFIX_BITS_MAX
            ),
        ),
        ("routes of a service", format!("at most {}", number(own::ROUTES_MAX))),
        ("headers that a route changes in requests, and in responses", own::ROUTE_HEADERS_MAX.to_string()),
        ("addresses for networks of one host", own::LOCAL_POOL.to_string()),
        ("addresses for containers without a network", own::LOCAL_SUBNET.to_string()),
        (
            "published ports that are chosen automatically",
            format!("{} to {}", own::PUBLISHED_PORT_DYNAMIC_FIRST, own::PUBLISHED_PORT_DYNAMIC_LAST),
        ),
        ("time before a released address is used again", time(own::ADDRESS_REST)),
        ("age at which `skep wireguard` replaces its key", time(own::TUNNEL_KEY_LIFE)),
    ]
}

fn nodes() -> Rows {
    vec![
        ("nodes in a swarm", format!("at most {}", number(own::PEER_NUMBER_MAX))),
        (
            "running tasks with published ports",
            format!("at most {}", number(addresses(own::INGRESS_PREFIX_BITS_GROWN.into()))),
        ),
        ("time between heartbeats of a node", time(own::HEARTBEAT_PERIOD_DEFAULT)),
        ("heartbeats per second of all nodes together", own::HEARTBEATS_A_SECOND_MAX.to_string()),
        ("missed heartbeats after which a node counts as down", own::HEARTBEATS_MISSED_MAX.to_string()),
        ("the same if most nodes fall silent together", own::HEARTBEATS_MISSED_BY_MOST_MAX.to_string()),
        ("time for a daemon to restart before its node counts as down", time(deadlines::RESTART_GRACE)),
        ("time until the tasks of a node that is down are `orphaned`", time(own::NODE_DOWN_FOR_GOOD)),
        (
            "certificate of a node",
            format!(
                "valid for {}, at least {}",
                time(own::NODE_CERTIFICATE_VALIDITY),
                time(own::NODE_CERTIFICATE_VALIDITY_MIN)
            ),
        ),
        ("root certificate", format!("valid for {}", time(own::ROOT_CERTIFICATE_VALIDITY))),
        ("replaced root certificates that an offline node may miss", own::CROSS_CERTIFICATES_MAX.to_string()),
        ("users and tokens", format!("at most {}", number(own::CREDENTIALS_MAX))),
        ("stack names of one user or token", format!("at most {}", own::RIGHTS_STACKS_MAX)),
        ("grants of a stack", format!("at most {}", own::GRANTS_MAX)),
        ("volume names that a stack owns", format!("at most {}", number(own::OWNED_VOLUMES_MAX))),
        ("how long a change waits for a leader without a quorum", time(deadlines::LEADER_WAIT)),
        ("how long a change waits to be committed", time(deadlines::WRITE)),
        ("how long a command waits for a leader or a restarting daemon", time(deadlines::CLIENT_PATIENCE)),
        ("clock difference that is reported", format!("from {}", time(own::CLOCK_SKEW_SHOWN))),
        (
            "free disk space that `skep doctor` reports",
            format!("below {} or {} %", bytes(own::DISK_FREE_BYTES_MIN), own::DISK_FREE_PERCENT_MIN),
        ),
    ]
}

#[test]
fn the_document_shows_the_limits() {
    let tables = [
        ("Services and tasks", services()),
        ("Secrets, configs and stack files", contents()),
        ("Expansion", expansion()),
        ("Images and builds", images()),
        ("Networks", networks()),
        ("Nodes and managers", nodes()),
    ];
    let mut made = String::new();
    for (title, rows) in tables {
        made.push_str(&format!("\n## {title}\n\n| what | limit or default |\n|---|---|\n"));
        rows.iter().for_each(|(what, value)| made.push_str(&format!("| {what} | {value} |\n")));
    }
    let path = workspace().join("docs/limits.md");
    let text = std::fs::read_to_string(&path).unwrap();
    let (before, shown) = text.split_once(MARK).expect("docs/limits.md has lost the line before its tables");
    if std::env::var_os("SKEP_RENEW_DOCS").is_some() {
        std::fs::write(&path, format!("{before}{MARK}{made}")).unwrap();
    } else {
        let how = "SKEP_RENEW_DOCS=1 cargo test -p skep-e2e the_document_shows_the_limits";
        assert!(shown == made, "docs/limits.md is not up to date: renew it with\n    {how}");
    }
}
