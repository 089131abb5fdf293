//! The calls of an ACME account.

use std::net::IpAddr;
use std::time::Duration;

use async_trait::async_trait;
use instant_acme::{
    Account, AuthorizationStatus, CertificateIdentifier, ChallengeStatus, ChallengeType, Error, Identifier,
    NewAccount, NewOrder, Order, OrderStatus, Problem, RetryPolicy,
};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;
use skep_identity::web;
use skep_manager::routes::{Acme, AcmeAccount, AcmeError, RenewalWindow};
use skep_model::{AcmeOrder, ClusterSpec, Content, Timestamp};
use skep_runtime::Env;

use super::transport::Transport;

const LOOKUP_TIMEOUT: Duration = Duration::from_secs(10);
/// How long the server may take to validate a name, and to sign. After that the order goes on later.
const POLLING: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub(crate) struct AcmeClient(pub(crate) Env);

struct OpenAccount(Account);

#[async_trait]
impl Acme for AcmeClient {
    async fn register(&self, spec: &ClusterSpec) -> Result<Content, AcmeError> {
        let mail = format!("mailto:{}", spec.acme_email);
        let contact: &[&str] = if spec.acme_email.is_empty() { &[] } else { &[&mail] };
        let account = NewAccount { contact, terms_of_service_agreed: true, only_return_existing: false };
        let builder = Account::builder_with_http(Transport::open(&self.0, &spec.acme_roots).await?);
        let (_, credentials) =
            builder.create(&account, spec.acme_server().to_owned(), None).await.map_err(failure)?;
        serde_json::to_vec(&credentials).map(Content).map_err(|error| AcmeError::Refused(error.to_string()))
    }

    async fn open(
        &self,
        spec: &ClusterSpec,
        credentials: &Content,
    ) -> Result<Box<dyn AcmeAccount>, AcmeError> {
        let unreadable = |_| AcmeError::NoAccount("the stored ACME account cannot be read".into());
        let credentials = serde_json::from_slice(&credentials.0).map_err(unreadable)?;
        let builder = Account::builder_with_http(Transport::open(&self.0, &spec.acme_roots).await?);
        Ok(Box::new(OpenAccount(builder.from_credentials(credentials).await.map_err(failure)?)))
    }

    async fn look_up(&self, name: &str) -> Vec<IpAddr> {
        let found = self.0.timeout(LOOKUP_TIMEOUT, tokio::net::lookup_host((name, 0))).await;
        found.into_iter().flatten().flatten().map(|address| address.ip()).collect()
    }
}

#[async_trait]
impl AcmeAccount for OpenAccount {
    async fn order(&self, name: &str, replaces: Option<&Content>) -> Result<String, AcmeError> {
        let names = [Identifier::Dns(name.to_owned())];
        if let Some(replaced) = replaces.and_then(identifier) {
            match self.0.new_order(&NewOrder::new(&names).replaces(replaced)).await.map_err(failure) {
                // The server has no ARI, or an order that failed has replaced the certificate already.
                Err(AcmeError::Refused(reason)) => {
                    tracing::debug!(name, reason, "ordering a certificate as a new one")
                }
                placed => return Ok(placed?.url().to_owned()),
            }
        }
        Ok(self.0.new_order(&NewOrder::new(&names)).await.map_err(failure)?.url().to_owned())
    }

    async fn challenge(&self, order: &str) -> Result<Option<(String, String)>, AcmeError> {
        answer(&mut self.0.order(order.to_owned()).await.map_err(failure)?, false).await
    }

    async fn complete(&self, name: &str, stored: &AcmeOrder) -> Result<String, AcmeError> {
        let (mut order, polling) =
            (self.0.order(stored.url.clone()).await.map_err(failure)?, RetryPolicy::new().timeout(POLLING));
        if order.state().status == OrderStatus::Pending {
            answer(&mut order, true).await?;
            if order.poll_ready(&polling).await.map_err(failure)? == OrderStatus::Invalid {
                // The challenge has the reason.
                self.challenge(&stored.url).await?;
            }
        }
        match order.state().status {
            OrderStatus::Invalid => {
                return Err(AcmeError::Refused("the ACME server has marked the order as invalid".into()));
            }
            OrderStatus::Ready => {
                let request = web::signing_request(name, &String::from_utf8_lossy(&stored.key.0));
                order
                    .finalize_csr(&request.map_err(|error| AcmeError::Refused(error.to_string()))?)
                    .await
                    .map_err(failure)?;
            }
            _ => {}
        }
        order.poll_certificate(&polling).await.map_err(failure)
    }

    async fn renewal_window(&self, bundle: &Content) -> Result<Option<RenewalWindow>, AcmeError> {
        let Some(identifier) = identifier(bundle) else { return Ok(None) };
        let (info, again) = match self.0.renewal_info(&identifier).await {
            Err(Error::Unsupported(_)) => return Ok(None),
            answer => answer.map_err(failure)?,
        };
        let [start, end] = [info.suggested_window.start, info.suggested_window.end]
            .map(|time| Timestamp::from_nanos(u64::try_from(time.unix_timestamp_nanos()).unwrap_or(0)));
        Ok((start < end).then_some(RenewalWindow { start, end, again }))
    }
}

/// The token and answer of the open challenge. With `is_ready`, tells the server to try it.
async fn answer(order: &mut Order, is_ready: bool) -> Result<Option<(String, String)>, AcmeError> {
    let mut all = order.authorizations();
    // An order has one name.
    let Some(mut authorization) = all.next().await.transpose().map_err(failure)? else { return Ok(None) };
    if let Some(problem) = authorization.challenges.iter().find_map(|challenge| challenge.error.clone()) {
        return Err(AcmeError::Refused(described(&problem)));
    } else if authorization.status != AuthorizationStatus::Pending {
        return Ok(None);
    }
    let unoffered =
        || AcmeError::Refused("the ACME server does not offer the HTTP-01 challenge for this name".into());
    let mut challenge = authorization.challenge(ChallengeType::Http01).ok_or_else(unoffered)?;
    if is_ready && challenge.status == ChallengeStatus::Pending {
        challenge.set_ready().await.map_err(failure)?;
    }
    Ok(Some((challenge.token.clone(), challenge.key_authorization().as_str().to_owned())))
}

fn identifier(bundle: &Content) -> Option<CertificateIdentifier<'static>> {
    CertificateIdentifier::try_from(&CertificateDer::from_pem_slice(&bundle.0).ok()?)
        .ok()
        .map(CertificateIdentifier::into_owned)
}

fn failure(error: Error) -> AcmeError {
    match error {
        Error::Api(problem) => match problem.r#type.as_deref().and_then(|kind| kind.rsplit(':').next()) {
            Some("accountDoesNotExist") => AcmeError::NoAccount(described(&problem)),
            Some("badNonce" | "serverInternal") => AcmeError::Unavailable(described(&problem)),
            _ => AcmeError::Refused(described(&problem)),
        },
        Error::Other(other) => {
            other.downcast().map_or_else(|other| AcmeError::Refused(other.to_string()), |own| *own)
        }
        Error::Timeout(_) => AcmeError::Unavailable("the ACME server has not finished the order yet".into()),
        Error::Json(error) => {
            AcmeError::Refused(format!("the server's answer is not ACME ({error}): check --acme-directory"))
        }
        other => AcmeError::Refused(other.to_string()),
    }
}

fn described(problem: &Problem) -> String {
    format!(
        "the ACME server says: {}",
        problem.detail.as_ref().or(problem.r#type.as_ref()).map_or("no", String::as_str)
    )
}
