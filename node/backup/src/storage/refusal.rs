//! What an S3 server means by an error.

use reqwest::StatusCode;

use crate::Error;

/// Only the code, the region and a message in plain words are taken from the body: the rest may repeat the signed URL.
///
/// [`Error::Unreachable`] means that another attempt may succeed.
pub(super) fn explain(action: &str, path: &str, status: StatusCode, body: &[u8]) -> Error {
    let body = String::from_utf8_lossy(body);
    let code = element(&body, "Code").unwrap_or_default();
    let answer = format!("{code} (HTTP {})", status.as_u16());
    let what = format!("{action} {path}: {}", answer.trim_start());
    let refused = |hint: &str| Error::Refused(format!("{what}; {hint}"));
    match (status.as_u16(), code) {
        (_, "NoSuchBucket") => refused("the bucket does not exist, so create it first"),
        (404, "NoSuchKey") => Error::Missing(path.to_owned()),
        (404, "") if action == "read" || action == "delete" => Error::Missing(path.to_owned()),
        (416, _) => Error::Damaged(format!("{path} is too short")),
        _ if status == StatusCode::INSUFFICIENT_STORAGE || code.ends_with("QuotaExceeded") => {
            Error::Full(format!("cannot {what}"))
        }
        (_, "InvalidAccessKeyId") => refused("check the access key"),
        (_, "SignatureDoesNotMatch") => refused("check the secret key"),
        (_, "RequestTimeTooSkewed") => refused("check the clocks of the managers"),
        (301, _) | (_, "AuthorizationQueryParametersError" | "AuthorizationHeaderMalformed") => {
            match element(&body, "Region") {
                Some(region) => refused(&format!("the bucket is in the region {region}")),
                None => refused("check the host and the region"),
            }
        }
        // B2 also answers like this when a spending cap is reached.
        (401 | 403, _) => {
            let said = message(&body).map(|text| format!("it says \"{text}\"; ")).unwrap_or_default();
            refused(&format!("{said}check the credentials and what they allow"))
        }
        (408 | 429 | 500 | 502.., _) | (_, "RequestTimeout" | "OperationAborted" | "IncompleteBody") => {
            Error::Unreachable(format!("cannot {what}"))
        }
        _ => message(&body).map_or_else(|| Error::Refused(what.clone()), refused),
    }
}

/// The server's own explanation, unless it may hold a URL or a signature.
fn message(xml: &str) -> Option<&str> {
    let (text, _) = xml.split_once("<Message>")?.1.split_once('<')?;
    let is_letter = |letter: u8| letter.is_ascii_alphanumeric() || b".,:'()-".contains(&letter);
    let is_word = |word: &str| word.len() < 30 && word.bytes().all(is_letter);
    ((1..300).contains(&text.len()) && text.split(' ').all(is_word)).then_some(text)
}

/// The text of an XML element, if it is one word.
fn element<'a>(xml: &'a str, name: &str) -> Option<&'a str> {
    let (text, _) = xml.split_once(&format!("<{name}>"))?.1.split_once('<')?;
    let is_letter = |letter: u8| letter.is_ascii_alphanumeric() || b".-".contains(&letter);
    (text.len() < 60 && text.bytes().all(is_letter)).then_some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_quotes_the_providers_reason() {
        let body = "<Error><Code>AccessDenied</Code><Message>Cannot upload files, storage cap exceeded.</Message></Error>";
        let error = explain("write", "config", StatusCode::FORBIDDEN, body.as_bytes()).to_string();
        assert!(error.contains("it says \"Cannot upload files, storage cap exceeded.\""), "{error}");
    }
}
