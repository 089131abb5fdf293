//! The keys of a service.

use skep_model::{DeviceRule, HOST_SETTINGS, SettingRow};

use super::deploy::DEPLOY;
use super::extension::{EXTENSION, OF_SERVICE, STEP};
use super::key::{ReadHostSetting, accepted};
use super::parts::{
    BUILD, CONTENT, DEPENDENCY, DEVICE, ENV_FILE, HEALTH, HOOK, LIMIT, LOGGING, MOUNT, PLACE, PORT,
};
use super::{Key, Support, ValueType, honoured, ignored, refused};
use crate::reader::{Diagnostics, Field};

pub(super) const SERVICE: &[Key] = &[
    honoured("image", "The image; a service needs one, or `build`"),
    honoured("build", "How its image is built").of(ValueType::Keys(BUILD)),
    honoured(
        "pull_policy",
        "`always`, `missing` or `never`; also says whether `skep up` follows a [moved tag](images.md#when-a-tag-moves)",
    ),
    honoured("platform", "The platform that the image is for, e.g. `linux/arm64`"),
    honoured("command", "Replaces the image's command"),
    honoured("entrypoint", "Replaces the image's entrypoint"),
    honoured(
        "environment",
        "Environment variables; one without a value is taken from the command's environment",
    ),
    honoured("env_file", "Files with variables; `environment` overrides them").of(ValueType::Keys(ENV_FILE)),
    honoured("user", "The user that runs the process").of(ValueType::Text),
    honoured("group_add", "Additional groups of the process"),
    honoured("working_dir", "The working directory of the process"),
    honoured("hostname", "The container's host name"),
    honoured("init", "Whether an init process forwards signals and reaps processes").of(ValueType::Switch),
    honoured("tty", "Whether the process has a terminal").of(ValueType::Switch),
    honoured("stdin_open", "Whether its standard input stays open").of(ValueType::Switch),
    honoured("labels", "The containers' labels; those of the service are in `deploy`"),
    honoured("ports", "Published ports").of(ValueType::Keys(PORT)),
    honoured("networks", "The networks to connect to").of(ValueType::Named(PLACE)),
    honoured(
        "network_mode",
        "`host`, `none`, or `service:NAME` to share the network namespace of another service",
    ),
    honoured("dns", "DNS servers"),
    honoured("dns_search", "DNS search domains"),
    honoured("dns_opt", "DNS resolver options"),
    honoured("extra_hosts", "Additional host names; `host-gateway` stands for the node's address"),
    honoured("volumes", "Volumes, host paths and in-memory file systems to mount").of(ValueType::Keys(MOUNT)),
    honoured("tmpfs", "In-memory file systems, with options such as `size`, `mode` and `exec`"),
    honoured("secrets", "Secrets as files").of(ValueType::Keys(CONTENT)),
    honoured("configs", "Configs as files").of(ValueType::Keys(CONTENT)),
    honoured("depends_on", "Services that must be ready first").of(ValueType::Named(DEPENDENCY)),
    honoured("healthcheck", "How to check whether a container is healthy").of(ValueType::Keys(HEALTH)),
    honoured("post_start", "Commands that run after the start").of(ValueType::Keys(HOOK)),
    honoured("pre_stop", "Commands that run before the stop").of(ValueType::Keys(HOOK)),
    honoured("stop_signal", "The signal that asks it to stop").of(ValueType::Text),
    honoured("stop_grace_period", "Time between that signal and SIGKILL"),
    honoured("restart", "When ended tasks are restarted; `deploy.restart_policy` overrides it"),
    honoured("scale", "The number of tasks; `deploy.replicas` overrides it").of(ValueType::Number),
    honoured("deploy", "How it runs in the swarm").of(ValueType::Keys(DEPLOY)),
    honoured("logging", "Where its output goes").of(ValueType::Keys(LOGGING)),
    honoured(
        "profiles",
        "The service is left out unless `--profile` or `COMPOSE_PROFILES` names one of them",
    ),
    honoured("read_only", "Whether the container's root file system is read-only").of(ValueType::Switch),
    honoured("cap_add", "Additional capabilities"),
    honoured("cap_drop", "Capabilities to remove"),
    honoured("privileged", "Whether it has nearly all of root's privileges").of(ValueType::Switch),
    honoured(
        "security_opt",
        "`no-new-privileges`, `seccomp=FILE`, `seccomp=unconfined` and `apparmor=PROFILE`",
    ),
    honoured("devices", "Devices of the node, by path or by CDI name").of(ValueType::Keys(DEVICE)),
    honoured("pid", "`host` to see the node's processes"),
    honoured("ipc", "`host` to share memory with the node"),
    honoured("uts", "`host` for the node's host name"),
    honoured("userns_mode", "Only `host`, which every container uses"),
    ignored("cgroup_parent", "Skep creates the cgroups: use `deploy.resources`"),
    honoured("sysctls", "Kernel settings for the container only"),
    honoured("ulimits", "Limits of its processes").of(ValueType::Named(LIMIT)),
    honoured("oom_score_adj", "How readily the kernel kills it when memory runs out").of(ValueType::Number),
    honoured("shm_size", "The size of `/dev/shm`"),
    honoured("cpus", "Maximum number of CPUs; `deploy.resources` overrides it").of(ValueType::Text),
    honoured("mem_limit", "Maximum memory; `deploy.resources` overrides it"),
    honoured("mem_reservation", "Reserved memory; `deploy.resources` overrides it"),
    honoured("memswap_limit", "Maximum of memory and swap together; -1 means unlimited"),
    honoured("pids_limit", "Maximum number of processes; `deploy.resources` overrides it")
        .of(ValueType::Number),
    honoured("cpu_shares", "Its weight when the node's CPUs are busy")
        .of(ValueType::Number)
        .read_by(|entry, host, out| host.shares.cpu_shares = entry.number(out).unwrap_or_default()),
    honoured("cpuset", "The CPUs that it may use, e.g. `0-3`")
        .of(ValueType::Text)
        .read_by(|entry, host, out| host.shares.cpus = entry.word(out).unwrap_or_default()),
    honoured("mem_swappiness", "How readily its memory is swapped out; cgroup v1 only")
        .read_by(|entry, host, out| host.shares.swappiness = swappiness(entry, out)),
    honoured("oom_kill_disable", "Whether it waits for memory instead of being killed; cgroup v1 only")
        .of(ValueType::Switch)
        .read_by(|entry, host, out| host.oom_kill_disabled = entry.switch(out).unwrap_or_default()),
    honoured("blkio_config", "Weights and limits for disks").of(ValueType::Keys(DISKS)),
    honoured("gpus", "`all`, or a list of graphics cards; the node needs their CDI file")
        .of(ValueType::Keys(GPU)),
    honoured("cgroup", "`host` to see all cgroups of the node")
        .read_by(|entry, host, out| host.node_cgroups = entry.parsed(out, is_of_node).unwrap_or_default()),
    honoured("domainname", "The container's domain name")
        .read_by(|entry, host, out| host.domain = entry.text(out).unwrap_or_default()),
    honoured("extends", "Another service that this one builds on").of(ValueType::Keys(&[
        honoured("service", "Its name"),
        honoured("file", "Its file, if that is another one"),
    ])),
    honoured("volumes_from", "Services whose volumes it mounts too, as `SERVICE` or `SERVICE:ro`"),
    honoured(
        "container_name",
        "With `skep up`, an alias on its networks; tasks are named after their service",
    ),
    honoured("links", "With `skep up`, `SERVICE:ALIAS` gives that service an alias on its networks"),
    honoured("pre_start", "Steps that run once for each new version, before its tasks")
        .of(ValueType::Keys(STEP)),
    honoured(EXTENSION, "Settings that only Skep has").of(ValueType::Keys(OF_SERVICE)),
    refused("volume_driver", "Set it under the top-level `volumes`"),
    accepted("expose", "Services on one network reach all ports of each other"),
    ignored("external_links", "Services on one network reach each other by name"),
    honoured("mac_address", "With `skep up`: the MAC address of each task"),
    ignored("isolation", "It is for Windows"),
    ignored("credential_spec", "It is for Windows"),
    ignored("cgroupns_mode", "Use `cgroup`"),
    ignored("annotations", "Use `labels`"),
    ignored("label_file", "Use `labels`"),
    ignored("attach", "Use `skep service logs`"),
    ignored("develop", "It is only for development on one machine"),
    ignored("provider", "Skep starts no other programs"),
    ignored("models", "Skep runs no models"),
    ignored("runtime", "Skep is the runtime"),
    ignored("storage_opt", "A container's own files have no size limit"),
    ignored("use_api_socket", "Mount the socket under `volumes`"),
    honoured("device_cgroup_rules", "Devices that it may create and use, e.g. `c 189:* rmw`")
        .read_by(|entry, host, out| host.device_rules = device_rules(entry, out)),
    ignored("cpu_count", "Use `cpus`"),
    ignored("cpu_percent", "Use `cpus`"),
    honoured("cpu_quota", "Microseconds of CPU time in each period; `cpus` overrides it"),
    honoured("cpu_period", "The length of that period; only the ratio of the two counts"),
    ignored("cpu_rt_period", "Use `cpus`"),
    ignored("cpu_rt_runtime", "Use `cpus`"),
    ignored("pull_refresh_after", "Use `pull_policy`"),
];

