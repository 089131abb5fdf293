//! Messages for Discord's webhooks, by "Execute Webhook" in its API reference.
//!
//! Discord also takes Slack's format, but cannot be told there to leave markup alone.

use reqwest::Url;
use serde_json::json;
use skep_model::Notice;

use crate::http::Request;
use crate::text::text;

/// A message has at most 2,000 characters, of which the code block takes 8.
const TEXT_BYTES_MAX: usize = 1992;
/// The flag that turns off the previews of links.
const SUPPRESS_EMBEDS: u32 = 1 << 2;

pub(crate) fn is_webhook(url: &Url) -> bool {
    let mut labels = url.host_str().unwrap_or_default().rsplit('.');
    matches!((labels.next(), labels.next()), (Some("com"), Some("discord" | "discordapp")))
}

pub(crate) fn request(mut url: Url, notice: &Notice) -> Request {
    let path = url.path().trim_end_matches('/').trim_end_matches("/slack").to_owned();
    url.set_path(&path);
    // Otherwise Discord reports success before it has stored the message.
    if !url.query_pairs().any(|(key, _)| key == "wait") {
        url.query_pairs_mut().append_pair("wait", "true");
    }
    // In a code block, only a backtick is markup.
    let content = format!("```\n{}\n```", text(notice, TEXT_BYTES_MAX).replace('`', "'"));
    let body = json!({"content": content, "allowed_mentions": {"parse": []}, "flags": SUPPRESS_EMBEDS});
    Request { url, headers: Vec::new(), json: Some(body.to_string()) }
}
