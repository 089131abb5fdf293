//! The ids of containers.
//!
//! An id's first 12 characters are the container's default host name. The C library takes a name of digits alone for an
//! address and does not look it up, so the host name always includes a letter.

use sha2::{Digest, Sha256};
use skep_model::TaskId;

/// The id of a standalone container.
pub(crate) fn from_random(high: u128, low: u128) -> String {
    with_letter(format!("{high:032x}{low:032x}"))
}

/// The id of a task's container. It is derived from the task, so that a restarted daemon finds the container again.
pub(crate) fn container_id(task: TaskId) -> String {
    hex::encode(Sha256::digest(format!("task {task}")))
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

    #[test]
    fn no_host_name_is_a_number() {
        for id in (0..2000).map(|task| container_id(TaskId::new(task))).chain([from_random(1, 2)]) {
            assert!(id.len() == 64 && host_name(&id).parse::<u64>().is_err(), "{id}");
        }
    }

    #[test]
    fn the_id_of_a_tasks_container_is_the_digest() {
        for task in (0..2000).map(TaskId::new) {
            assert_eq!(container_id(task), hex::encode(Sha256::digest(format!("task {task}"))));
        }
    }
}
