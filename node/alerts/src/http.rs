//! Sends a request to a receiver.

use reqwest::redirect::Policy;
use reqwest::{Client, StatusCode, Url};
use skep_http::{client_builder, system_roots, tls_trusting};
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
    let roots = if has_tls {
        env.spawn_blocking("certificates", system_roots).await.unwrap_or_default()
    } else {
        Vec::new()
    };
    let tls = tls_trusting(roots).map_err(|error| error.to_string())?;
    client_builder(tls).redirect(Policy::none()).build().map_err(|error| error.to_string())
}
