//! The flags that `service create`, `service update`, `run` and `create` share for how the kernel treats a container.

use clap::Args;
use skep_model::{ContainerSpec, HostSettings};
use skep_rest::HostConfig;

use super::lists::add_words;

/// How the kernel treats the container's processes.
#[derive(Debug, Args)]
pub(crate) struct KernelFlags {
    /// Add Linux capabilities.
    #[arg(long, value_name = "CAPABILITY")]
    cap_add: Vec<String>,
    /// Drop Linux capabilities.
    #[arg(long, value_name = "CAPABILITY")]
    cap_drop: Vec<String>,
    /// Tune host's OOM preferences (-1000 to 1000).
    #[arg(long, value_name = "NUMBER", allow_hyphen_values = true)]
    oom_score_adj: Option<i32>,
}

impl KernelFlags {
    /// Changes the container of a service.
    pub(crate) fn apply(&self, container: &mut ContainerSpec) {
        let Self { cap_add, cap_drop, oom_score_adj } = self;
        // Adding a capability removes it from the dropped ones, and the other way round.
        let (added, dropped) = (capabilities(cap_add), capabilities(cap_drop));
        container.capability_drop.retain(|word| !added.contains(word));
        container.capability_add.retain(|word| !dropped.contains(word));
        add_words(&mut container.capability_add, &added);
        add_words(&mut container.capability_drop, &dropped);
        container.oom_score_adj = oom_score_adj.unwrap_or(container.oom_score_adj);
        // Without `..`, so that a new host setting does not compile until it has its flag here. As in Docker, only
        // standalone containers have flags for these.
        let HostSettings {
            shares: _,
            seccomp_profile: _,
            masked_paths: _,
            readonly_paths: _,
            node_cgroups: _,
            domain: _,
            device_rules: _,
            vendor_devices: _,
            disks: _,
            oom_kill_disabled: _,
        } = &mut container.host_settings;
    }

    /// Puts the flags into the request for a standalone container.
    pub(crate) fn put(&self, host: &mut HostConfig) {
        let Self { cap_add, cap_drop, oom_score_adj } = self;
        host.cap_add = (!cap_add.is_empty()).then(|| cap_add.clone());
        host.cap_drop = (!cap_drop.is_empty()).then(|| cap_drop.clone());
        host.oom_score_adj = oom_score_adj.unwrap_or_default();
    }
}

/// Capabilities in the form that Docker stores: `CAP_NET_ADMIN`, `ALL`.
fn capabilities(words: &[String]) -> Vec<String> {
    let whole = |word: &String| {
        let word = word.to_ascii_uppercase();
        if word == "ALL" || word.starts_with("CAP_") { word } else { format!("CAP_{word}") }
    };
    words.iter().map(whole).collect()
}
