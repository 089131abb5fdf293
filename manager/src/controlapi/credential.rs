//! Creates and removes users and tokens, and finds the one that a client shows.

use std::sync::Arc;
use std::time::Duration;

use sha2::{Digest, Sha256};
use skep_access::{Access, AccessError, AccessKind, Proof};
use skep_identity::{IdentityError, join_tokens};
use skep_model::{
    Change, Content, Credential, CredentialId, CredentialKind, Invalid, Meta, ObjectKey, Rights, Timestamp,
    Transaction, limits, validate_name,
};
use skep_store::View;
use subtle::ConstantTimeEq;

use super::{ControlApi, ControlError};
use crate::access::of_change;

/// How long an expired credential is still listed, and named in the refusal.
const KEPT_EXPIRED: Duration = Duration::from_hours(30 * 24);
/// Time between two records of the use of one credential. Each is a write.
const USE_RECORDED_EVERY: Duration = Duration::from_mins(10);
/// Maximum number of addresses that a user may put into a token.
const ADDRESSES_MAX: usize = 16;
const ADDRESS_BYTES_MAX: usize = 260;

/// A request for a user or token.
#[derive(Clone, Debug)]
pub struct CredentialRequest {
    /// If it is empty, one is made up.
    pub name: String,
    pub kind: CredentialKind,
    pub rights: Rights,
    pub valid_for: Option<Duration>,
    pub uses: Option<u64>,
    /// Where clients reach the managers; their advertised addresses if empty.
    pub addresses: Vec<String>,
}

impl ControlApi {
    /// Returns the new credential and its token or invitation, which nobody can read again.
    ///
    /// # Errors
    /// If the request is invalid, or the name is taken.
    pub async fn create_credential(
        &self,
        request: CredentialRequest,
    ) -> Result<(Credential, String), ControlError> {
        let random = self.env.random();
        let id = CredentialId::new(random.id());
        let secret = random.bytes::<32>();
        let now = self.env.now();
        let name = if request.name.is_empty() { make_up_name(&request, id) } else { request.name.clone() };
        validate(&self.view(), &request, &name)?;
        let created_by = self.writer.call.as_ref().map(|call| call.caller.name.clone()).unwrap_or_default();
        self.writer
            .change(|view| {
                let (text, hash) = text_and_hash(view, &request, id, secret)?;
                let mut changes = self.make_room(view, &name, now)?;
                let credential = Credential {
                    id,
                    meta: Meta { created_at: now, ..Meta::default() },
                    name: name.clone(),
                    kind: request.kind,
                    rights: request.rights.clone(),
                    secret_hash: Content(hash),
                    public_key: Content::default(),
                    expires_at: request.valid_for.map(|time| now.plus(time)),
                    uses_left: request.uses,
                    created_by: created_by.clone(),
                    used_at: None,
                };
                changes.push(Change::Create(credential.clone().into()));
                Ok((Transaction { changes }, (credential, text)))
            })
            .await
    }

    /// Checks that a credential with this name can be added, and returns the removals of expired ones.
    fn make_room(&self, view: &View, name: &str, now: Timestamp) -> Result<Vec<Change>, ControlError> {
        let can_be_dropped = |credential: &Credential| {
            let goes_at_once = credential.name == name || credential.kind.joins_as().is_some();
            credential.end().is_some_and(|end| end <= now && (goes_at_once || now.since(end) > KEPT_EXPIRED))
        };
        let (dropped, kept): (Vec<_>, Vec<_>) =
            view.credentials().partition(|credential| can_be_dropped(credential) && self.manages(credential));
        if let Some(known) = kept.iter().find(|credential| credential.name == name) {
            let word = known.kind.word();
            return Err(ControlError::Precondition(format!(
                "{word} {name} already exists: choose another name, or run \"skep {word} rm {name}\" first"
            )));
        }
        if kept.len() >= limits::CREDENTIALS_MAX {
            return Err(ControlError::Precondition(format!(
                "a swarm has at most {} users and tokens: remove some",
                limits::CREDENTIALS_MAX
            )));
        }
        Ok(dropped.into_iter().map(|credential| removal(credential)).collect())
    }

