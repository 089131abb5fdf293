//! Sends a request to a receiver.

use std::sync::Arc;

use reqwest::redirect::Policy;
use reqwest::{Client, StatusCode, Url};
use rustls::{ClientConfig, RootCertStore};
use skep_runtime::Env;

use crate::send::unreachable;

pub(crate) struct Request {
    /// A user and password in it are sent as basic authentication.
    pub(crate) url: Url,
    pub(crate) headers: Vec<(&'static str, String)>,
    /// The body of a POST. Without one it is a GET.
    pub(crate) json: Option<String>,
}

impl Request {
    pub(crate) async fn send(self, env: &Env) -> Result<StatusCode, String> {
        let Self { url, headers, json } = self;
        let host = url.host_str().unwrap_or_default().to_owned();
        let client = client(env, url.scheme() == "https").await?;
        let request = match json {
            Some(body) => client.post(url).header("content-type", "application/json").body(body),
            None => client.get(url),
        };
        let request = headers.into_iter().fold(request, |request, (name, value)| request.header(name, value));
        Ok(request.send().await.map_err(|error| unreachable(&error.without_url(), &host))?.status())
    }
}

pub(crate) fn check_status(status: StatusCode) -> Result<(), String> {
    if status.is_success() {
        Ok(())
    } else if status.is_redirection() {
        Err(format!("it answered {status}, and redirects are not followed"))
    } else {
        Err(format!("it answered {status}"))
    }
}

/// Messages are rare, so nothing is kept between them.
async fn client(env: &Env, has_tls: bool) -> Result<Client, String> {
    let mut roots = RootCertStore::empty();
    if has_tls {
        let system = env.spawn_blocking("certificates", || rustls_native_certs::load_native_certs().certs);
        roots.add_parsable_certificates(system.await.unwrap_or_default());
    }
    let tls = ClientConfig::builder_with_provider(Arc::new(skep_tls::crypto_provider()));
    let tls = tls.with_safe_default_protocol_versions().map_err(|error| error.to_string())?;
    Client::builder()
        .tls_backend_preconfigured(tls.with_root_certificates(roots).with_no_client_auth())
        .redirect(Policy::none())
        .user_agent(concat!("skep/", env!("CARGO_PKG_VERSION")))
        .build()
        .map_err(|error| error.to_string())
}
