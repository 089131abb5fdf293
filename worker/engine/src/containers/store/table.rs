//! The containers of this node, in memory.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::containers::model::container::{Container, ContainerInfo};
use crate::containers::model::state::ContainerState;
use crate::error::EngineError;
use crate::networks::NetworkUsers;
use crate::volumes::VolumeUsers;

/// All containers of the node, by id.
#[derive(Debug, Default)]
pub(crate) struct ContainerTable {
    containers: Mutex<BTreeMap<String, Arc<Container>>>,
    /// Names that containers are about to get, each with the container's id. Locked before `containers`.
    reserved_names: Mutex<BTreeMap<String, String>>,
}

/// Keeps a name for one container until it is dropped. By then the container has the name, or does not need it.
#[derive(Debug)]
pub(crate) struct ReservedName<'a> {
    table: &'a ContainerTable,
    name: String,
}

impl Drop for ReservedName<'_> {
    fn drop(&mut self) {
        self.table.reserved_names.lock().remove(&self.name);
    }
}

impl ContainerTable {
    pub(crate) fn insert(&self, info: ContainerInfo, state: ContainerState) -> Arc<Container> {
        self.insert_found(Container::new(info, state))
    }

    /// Inserts a container that a previous daemon left.
    pub(crate) fn insert_found(&self, container: Container) -> Arc<Container> {
        let container = Arc::new(container);
        self.containers.lock().insert(container.info.id.clone(), Arc::clone(&container));
        container
    }

    /// Inserts a container that is being created, unless another one has its name.
    pub(crate) fn insert_named(&self, info: ContainerInfo) -> Result<Arc<Container>, EngineError> {
        let _reserved = self.reserve_name(&info.name, &info.id)?;
        Ok(self.insert(info, ContainerState::default()))
    }

    /// Reserves a name for the container with this id, unless a container has it or is about to get it.
    pub(crate) fn reserve_name(&self, name: &str, id: &str) -> Result<ReservedName<'_>, EngineError> {
        let mut reserved = self.reserved_names.lock();
        let containers = self.containers.lock();
        let owner = containers.values().find(|other| other.info.name == name).map(|other| &other.info.id);
        if let Some(owner) = owner.or(reserved.get(name)) {
            return Err(EngineError::NameTaken { name: name.to_owned(), container: owner.clone() });
        }
        reserved.insert(name.to_owned(), id.to_owned());
        Ok(ReservedName { table: self, name: name.to_owned() })
    }

    /// Whether a container has this name.
    pub(crate) fn has_name(&self, name: &str) -> bool {
        self.containers.lock().values().any(|container| container.info.name == name)
    }

    /// Replaces a container's description; does nothing if the container was removed.
    pub(crate) fn replace(&self, info: ContainerInfo) {
        if let Some(container) = self.containers.lock().get_mut(&info.id) {
            *container = Arc::new(Container { info, ..Container::clone(container) });
        }
    }

    pub(crate) fn get(&self, id: &str) -> Option<Arc<Container>> {
        self.containers.lock().get(id).cloned()
    }

    pub(crate) fn remove(&self, id: &str) -> Option<Arc<Container>> {
        self.containers.lock().remove(id)
    }

    pub(crate) fn all(&self) -> Vec<Arc<Container>> {
        self.containers.lock().values().cloned().collect()
    }

    /// The containers of tasks that share the network namespace of the container with this id.
    pub(crate) fn tasks_sharing_network(&self, owner: &str) -> Vec<Arc<Container>> {
        self.containers
            .lock()
            .values()
            .filter(|other| other.info.network_of.as_deref() == Some(owner))
            .cloned()
            .collect()
    }

    /// Finds a container by id, name or unique prefix of its id.
    pub(crate) fn find(&self, reference: &str) -> Result<Arc<Container>, EngineError> {
        let containers = self.containers.lock();
        if let Some(container) = containers.get(reference) {
            return Ok(Arc::clone(container));
        }
        let name = reference.strip_prefix('/').unwrap_or(reference);
        if let Some(container) = containers.values().find(|container| container.info.name == name) {
            return Ok(Arc::clone(container));
        }
        let missing = || EngineError::NoContainer(reference.to_owned());
        let mut found =
            containers.range(reference.to_owned()..).take_while(|(id, _)| id.starts_with(reference));
        let first = found.next().filter(|_| !reference.is_empty()).ok_or_else(missing)?;
        match found.next() {
            Some(_) => Err(EngineError::Ambiguous(reference.to_owned())),
            None => Ok(Arc::clone(first.1)),
        }
    }
}

