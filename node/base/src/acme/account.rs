//! The calls of an ACME account.

use std::net::IpAddr;
use std::time::Duration;

use instant_acme::{
    Account, AuthorizationStatus, CertificateIdentifier, ChallengeStatus, ChallengeType, Error,
    ExternalAccountKey, Identifier, NewAccount, NewOrder, Order, OrderStatus, Problem, RetryPolicy,
};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;
use skep_identity::web;
use skep_macros::boxed_async;
use skep_manager::routes::{Acme, AcmeAccount, AcmeError, Challenge, RenewalWindow};
use skep_model::{AcmeOrder, ChallengeRecord, ClusterSpec, Content, DnsProvider, Timestamp};
use skep_runtime::Env;

use super::dns::{self, Edit, Lookup};
use super::secret::decoded;
use super::transport::{LIMIT_DEFAULT, Transport, limit};

const LOOKUP_TIMEOUT: Duration = Duration::from_secs(10);
/// How long the server may take to validate a name, and to sign. After that the order goes on later.
const POLLING: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub(crate) struct AcmeClient {
    env: Env,
    /// It is locked while a record is written. Some providers replace all records of a name at once, and a wildcard has the
    /// same name there as its parent.
    writing: tokio::sync::Mutex<()>,
}

struct OpenAccount {
    account: Account,
    contact: Option<String>,
}

impl AcmeClient {
    pub(crate) fn new(env: Env) -> Self {
        Self { env, writing: tokio::sync::Mutex::default() }
    }

    async fn edit(
        &self,
        spec: &ClusterSpec,
        provider: &DnsProvider,
        record: &ChallengeRecord,
        edit: Edit,
    ) -> Result<(), AcmeError> {
        let _writing = self.writing.lock().await;
        dns::edit(&self.env, spec, provider, record, edit).await.map_err(AcmeError::Unavailable)
    }
}

#[boxed_async]
impl Acme for AcmeClient {
    async fn register(&self, spec: &ClusterSpec) -> Result<Content, AcmeError> {
        let mail = contact(spec);
        let contact = mail.as_deref();
        let binding = match &spec.acme_eab {
            Some(it) => Some(ExternalAccountKey::new(
                it.key_id.clone(),
                &decoded(&it.secret).map_err(AcmeError::Refused)?,
            )),
            None => None,
        };
        let account = NewAccount {
            contact: contact.as_slice(),
            terms_of_service_agreed: true,
            only_return_existing: false,
        };
        let builder = Account::builder_with_http(Transport::open(&self.env, &spec.acme_roots).await?);
        let (_, credentials) = builder
            .create(&account, spec.acme_server().to_owned(), binding.as_ref())
            .await
            .map_err(failure)?;
        serde_json::to_vec(&credentials).map(Content).map_err(|error| AcmeError::Refused(error.to_string()))
    }

    async fn open(
        &self,
        spec: &ClusterSpec,
        credentials: &Content,
    ) -> Result<Box<dyn AcmeAccount>, AcmeError> {
        let unreadable = |_| AcmeError::NoAccount("the stored ACME account cannot be read".into());
        let credentials = serde_json::from_slice(&credentials.0).map_err(unreadable)?;
        let builder = Account::builder_with_http(Transport::open(&self.env, &spec.acme_roots).await?);
        Ok(Box::new(OpenAccount {
            account: builder.from_credentials(credentials).await.map_err(failure)?,
            contact: contact(spec),
        }))
    }

    async fn look_up(&self, name: &str) -> Vec<IpAddr> {
        let found = self.env.timeout(LOOKUP_TIMEOUT, tokio::net::lookup_host((name, 0))).await;
        found.into_iter().flatten().flatten().map(|address| address.ip()).collect()
    }

    async fn follow_aliases(&self, provider: &DnsProvider, name: &str) -> Result<String, AcmeError> {
        let following = async { Lookup::of(&self.env, provider).await?.follow_aliases(name).await };
        following.await.map_err(AcmeError::Unavailable)
    }

    async fn publish(
        &self,
        spec: &ClusterSpec,
        provider: &DnsProvider,
        record: &ChallengeRecord,
    ) -> Result<(), AcmeError> {
        let lookup = Lookup::of(&self.env, provider).await.map_err(AcmeError::Unavailable)?;
        self.edit(spec, provider, record, Edit::Add).await?;
        lookup.until_visible(provider, record).await;
        Ok(())
    }

    async fn withdraw(
        &self,
        spec: &ClusterSpec,
        provider: &DnsProvider,
        record: &ChallengeRecord,
    ) -> Result<(), AcmeError> {
        self.edit(spec, provider, record, Edit::Remove).await
    }
}

impl OpenAccount {
    /// A deactivated account is `unauthorized` (RFC 8555, 7.3.6), and so is a name that the server does not like. A request
    /// about the account itself tells them apart.
    async fn checked<T>(&self, answer: Result<T, Error>) -> Result<T, AcmeError> {
        if answer.as_ref().is_err_and(is_unauthorized)
            && let Err(gone @ AcmeError::NoAccount(_)) = self.update_contact().await
        {
            return Err(gone);
        }
        answer.map_err(failure)
    }

    async fn fetch(&self, order: &str) -> Result<Order, AcmeError> {
        self.checked(self.account.order(order.to_owned()).await).await
    }
}

#[boxed_async]
impl AcmeAccount for OpenAccount {
    async fn update_contact(&self) -> Result<(), AcmeError> {
        let contact = self.contact.as_deref();
        self.account.update_contacts(contact.as_slice()).await.map_err(|error| match error {
            Error::Api(ref problem) if is_unauthorized(&error) => AcmeError::NoAccount(described(problem)),
            other => failure(other),
        })
    }

