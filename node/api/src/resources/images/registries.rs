//! Pulls and pushes images, and checks registry logins.

use axum::Json;
use axum::extract::{FromRequestParts, Path};
use axum::http::request::Parts;
use axum::http::{HeaderMap, Method};
use axum::response::Response;
use futures::StreamExt;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::registries::{ImagePull, ImagePush, RegistryHost, TransferLines};
use skep_api_base::http::body::{JsonBody, json_line, streamed};
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_model::ImageName;
use skep_rest::{AuthConfig, DistributionInspect, LoginAnswer};

use super::build_keys::sent_login;
use crate::resources::unsupported;

/// Docker's header for the registry login.
const LOGIN_HEADER: &str = "x-registry-auth";

/// The registry login sent with a request.
#[derive(Clone, Debug, Default)]
pub(crate) struct RegistryLogin(pub(crate) Option<AuthConfig>);

impl<S: Sync> FromRequestParts<S> for RegistryLogin {
    type Rejection = Refusal;

    async fn from_request_parts(parts: &mut Parts, _state: &S) -> Result<Self, Refusal> {
        let Some(header) = parts.headers.get(LOGIN_HEADER) else { return Ok(Self(None)) };
        let read = header.to_str().ok().map(AuthConfig::from_header);
        match read {
            Some(Ok(login)) => Ok(Self(login)),
            _ => Err(Refusal::malformed(
                "the header X-Registry-Auth cannot be read: it must be JSON in URL-safe base64",
            )),
        }
    }
}

/// `POST /images/create?fromImage=`.
pub(crate) async fn pull(
    registry_host: &dyn RegistryHost,
    params: &Params,
    login: RegistryLogin,
) -> Result<Response, Refusal> {
    let name = params.get("fromImage").unwrap_or_default();
    let tag = params.get("tag");
    let pull = ImagePull {
        image: tag.map_or_else(|| name.to_owned(), |tag| with_tag(name, tag)),
        platform: params.get("platform").map(str::to_owned),
        // Docker's clients always send a tag, by default "latest". A request without a tag asks for all tags.
        all_tags: tag.is_none() && !has_tag(name),
        login: login.0,
    };
    Ok(answer(registry_host.image_pull(pull).await?))
}

/// `POST /images/{name}/push?tag=`.
pub(crate) async fn push(
    registry_host: &dyn RegistryHost,
    name: &str,
    params: &Params,
    login: RegistryLogin,
) -> Result<Response, Refusal> {
    let tag = params.get("tag");
    let push = ImagePush {
        image: tag.map_or_else(|| name.to_owned(), |tag| with_tag(name, tag)),
        all_tags: tag.is_none() && !has_tag(name),
        login: login.0,
    };
    Ok(answer(registry_host.image_push(push).await?))
}

/// `GET /distribution/{name}/json`. In a batch, the logins for all registries come in one header, as for a build.
pub(crate) async fn distribution(
    registry_host: Uses<dyn RegistryHost>,
    Path(path): Path<String>,
    login: RegistryLogin,
    headers: HeaderMap,
) -> Result<Json<DistributionInspect>, Refusal> {
    match path.rsplit_once('/') {
        Some((name, "json")) => {
            let login = login.0.or_else(|| sent_login(&headers, ImageName::split(name).full_registry()));
            Ok(Json(registry_host.distribution(name, login).await?))
        }
        _ => Err(unsupported::refusal(&Method::GET, &format!("/distribution/{path}"))),
    }
}

/// `POST /auth`.
pub(crate) async fn log_in(
    registry_host: Uses<dyn RegistryHost>,
    JsonBody(login): JsonBody<AuthConfig>,
) -> Result<Json<LoginAnswer>, Refusal> {
    Ok(Json(registry_host.registry_login(login).await?))
}

/// Adds a tag to a name. Docker's clients also send digests as tags.
fn with_tag(name: &str, tag: &str) -> String {
    let mark = if tag.contains(':') { '@' } else { ':' };
    format!("{name}{mark}{tag}")
}

fn has_tag(name: &str) -> bool {
    ImageName::split(name).has_version()
}

fn answer(lines: TransferLines) -> Response {
    streamed("application/json", lines.map(|line| json_line(&line)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tags_and_digests_are_distinguished() {
        assert_eq!(with_tag("nginx", "1"), "nginx:1");
        assert_eq!(with_tag("nginx", "sha256:ab"), "nginx@sha256:ab");
        assert!(has_tag("localhost:5000/a:1") && has_tag("a@sha256:ab"));
        assert!(!has_tag("localhost:5000/a") && !has_tag("nginx"));
    }
}
