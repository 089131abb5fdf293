//! Converts the top-level `volumes`.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{STACK_LABEL, ServiceSpec, VolumeMount, VolumePolicy};

use super::environment::labels;
use super::name::ObjectName;
use super::volume_policy::volume_policy;
use crate::caller::Caller;
use crate::keys::EXTENSION;
use crate::reader::{Diagnostics, Field};
use crate::yaml::{MappingEntry, Node};

/// The volumes that a file declares, by their keys.
#[derive(Default)]
pub(super) struct VolumeNames {
    declared: BTreeMap<String, VolumeMount>,
    sizes: BTreeMap<String, (usize, usize)>,
    /// By the name of the volume.
    policies: BTreeMap<String, VolumePolicy>,
}

impl VolumeNames {
    pub(super) fn read(field: Option<&Field<'_>>, caller: Caller<'_>, out: &mut Diagnostics) -> Self {
        let entries = field.map(|field| field.entries(out)).unwrap_or_default();
        let declared: BTreeMap<String, VolumeMount> =
            entries.iter().map(|entry| (entry.key.to_owned(), declared(entry, caller, out))).collect();
        let mut policies = BTreeMap::new();
        for entry in entries.iter().filter(|entry| entry.node.entry(EXTENSION).is_some()) {
            let name = declared.get(entry.key).map_or("", |volume| &volume.name);
            let own = entry.entries(out).into_iter().find(|inner| inner.key == EXTENSION);
            if let Some(policy) = own.and_then(|own| volume_policy(&own, name, out))
                && policies.insert(name.to_owned(), policy).is_some()
            {
                entry.refuse_key(
                    out,
                    format!("another key declares volume {name} with x-skep too: keep one of them"),
                );
            }
        }
        let sized = |volume: &VolumeMount| size(volume, policies.get(&volume.name));
        let sizes = declared.iter().map(|(key, volume)| (key.clone(), sized(volume))).collect();
        Self { declared, sizes, policies }
    }

    /// The policies of the volumes that a service mounts.
    pub(super) fn policies_of(&self, spec: &ServiceSpec) -> Vec<VolumePolicy> {
        let names: BTreeSet<&String> = spec.named_volumes().map(|(_, volume)| &volume.name).collect();
        names.into_iter().filter_map(|name| self.policies.get(name).cloned()).collect()
    }

    /// Warns of policies that no service takes with it.
    pub(super) fn warn_of_unused(&self, field: &Field<'_>, services: &[ServiceSpec], out: &mut Diagnostics) {
        let used: BTreeSet<&String> =
            services.iter().flat_map(|it| &it.volume_policies).map(|it| &it.volume).collect();
        let is_unused = |name: &String| self.policies.contains_key(name) && !used.contains(name);
        for entry in field.entries(&mut Diagnostics::default()) {
            if self.declared.get(entry.key).is_some_and(|volume| is_unused(&volume.name)) {
                entry.warn(out, "no service mounts it, so it gets no backups or copies");
            }
        }
    }

    /// The values and bytes that each mount of the volume with this key copies.
    pub(super) fn size(&self, name: &str) -> (usize, usize) {
        self.sizes.get(name).copied().unwrap_or_default()
    }

    /// Finds a volume by its key.
    ///
    /// # Errors
    /// If the file does not declare it.
    pub(super) fn find(&self, name: &str) -> Result<VolumeMount, String> {
        let found = self.declared.get(name).cloned();
        found.ok_or_else(|| {
            format!("volume '{name}' is not declared: add '{name}:' under 'volumes:' of the file")
        })
    }
}

/// The names of the volumes that are certainly not external, by their keys.
pub(crate) fn own_volumes(root: &Node, caller: Caller<'_>) -> BTreeMap<String, String> {
    let own = |entry: &MappingEntry| {
        let mut out = Diagnostics::default();
        let name = ObjectName::read(&Field::of(entry, "volumes"), caller, &mut out);
        (!name.external && out.all.is_empty()).then(|| (entry.key.clone(), name.text))
    };
    root.section("volumes").iter().filter_map(own).collect()
}

fn size(volume: &VolumeMount, policy: Option<&VolumePolicy>) -> (usize, usize) {
    let backup = policy.and_then(|policy| policy.backup.as_ref());
    let words = || backup.iter().flat_map(|backup| backup.before.iter().chain(&backup.command));
    let pairs = volume.labels.iter().chain(&volume.options);
    let own = (
        1 + words().count(),
        volume.name.len() + volume.driver.len() + words().map(String::len).sum::<usize>(),
    );
    pairs.fold(own, |(values, bytes), (key, value)| (values + 1, bytes + key.len() + value.len()))
}

fn declared(field: &Field<'_>, caller: Caller<'_>, out: &mut Diagnostics) -> VolumeMount {
    let ObjectName { text: name, external } = ObjectName::read(field, caller, out);
    let entries = field.entries(out);
    if external {
        let conflicts = entries.iter().filter(|entry| !matches!(entry.key, "external" | "name" | EXTENSION));
        // The text is Docker's, so that people can search for it.
        for other in conflicts.filter(|entry| !entry.node.is_empty()) {
            let (key, volume) = (other.key, field.key);
            let text = format!(
                "conflicting parameters \"external\" and \"{key}\" specified for volume \"{volume}\""
            );
            other.refuse_key(out, text);
        }
        return VolumeMount { name, ..VolumeMount::default() };
    }
    let mut volume = VolumeMount { name, ..VolumeMount::default() };
    for entry in &entries {
        match entry.key {
            "driver" => volume.driver = entry.text(out).unwrap_or_default(),
            "driver_opts" => volume.options = labels(entry, out),
            "labels" => volume.labels = labels(entry, out),
            _ => {}
        }
    }
    if matches!(volume.driver.as_str(), "" | "local") && volume.options.remove("size").is_some() {
        let message = "size has no effect: volumes of the driver 'local' grow as the disk allows";
        entries.iter().find(|entry| entry.key == "driver_opts").unwrap_or(field).warn(out, message);
    }
    volume.labels.insert(STACK_LABEL.to_owned(), caller.project.to_owned());
    volume
}
