//! Whether a service's old and new tasks may run side by side, if nobody has said so.

use crate::{LinkOptions, MountKind, NetworkMode, ServiceSpec, UpdateOrder};

impl ServiceSpec {
    /// For a spec that names no update order: a service with routes starts first if it can.
    pub fn choose_order_for_routes(&mut self) {
        if self.is_proxied() && (self.canary.is_some() || self.competes_for_nothing()) {
            self.update.get_or_insert_default().order = UpdateOrder::StartFirst;
        }
    }

    /// Whether two tasks would share neither files nor a place. A spec does not show the image's volumes, so planners look after those.
    pub fn competes_for_nothing(&self) -> bool {
        let task = &self.task;
        let writes = task.container.mounts.iter().any(|mount| {
            !mount.read_only
                && !matches!(mount.kind, MountKind::Tmpfs { .. })
                && !self.is_disposable(&mount.target)
        });
        let has_fixed_address = self.static_addresses().next().is_some()
            || task.networks.iter().any(|network| network.options.contains_key(LinkOptions::MAC));
        let uses_host = task.network_mode != NetworkMode::Swarm
            || self.endpoint.host_ports().next().is_some()
            || !task.container.devices.is_empty()
            || !task.container.host_settings.vendor_devices.is_empty();
        !writes && !has_fixed_address && !uses_host && task.placement.max_replicas_per_node == 0
    }
}
