//! Creates and removes users and tokens, and finds the one that a client shows.

use std::sync::Arc;
use std::time::Duration;

use sha2::{Digest, Sha256};
use skep_access::{Access, AccessError, AccessKind, Proof};
use skep_identity::{IdentityError, join_tokens};
use skep_model::{
    Change, Cluster, Content, Credential, CredentialId, CredentialKind, Invalid, Meta, ObjectKey, Rights,
    Timestamp, Transaction, limits, validate_name,
};
use skep_store::View;
use subtle::ConstantTimeEq;

use super::{ControlApi, ControlError};
use crate::access::of_change;

/// How long one that has expired is still listed, and named in the refusal.
const KEPT_EXPIRED: Duration = Duration::from_hours(30 * 24);
/// Time between two records of the use of one credential. Each is a write.
const USE_RECORDED_EVERY: Duration = Duration::from_mins(10);
/// Maximum number of addresses that a user may put into a token, and the length of each.
const ADDRESSES_MAX: (usize, usize) = (16, 260);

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
        let (id, secret, now) = (CredentialId::new(random.id()), random.bytes::<32>(), self.env.now());
        let name = if request.name.is_empty() { made_up(&request, id) } else { request.name.clone() };
        validate(&self.view(), &request, &name)?;
        let created_by = self.writer.call.as_ref().map(|call| call.caller.name.clone()).unwrap_or_default();
        self.writer
            .change(|view| {
                let (text, hash) = reveal(view, &request, id, secret)?;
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

    /// Checks that there can be one more with this name, and returns the removals of those that have expired.
    fn make_room(&self, view: &View, name: &str, now: Timestamp) -> Result<Vec<Change>, ControlError> {
        let is_over = |it: &Credential| {
            let goes_at_once = it.name == name || it.kind.joins_as().is_some();
            it.end().is_some_and(|end| end <= now && (goes_at_once || now.since(end) > KEPT_EXPIRED))
        };
        let (over, kept): (Vec<_>, Vec<_>) =
            view.credentials().partition(|it| is_over(it) && self.manages(it));
        if let Some(known) = kept.iter().find(|it| it.name == name) {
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
        Ok(over.into_iter().map(|it| removal(it)).collect())
    }

    /// Whether the caller may list and remove it.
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
            .change(|view| match view.credentials().find(|it| it.name == name) {
                Some(known) if known.kind.word() == word => {
                    let is_open =
                        |it: &Credential| it.is_invitation() && it.created_by == name && self.manages(it);
                    let gone = view.credentials().filter(|it| it.id == known.id || is_open(it));
                    Ok((Transaction { changes: gone.map(|it| removal(it)).collect() }, ()))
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
            let known = view.credential(id).filter(|_| view.has_format(Cluster::FORMAT_IDENTITY))?;
            let is_due = known.used_at.is_none_or(|at| now.since(at) >= USE_RECORDED_EVERY);
            is_due
                .then(|| Change::Update(Credential { used_at: Some(now), ..Credential::clone(known) }.into()))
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
        let (now, random) = (self.env.now(), self.env.random().number());
        self.writer
            .unchecked
            .change(|view| match (proven(view, proof), &proof.public_key) {
                (Some(known), Some(key)) if known.is_invitation() => {
                    let user = Credential {
                        public_key: Content(key.clone()),
                        secret_hash: Content::default(),
                        ..Credential::clone(known)
                    };
                    let mut changes = vec![Change::Update(user.into())];
                    let entry =
                        self.writer.call.as_ref().map(|call| of_change(view, call, &changes, now, random));
                    changes.extend(entry.map(|entry| Change::Create(entry.into())));
                    Ok((Transaction { changes }, ()))
                }
                (Some(_), _) => Ok((Transaction::default(), ())),
                (None, _) => Err(ControlError::Denied("the invitation has been used".into())),
            })
            .await
    }
}

/// The user or token that the proof is for. It may have expired, or be an invitation that is yet to be accepted.
pub fn proven<'v>(view: &'v View, proof: &Proof) -> Option<&'v Arc<Credential>> {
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

/// The text for the user, and the hash for the store.
fn reveal(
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

fn made_up(request: &CredentialRequest, id: CredentialId) -> String {
    let start = request
        .kind
        .joins_as()
        .map_or_else(|| request.rights.role.to_string(), |role| format!("join-{role}"));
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
    let is_address = |text: &String| {
        let is_host = |host: &str| {
            !host.is_empty() && host.chars().all(|c| c.is_ascii_alphanumeric() || ".-_:[]".contains(c))
        };
        text.len() <= ADDRESSES_MAX.1
            && text
                .rsplit_once(':')
                .is_some_and(|(host, port)| is_host(host) && matches!(port.parse::<u16>(), Ok(1..)))
    };
    let is_join = request.kind.joins_as().is_some();
    let wrong = [
        (request.valid_for == Some(Duration::ZERO), "expires", "it must be longer than 0"),
        (request.uses == Some(0), "uses", "it must be at least 1"),
        (request.uses.is_some() && !is_join, "uses", "only a join token has a number of uses"),
        (
            request.addresses.len() > ADDRESSES_MAX.0 || !request.addresses.iter().all(is_address),
            "address",
            "use HOST or HOST:PORT, without a scheme; a token holds at most 16 addresses",
        ),
    ];
    wrong.into_iter().find(|it| it.0).map_or(Ok(()), |(_, field, reason)| Err(Invalid::new(field, reason)))
}