    /// Whether the caller may list and remove the credential.
    pub fn manages(&self, credential: &Credential) -> bool {
        let Some(call) = &self.writer.call else { return true };
        let rights = &call.caller.rights;
        rights.is_root() || (credential.kind.joins_as().is_none() && rights.include(&credential.rights))
    }

    /// Removes a user or token, with its invitations that are still open. `word` says which of the two is meant.
    ///
    /// # Errors
    /// If there is none with this name.
    pub async fn remove_credential(&self, word: &str, name: &str) -> Result<(), ControlError> {
        self.writer
            .change(|view| match view.credentials().find(|credential| credential.name == name) {
                Some(known) if known.kind.word() == word => {
                    let is_open_invitation = |credential: &Credential| {
                        credential.is_invitation()
                            && credential.created_by == name
                            && self.manages(credential)
                    };
                    let gone = view
                        .credentials()
                        .filter(|credential| credential.id == known.id || is_open_invitation(credential));
                    Ok((Transaction { changes: gone.map(|credential| removal(credential)).collect() }, ()))
                }
                Some(other) => Err(ControlError::NotFound(format!(
                    "no such {word}: {name}. To remove the {0} of that name, run \"skep {0} rm {name}\"",
                    other.kind.word()
                ))),
                None => Err(ControlError::NotFound(format!("no such {word}: {name}"))),
            })
            .await
    }

    /// Records that a user or token is in use, unless that was done lately.
    ///
    /// # Errors
    /// If the store cannot be written.
    pub async fn record_use(&self, id: CredentialId) -> Result<(), ControlError> {
        let now = self.env.now();
        let change = |view: &View| {
            let known = view.credential(id)?;
            if known.used_at.is_some_and(|at| now.since(at) < USE_RECORDED_EVERY) {
                return None;
            }
            Some(Change::Update(Credential { used_at: Some(now), ..Credential::clone(known) }.into()))
        };
        if change(&self.view()).is_none() {
            return Ok(());
        }
        self.writer
            .unchecked
            .change(|view| Ok((Transaction { changes: Vec::from_iter(change(view)) }, ())))
            .await
    }

    /// Stores the key of a user who accepts an invitation.
    ///
    /// # Errors
    /// If the invitation has been used or removed.
    pub async fn accept_invitation(&self, proof: &Proof) -> Result<(), ControlError> {
        let now = self.env.now();
        let random = self.env.random().number();
        self.writer
            .unchecked
            .change(|view| match (credential_for(view, proof), &proof.public_key) {
                (Some(known), Some(key)) if known.is_invitation() => {
                    let user = Credential {
                        public_key: Content(key.clone()),
                        secret_hash: Content::default(),
                        ..Credential::clone(known)
                    };
                    let mut changes = vec![Change::Update(user.into())];
                    if let Some(call) = &self.writer.call {
                        let audit_entry = of_change(view, call, &changes, now, random);
                        changes.push(Change::Create(audit_entry.into()));
                    }
                    Ok((Transaction { changes }, ()))
                }
                (Some(_), _) => Ok((Transaction::default(), ())),
                (None, _) => Err(ControlError::Denied("the invitation has been used".into())),
            })
            .await
    }
}

/// The user or token that the proof is for. It may have expired, or be an invitation that is yet to be accepted.
pub fn credential_for<'v>(view: &'v View, proof: &Proof) -> Option<&'v Arc<Credential>> {
    let fits = |stored: &Content, shown: &Option<Vec<u8>>| {
        shown.as_ref().is_some_and(|shown| bool::from(stored.0.ct_eq(shown)))
    };
    view.credential(proof.id).filter(|known| match known.kind {
        CredentialKind::Token => fits(&known.secret_hash, &proof.secret_hash),
        CredentialKind::User if known.is_invitation() => {
            proof.public_key.is_some() && fits(&known.secret_hash, &proof.secret_hash)
        }
        CredentialKind::User => fits(&known.public_key, &proof.public_key),
        CredentialKind::WorkerJoin | CredentialKind::ManagerJoin => false,
    })
}

