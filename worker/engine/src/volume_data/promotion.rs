//! Turns a whole replica into volumes.
//!
//! A record in the replica's directory commits the promotion for the whole group. From then on the directory is no
//! replica any more, and whoever finds the record finishes the work.

use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use skep_model::{BoundVolume, DataId, HeldCopy, Labels, Lineage};
use skep_snapshot::{Replica, Stop};

use super::copy_note::CopyNote;
use super::data::{CopyKind, Result, are_unrelated};
use super::{VolumeData, migration};
use crate::error::EngineError;
use crate::volumes::{
    KEPT_FROM, Replacement, Swap, discard_staging, rename_synced, write_lineage, write_synced,
};

const RECORD: &str = "promotion.json";

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Promotion {
    order: String,
    label: String,
    aside_suffix: String,
    pub(super) volumes: BTreeMap<String, Labels>,
    /// What each of the volumes is made of.
    #[serde(default)]
    pub(super) parts: BTreeMap<String, PromotedTree>,
}

/// One tree of a copy.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct PromotedTree {
    pub(super) tree: String,
    #[serde(with = "crate::volumes::as_text")]
    pub(super) id: DataId,
    /// As text.
    #[serde(default)]
    pub(super) lineage: String,
}

impl VolumeData {
    /// Makes the replica of a key the volumes of this node, and returns its label. Volumes with these names are set
    /// aside first. With a `label`, only the copy with that label will do. Repeating an order changes nothing.
    /// The volumes get the given ids. What else the copy has is kept as volumes that are set aside.
    ///
    /// # Errors
    /// When there is no such whole copy, or a container uses one of the volumes.
    pub async fn promote(
        &self,
        key: &str,
        wanted: &[BoundVolume],
        label: Option<&str>,
        order: &str,
        aside_suffix: &str,
    ) -> Result<String> {
        let turn = self.lock_copy(CopyKind::Replicas, key).await?;
        let volumes: Vec<String> = wanted.iter().map(|volume| volume.name.clone()).collect();
        let closed = self.volumes.gates.close(&volumes).await;
        let (wanted, label) = (wanted.to_vec(), label.map(str::to_owned));
        let (order, aside_suffix) = (order.to_owned(), aside_suffix.to_owned());
        self.blocking(move |data, stop| {
            let (turn, _closed) = (turn, closed);
            data.finish_promotion(&turn.directory)?;
            let of_order = |name: &String| data.volumes.origin(name).filter(|origin| origin.order == order);
            if let Some(done) =
                volumes.iter().map(of_order).collect::<Option<Vec<_>>>().and_then(|mut all| all.pop())
            {
                return Ok(done.label);
            }
            let (label, mut note, mut rest) = whole_copy(&turn.directory, &volumes, label.as_deref())?;
            let (store, mut labels, mut parts) = (&data.volumes.store, BTreeMap::new(), BTreeMap::new());
            for (volume, mut part) in wanted.iter().zip(take_parts(&wanted, &mut rest)?) {
                data.check_target(&volume.name)?;
                data.volumes.check_aside(&volume.name, &aside_suffix)?;
                if volume.id.is_known() {
                    part.id = volume.id;
                } else if part.id.is_known() {
                    part.id = store.successor(part.id);
                }
                labels.insert(volume.name.clone(), note.remove(&part.tree).unwrap_or_default());
                parts.insert(volume.name.clone(), part);
            }
            data.stage_directories(&turn.directory, &wanted, &parts, stop)?;
            let promotion = Promotion { order, label: label.clone(), aside_suffix, volumes: labels, parts };
            data.commit_promotion(&turn.directory, promotion, rest).map(|()| label)
        })
        .await
    }

    /// Does all that can fail for the volumes that are directories of the host, while the promotion can still be given up. Blocks.
    fn stage_directories(
        &self,
        replica: &Path,
        wanted: &[BoundVolume],
        parts: &BTreeMap<String, PromotedTree>,
        stop: &Stop,
    ) -> Result<()> {
        let directories = || wanted.iter().filter(|volume| !volume.directory.is_empty());
        let staged = directories().try_for_each(|BoundVolume { name, directory, .. }| {
            self.check_unbound(Path::new(directory), name, &[])?;
            let tree = Replica::tree_in(replica, parts.get(name).map_or(name, |part| &part.tree));
            Swap::stage_for(&staging_of(replica, name), directory, &tree, stop)
        });
        if staged.is_err() {
            directories().try_for_each(|volume| discard_staging(&staging_of(replica, &volume.name)))?;
        }
        staged
    }

