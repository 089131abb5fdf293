//! Changes the swarm's settings, join tokens, unlock key and root certificate.

use skep_identity::{KeyEncryptionKey, join_tokens};
use skep_model::{
    Change, Cluster, ClusterSpec, JoinTokens, NodeRole, Transaction, UnlockKey, validate_cluster,
};

use super::pools::moved_networks;
use super::root::{GivenRoot, wanted_root, with_root};
use super::{ControlApi, ControlError};

/// What should be replaced: secrets of the swarm, or subnets.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rotation {
    /// The join token for workers.
    pub worker_token: bool,
    /// The join token for managers.
    pub manager_token: bool,
    /// Replace the root certificate with this one. To have a new one generated instead, increment the counter
    /// in the settings.
    pub root: Option<GivenRoot>,
    /// The unlock key. Nothing changes without autolock.
    pub unlock_key: bool,
    /// The subnets that the swarm chose, if they are outside its pools or overlap an address or route of a node.
    /// The tasks on those networks are replaced.
    pub subnets: bool,
}

impl ControlApi {
    /// Replaces the swarm's settings and the requested secrets. This can also start, replace or cancel a root
    /// rotation. `version` is the one that was read.
    ///
    /// # Errors
    /// If a setting is invalid, the root certificate cannot be used, somebody else changed the swarm since,
    /// or the store cannot be written.
    pub async fn update_cluster(
        &self,
        version: u64,
        spec: ClusterSpec,
        rotation: Rotation,
    ) -> Result<(), ControlError> {
        validate_cluster(&spec)?;
        let random = self.env.random();
        let secrets = || (u128::from_le_bytes(random.bytes()), u128::from_le_bytes(random.bytes()));
        let (secrets, root_secrets, now) = (secrets(), secrets(), self.env.now());
        let new_key = KeyEncryptionKey::new(random.bytes()).unlock_key();
        self.writer
            .change(|view| {
                let missing = || ControlError::NotFound("the swarm's settings are not available yet".into());
                let cluster = view.cluster().ok_or_else(missing)?;
                if !cluster.meta.is_current(version) {
                    return Err(ControlError::OutOfSequence);
                }
                if spec.acme_dns != cluster.spec.acme_dns {
                    view.routed_services()
                        .try_for_each(|it| super::route::check_wildcards(&spec, &it.spec))?;
                }
                let join_tokens = rotated(cluster, &rotation, secrets)?;
                let wanted = wanted_root(cluster, &spec, rotation.root.as_ref(), now)?;
                let unlock_key = unlock_key(cluster, &spec, &rotation, &new_key);
                let next = Cluster { spec: spec.clone(), join_tokens, unlock_key, ..Cluster::clone(cluster) };
                let next = match wanted {
                    Some(root) => with_root(next, root, root_secrets, now)?,
                    None => next,
                };
                let mut changes =
                    if rotation.subnets { moved_networks(view, now, &spec)? } else { Vec::new() };
                changes.push(Change::Update(next.into()));
                let is_rotated = |role| {
                    if role == NodeRole::Worker { rotation.worker_token } else { rotation.manager_token }
                };
                let limited = view.credentials().filter(|it| it.kind.joins_as().is_some_and(is_rotated));
                changes.extend(limited.map(|it| super::credential::removal(it)));
                Ok((Transaction { changes }, ()))
            })
            .await
    }

    /// The key that unlocks a restarted manager; empty without autolock.
    pub fn unlock_key(&self) -> UnlockKey {
        self.view().cluster().map(|cluster| cluster.unlock_key.clone()).unwrap_or_default()
    }
}

/// The unlock key for these settings: none, a new one, or the current one.
fn unlock_key(cluster: &Cluster, spec: &ClusterSpec, rotation: &Rotation, new: &UnlockKey) -> UnlockKey {
    let old = &cluster.unlock_key;
    match spec.autolock {
        false => UnlockKey::default(),
        true if rotation.unlock_key || old.0.is_empty() => new.clone(),
        true => old.clone(),
    }
}

fn rotated(
    cluster: &Cluster,
    rotation: &Rotation,
    secrets: (u128, u128),
) -> Result<JoinTokens, ControlError> {
    let old = cluster.join_tokens.clone();
    if !rotation.worker_token && !rotation.manager_token {
        return Ok(old);
    }
    let new = join_tokens(&cluster.root_ca.certificate_pem, secrets.0, secrets.1)?;
    Ok(JoinTokens {
        worker: if rotation.worker_token { new.worker } else { old.worker },
        manager: if rotation.manager_token { new.manager } else { old.manager },
    })
}
