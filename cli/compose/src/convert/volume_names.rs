//! Converts the top-level `volumes`.

use std::collections::BTreeMap;

use skep_model::{STACK_LABEL, VolumeMount};

use super::environment::labels;
use super::name::Name;
use crate::caller::Caller;
use crate::reader::{Field, Findings};

/// The volumes that a file declares, by their keys.
#[derive(Default)]
pub(super) struct VolumeNames {
    declared: BTreeMap<String, VolumeMount>,
    sizes: BTreeMap<String, (usize, usize)>,
}

impl VolumeNames {
    pub(super) fn read(field: Option<&Field<'_>>, caller: Caller<'_>, out: &mut Findings) -> Self {
        let entries = field.map(|field| field.entries(out)).unwrap_or_default();
        let declared: BTreeMap<String, VolumeMount> =
            entries.iter().map(|entry| (entry.key.to_owned(), declared(entry, caller, out))).collect();
        let sizes = declared.iter().map(|(key, volume)| (key.clone(), size(volume))).collect();
        Self { declared, sizes }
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

fn size(volume: &VolumeMount) -> (usize, usize) {
    let pairs = volume.labels.iter().chain(&volume.options);
    let own = (1, volume.name.len() + volume.driver.len());
    pairs.fold(own, |(values, bytes), (key, value)| (values + 1, bytes + key.len() + value.len()))
}

fn declared(field: &Field<'_>, caller: Caller<'_>, out: &mut Findings) -> VolumeMount {
    let Name { text: name, external } = Name::read(field, caller, out);
    let entries = field.entries(out);
    if external {
        let conflicts = entries.iter().filter(|entry| !matches!(entry.key, "external" | "name"));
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
