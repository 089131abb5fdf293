//! A member's certificate: checks whether it is the right one, renews it, and reports it to the managers.

use skep_identity::{LiveIdentity, issuer_of};
use skep_manager::ca::Renewal;
use skep_manager::ca::client::{self, CaCallError};
use skep_manager::{Certified, Manager};
use skep_model::{NodeCertificate, SwarmView};

use super::errors::FollowError;
use crate::member::record::Membership;
use crate::member::running::Member;
use crate::state::node::Node;

/// What a member must do about its certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum CertificateStep {
    /// Nothing: it is the one that the managers want.
    Keep,
    /// Trust only the swarm's new root from now on, because the certificate was already signed by it.
    Trust(String),
    /// Get a new certificate, signed by another root.
    Renew,
}

/// Compares the certificate with the one that the managers want.
pub(crate) fn next_step(own: &NodeCertificate, view: &SwarmView) -> CertificateStep {
    let another_is_wanted = view.issuer.as_ref().is_some_and(|wanted| !own.is_of(wanted));
    if another_is_wanted {
        return CertificateStep::Renew;
    }
    if view.root_pem == own.trust_root_pem {
        return CertificateStep::Keep;
    }
    match issuer_of(&view.root_pem) {
        Ok(root) if own.is_of(&root) => CertificateStep::Trust(view.root_pem.clone()),
        _ => CertificateStep::Renew,
    }
}

/// The certificate in use.
pub(crate) fn in_use(membership: &Membership) -> NodeCertificate {
    NodeCertificate {
        // If the issuer is unknown, the certificate is renewed, and then it is known.
        issuer: membership.issuer().unwrap_or_default(),
        trust_root_pem: membership.root_pem.clone(),
        renewal_asked_at: None,
    }
}

/// Asks one manager after the other for a new certificate. If all refuse, tries again without showing the
/// present certificate: managers do not accept it if it has expired or was signed by a replaced root.
pub(crate) async fn renew(node: &Node, membership: &Membership) -> Result<Certified, FollowError> {
    // Its own manager is asked last, because it may be about to stop.
    let contacts = node.state.member(Member::contacts).ok_or(FollowError::Nobody)?.own_last();
    let identity = contacts.identity();
    let renewal = &Renewal {
        address: membership.advertise.to_string(),
        lost_raft_id: membership.lost_raft_id(),
        ..Renewal::default()
    };
    let ended = identity.get().peer()?.not_after <= node.env.now();
    let mut last = FollowError::Nobody;
    if ended && let Some(ca) = node.state.member(|member| member.manager.as_ref().map(Manager::ca)).flatten()
    {
        // With an expired certificate this node can connect to nobody, not even to itself. If it needs no
        // other manager, it renews its own certificate.
        match ca.renew_own(&identity.get(), renewal).await {
            Ok(certified) => return Ok(certified),
            Err(error) => last = error.into(),
        }
    }
    for shows_certificate in [true, false].into_iter().skip(usize::from(ended)) {
        let renewed = contacts.ask(|address| async move {
            let certified = match shows_certificate {
                true => client::renew(identity, &address, renewal).await?,
                false => client::come_back(identity, &address, renewal).await?,
            };
            if membership.gets_new_vote(&certified) {
                let renewed = membership.clone().renewed(certified.clone());
                let identity = LiveIdentity::new(renewed.certified(identity.get().key_pem.clone()))?;
                client::check_version(&identity, &address).await?;
            }
            Ok::<_, CaCallError>(certified)
        });
        match renewed.await {
            Ok(certified) => return Ok(certified),
            Err(errors) => last = errors.into_iter().next_back().map_or(last, FollowError::from),
        }
    }
    Err(last)
}

/// Reports the certificate in use to the managers, if they do not know it.
pub(crate) async fn report(
    node: &Node,
    membership: &Membership,
    view: &SwarmView,
) -> Result<(), FollowError> {
    let own = &in_use(membership);
    let known = view.certificate.clone().unwrap_or_default();
    if (NodeCertificate { renewal_asked_at: None, ..known }) == *own {
        return Ok(());
    }
    let contacts = node.state.member(Member::contacts).ok_or(FollowError::Nobody)?;
    let identity = contacts.identity();
    let reported = contacts.ask(|address| async move { client::report(identity, &address, own).await }).await;
    reported.map_err(|errors| errors.into_iter().next_back().map_or(FollowError::Nobody, FollowError::from))
}

/// Whether the swarm's root certificate was replaced while this node had no contact. Asks a manager, whose
/// certificate must be linked to the root that this node trusts.
///
/// # Errors
/// When a manager's certificate has a root that is not linked to the trusted one. Then a user has to act.
pub(crate) async fn missed_rotation(node: &Node, membership: &Membership) -> Result<bool, FollowError> {
    let contacts = node.state.member(Member::contacts).ok_or(FollowError::Nobody)?.own_last();
    let replaced = contacts.ask(|address| async move {
        match client::root(&membership.root_pem, &address).await {
            Ok(root) if root != membership.root_pem => Ok(()),
            Err(error @ CaCallError::UnknownRoot { .. }) => Err(Some(error)),
            Ok(_) | Err(_) => Err(None),
        }
    });
    match replaced.await {
        Ok(()) => Ok(true),
        Err(unknown) => {
            unknown.into_iter().flatten().next_back().map_or(Ok(false), |error| Err(error.into()))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use skep_identity::new_root;
    use skep_model::Timestamp;

    #[test]
    fn a_member_goes_from_root_to_root() {
        let root = || new_root(Timestamp::from_nanos(1_800_000_000_000_000_000)).unwrap();
        let (old, new) = (root(), root());
        let own = |issuer: &skep_model::RootCa, trusted: &skep_model::RootCa| NodeCertificate {
            issuer: issuer.issuer.clone(),
            trust_root_pem: trusted.certificate_pem.clone(),
            renewal_asked_at: None,
        };
        let view = |root: &skep_model::RootCa, asked: Option<&skep_model::RootCa>| SwarmView {
            root_pem: root.certificate_pem.clone(),
            issuer: asked.map(|asked| asked.issuer.clone()),
            ..SwarmView::default()
        };
        assert_eq!(next_step(&own(&old, &old), &view(&old, None)), CertificateStep::Keep);
        assert_eq!(next_step(&own(&old, &old), &view(&old, Some(&new))), CertificateStep::Renew);
        assert_eq!(next_step(&own(&new, &old), &view(&old, Some(&new))), CertificateStep::Keep);
        let trust = CertificateStep::Trust(new.certificate_pem.clone());
        assert_eq!(next_step(&own(&new, &old), &view(&new, None)), trust);
        assert_eq!(next_step(&own(&old, &old), &view(&new, None)), CertificateStep::Renew);
        // The rotation was cancelled.
        assert_eq!(next_step(&own(&new, &old), &view(&old, Some(&old))), CertificateStep::Renew);
    }
}
