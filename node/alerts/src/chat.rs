//! Messages for Slack's incoming webhooks and for ntfy.

use reqwest::Url;
use serde_json::json;
use skep_model::Notice;

use crate::http::Request;
use crate::text::{text, title};

/// Slack advises at most 4,000 characters. ntfy takes 4,096 bytes, and twice as many for the JSON around them.
pub(crate) const TEXT_BYTES_MAX: usize = 3500;
/// For a server that has refused a longer text.
pub(crate) const SHORT_TEXT_BYTES_MAX: usize = 900;

pub(crate) fn slack(url: Url, notice: &Notice, bytes_max: usize) -> Request {
    let text = without_markup(&text(notice, bytes_max));
    let body = json!({"text": text, "mrkdwn": false, "unfurl_links": false, "unfurl_media": false});
    Request { url, headers: Vec::new(), json: Some(body.to_string()) }
}

/// In Slack, mentions and links with a label are in angle brackets. Other servers that take its format also act on
/// `@channel` and `[label](url)`, which a space without width breaks up.
fn without_markup(text: &str) -> String {
    let escaped = text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    // The digest of an image must stay as it is, to be copied.
    escaped.replace('@', "@\u{200b}").replace("@\u{200b}sha256:", "@sha256:").replace("](", "]\u{200b}(")
}

/// ntfy also takes its settings from headers. In its JSON, a text cannot become one.
pub(crate) fn ntfy(url: &Url, notice: &Notice, bytes_max: usize) -> Result<Request, String> {
    let (url, topic) = ntfy_topic(url)?;
    let open = notice.alerts.iter().filter(|alert| alert.ended_at.is_none());
    let (priority, tag) = match open.map(|alert| alert.is_fault).max() {
        Some(true) => (4, "rotating_light"),
        Some(false) => (3, "warning"),
        None => (3, "white_check_mark"),
    };
    let (title, message) = (title(notice), text(notice, bytes_max));
    let body =
        json!({"topic": topic, "title": title, "message": message, "priority": priority, "tags": [tag]});
    Ok(Request { url, headers: Vec::new(), json: Some(body.to_string()) })
}

/// The URL of the server, which takes JSON, and the topic.
pub(crate) fn ntfy_topic(url: &Url) -> Result<(Url, String), String> {
    let (path, topic) = url.path().rsplit_once('/').unwrap_or_default();
    if !(1..=64).contains(&topic.len())
        || !topic.bytes().all(|it| it.is_ascii_alphanumeric() || b"-_".contains(&it))
    {
        return Err("the URL for ntfy must end with a topic: up to 64 letters, digits, - and _".into());
    }
    let mut server = url.clone();
    server.set_path(&format!("{path}/"));
    Ok((server, topic.to_owned()))
}