const DISKS: &[Key] = &[
    honoured("weight", "Its weight when disks are busy, 10 to 1000").of(ValueType::Number),
    honoured("weight_device", "The same for single disks").of(ValueType::Keys(&[
        honoured("path", "The disk's device"),
        honoured("weight", "The weight").of(ValueType::Number),
    ])),
    honoured("device_read_bps", "Bytes read per second").of(ValueType::Keys(RATE)),
    honoured("device_write_bps", "Bytes written per second").of(ValueType::Keys(RATE)),
    honoured("device_read_iops", "Reads per second").of(ValueType::Keys(RATE)),
    honoured("device_write_iops", "Writes per second").of(ValueType::Keys(RATE)),
];

const RATE: &[Key] = &[honoured("path", "The disk's device"), honoured("rate", "The limit")];

const GPU: &[Key] = &[
    honoured("count", "How many, or `all`"),
    honoured("device_ids", "Which ones"),
    ignored("driver", "The node's CDI files say which cards there are"),
    ignored("capabilities", "A card comes with all that its CDI file names"),
    ignored("options", "A card comes with all that its CDI file names"),
];

/// What reads this key of a service, if it is a plain host setting.
pub(crate) fn host_setting_reader(name: &str) -> Option<ReadHostSetting> {
    SERVICE.iter().find(|key| key.name == name)?.read
}

