//! Asks a new task for its routes before visitors do.
//!
//! A route's `check` must succeed. Without one, the route's own path must not give a server error if it gives none with the old
//! version. Many sites have nothing at that path, so any other status will do.

use std::net::Ipv4Addr;
use std::time::Duration;

use reqwest::header::HOST;
use reqwest::redirect::Policy;
use reqwest::{Client, StatusCode};
use skep_model::{Route, TaskMessage};
use skep_runtime::{Backoff, Latest};

use super::controller::ContainerController;

/// How long the old version may take. The new task is not prepared before that.
const OLD_TIMEOUT: Duration = Duration::from_secs(2);
/// How long the new one may take. Its first request may compile templates or fill caches.
const NEW_TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_FIRST: Duration = Duration::from_millis(100);
const RETRY_LONGEST: Duration = Duration::from_secs(1);
/// So many routes without a `check` are compared.
const COMPARED_MAX: usize = 4;

impl ContainerController {
    /// Notes which routes work with the old version. With `stop-first`, it is gone when the new task starts.
    pub(super) async fn ask_old_version(&self) {
        let expected = &self.assignment.expected_ports;
        let Some(address) = expected.old_version_at else { return };
        let Some(client) = client() else { return };
        let routes = self.asked_routes().filter(|route| route.check.is_empty()).take(COMPARED_MAX);
        let asked = routes.map(async |route| {
            let status = ask(&client, route, address, expected.previous_http, OLD_TIMEOUT).await.ok()?;
            (!status.is_server_error()).then(|| route.name())
        });
        let working = futures::future::join_all(asked).await;
        self.working_routes.set(Some(working.into_iter().flatten().collect()));
    }

    /// Waits until the task at this address answers as it has to.
    pub(super) async fn until_answering(&self, address: Option<Ipv4Addr>, progress: &Latest<TaskMessage>) {
        let (working, expected) = (self.working_routes.get(), &self.assignment.expected_ports);
        // What the old version has answered is lost with the task or daemon that has asked it. That must let no bad release through.
        let was_asked = expected.is_another_attempt || expected.old_version_at.is_some();
        let has_worked =
            |route: &Route| working.as_ref().map_or(was_asked, |names| names.contains(&route.name()));
        let routes = self.asked_routes().filter(|route| !route.check.is_empty() || has_worked(route));
        for route in Vec::from_iter(routes) {
            let Some((address, client)) = address.zip(client()) else { return };
            let mut backoff = Backoff::new(RETRY_FIRST, RETRY_LONGEST);
            loop {
                let found_port = self.open_ports.read(|open| open.http.unwrap_or(0));
                let answer = ask(&client, route, address, found_port, NEW_TIMEOUT).await;
                let Some(awaited) = awaited(route, answer) else { break };
                let message = TaskMessage::WaitingForPort { awaited };
                if progress.read(|last| *last != message) {
                    progress.set(message);
                }
                self.engine.env.sleep(backoff.next_wait()).await;
            }
        }
    }

    fn asked_routes(&self) -> impl Iterator<Item = &Route> {
        self.assignment.spec.routes.iter().filter(|route| route.forwards() && route.protocol() == "http")
    }
}

fn client() -> Option<Client> {
    let builder = skep_http::client_builder(skep_http::tls_trusting(Vec::new()).ok()?);
    builder.no_proxy().redirect(Policy::none()).pool_max_idle_per_host(0).build().ok()
}

/// The path as the task gets it.
fn path(route: &Route) -> &str {
    match (route.check.as_str(), route.path.as_str()) {
        ("", path) if route.strip || path.is_empty() => "/",
        ("", path) | (path, _) => path,
    }
}

/// Makes the request that the proxy would pass on. `found_port` is for a route that names none.
async fn ask(
    client: &Client,
    route: &Route,
    address: Ipv4Addr,
    found_port: u16,
    timeout: Duration,
) -> reqwest::Result<StatusCode> {
    let port = if route.port == 0 { found_port } else { route.port };
    let mut headers = route.request_headers.clone();
    let host = route.host.replace('*', "www");
    let scheme = if route.plain { "http" } else { "https" };
    for (name, value) in [(HOST.as_str(), &*host), ("x-forwarded-host", &host), ("x-forwarded-proto", scheme)]
    {
        if !headers.keys().any(|own| own.eq_ignore_ascii_case(name)) {
            headers.insert(name.into(), value.into());
        }
    }
    let mut request = client.get(format!("http://{address}:{port}{}", path(route))).timeout(timeout);
    for (name, value) in headers.iter().filter(|(_, value)| !value.is_empty()) {
        request = request.header(name, value);
    }
    Ok(request.send().await?.status())
}

/// What the task still waits for after this answer; none if it is good.
fn awaited(route: &Route, answer: reqwest::Result<StatusCode>) -> Option<String> {
    let has_check = !route.check.is_empty();
    let got = match answer {
        Ok(status) if status.is_server_error() || (has_check && status.is_client_error()) => {
            format!("it answers {}", status.as_u16())
        }
        Ok(_) => return None,
        Err(_) => "it does not answer".to_owned(),
    };
    let unlike = if has_check { "" } else { ", unlike the old version" };
    Some(format!("GET {} to succeed: {got}{unlike}", path(route)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_check_must_succeed_and_any_other_path_must_only_have_no_server_error() {
        let api = Route::at("shop.example.com/api").unwrap();
        let checked = Route { check: "/up".into(), ..api.clone() };
        let after = |route, status| awaited(route, Ok(StatusCode::from_u16(status).unwrap()));
        assert_eq!([200, 302, 404].map(|status| after(&api, status)), [None, None, None]);
        assert_eq!(after(&api, 500).unwrap(), "GET /api to succeed: it answers 500, unlike the old version");
        assert_eq!(after(&checked, 302), None);
        assert_eq!(after(&checked, 404).unwrap(), "GET /up to succeed: it answers 404");
        assert_eq!(path(&Route { strip: true, ..api.clone() }), "/");
    }
}
