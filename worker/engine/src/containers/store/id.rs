//! The ids of containers.
//!
//! An id's first 12 characters are the container's default host name. The C library takes a name of digits alone for an
//! address and does not look it up, so the host name always includes a letter.

use sha2::{Digest, Sha256};
use skep_model::TaskId;

use super::table::ContainerTable;

/// The id of a standalone container.
pub(crate) fn from_random(high: u128, low: u128) -> String {
    with_letter(format!("{high:032x}{low:032x}"))
}

impl ContainerTable {
    /// The id of a task's container. It is derived from the task, so that a restarted daemon finds the container again.
    pub(crate) fn id_for(&self, task: TaskId) -> String {
        let digest = Sha256::digest(format!("task {task}"));
        let digest = hex::encode(digest);
        // Some builds after 0.4.0 put the letter into the id.
        Some(with_letter(digest.clone())).filter(|id| self.get(id).is_some()).unwrap_or(digest)
    }
}

/// The default host name of the container with this id.
pub(crate) fn host_name(id: &str) -> String {
    with_letter(id.chars().take(12).collect())
}

fn with_letter(mut id: String) -> String {
    if !id.is_empty() && id.bytes().take(12).all(|byte| byte.is_ascii_digit()) {
        id.replace_range(..1, "a");
    }
    id
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::containers::model::container::ContainerInfo;
    use crate::containers::model::state::ContainerState;

    #[test]
    fn no_host_name_is_a_number() {
        let table = ContainerTable::default();
        for id in (0..2000).map(|task| table.id_for(TaskId::new(task))).chain([from_random(1, 2)]) {
            assert!(id.len() == 64 && host_name(&id).parse::<u64>().is_err(), "{id}");
        }
    }

    #[test]
    fn an_id_is_the_digest_unless_a_container_has_it_with_a_letter() {
        let table = ContainerTable::default();
        for task in (0..2000).map(TaskId::new) {
            let id: String = hex::encode(Sha256::digest(format!("task {task}")));
            assert_eq!(table.id_for(task), id);
            let id = with_letter(id);
            table.insert(
                ContainerInfo { id: id.clone(), ..ContainerInfo::default() },
                ContainerState::default(),
            );
            assert_eq!(table.id_for(task), id);
        }
    }
}
