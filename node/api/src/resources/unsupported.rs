//! Answers Docker's calls that Skep does not support, and calls on kinds of objects that never exist here.

use axum::extract::Path;
use axum::http::Method;
use skep_api_base::http::refusal::Refusal;
use skep_rest::ErrorCode;

/// Methods, path, and what the call would do. `{}` matches one part of a path, and a final `*` matches the
/// rest.
const MISSING: &[(&str, &str, &str)] = &[
    ("GET", "/containers/{}/attach/ws", "attaching to containers"),
    ("GET POST", "/containers/{}/*", "this call on a single container"),
    ("GET", "/images/search", "searching registries"),
    ("PUT", "/volumes/*", "changing volumes"),
    ("GET", "/plugins", "plugins"),
    ("GET POST DELETE", "/plugins/*", "plugins"),
    ("POST", "/checkpoints/*", "checkpoints"),
];

/// The error for a path that has no route. If it is a call of Docker's, the error names the missing feature.
pub(crate) fn refusal(method: &Method, path: &str) -> Refusal {
    let known = MISSING.iter().find(|(methods, pattern, _)| {
        methods.split(' ').any(|word| word == method.as_str()) && fits(pattern, path)
    });
    match known {
        Some((_, _, what)) => Refusal::unsupported(format!("{what} ({method} {path})")),
        None => Refusal::not_found("page not found").coded(ErrorCode::NoSuchCall),
    }
}

/// `GET /plugins/{name}/json`: there are no plugins.
pub(crate) async fn plugin(Path(name): Path<String>) -> Refusal {
    Refusal::not_found(format!("plugin \"{name}\" not found"))
}

fn fits(pattern: &str, path: &str) -> bool {
    let mut parts = path.split('/');
    for wanted in pattern.split('/') {
        match (wanted, parts.next()) {
            ("*", Some(part)) => return !part.is_empty(),
            ("{}", Some(part)) if !part.is_empty() => {}
            (wanted, Some(part)) if wanted == part => {}
            _ => return false,
        }
    }
    parts.next().is_none()
}

#[cfg(test)]
mod tests {
    use axum::http::StatusCode;

    use super::*;

    #[test]
    fn known_calls_are_named() {
        let search = refusal(&Method::GET, "/images/search");
        assert_eq!(search.status, StatusCode::NOT_IMPLEMENTED);
        assert_eq!(
            search.message,
            "searching registries (GET /images/search) is not supported by this version of Skep"
        );
        let socket = refusal(&Method::GET, "/containers/abc/attach/ws");
        assert_eq!(socket.status, StatusCode::NOT_IMPLEMENTED);
        let unknown = [("/containers", Method::POST), ("/volumes/", Method::POST), ("/x", Method::GET)];
        for (path, method) in unknown {
            assert_eq!(
                refusal(&method, path),
                Refusal::not_found("page not found").coded(ErrorCode::NoSuchCall),
                "{path}"
            );
        }
    }
}
