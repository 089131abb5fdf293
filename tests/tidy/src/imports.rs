//! Checks which crates may depend on which. Only direct dependencies count, without dev-dependencies.

use std::collections::BTreeMap;

use cargo_metadata::{DependencyKind, MetadataCommand};

use crate::tree::root;

/// Each crate, with the crates of this workspace that it may depend on.
const TABLE: &[(&str, &[&str])] = &[
    ("skep-model", &[]),
    ("skep-wire", &["skep-model"]),
    ("skep-rest", &["skep-model"]),
    ("skep-runtime", &["skep-backoff", "skep-model"]),
    ("skep-backoff", &[]),
    ("skep-identity", &["skep-model", "skep-tls"]),
    ("skep-durable", &["skep-files"]),
    (
        "skep-api",
        &[
            "skep-alerts",
            "skep-api-base",
            "skep-api-monitoring",
            "skep-backup",
            "skep-macros",
            "skep-manager",
            "skep-model",
            "skep-rest",
            "skep-runtime",
            "skep-store",
            "skep-usage",
        ],
    ),
    (
        "skep-api-base",
        &[
            "skep-compose",
            "skep-logstore",
            "skep-macros",
            "skep-manager",
            "skep-model",
            "skep-rest",
            "skep-runtime",
            "skep-store",
            "skep-usage",
        ],
    ),
    (
        "skep-api-monitoring",
        &[
            "skep-api-base",
            "skep-logstore",
            "skep-manager",
            "skep-model",
            "skep-rest",
            "skep-runtime",
            "skep-store",
            "skep-usage",
        ],
    ),
    ("skep-macros", &[]),
    ("skep-usage", &["skep-rest"]),
    ("skep-names", &[]),
    (
        "skep-data",
        &[
            "skep-backup",
            "skep-engine",
            "skep-executor",
            "skep-files",
            "skep-identity",
            "skep-image",
            "skep-macros",
            "skep-manager",
            "skep-model",
            "skep-runtime",
            "skep-wire",
        ],
    ),
    ("skep-backup", &["skep-backoff", "skep-files", "skep-http"]),
    ("skep-alerts", &["skep-http", "skep-model", "skep-rest", "skep-runtime"]),
    (
        "skep-node",
        &[
            "skep-alerts",
            "skep-api",
            "skep-archive",
            "skep-build",
            "skep-engine",
            "skep-files",
            "skep-identity",
            "skep-image",
            "skep-logstore",
            "skep-macros",
            "skep-manager",
            "skep-model",
            "skep-node-base",
            "skep-proxy",
            "skep-registry",
            "skep-rest",
            "skep-runtime",
            "skep-tls",
            "skep-transfer",
            "skep-usage",
        ],
    ),
    (
        "skep-node-base",
        &[
            "skep-alerts",
            "skep-api",
            "skep-data",
            "skep-durable",
            "skep-engine",
            "skep-exchange",
            "skep-files",
            "skep-http",
            "skep-identity",
            "skep-image",
            "skep-logstore",
            "skep-macros",
            "skep-manager",
            "skep-model",
            "skep-names",
            "skep-process",
            "skep-proxy",
            "skep-registry",
            "skep-rest",
            "skep-runtime",
            "skep-transfer",
            "skep-worker",
        ],
    ),
    (
        "skep-manager",
        &[
            "skep-access",
            "skep-files",
            "skep-identity",
            "skep-intent",
            "skep-log",
            "skep-macros",
            "skep-model",
            "skep-plan",
            "skep-raft",
            "skep-runtime",
            "skep-store",
            "skep-wire",
        ],
    ),
    ("skep-store", &["skep-macros", "skep-model", "skep-runtime"]),
    ("skep-log", &[]),
    // The second one only with the feature `sim`.
    ("skep-raft", &["skep-log", "skep-macros", "skep-runtime"]),
    ("skep-plan", &["skep-model", "skep-runtime", "skep-store"]),
    ("skep-intent", &["skep-identity", "skep-model", "skep-plan", "skep-store"]),
    (
        "skep-worker",
        &[
            "skep-agent",
            "skep-durable",
            "skep-engine",
            "skep-identity",
            "skep-image",
            "skep-macros",
            "skep-model",
            "skep-network",
            "skep-runtime",
            "skep-wire",
        ],
    ),
    ("skep-executor", &["skep-macros", "skep-model", "skep-runtime"]),
    ("skep-agent", &["skep-executor", "skep-macros", "skep-model", "skep-runtime", "skep-wire"]),
    (
        "skep-engine",
        &[
            "skep-archive",
            "skep-build",
            "skep-durable",
            "skep-executor",
            "skep-files",
            "skep-http",
            "skep-image",
            "skep-keeper",
            "skep-logstore",
            "skep-macros",
            "skep-model",
            "skep-network",
            "skep-registry",
            "skep-runtime",
            "skep-snapshot",
            "skep-transfer",
        ],
    ),
    ("skep-logstore", &["skep-files", "skep-keeper", "skep-model"]),
    ("skep-snapshot", &["skep-files"]),
    ("skep-keeper", &["skep-files", "skep-model"]),
    (
        "skep-image",
        &["skep-archive", "skep-compression", "skep-dockerfile", "skep-durable", "skep-files", "skep-model"],
    ),
    ("skep-network", &["skep-files", "skep-model", "skep-process"]),
    ("skep-proxy", &["skep-files", "skep-model", "skep-process", "skep-tls"]),
    ("skep-process", &[]),
    ("skep-registry", &["skep-backoff", "skep-http", "skep-tls"]),
    ("skep-dockerfile", &["skep-model"]),
    (
        "skep-build",
        &["skep-compression", "skep-dockerfile", "skep-files", "skep-macros", "skep-model", "skep-runtime"],
    ),
    ("skep-compression", &[]),
    ("skep-files", &[]),
    ("skep-transfer", &["skep-image", "skep-model", "skep-registry", "skep-runtime"]),
    ("skep-exchange", &["skep-identity", "skep-image", "skep-model", "skep-runtime", "skep-wire"]),
    ("skep-compose", &["skep-model"]),
    ("skep-credentials", &["skep-rest"]),
    (
        "skep",
        &[
            "skep-api",
            "skep-commands",
            "skep-data",
            "skep-image",
            "skep-keeper",
            "skep-names",
            "skep-network",
            "skep-node",
            "skep-proxy",
            "skep-whoami",
        ],
    ),
    (
        "skep-commands",
        &[
            "skep-client",
            "skep-cluster-commands",
            "skep-compose",
            "skep-model",
            "skep-rest",
            "skep-terminal",
            "skep-workload-commands",
        ],
    ),
    (
        "skep-cluster-commands",
        &["skep-access", "skep-backup", "skep-client", "skep-model", "skep-rest", "skep-terminal"],
    ),
    (
        "skep-workload-commands",
        &[
            "skep-archive",
            "skep-client",
            "skep-cluster-commands",
            "skep-compose",
            "skep-credentials",
            "skep-dockerfile",
            "skep-files",
            "skep-model",
            "skep-rest",
            "skep-snapshot",
            "skep-terminal",
        ],
    ),
    ("skep-terminal", &["skep-client", "skep-credentials", "skep-model", "skep-rest"]),
    ("skep-tls", &[]),
    ("skep-http", &["skep-tls"]),
    ("skep-whoami", &["skep-names"]),
    ("skep-client", &["skep-access", "skep-model", "skep-rest", "skep-tls"]),
    ("skep-archive", &["skep-files", "skep-model"]),
    ("skep-access", &["skep-model", "skep-tls"]),
];

