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
        // One secret for the workers' join token, and one for the managers'.
        let draw_secrets = || (u128::from_le_bytes(random.bytes()), u128::from_le_bytes(random.bytes()));
        let secrets = draw_secrets();
        let root_secrets = draw_secrets();
        let now = self.env.now();
        let new_key = KeyEncryptionKey::new(random.bytes()).unlock_key();
        self.writer
            .change(|view| {
                let missing = || ControlError::NotFound("the swarm's settings are not available yet".into());
                let cluster = view.cluster().ok_or_else(missing)?;
                if !cluster.meta.is_current(version) {
                    return Err(ControlError::OutOfSequence);
                }
                if spec.acme_dns != cluster.spec.acme_dns {
                    for service in view.routed_services() {
                        skep_intent::services::check_wildcards(&spec, &service.spec)?;
                    }
                }
                let join_tokens = next_join_tokens(cluster, &rotation, secrets)?;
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
                // Rotating a role's join token also revokes the limited join tokens of that role.
                for credential in view.credentials() {
                    if credential.kind.joins_as().is_some_and(is_rotated) {
                        changes.push(super::credential::removal(credential));
                    }
                }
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
    if !spec.autolock {
        UnlockKey::default()
    } else if rotation.unlock_key || old.0.is_empty() {
        new.clone()
    } else {
        old.clone()
    }
}

/// The swarm's join tokens, with new ones in place of those that `rotation` names.
fn next_join_tokens(
    cluster: &Cluster,
    rotation: &Rotation,
    (worker_secret, manager_secret): (u128, u128),
) -> Result<JoinTokens, ControlError> {
    let old = cluster.join_tokens.clone();
    if !rotation.worker_token && !rotation.manager_token {
        return Ok(old);
    }
    let new = join_tokens(&cluster.root_ca.certificate_pem, worker_secret, manager_secret)?;
    Ok(JoinTokens {
        worker: if rotation.worker_token { new.worker } else { old.worker },
        manager: if rotation.manager_token { new.manager } else { old.manager },
    })
}