impl VolumeUsers for ContainerTable {
    /// A container whose volumes are unknown counts too.
    fn of_volume(&self, name: &str) -> Vec<String> {
        self.containers
            .lock()
            .values()
            .filter(|one| one.may_mount(name))
            .map(|one| one.info.id.clone())
            .collect()
    }

    fn holding_volume(&self, name: &str) -> Vec<String> {
        let holders = self.all().into_iter().filter(|one| one.may_mount(name) && !one.is_spent());
        holders.map(|one| one.info.name.clone()).collect()
    }
}

impl NetworkUsers for ContainerTable {
    fn of_network(&self, id: &str) -> Vec<(String, String)> {
        let is_on = |container: &&Arc<Container>| container.info.networks.iter().any(|one| one.network == id);
        self.containers
            .lock()
            .values()
            .filter(is_on)
            .map(|one| (one.info.name.clone(), one.info.id.clone()))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn containers_are_found_by_id_name_and_prefix() {
        let table = ContainerTable::default();
        for (id, name) in [("abc1", "one"), ("abc2", "two"), ("def", "three")] {
            let info = ContainerInfo { id: id.into(), name: name.into(), ..ContainerInfo::default() };
            table.insert(info, ContainerState::default());
        }
        let name_of = |reference: &str| table.find(reference).map(|found| found.info.name.clone());
        assert_eq!(name_of("abc2").unwrap(), "two");
        assert_eq!(name_of("/one").unwrap(), "one");
        assert_eq!(name_of("d").unwrap(), "three");
        assert!(matches!(name_of("abc"), Err(EngineError::Ambiguous(_))));
        assert!(matches!(name_of(""), Err(EngineError::NoContainer(_))));
    }

    #[test]
    fn a_name_is_had_once_and_what_is_known_of_its_container_changes() {
        let table = ContainerTable::default();
        let info = |id: &str| ContainerInfo { id: id.into(), name: "db".into(), ..ContainerInfo::default() };
        let first = table.insert_named(info("a1")).unwrap();
        let taken = table.insert_named(info("b2")).unwrap_err();
        assert_eq!(
            taken.to_string(),
            "Conflict. The container name \"/db\" is already in use by container \"a1\". You have to remove (or rename) \
             that container to be able to reuse that name."
        );
        table.replace(ContainerInfo { egress: true, ..info("a1") });
        first.state.update(|state| state.error = "seen".into());
        let again = table.find("db").unwrap();
        assert!(again.info.egress && again.state.get().error == "seen");
        table.remove("a1");
        table.replace(info("a1"));
        assert!(!table.has_name("db"));
    }

    #[test]
    fn a_name_is_taken_while_a_container_is_being_renamed_to_it() {
        let table = ContainerTable::default();
        let other = ContainerInfo { id: "b2".into(), name: "db".into(), ..ContainerInfo::default() };
        let is_conflict =
            |error| matches!(error, EngineError::NameTaken { container, .. } if container == "a1");
        let reserved = table.reserve_name("db", "a1").unwrap();
        assert!(is_conflict(table.reserve_name("db", "b2").unwrap_err()));
        assert!(is_conflict(table.insert_named(other.clone()).unwrap_err()));
        // The rename has failed.
        drop(reserved);
        table.insert_named(other).unwrap();
    }
}
