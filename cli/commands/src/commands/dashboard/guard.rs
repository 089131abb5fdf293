//! Decides which requests are answered.
//!
//! The printed address has a code that works once. The page exchanges it for a token, and sends that in a header. It is
//! no cookie, because browsers send cookies to all ports of a host, and with requests that other pages make.

use std::sync::Arc;

use axum::Json;
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::{HeaderValue, StatusCode};
use parking_lot::Mutex;
use serde_json::{Value, json};
use skep_client::Failure;
use skep_model::Role;
use skep_terminal::output;
use subtle::ConstantTimeEq;

use super::answer::Refusal;

/// The page runs only its own scripts, talks only to this server, and cannot be put into another page.
const HEADERS: [(&str, &str); 6] = [
    (
        "content-security-policy",
        "default-src 'none'; style-src 'self'; img-src 'self'; connect-src 'self'; \
         script-src 'self' 'sha256-LghIUM3uY2Fp5u4gDAagYcTM5wYp8099H91XSsQ2Aaw='; \
         base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
    ),
    ("cross-origin-opener-policy", "same-origin"),
    ("cross-origin-resource-policy", "same-origin"),
    ("x-content-type-options", "nosniff"),
    ("referrer-policy", "same-origin"),
    ("cache-control", "no-store"),
];

pub(super) struct Guard {
    port: u16,
    read_only: bool,
    role: Role,
    code: Mutex<String>,
    token: String,
}

impl Guard {
    pub(super) fn new(port: u16, read_only: bool, role: Role) -> Result<Self, Failure> {
        Ok(Self { port, read_only, role, code: Mutex::new(secret()?), token: secret()? })
    }

    /// The address that lets the next browser in. A browser sends nothing after the `#` by itself.
    pub(super) fn address(&self) -> String {
        format!("http://127.0.0.1:{}/#code={}", self.port, self.code.lock())
    }

    fn exchange(&self, given: &str) -> Result<&str, Refusal> {
        let mut code = self.code.lock();
        if !same(given, &code) {
            return Err(Refusal::new(StatusCode::UNAUTHORIZED, "This address is wrong or was used before."));
        }
        *code = secret()?;
        Ok(&self.token)
    }

    fn check(&self, request: &Request) -> Result<(), Refusal> {
        let header =
            |name| request.headers().get(name).map(|value: &HeaderValue| value.to_str().unwrap_or_default());
        let forbidden = |text| Err(Refusal::new(StatusCode::FORBIDDEN, text));
        // Another site can let its own name lead to 127.0.0.1, and its requests then have that name.
        let Some(host) = header("host").filter(|host| is_loopback(host)) else {
            return forbidden("The dashboard answers only at 127.0.0.1 and localhost.");
        };
        if header("origin").is_some_and(|origin| origin.strip_prefix("http://") != Some(host)) {
            return forbidden("Other pages cannot use the dashboard.");
        }
        if !request.uri().path().starts_with("/api/") {
            return Ok(());
        }
        if !header("x-skep-token").is_some_and(|token| same(token, &self.token)) {
            return Err(Refusal::new(StatusCode::UNAUTHORIZED, "This browser has not been let in."));
        }
        if self.read_only && !request.method().is_safe() {
            return forbidden("This dashboard was started with --read-only.");
        }
        if self.role == Role::View && !request.method().is_safe() {
            return forbidden("Your role is view, which allows no changes and no shells.");
        }
        Ok(())
    }
}

/// Stands before every request.
pub(super) async fn admit(State(guard): State<Arc<Guard>>, request: Request, next: Next) -> Response {
    let mut response = match guard.check(&request) {
        Ok(()) => next.run(request).await,
        Err(refusal) => refusal.into_response(),
    };
    for (name, value) in HEADERS {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}

/// `POST /enter`, with the code.
pub(super) async fn enter(
    State(guard): State<Arc<Guard>>,
    Json(code): Json<String>,
) -> Result<Json<Value>, Refusal> {
    let token = guard.exchange(&code)?;
    // The browser is let in even if nobody reads this any more.
    drop(output::line(format!("A browser was let in. For another one: {}", guard.address())));
    Ok(Json(json!({ "Token": token, "ReadOnly": guard.read_only, "Role": guard.role.word() })))
}

/// Any port is right: `ssh -L` may have changed it.
fn is_loopback(host: &str) -> bool {
    let name =
        host.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok()).map_or(host, |(name, _)| name);
    ["127.0.0.1", "localhost", "[::1]"].contains(&name)
}

fn same(given: &str, secret: &str) -> bool {
    given.as_bytes().ct_eq(secret.as_bytes()).into()
}

fn secret() -> Result<String, Failure> {
    let bytes = ring::rand::generate::<[u8; 24]>(&ring::rand::SystemRandom::new());
    Ok(URL_SAFE_NO_PAD
        .encode(bytes.map_err(|error| Failure::operation("cannot get random numbers", error))?.expose()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(guard: &Guard, method: &str, [host, origin, token]: [&str; 3]) -> u16 {
        let mut request = Request::builder().method(method).uri("/api/x");
        for (name, value) in [("host", host), ("origin", origin), ("x-skep-token", token)] {
            request = if value.is_empty() { request } else { request.header(name, value) };
        }
        let checked = guard.check(&request.body(axum::body::Body::empty()).unwrap());
        checked.into_response().status().as_u16()
    }

    #[test]
    fn host_origin_and_token_must_all_be_right() {
        let guard = Guard::new(80, false, Role::Admin).unwrap();
        let token = guard.token.as_str();
        for (headers, expected) in [
            (["127.0.0.1:80", "", token], 200),
            (["localhost:9", "http://localhost:9", token], 200),
            (["[::1]", "http://[::1]", token], 200),
            (["localhost:9", "http://localhost:8", token], 403),
            (["localhost", "null", token], 403),
            (["localhost.example:80", "http://localhost.example:80", token], 403),
            (["", "", token], 403),
            (["localhost", "", ""], 401),
            (["localhost", "", &token[1..]], 401),
        ] {
            assert_eq!(status(&guard, "POST", headers), expected, "{headers:?}");
        }
    }

    #[test]
    fn read_only_refuses_every_change() {
        let guard = Guard::new(80, true, Role::Admin).unwrap();
        let asked = |method| status(&guard, method, ["localhost", "", &guard.token]);
        assert_eq!(["GET", "POST", "PUT", "DELETE"].map(asked), [200, 403, 403, 403]);
    }

    #[test]
    fn a_viewer_is_told_of_the_role_and_not_of_a_flag() {
        let guard = Guard::new(80, false, Role::View).unwrap();
        let request =
            Request::post("/api/x").header("host", "localhost").header("x-skep-token", &guard.token);
        let refusal = guard.check(&request.body(axum::body::Body::empty()).unwrap()).unwrap_err();
        assert!(format!("{refusal:?}").contains("Your role is view"));
    }

    #[test]
    fn a_code_works_once() {
        let guard = Guard::new(80, false, Role::Admin).unwrap();
        let address = guard.address();
        let code = address.split_once("#code=").unwrap().1;
        assert_eq!(["", code, code].map(|code| guard.exchange(code).is_ok()), [false, true, false]);
    }
}