#[test]
fn every_import_is_in_the_table() {
    let table: BTreeMap<&str, &[&str]> = TABLE.iter().copied().collect();
    let metadata = MetadataCommand::new().manifest_path(root().join("Cargo.toml")).no_deps().exec().unwrap();
    let mut wrong = Vec::new();
    for package in metadata.packages.iter().filter(|package| !is_test(package)) {
        let name = package.name.to_string();
        let Some(allowed) = table.get(name.as_str()) else {
            wrong.push(format!("{name} is not in the table"));
            continue;
        };
        let ours = package.dependencies.iter().filter(|dependency| dependency.name.starts_with("skep"));
        for dependency in ours.filter(|dependency| dependency.kind != DependencyKind::Development) {
            if !allowed.contains(&dependency.name.as_str()) {
                wrong.push(format!("{name} imports {}", dependency.name));
            }
        }
    }
    assert!(wrong.is_empty(), "against the import table:\n{}", wrong.join("\n"));
}

/// The words with which ARCHITECTURE.md names crates in its column "must never know".
const WORDS: [(&str, &str); 9] = [
    ("manager", "skep-manager"),
    ("managers", "skep-manager"),
    ("planners", "skep-plan"),
    ("the Raft log", "skep-log"),
    ("worker", "skep-worker"),
    ("agent", "skep-agent"),
    ("engine", "skep-engine"),
    ("image store", "skep-image"),
    ("command line", "skep-commands"),
];

#[test]
fn the_table_allows_nothing_that_the_map_forbids() {
    let map = std::fs::read_to_string(root().join("ARCHITECTURE.md")).unwrap();
    let metadata = MetadataCommand::new().manifest_path(root().join("Cargo.toml")).no_deps().exec().unwrap();
    for (name, allowed) in TABLE.iter().filter(|(name, _)| name.starts_with("skep")) {
        let manifest = &metadata.packages.iter().find(|package| package.name == *name).unwrap().manifest_path;
        let directory = manifest.parent().unwrap().strip_prefix(&metadata.workspace_root).unwrap();
        let row = map.lines().find(|line| line.starts_with(&format!("| `{directory}` |"))).unwrap();
        let forbidden: Vec<&str> = row.split('|').nth(3).unwrap().split(',').map(str::trim).collect();
        for (word, other) in WORDS {
            assert!(!forbidden.contains(&word) || !allowed.contains(&other), "{name} must never know {word}");
        }
    }
}

fn is_test(package: &cargo_metadata::Package) -> bool {
    package.manifest_path.as_str().contains("/tests/")
}
