//! The keys of items in a service's lists and mappings.

use super::{Key, ValueType, accepted, honoured, ignored};

/// An item of `env_file`.
pub(super) const ENV_FILE: &[Key] = &[
    honoured("path", "The file"),
    honoured("required", "False if the file may be missing").of(ValueType::Switch),
    honoured("format", "`raw` to leave quotes and variables in values unchanged"),
];

/// `build`.
pub(super) const BUILD: &[Key] = &[
    honoured("context", "The directory with the files to copy"),
    honoured("dockerfile", "The Dockerfile, if it is not the one in that directory"),
    honoured("dockerfile_inline", "The Dockerfile's text"),
    honoured("args", "Build arguments; without a value, that of the environment is used"),
    honoured("target", "The stage to build").of(ValueType::Text),
    honoured("labels", "Labels of the image"),
    honoured("network", "The network of `RUN`: `default`, `none`, `host`, or one of the node"),
    honoured("extra_hosts", "Additional host names for `RUN`"),
    honoured("no_cache", "Whether every step runs again").of(ValueType::Switch),
    honoured("pull", "Whether base images are always pulled").of(ValueType::Switch),
    honoured("tags", "Additional names of the image"),
    honoured("secrets", "Secrets for `RUN --mount=type=secret`").of(ValueType::Keys(CONTENT)),
    honoured("additional_contexts", "Directories, `service:NAME` or `docker-image://IMAGE`, by their names"),
    honoured("cache_from", "Images whose steps are used as a cache"),
    ignored("cache_to", "Results of earlier builds are kept anyway"),
    ignored("entitlements", "Steps have a container's usual rights"),
    ignored("isolation", "It is for Windows"),
    ignored("no_cache_filter", "Use `no_cache`"),
    ignored("platforms", "Images are for the platform of the node that builds them"),
    ignored("privileged", "Steps have a container's usual rights"),
    ignored("provenance", "Images have no attestations"),
    ignored("sbom", "Images have no attestations"),
    ignored("shm_size", "Steps have the usual 64 MB"),
    honoured("ssh", "SSH agents for `RUN --mount=type=ssh`, with a daemon on this host"),
    ignored("ulimits", "Steps have the usual limits"),
];

/// An item of `ports`.
pub(super) const PORT: &[Key] = &[
    honoured("target", "The port in the container").of(ValueType::Number),
    honoured("published", "The port on the nodes; chosen automatically if it is missing"),
    honoured("protocol", "`tcp` or `udp`"),
    honoured("mode", "`ingress` for every node, `host` for the nodes with a task"),
    honoured("host_ip", "The node's address; all of them if it is missing"),
    honoured("name", "A name, for information only"),
    honoured("app_protocol", "The application's protocol, for information only"),
];

/// An entry of `networks` of a service.
pub(super) const PLACE: &[Key] = &[
    honoured("aliases", "Additional names of the service on this network"),
    honoured("ipv4_address", "The static address of a single replica; only under `skep up`"),
    ignored("ipv6_address", "Skep assigns addresses itself: use the service's name"),
    ignored("link_local_ips", "Skep assigns addresses itself: use the service's name"),
    honoured("mac_address", "With `skep up`: the MAC address of each task"),
    honoured("interface_name", "With `skep up`: the name of the task's one interface"),
    ignored("priority", "Networks have no priorities"),
    ignored("gw_priority", "Networks have no priorities"),
    honoured(
        "driver_opts",
        "`com.docker.network.endpoint.sysctls` and `.ifname`; others are kept, with a warning",
    ),
];

/// An item of `volumes`.
pub(super) const MOUNT: &[Key] = &[
    honoured("type", "`volume`, `bind` or `tmpfs`"),
    honoured("source", "The volume's name, or the path on the node"),
    honoured("src", "The same as `source`"),
    honoured("target", "The path in the container"),
    honoured("dst", "The same as `target`"),
    honoured("read_only", "Whether the container may not write to it").of(ValueType::Switch),
    accepted("consistency", "It is for Docker Desktop"),
    honoured("bind", "Options of bind mounts").of(ValueType::Keys(&[
        honoured("propagation", "How mounts below it propagate"),
        honoured("recursive", "`enabled`, `disabled`, `writable` or `readonly`"),
        accepted("selinux", "Skep sets no SELinux labels"),
        honoured("create_host_path", "Whether `skep up` creates a missing directory on its own host")
            .of(ValueType::Switch),
    ])),
    honoured("volume", "Options of volumes").of(ValueType::Keys(&[
        honoured("nocopy", "Whether a new volume stays empty instead of getting the image's files")
            .of(ValueType::Switch),
        honoured("subpath", "The directory of the volume that is mounted"),
        honoured("labels", "Labels of a new volume"),
    ])),
    honoured("tmpfs", "Options of in-memory file systems").of(ValueType::Keys(&[
        honoured("size", "Maximum size"),
        honoured("mode", "The mode bits, e.g. `0755`"),
    ])),
    ignored("cluster", "Skep has no cluster volumes"),
    ignored("image", "Skep does not mount images"),
];

/// An item of `secrets` or `configs` of a service.
pub(super) const CONTENT: &[Key] = &[
    honoured("source", "Its key in the top-level section"),
    honoured("target", "The file in the container"),
    honoured("uid", "The owner's user id").of(ValueType::Text),
    honoured("gid", "The group id").of(ValueType::Text),
    honoured("mode", "The mode bits, e.g. `0440`"),
];

/// An entry of `depends_on`.
pub(super) const DEPENDENCY: &[Key] = &[
    honoured("condition", "`service_started`, `service_healthy` or `service_completed_successfully`"),
    honoured("required", "False if the other service may be missing").of(ValueType::Switch),
    ignored("restart", "An update replaces the tasks of its own service only"),
];

/// `healthcheck`.
pub(super) const HEALTH: &[Key] = &[
    honoured("test", "The check: a shell command line, or a list that starts with `CMD` or `CMD-SHELL`"),
    honoured("interval", "Time between checks"),
    honoured("timeout", "Maximum time for one check"),
    honoured("retries", "Consecutive failures that make a container unhealthy").of(ValueType::Number),
    honoured("start_period", "Time after the start in which failures do not count"),
    honoured("start_interval", "Time between checks in that period"),
    honoured("disable", "True to turn off the check, including the image's own").of(ValueType::Switch),
];

/// An item of `post_start` or `pre_stop`.
pub(super) const HOOK: &[Key] = &[
    honoured("command", "The program with its arguments"),
    honoured("user", "The user that runs it").of(ValueType::Text),
    honoured("working_dir", "Its working directory"),
    honoured("environment", "Additional environment variables"),
    ignored("privileged", "It has the container's privileges"),
];

/// An entry of `ulimits`.
pub(super) const LIMIT: &[Key] = &[
    honoured("soft", "The limit that applies").of(ValueType::Number),
    honoured("hard", "The maximum to which a process may raise it").of(ValueType::Number),
];

/// `logging`.
pub(super) const LOGGING: &[Key] = &[
    honoured("driver", "`json-file`, `local`, `syslog`, `gelf`, `journald` or `none`"),
    honoured("options", "The driver's options"),
];

/// An item of `devices`.
pub(super) const DEVICE: &[Key] = &[
    honoured("source", "The path on the node"),
    honoured("target", "The path in the container"),
    honoured("permissions", "Any of `r`, `w` and `m`"),
];
