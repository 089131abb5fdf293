//! The keys of a stack file, and of its networks, volumes, secrets and configs.

use super::extension::{EXTENSION, OF_FILE, OF_VOLUME};
use super::service::SERVICE;
use super::{Key, ValueType, accepted, honoured, ignored, refused};

/// The top-level keys of a stack file.
pub(crate) const FILE: &[Key] = &[
    accepted("version", "All versions are read the same way"),
    honoured("name", "The stack's name for `skep up`; `skep stack deploy` takes it from its command line"),
    honoured("services", "The services of the stack").of(ValueType::Named(SERVICE)),
    honoured("networks", "Networks that services use").of(ValueType::Named(NETWORK)),
    honoured("volumes", "Volumes that services mount").of(ValueType::Named(VOLUME)),
    honoured("secrets", "Secrets that services read").of(ValueType::Named(SECRET)),
    honoured("configs", "Configs that services read").of(ValueType::Named(CONFIG)),
    honoured("include", "Other projects whose services, networks, volumes, secrets and configs are added")
        .of(ValueType::Keys(INCLUDE)),
    honoured(EXTENSION, "Settings that only Skep has").of(ValueType::Keys(OF_FILE)),
    ignored("models", "Skep runs no models"),
];

const INCLUDE: &[Key] = &[
    honoured("path", "The file, or a list of files that are merged"),
    honoured(
        "project_directory",
        "Where its relative paths start; the directory of the first file by default",
    ),
    honoured("env_file", "Files with defaults for its variables; `.env` in that directory by default"),
];

const NETWORK: &[Key] = &[
    honoured("name", "Its name in the swarm, instead of `STACK_KEY`"),
    honoured("external", "True if it already exists; only `name` has an effect then").of(EXTERNAL),
    honoured("driver", "Only `overlay`: all networks are overlay networks"),
    honoured("driver_opts", "`encrypted`; `com.docker.network.driver.mtu` is accepted without effect"),
    honoured("attachable", "Whether standalone containers may join").of(ValueType::Switch),
    honoured("internal", "Whether it has no access to the outside").of(ValueType::Switch),
    honoured("labels", "Its labels"),
    honoured("enable_ipv6", "Whether it also has IPv6 addresses").of(ValueType::Switch),
    ignored("enable_ipv4", "Every network has IPv4 addresses"),
    honoured("ipam", "Its addresses").of(ValueType::Keys(IPAM)),
];

const EXTERNAL: ValueType = ValueType::Keys(&[honoured("name", "The old way to write `name`")]);

const IPAM: &[Key] = &[
    honoured("driver", "Only `default`: Skep assigns addresses itself"),
    ignored("options", "They are for other drivers"),
    honoured("config", "One subnet for IPv4 and one for IPv6").of(ValueType::Keys(&[
        honoured("subnet", "The subnet"),
        honoured("ip_range", "The range in it from which tasks get addresses; IPv4 only"),
        honoured("gateway", "The gateway's address, which no task gets; IPv4 only"),
        ignored("aux_addresses", "Single addresses cannot be reserved: use `ip_range`"),
    ])),
];

const VOLUME: &[Key] = &[
    honoured("name", "Its name on the nodes, instead of `STACK_KEY`"),
    honoured("external", "True if it already exists; only `name` and `x-skep` are allowed with it")
        .of(EXTERNAL),
    honoured("driver", "Tasks wait for a node that has the driver; Skep's own is `local`"),
    honoured("driver_opts", "For `local`: `type`, `device` and `o`; `size` has no effect"),
    honoured("labels", "Its labels"),
    honoured(EXTENSION, "Its backups, copies and failover").of(ValueType::Keys(OF_VOLUME)),
    ignored("x-cluster-spec", "Skep has no cluster volumes"),
];

const SECRET: &[Key] = &[
    honoured("file", "A file with its content"),
    honoured("environment", "An environment variable of the deploying command with its content"),
    refused("content", "A secret must not be written in a stack file: use `file` or `environment`"),
    honoured("external", "True if it already exists").of(EXTERNAL),
    honoured("name", "Its name in the swarm, instead of `STACK_KEY`"),
    honoured("labels", "Its labels"),
    honoured("template_driver", "`golang` if the content is a template"),
    refused("driver", "Skep stores secrets itself: use `file`, `environment` or `external`"),
    refused("driver_opts", "Skep stores secrets itself: use `file`, `environment` or `external`"),
];

const CONFIG: &[Key] = &[
    honoured("file", "A file with its content"),
    honoured("environment", "An environment variable of the deploying command with its content"),
    honoured("content", "The content itself"),
    honoured("external", "True if it already exists").of(EXTERNAL),
    honoured("name", "Its name in the swarm, instead of `STACK_KEY`"),
    honoured("labels", "Its labels"),
    honoured("template_driver", "`golang` if the content is a template"),
];
