//! A message as JSON, with the headers and signature of Standard Webhooks 1.0 (standardwebhooks.com).

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use reqwest::Url;
use ring::hmac;
use skep_model::{Notice, Timestamp};
use skep_rest::{AlertMessage, AlertMessageData, rfc3339};

use crate::http::Request;
use crate::text::title;

/// A signing key in the form that libraries for Standard Webhooks take.
pub fn shown_secret(key: &[u8]) -> String {
    format!("whsec_{}", STANDARD.encode(key))
}

pub(crate) fn request(url: Url, key: &[u8], notice: &Notice, now: Timestamp) -> Result<Request, String> {
    let message = AlertMessage {
        r#type: if notice.alerts.is_empty() { "skep.test" } else { "skep.alerts" }.into(),
        timestamp: rfc3339(notice.alerts.iter().map(|alert| alert.changed_at).max().unwrap_or(now)),
        data: AlertMessageData {
            swarm: notice.swarm.to_string(),
            title: title(notice),
            alerts: notice.alerts.iter().map(Into::into).collect(),
        },
    };
    let body = serde_json::to_string(&message).map_err(|error| error.to_string())?;
    let (id, seconds) = (&notice.id, now.as_nanos() / 1_000_000_000);
    let signature =
        hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), format!("{id}.{seconds}.{body}").as_bytes());
    let headers = vec![
        ("webhook-id", id.clone()),
        ("webhook-timestamp", seconds.to_string()),
        ("webhook-signature", format!("v1,{}", STANDARD.encode(signature))),
    ];
    Ok(Request { url, headers, json: Some(body) })
}
