//! Chooses the update order of the services whose file names none.

use std::collections::BTreeSet;

use skep_model::{
    DEFAULT_ORDER_LABEL, DependencyCondition, LinkOptions, MountKind, NetworkMode, ServiceMode, ServiceSpec,
    UpdateOrder,
};

use crate::Dialect;
use crate::reader::Field;

/// A service starts first if it has clients and competes for nothing. Under Swarm's rules, only those of a route count.
pub(super) fn choose_orders(services: &mut [(&Field<'_>, ServiceSpec)], dialect: Dialect) {
    let (mut called, mut never_doubled) = (BTreeSet::new(), BTreeSet::new());
    for (_, spec) in services.iter() {
        for dependency in &spec.depends_on {
            let is_migration = dependency.condition == DependencyCondition::CompletedSuccessfully;
            let names = if is_migration { &mut never_doubled } else { &mut called };
            names.insert(dependency.service.clone());
        }
        // Those that share its network follow only when its old task has stopped.
        never_doubled.insert(spec.task.network_of.clone());
    }
    for (field, spec) in services {
        let config = field.node.entry("deploy").and_then(|deploy| deploy.value.entry("update_config"));
        if config.is_some_and(|config| config.value.entry("order").is_some()) {
            continue;
        }
        let has_other_clients = dialect == Dialect::Compose
            && matches!(spec.mode, ServiceMode::Replicated { .. })
            && (spec.uses_ingress() || called.contains(&spec.name))
            && !never_doubled.contains(&spec.name);
        if spec.is_proxied() {
            if spec.canary.is_some() || competes_for_nothing(spec) {
                spec.update.get_or_insert_default().order = UpdateOrder::StartFirst;
            }
        } else if has_other_clients && competes_for_nothing(spec) {
            spec.update.get_or_insert_default().order = UpdateOrder::StartFirst;
            spec.labels.insert(DEFAULT_ORDER_LABEL.into(), "true".into());
        }
    }
}

/// Whether an old and a new task can run side by side without sharing files or a place. The image's volumes are not known
/// here, so managers look after those.
fn competes_for_nothing(spec: &ServiceSpec) -> bool {
    let task = &spec.task;
    let writes = task.container.mounts.iter().any(|mount| {
        !mount.read_only
            && !matches!(mount.kind, MountKind::Tmpfs { .. })
            && !spec.is_disposable(&mount.target)
    });
    let has_fixed_address = spec.static_addresses().next().is_some()
        || task.networks.iter().any(|network| network.options.contains_key(LinkOptions::MAC));
    let uses_host = task.network_mode != NetworkMode::Swarm
        || spec.endpoint.host_ports().next().is_some()
        || !task.container.devices.is_empty()
        || !task.container.host_settings.vendor_devices.is_empty();
    !writes && !has_fixed_address && !uses_host && task.placement.max_replicas_per_node == 0
}
