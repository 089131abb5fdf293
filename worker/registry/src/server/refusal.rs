//! Converts refusals of a registry into errors.

use std::time::{Duration, SystemTime};

use reqwest::header::{HeaderMap, RETRY_AFTER};
use reqwest::{Response, StatusCode};
use serde::Deserialize;

use super::failed::{FailedAttempt, Retry};
use crate::Error;

/// How many bytes of a refusal are read.
const TEXT_LIMIT: usize = 64 << 10;
/// How many characters of the registry's text appear in a message.
const WORDS_LIMIT: usize = 300;

#[derive(Deserialize)]
struct ErrorBody {
    errors: Vec<Refusal>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Refusal {
    code: String,
    message: String,
}

/// Converts an answer that is not a success into an error.
pub(crate) async fn refusal(registry: &str, what: &str, response: Response) -> FailedAttempt {
    let (status, headers) = (response.status(), response.headers().clone());
    let answer = read(response).await;
    let reason = match (words(&answer.message), answer.code.as_str()) {
        (message, _) if !message.is_empty() => message,
        (_, "") => status.canonical_reason().unwrap_or("no reason given").to_lowercase(),
        (_, code) => words(code),
    };
    let (registry, what, retry_after) = (registry.to_owned(), what.to_owned(), retry_after(&headers));
    let retry = retry(status);
    let error = match (status, answer.code.as_str()) {
        (StatusCode::TOO_MANY_REQUESTS, _) | (_, "TOOMANYREQUESTS") => {
            let error = Error::TooManyRequests { registry, reason, retry_after };
            return FailedAttempt { error, retry: Retry::Some, retry_after };
        }
        (StatusCode::UNAUTHORIZED, _) => Error::Unauthorized { registry, what, reason },
        (StatusCode::FORBIDDEN, _) => Error::Denied { what, reason },
        (StatusCode::NOT_FOUND, "NAME_UNKNOWN") => Error::RepositoryNotFound { what, reason },
        (StatusCode::NOT_FOUND, _) => Error::NotFound { what, reason },
        _ => Error::Refused { registry, what, status: status.as_u16(), code: answer.code, reason },
    };
    FailedAttempt { error, retry, retry_after }
}

fn retry(status: StatusCode) -> Retry {
    match status {
        // A proxy sends these while the registry behind it restarts.
        StatusCode::BAD_GATEWAY | StatusCode::SERVICE_UNAVAILABLE | StatusCode::GATEWAY_TIMEOUT => {
            Retry::Long
        }
        StatusCode::NOT_IMPLEMENTED => Retry::Never,
        StatusCode::REQUEST_TIMEOUT => Retry::Some,
        status if status.is_server_error() => Retry::Some,
        _ => Retry::Never,
    }
}

async fn read(mut response: Response) -> Refusal {
    let mut text = Vec::new();
    while let Ok(Ok(Some(chunk))) = tokio::time::timeout(super::transport::SILENCE, response.chunk()).await {
        text.extend_from_slice(&chunk);
        if text.len() > TEXT_LIMIT {
            return Refusal::default();
        }
    }
    let refusals = serde_json::from_slice::<ErrorBody>(&text).map(|refusals| refusals.errors);
    refusals.unwrap_or_default().into_iter().next().unwrap_or_default()
}

/// Makes text safe for a terminal: a single line without control characters.
fn words(text: &str) -> String {
    let text: String = text.chars().filter(|letter| !letter.is_control()).take(WORDS_LIMIT).collect();
    text.trim().trim_end_matches('.').to_owned()
}

/// Parses `Retry-After`, which contains seconds or a date.
fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?.trim();
    if let Ok(seconds) = text.parse() {
        return Some(Duration::from_secs(seconds));
    }
    let date = httpdate::parse_http_date(text).ok()?;
    Some(date.duration_since(SystemTime::now()).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(text: &str) -> Option<Duration> {
        let mut headers = HeaderMap::new();
        headers.insert(RETRY_AFTER, text.parse().unwrap());
        retry_after(&headers)
    }

    #[test]
    fn a_wait_is_given_in_seconds_or_as_a_date() {
        assert_eq!(of("120"), Some(Duration::from_secs(120)));
        let soon = httpdate::fmt_http_date(SystemTime::now() + Duration::from_secs(100));
        let wait = of(&soon).unwrap();
        assert!(wait > Duration::from_secs(50) && wait <= Duration::from_secs(100), "{wait:?}");
        assert_eq!(of("Wed, 21 Oct 2015 07:28:00 GMT"), Some(Duration::ZERO));
        assert_eq!(of("-1"), None);
        assert_eq!(of("soon"), None);
    }

    #[test]
    fn a_registrys_words_do_not_reach_the_terminal_raw() {
        assert_eq!(words("no\u{1b}[31m\nsuch image."), "no[31msuch image");
        assert_eq!(words(&"x".repeat(1000)).len(), WORDS_LIMIT);
    }
}
