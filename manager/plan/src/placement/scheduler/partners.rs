//! Places services that are connected by volumes as one group, so that no task finds its volumes on two nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_model::{MountRole, Service, ServiceSpec, Task, Timestamp};
use skep_store::View;

use super::group::Group;
use super::node_set::NodeSet;
use crate::volumes::fit_together;

/// The services that mount each plain volume, by its name as they write it.
#[derive(Debug, Default)]
pub(super) struct VolumeUsers<'v>(BTreeMap<&'v str, Vec<&'v Arc<Service>>>);

/// The volumes that the spec could share with another service: local ones whose names depend on neither the service nor
/// the node.
fn shareable_volumes(spec: &ServiceSpec) -> impl Iterator<Item = &str> {
    let plain = spec.named_volumes().filter(|(mount, _)| spec.role_of(mount) == MountRole::NamedVolume);
    plain
        .map(|(_, volume)| volume.name.as_str())
        .filter(|name| !name.contains(".Service.") && !name.contains(".Node."))
}

impl<'v> VolumeUsers<'v> {
    pub(super) fn of(view: &'v View) -> Self {
        let mut all = Self::default();
        for service in view.services().filter(|service| !service.spec.mode.is_global()) {
            for name in shareable_volumes(&service.spec) {
                all.0.entry(name).or_default().push(service);
            }
        }
        all
    }

    /// The other services that share a volume with this slot, directly or through others, and can run beside it.
    pub(super) fn partners(&self, view: &View, spec: &'v ServiceSpec, slot: u32) -> Vec<&'v Arc<Service>> {
        let mut open = Vec::from_iter(shareable_volumes(spec));
        let mut specs = vec![spec];
        let mut found = Vec::new();
        let mut volumes = BTreeSet::new();
        let mut services = BTreeSet::from([&spec.name]);
        while let Some(name) = open.pop() {
            if !volumes.insert(name) {
                continue;
            }
            for &other in self.0.get(name).into_iter().flatten() {
                if u64::from(slot) > other.spec.mode.replicas().unwrap_or(1).max(1)
                    || !services.insert(&other.spec.name)
                {
                    continue;
                }
                if !specs.iter().any(|known| known.task.placement == other.spec.task.placement) {
                    specs.push(&other.spec);
                    if !fit_together(view, &specs) {
                        specs.pop();
                        continue;
                    }
                }
                open.extend(shareable_volumes(&other.spec));
                found.push(other);
            }
        }
        found
    }
}

impl Group {
    /// The position of the best node that also meets the partners' constraints and has room for them, if any.
    pub(super) fn choose_with(
        &self,
        nodes: &mut NodeSet<'_>,
        task: &Task,
        partners: &[&Arc<Service>],
        now: Timestamp,
    ) -> Option<usize> {
        if partners.is_empty() {
            return None;
        }
        let spec = nodes.view.task_spec(task)?;
        let mut together = super::shared_network::with_sharers(nodes.view, spec).into_owned();
        for other in partners.iter().map(|service| &service.spec.task) {
            together.task.placement.constraints.extend_from_slice(&other.placement.constraints);
            let sum = &mut together.task.resources.reservations;
            let more = &other.resources.reservations;
            sum.nano_cpus = sum.nano_cpus.saturating_add(more.nano_cpus);
            sum.memory_bytes = sum.memory_bytes.saturating_add(more.memory_bytes);
        }
        let mut group = Self::new(nodes, task.service, task.spec_version, &together, now);
        group.node_loads.clone_from(&self.node_loads);
        group.choose(nodes).ok()
    }
}
