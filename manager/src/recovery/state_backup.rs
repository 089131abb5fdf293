//! Writes the whole state of a swarm to a backup, and restores it as a swarm with a single manager.

use std::io::Write;
use std::path::Path;
use std::sync::Arc;

use sha2::{Digest, Sha256};
use skep_identity::{Authority, IdentityError, NodeIdentity, key_digest};
use skep_log::{Keys, RealDisk};
use skep_model::{
    BackupTarget, Cluster, ClusterId, ManagerStatus, Meta, Node, NodeDescription, NodeId, NodeMessage,
    NodeRole, NodeSpec, NodeState, NodeStatus, Object,
};
use skep_raft::{OpenError, Options, begin_with};
use skep_runtime::Env;
use skep_store::{Store, View};
use skep_wire::Certified;
use thiserror::Error;

use crate::consensus::replica::{read_state, write_state};
use crate::controlapi::ControlApi;
use crate::manager::raft_directory;

/// The first bytes of a backup. The digit is the format version.
const MAGIC: &[u8; 8] = b"SKEPBAK1";
const DIGEST_BYTES: usize = 32;

/// A swarm could not be restored from a backup.
#[derive(Debug, Error)]
pub enum BackupError {
    /// The data is not a backup, or has a newer format.
    #[error("this is not a backup of a Skep swarm (or one of a newer version)")]
    NoBackup,
    #[error("the backup is damaged: its checksum does not match its content; use another copy")]
    Damaged,
    /// Most likely, a newer version has written it.
    #[error("the backup is intact, but this version of Skep cannot read it: {0}")]
    Unreadable(std::io::Error),
    /// The backup contains no swarm.
    #[error("the backup contains no swarm")]
    Empty,
    /// The node's certificate could not be created.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The Raft log could not be created.
    #[error(transparent)]
    Log(#[from] OpenError),
    /// The directory of the Raft log cannot be used.
    #[error("{0}")]
    Directory(std::io::Error),
}

impl ControlApi {
    /// The whole state of the cluster, including secrets and private keys. Anyone who has it can take over
    /// the swarm.
    ///
    /// # Errors
    /// If the state cannot be encoded. No file or network is involved.
    pub fn backup(&self) -> std::io::Result<Vec<u8>> {
        let mut state = Vec::new();
        write_state(&self.view(), &mut state)?;
        let mut backup = MAGIC.to_vec();
        backup.extend_from_slice(&Sha256::digest(&state));
        backup.extend_from_slice(&state);
        Ok(backup)
    }
}

/// The node on which a swarm is restored.
#[derive(Debug)]
pub struct RestoringNode<'a> {
    /// Gives time and random numbers.
    pub env: &'a Env,
    pub description: NodeDescription,
    /// The address at which other members will reach it, `address:port`.
    pub address: String,
    /// The parent directory for its Raft log. The log gets a directory named after the node's Raft id.
    pub raft: &'a Path,
    /// The keys that encrypt the log.
    pub keys: Keys,
}

/// A restored swarm that is ready to start.
#[derive(Debug)]
pub struct RestoredSwarm {
    /// The id of the swarm, which is the same as before.
    pub cluster: ClusterId,
    /// The new node, which is the only manager.
    pub node: NodeId,
    /// The node's certificate and the swarm's root certificate.
    pub certified: Certified,
    /// The node's private key, PEM; secret.
    pub key_pem: String,
}

/// Creates the Raft log of a swarm from a backup, with this node as the only manager. Services, tasks and
/// nodes stay as they were, but former managers become workers if they return. The swarm gets a new epoch, so
/// that messages from managers of the old swarm are ignored.
///
/// # Errors
/// See [`BackupError`]. At most an empty directory is left behind.
pub fn restore(backup: &[u8], node: RestoringNode<'_>) -> Result<RestoredSwarm, BackupError> {
    let store = read(backup)?;
    let view = store.view();
    let cluster = view.cluster().ok_or(BackupError::Empty)?;
    let cluster = Cluster { epoch: cluster.epoch + 1, ..Cluster::clone(cluster) };
    let (key_pem, request) = NodeIdentity::request()?;
    let random = node.env.random();
    let (id, raft_id) = (NodeId::new(random.id()), random.number());
    let (now, valid) = (node.env.now(), cluster.spec.node_certificate_validity);
    let certificate_pem = Authority::of(&cluster)?.sign(
        &request,
        skep_identity::Subject { cluster: cluster.id, node: id, role: NodeRole::Manager },
        now,
        valid,
    )?;
    let own = Node {
        id,
        meta: Meta { version: view.version(), created_at: now, updated_at: now, ..Meta::default() },
        spec: NodeSpec { role: NodeRole::Manager, ..NodeSpec::default() },
        role: NodeRole::Manager,
        description: node.description.clone(),
        status: NodeStatus { state: NodeState::Unknown, since: now, ..NodeStatus::default() },
        manager: Some(ManagerStatus { raft_id, address: node.address.clone() }),
        key_digest: key_digest(&request)?,
        certificate: None,
        number: 0,
    };
    let certified = Certified {
        role: NodeRole::Manager,
        certificate_pem,
        root_pem: cluster.root_ca.certificate_pem.clone(),
        raft_id: Some(raft_id),
        managers: vec![node.address.clone()],
        at: now,
        epoch: cluster.epoch,
    };
    let restored = RestoredSwarm { cluster: cluster.id, node: id, certified, key_pem };
    let disk = RealDisk::open(raft_directory(node.raft, raft_id)).map_err(BackupError::Directory)?;
    let mut options = Options::new(raft_id, Arc::new(disk), node.keys, cluster.id.value());
    options.epoch = cluster.epoch;
    begin_restored(&view, own, &options)?;
    Ok(restored)
}

