//! Turns a whole replica into volumes.
//!
//! A record in the replica's directory commits the promotion for the whole group. From then on the directory is no
//! replica any more, and whoever finds the record finishes the work.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use serde::{Deserialize, Serialize};
use skep_snapshot::Replica;

use super::VolumeData;
use super::data::{Result, Shelf};
use super::transfer::Note;
use crate::error::EngineError;
use crate::volumes::{Replacement, rename_synced, write_synced};

const RECORD: &str = "promotion.json";

#[derive(Debug, Serialize, Deserialize)]
struct Promotion {
    order: String,
    label: String,
    aside_suffix: String,
    volumes: Note,
}

impl VolumeData {
    /// Makes the replica of a key the volumes of this node, and returns its label. Volumes with these names are set
    /// aside first. With a `label`, only the copy with that label will do. Repeating an order changes nothing.
    ///
    /// # Errors
    /// When there is no such whole copy, or a container uses one of the volumes.
    pub async fn promote(
        &self,
        key: &str,
        volumes: &[String],
        label: Option<&str>,
        order: &str,
        aside_suffix: &str,
    ) -> Result<String> {
        let turn = self.turn(Shelf::Replicas, key).await?;
        let closed = self.volumes.gates.close(volumes).await;
        let (volumes, label) = (volumes.to_vec(), label.map(str::to_owned));
        let (order, aside_suffix) = (order.to_owned(), aside_suffix.to_owned());
        self.blocking(move |data, _| {
            let (turn, _closed) = (turn, closed);
            data.finish_promotion(&turn.directory)?;
            let of_order = |name: &String| data.volumes.origin(name).filter(|origin| origin.order == order);
            if let Some(done) =
                volumes.iter().map(of_order).collect::<Option<Vec<_>>>().and_then(|mut all| all.pop())
            {
                return Ok(done.label);
            }
            let (label, labels) = whole_copy(&turn.directory, &volumes, label.as_deref())?;
            for name in &volumes {
                data.check_target(name)?;
                data.volumes.check_aside(name, &aside_suffix)?;
            }
            let promotion = Promotion { order, label, aside_suffix, volumes: labels };
            write_synced(&turn.directory.join(RECORD), &promotion)?;
            data.finish_promotion(&turn.directory).map(|()| promotion.label)
        })
        .await
    }

    /// Carries out the promotion of the replica in this directory, if one was committed. Blocks.
    pub(super) fn finish_promotion(&self, replica: &Path) -> Result<()> {
        let path = replica.join(RECORD);
        let promotion: Promotion = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            read => read
                .and_then(|bytes| Ok(serde_json::from_slice(&bytes)?))
                .map_err(EngineError::file(format!("read {}", path.display())))?,
        };
        for (name, labels) in &promotion.volumes {
            let (tree, directory) = (Replica::tree_in(replica, name), replica.join("promoted").join(name));
            if tree.exists() {
                fs::create_dir_all(&directory)
                    .map_err(EngineError::file(format!("create {}", directory.display())))?;
                rename_synced(&tree, &directory.join("_data"))?;
            }
            if directory.exists() {
                self.volumes.install(Replacement {
                    directory: &directory,
                    name,
                    labels: Some(labels),
                    order: &promotion.order,
                    label: &promotion.label,
                    aside_suffix: &promotion.aside_suffix,
                })?;
            }
        }
        self.volumes.discard(replica)
    }
}

/// The label of the whole copy in a directory, and the labels of its volumes.
fn whole_copy(directory: &Path, volumes: &[String], wanted: Option<&str>) -> Result<(String, Note)> {
    let names = volumes.join(", ");
    let none = || EngineError::State(format!("this node has no whole copy of {names}"));
    if !directory.exists() {
        return Err(none());
    }
    let replica = Replica::open(directory)?;
    let (whole, trees) = (replica.whole()?.ok_or_else(none)?, replica.trees());
    if let Some(wanted) = wanted.filter(|wanted| *wanted != whole.label) {
        return Err(EngineError::State(format!(
            "this node's copy of {names} is {}, not {wanted}",
            whole.label
        )));
    }
    // A copy may have more volumes than are asked for, but those would be lost.
    if trees.len() != volumes.len() || !trees.iter().all(|tree| volumes.iter().any(|name| name == tree)) {
        return Err(EngineError::State(format!(
            "this node's copy is one of {}, not of {names}",
            trees.join(", ")
        )));
    }
    // The note is from another node: it must not decide which volumes are replaced.
    let mut note: Note = serde_json::from_slice(&whole.note).unwrap_or_default();
    let labels = volumes.iter().map(|name| (name.clone(), note.remove(name).unwrap_or_default()));
    Ok((whole.label.clone(), labels.collect()))
}