pub(super) fn removal(credential: &Credential) -> Change {
    Change::Remove { key: ObjectKey::Credential(credential.id), version: credential.meta.version }
}

/// The token or invitation as text for the user, and its hash for the store.
fn text_and_hash(
    view: &View,
    request: &CredentialRequest,
    id: CredentialId,
    secret: [u8; 32],
) -> Result<(String, Vec<u8>), ControlError> {
    let cluster = view
        .cluster()
        .ok_or_else(|| ControlError::NotFound("the swarm's settings are not available yet".into()))?;
    let kind = match request.kind {
        CredentialKind::User => AccessKind::Invitation,
        CredentialKind::Token => AccessKind::Token,
        CredentialKind::WorkerJoin | CredentialKind::ManagerJoin => {
            let secret = u128::from_le_bytes(secret.first_chunk().copied().unwrap_or_default());
            let text = join_tokens(&cluster.root_ca.certificate_pem, secret, secret)?.worker;
            return Ok((text.clone(), Sha256::digest(text).to_vec()));
        }
    };
    let mut access = Access::new(kind, id, secret, &cluster.root_ca.certificate_pem)
        .map_err(|AccessError { what, reason }| IdentityError::Unusable { what, reason })?;
    access.managers =
        if request.addresses.is_empty() { view.manager_addresses() } else { request.addresses.clone() };
    Ok((access.reveal(), access.secret_hash()))
}

fn make_up_name(request: &CredentialRequest, id: CredentialId) -> String {
    let start = match request.kind.joins_as() {
        Some(role) => format!("join-{role}"),
        None => request.rights.role.to_string(),
    };
    format!("{start}-{}", id.to_string().chars().rev().take(6).collect::<String>())
}

fn validate(view: &View, request: &CredentialRequest, name: &str) -> Result<(), Invalid> {
    // Local users are shown as LOGIN@HOST, and nobody may pass as one.
    let is_node = |host: &str| view.nodes().any(|node| node.description.hostname.eq_ignore_ascii_case(host));
    let is_email = name.split_once('@').is_some_and(|(_, domain)| domain.contains('.') && !is_node(domain));
    let plain = if is_email { name.replacen('@', "-", 1).replace('+', "-") } else { name.to_owned() };
    validate_name("name", &plain.replace('.', "-")).map_err(|_| {
        Invalid::new(
            "name",
            format!(
                "'{}' is not a name: use up to 63 letters, digits, '.', '-' and '_', or an email address whose domain is \
                 not the name of a node",
                name.escape_debug()
            ),
        )
    })?;
    request.rights.validate()?;
    if request.valid_for == Some(Duration::ZERO) {
        return Err(Invalid::new("expires", "it must be longer than 0"));
    }
    if request.uses == Some(0) {
        return Err(Invalid::new("uses", "it must be at least 1"));
    }
    if request.uses.is_some() && request.kind.joins_as().is_none() {
        return Err(Invalid::new("uses", "only a join token has a number of uses"));
    }
    if request.addresses.len() > ADDRESSES_MAX
        || !request.addresses.iter().all(|address| is_host_and_port(address))
    {
        let reason = "use HOST or HOST:PORT, without a scheme; a token holds at most 16 addresses";
        return Err(Invalid::new("address", reason));
    }
    Ok(())
}

fn is_host_and_port(address: &str) -> bool {
    let Some((host, port)) = address.rsplit_once(':') else { return false };
    let is_host = !host.is_empty() && host.chars().all(|c| c.is_ascii_alphanumeric() || ".-_:[]".contains(c));
    address.len() <= ADDRESS_BYTES_MAX && is_host && matches!(port.parse::<u16>(), Ok(1..))
}