/// All objects in the view, with this cluster record, and with this node added as the only manager.
fn changed(view: &View, cluster: Cluster, own: Node) -> Vec<Object> {
    let objects = view.objects().filter_map(|object| match object {
        Object::Cluster(_) => None,
        Object::Node(node) if node.id == own.id => None,
        Object::Node(node) if node.manager.is_some() => Some(lost(Node::clone(&node).into_worker())),
        Object::Node(node) => Some(lost(Node::clone(&node))),
        // The original swarm may still be running, and this one would replace and prune its backups.
        Object::BackupTarget(target) => {
            Some(BackupTarget { paused: true, ..BackupTarget::clone(&target) }.into())
        }
        other => Some(other),
    });
    objects.chain([cluster.into(), own.clone().into()]).collect()
}

/// Marks a node as unknown, because it has not connected yet.
fn lost(mut node: Node) -> Object {
    // A restart that was under way during the backup is no reason to wait for the node now.
    if node.status.state == NodeState::Unknown {
        node.status.message = NodeMessage::None;
    }
    node.status.state = NodeState::Unknown;
    node.into()
}

/// Writes the first Raft log of a restored swarm, in the epoch of the options. `own` is its only manager.
///
/// # Errors
/// If the state has no swarm, or the log cannot be written.
pub fn begin_restored(saved: &View, own: Node, options: &Options) -> Result<(), BackupError> {
    let cluster =
        Cluster { epoch: options.epoch, ..Cluster::clone(saved.cluster().ok_or(BackupError::Empty)?) };
    let address = own.manager.as_ref().map(|manager| manager.address.clone()).unwrap_or_default();
    let store = Store::default();
    store.restore(saved.version(), changed(saved, cluster, own), saved.resting());
    // Versions of objects are positions in the log, so the new log must start after the state's version.
    let (index, view) = (saved.version() + 1, store.view());
    Ok(begin_with(
        options,
        &address,
        index,
        Box::new(move |writer: &mut dyn Write| write_state(&view, writer)),
    )?)
}

fn read(backup: &[u8]) -> Result<Arc<Store>, BackupError> {
    let rest = backup.strip_prefix(MAGIC).ok_or(BackupError::NoBackup)?;
    let (digest, state) = rest.split_at_checked(DIGEST_BYTES).ok_or(BackupError::NoBackup)?;
    if Sha256::digest(state)[..] != *digest {
        return Err(BackupError::Damaged);
    }
    let store = Arc::new(Store::default());
    let mut reader = state;
    read_state(&store, &mut reader).map_err(BackupError::Unreadable)?;
    Ok(store)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ca::{FirstNode, new_swarm};
    use skep_model::{ClusterSpec, Timestamp};

    #[test]
    fn a_backup_becomes_a_swarm_of_one_manager() {
        let env = Env::real();
        let first = FirstNode {
            description: NodeDescription::default(),
            spec: NodeSpec::default(),
            address: "10.0.0.1:2377".into(),
        };
        let swarm = new_swarm(&env, first, ClusterSpec::default()).unwrap();
        let store = Arc::new(Store::default());
        store.apply(41, Timestamp::from_nanos(1), swarm.transaction).unwrap();
        let mut state = Vec::new();
        write_state(&store.view(), &mut state).unwrap();
        let backup = [MAGIC.as_slice(), &Sha256::digest(&state), &state].concat();
        let directory = tempfile::tempdir().unwrap();
        let node = || RestoringNode {
            env: &env,
            description: NodeDescription::default(),
            address: "10.0.0.9:2377".into(),
            raft: directory.path(),
            keys: skep_log::Key::new(0, [1; 32]).into(),
        };
        let restored = restore(&backup, node()).unwrap();
        assert_eq!(restored.cluster, swarm.cluster);
        assert_ne!(restored.node, swarm.node);
        assert_eq!(restored.certified.epoch, 1);
        for cut in [0, 7, 8, 39, 41, backup.len() - 1] {
            assert!(restore(&backup[..cut], node()).is_err(), "cut at {cut}");
        }
        let mut flipped = backup.clone();
        *flipped.last_mut().unwrap() ^= 1;
        assert!(matches!(restore(&flipped, node()), Err(BackupError::Damaged)));
    }
}
