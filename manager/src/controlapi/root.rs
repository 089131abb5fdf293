//! Starts, replaces or cancels the rotation of the swarm's root certificate.
//! `manager/plan/src/upkeep/root_rotation.rs` describes the whole rotation and carries it out.

use std::fmt;

use skep_identity::{IdentityError, given_root, issuer_of, new_root, root_rotation};
use skep_model::{Cluster, ClusterSpec, RootCa, Timestamp};

use super::ControlError;

/// A root certificate provided by a user.
#[derive(Clone, PartialEq, Eq)]
pub struct GivenRoot {
    pub certificate_pem: String,
    /// Its private key, PKCS#8 PEM; secret.
    pub key_pem: String,
}

impl fmt::Debug for GivenRoot {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("GivenRoot").field("certificate_pem", &self.certificate_pem).finish_non_exhaustive()
    }
}

/// The requested root certificate, if any: the provided one, or a new one if the counter in the settings has
/// changed.
pub(super) fn wanted_root(
    cluster: &Cluster,
    spec: &ClusterSpec,
    given: Option<&GivenRoot>,
    now: Timestamp,
) -> Result<Option<RootCa>, ControlError> {
    match given {
        Some(given) => Ok(Some(given_root(&given.certificate_pem, &given.key_pem, now).map_err(refused)?)),
        None if spec.force_rotate != cluster.spec.force_rotate => Ok(Some(new_root(now).map_err(refused)?)),
        None => Ok(None),
    }
}

/// Starts a rotation to this root certificate, replacing a running one. If it is the current root, cancels
/// the running rotation.
pub(super) fn with_root(
    mut cluster: Cluster,
    root: RootCa,
    secrets: (u128, u128),
    now: Timestamp,
) -> Result<Cluster, ControlError> {
    // Records of older versions have no issuer.
    cluster.root_ca.issuer = issuer_of(&cluster.root_ca.certificate_pem).map_err(refused)?;
    if root.issuer.public_key == cluster.root_ca.issuer.public_key {
        return cancel_rotation(cluster, &root);
    }
    let running = cluster.root_rotation.as_ref().map(|rotation| &rotation.root_ca.certificate_pem);
    if running != Some(&root.certificate_pem) {
        let rotation = root_rotation(&cluster, root, secrets, now).map_err(refused)?;
        cluster.root_rotation = Some(rotation);
    }
    Ok(cluster)
}

/// Handles a request for a root with the current root's key. That is only valid to cancel a rotation.
fn cancel_rotation(cluster: Cluster, root: &RootCa) -> Result<Cluster, ControlError> {
    let same = root.certificate_pem.trim() == cluster.root_ca.certificate_pem.trim();
    let reason = match (&cluster.root_rotation, same) {
        (Some(_), true) => return Ok(Cluster { root_rotation: None, ..cluster }),
        (None, true) => {
            "this is the root that the swarm has: to replace it, give another one, or leave it out to get a new one"
        }
        (_, false) => "the new root has the same key as the current one: a rotation needs a new key",
    };
    Err(ControlError::Precondition(format!("the root certificate was not rotated: {reason}")))
}

fn refused(error: IdentityError) -> ControlError {
    ControlError::Precondition(format!("the root certificate was not rotated: {error}"))
}