    /// Turns the replica in this directory into unused volumes. They get new ids, so that nothing takes them for the data of a slot. Blocks.
    pub(super) fn set_copy_aside(&self, directory: &Path, copy: &HeldCopy) -> Result<()> {
        let replica = Replica::open(directory)?;
        let suffix = copy.suffix(self.volumes.store.env.now());
        tracing::warn!(
            volumes = replica.trees().join(","),
            suffix,
            "a copy may have data that exists nowhere else; setting it aside"
        );
        let trees = replica
            .trees()
            .into_iter()
            .map(|tree| PromotedTree { tree: tree.into(), ..PromotedTree::default() });
        let promotion = Promotion { order: suffix.clone(), aside_suffix: suffix, ..Promotion::default() };
        self.commit_promotion(directory, promotion, trees.collect())
    }

    /// The `unused` trees become volumes that are set aside. Blocks.
    fn commit_promotion(
        &self,
        replica: &Path,
        mut promotion: Promotion,
        unused: Vec<PromotedTree>,
    ) -> Result<()> {
        let store = &self.volumes.store;
        for part in unused {
            let mut name = store.free_name(&part.tree, &promotion.aside_suffix)?;
            while name == part.tree || promotion.parts.contains_key(&name) {
                name = store.free_name(&name, "-copy")?;
            }
            promotion.volumes.insert(name.clone(), Labels::from([(KEPT_FROM.to_owned(), part.tree.clone())]));
            promotion.parts.insert(name, PromotedTree { id: store.known_or_new(part.id), ..part });
        }
        write_synced(&replica.join(RECORD), &promotion)?;
        self.finish_promotion(replica)
    }

    /// Carries out the promotion of the replica in this directory, if one was committed. Blocks.
    pub(super) fn finish_promotion(&self, replica: &Path) -> Result<()> {
        let path = replica.join(RECORD);
        let promotion: Promotion = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            read => read
                .and_then(|bytes| Ok(migration::promotion(&bytes)?))
                .map_err(EngineError::file(format!("read {}", path.display())))?,
        };
        for (name, labels) in &promotion.volumes {
            let Some(part) = promotion.parts.get(name) else {
                return Err(EngineError::State(format!(
                    "{} names no data for volume {name}",
                    path.display()
                )));
            };
            let (tree, directory) = (Replica::tree_in(replica, &part.tree), staging_of(replica, name));
            if tree.exists() {
                fs::create_dir_all(&directory)
                    .map_err(EngineError::file(format!("create {}", directory.display())))?;
                write_lineage(&directory, &Lineage::from_text(&part.lineage))?;
                if !Swap::take(&directory, &tree)? {
                    rename_synced(&tree, &directory.join("_data"))?;
                }
            }
            if directory.exists() {
                self.volumes.install(Replacement {
                    directory: &directory,
                    name,
                    id: part.id,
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

/// The directory that becomes a volume.
fn staging_of(replica: &Path, volume: &str) -> PathBuf {
    replica.join("promoted").join(volume)
}

/// The label of the whole copy in a directory, the labels of its volumes, and its trees.
fn whole_copy(
    directory: &Path,
    volumes: &[String],
    wanted: Option<&str>,
) -> Result<(String, BTreeMap<String, Labels>, Vec<PromotedTree>)> {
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
    // The note is from another node: it must not decide which volumes are replaced.
    let CopyNote { labels, mut lineages, .. } = CopyNote::decode(&whole.note);
    let parts = trees.into_iter().map(|tree| {
        let (id, lineage) = lineages.remove(tree).unwrap_or_default();
        PromotedTree { tree: tree.to_owned(), id, lineage: lineage.to_text() }
    });
    Ok((whole.label.clone(), labels, parts.collect()))
}

/// Takes the tree for each volume. Its history counts before its name, because it may have been renamed.
fn take_parts(wanted: &[BoundVolume], rest: &mut Vec<PromotedTree>) -> Result<Vec<PromotedTree>> {
    let mut found: Vec<Option<PromotedTree>> = wanted.iter().map(|_| None).collect();
    for (by_history, by_name) in [(true, true), (true, false), (false, true)] {
        for (volume, own) in wanted.iter().zip(&mut found).filter(|(_, own)| own.is_none()) {
            let fits = |part: &PromotedTree| {
                let are_known = volume.id.is_known() && part.id.is_known();
                let likeness = (are_known, part.tree == volume.name);
                likeness == (by_history, by_name) && !are_unrelated(volume.id, part.id)
            };
            let at = rest.iter().position(fits);
            *own = at.map(|at| rest.remove(at));
        }
    }
    let lacks =
        |name: &str| EngineError::State(format!("this node's copy does not have the data of volume {name}"));
    wanted.iter().zip(found).map(|(volume, part)| part.ok_or_else(|| lacks(&volume.name))).collect()
}