    async fn order(&self, name: &str, replaces: Option<&Content>) -> Result<String, AcmeError> {
        let names = [Identifier::Dns(name.to_owned())];
        if let Some(replaced) = replaces.and_then(identifier) {
            match self.checked(self.account.new_order(&NewOrder::new(&names).replaces(replaced)).await).await
            {
                // The server has no ARI, or an order that failed has replaced the certificate already.
                Err(AcmeError::Refused(reason)) => {
                    tracing::debug!(name, reason, "ordering a certificate as a new one")
                }
                placed => return Ok(placed?.url().to_owned()),
            }
        }
        Ok(self.checked(self.account.new_order(&NewOrder::new(&names)).await).await?.url().to_owned())
    }

    async fn challenge(&self, order: &str, by_dns: bool) -> Result<Option<Challenge>, AcmeError> {
        answer(&mut self.fetch(order).await?, by_dns, false).await
    }

    async fn complete(&self, name: &str, stored: &AcmeOrder) -> Result<String, AcmeError> {
        let (mut order, polling) = (self.fetch(&stored.url).await?, RetryPolicy::new().timeout(POLLING));
        let by_dns = stored.token.is_empty();
        if order.state().status == OrderStatus::Pending {
            answer(&mut order, by_dns, true).await?;
            if order.poll_ready(&polling).await.map_err(failure)? == OrderStatus::Invalid {
                // The challenge has the reason.
                self.challenge(&stored.url, by_dns).await?;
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
        let (info, again) = match self.account.renewal_info(&identifier).await {
            Err(Error::Unsupported(_)) => return Ok(None),
            answer => answer.map_err(failure)?,
        };
        let [start, end] = [info.suggested_window.start, info.suggested_window.end]
            .map(|time| Timestamp::from_nanos(u64::try_from(time.unix_timestamp_nanos()).unwrap_or(0)));
        Ok((start < end).then_some(RenewalWindow { start, end, again }))
    }
}

/// The open challenge. With `is_ready`, tells the server to try it.
async fn answer(order: &mut Order, by_dns: bool, is_ready: bool) -> Result<Option<Challenge>, AcmeError> {
    let mut all = order.authorizations();
    // An order has one name.
    let Some(mut authorization) = all.next().await.transpose().map_err(failure)? else { return Ok(None) };
    if let Some(problem) = authorization.challenges.iter().find_map(|challenge| challenge.error.clone()) {
        return Err(AcmeError::Refused(described(&problem)));
    } else if authorization.status != AuthorizationStatus::Pending {
        return Ok(None);
    }
    let (kind, word) =
        if by_dns { (ChallengeType::Dns01, "DNS-01") } else { (ChallengeType::Http01, "HTTP-01") };
    let unoffered =
        || AcmeError::Refused(format!("the ACME server does not offer the {word} challenge for this name"));
    let mut challenge = authorization.challenge(kind).ok_or_else(unoffered)?;
    if is_ready && challenge.status == ChallengeStatus::Pending {
        challenge.set_ready().await.map_err(failure)?;
    }
    let proof = challenge.key_authorization();
    let (token, answer) = if by_dns {
        (String::new(), proof.dns_value())
    } else {
        (challenge.token.clone(), proof.as_str().to_owned())
    };
    Ok(Some(Challenge { token, answer }))
}

fn contact(spec: &ClusterSpec) -> Option<String> {
    (!spec.acme_email.is_empty()).then(|| format!("mailto:{}", spec.acme_email))
}

fn is_unauthorized(error: &Error) -> bool {
    matches!(error, Error::Api(problem) if kind_of(problem) == Some("unauthorized"))
}

fn kind_of(problem: &Problem) -> Option<&str> {
    problem.r#type.as_deref()?.rsplit(':').next()
}

fn identifier(bundle: &Content) -> Option<CertificateIdentifier<'static>> {
    CertificateIdentifier::try_from(&CertificateDer::from_pem_slice(&bundle.0).ok()?)
        .ok()
        .map(CertificateIdentifier::into_owned)
}

fn failure(error: Error) -> AcmeError {
    match error {
        Error::Api(problem) => match kind_of(&problem) {
            Some("rateLimited") => limit(described(&problem), LIMIT_DEFAULT),
            Some("externalAccountRequired") => {
                AcmeError::Refused(format!("{}; set --acme-eab", described(&problem)))
            }
            Some("accountDoesNotExist") => AcmeError::NoAccount(described(&problem)),
            Some("badNonce" | "serverInternal") => AcmeError::Unavailable(described(&problem)),
            _ => AcmeError::Refused(described(&problem)),
        },
        Error::Other(other) => {
            other.downcast().map_or_else(|other| AcmeError::Refused(other.to_string()), |own| *own)
        }
        Error::Timeout(_) => AcmeError::Unavailable("the ACME server has not finished the order yet".into()),
        Error::Json(error) => AcmeError::Unavailable(format!(
            "the server's answer is not ACME ({error}): check --acme-directory"
        )),
        other => AcmeError::Refused(other.to_string()),
    }
}

fn described(problem: &Problem) -> String {
    let said = problem.detail.as_ref().or(problem.r#type.as_ref()).map_or("no", String::as_str);
    let parts = problem.subproblems.iter().filter_map(|part| part.detail.as_deref());
    format!("the ACME server says: {}", [said].into_iter().chain(parts).collect::<Vec<_>>().join("; "))
}