/// Docker takes -1 for the node's value.
fn swappiness(entry: &Field<'_>, out: &mut Diagnostics) -> Option<u64> {
    let is_of_node = entry.word(&mut Diagnostics::default()).as_deref() == Some("-1");
    if is_of_node { None } else { entry.number(out) }
}

fn is_of_node(text: &str) -> Result<bool, String> {
    match text {
        "host" | "private" => Ok(text == "host"),
        _ => Err(format!("'{text}' is not a cgroup namespace: use host or private")),
    }
}

fn device_rules(entry: &Field<'_>, out: &mut Diagnostics) -> Vec<DeviceRule> {
    let rule = |text: &str| text.parse::<DeviceRule>().map_err(|error| error.reason);
    entry.items(out).iter().filter_map(|item| item.parsed(out, rule)).collect()
}

const _: () = assert!(
    reads_all(HOST_SETTINGS),
    "a host setting has a key in the table of settings: add that to SERVICE, with `read_by`"
);

/// Whether the keys of all these rows are honoured. Those with a field of their own in the JSON must be read here.
const fn reads_all(rows: &[SettingRow]) -> bool {
    let [row, others @ ..] = rows else { return true };
    let (mut keys, mut is_read) = (SERVICE, row.key.is_empty());
    while let [key, rest @ ..] = keys {
        is_read |= key.name.eq_ignore_ascii_case(row.key)
            && matches!(key.support, Support::Honoured)
            && (key.read.is_some() || row.json.name().is_none());
        keys = rest;
    }
    is_read && reads_all(row.parts) && reads_all(others)
}
