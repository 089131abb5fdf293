//! Checks the URLs of receivers, and sends messages to them.

use std::error::Error;
use std::pin::Pin;
use std::time::Duration;

use reqwest::{StatusCode, Url};
use skep_model::{Channel, Notice, Receiver, SendFailure, limits};
use skep_runtime::Env;

use crate::mail::Mailing;
use crate::{chat, discord, http, webhook};

/// Time limit for one attempt.
const TIMEOUT: Duration = Duration::from_secs(15);

type Sending<'a> = Pin<Box<dyn Future<Output = Result<(), SendFailure>> + Send + 'a>>;

/// The channel for this URL. `format` names it, or is empty.
///
/// # Errors
/// If nothing could be sent to the URL in that format.
pub fn channel_of(url: &str, format: &str) -> Result<Channel, String> {
    let url = parse(url)?;
    let is_mail = url.scheme().starts_with("smtp");
    let channel = match (Channel::ALL.into_iter().find(|channel| channel.word() == format), url.host_str()) {
        (Some(channel), _) => channel,
        _ if !format.is_empty() => {
            return Err("the format must be webhook, slack, ntfy, mail or heartbeat".into());
        }
        _ if is_mail => Channel::Mail,
        _ if discord::is_webhook(&url) => Channel::Slack,
        (_, Some("hooks.slack.com")) => Channel::Slack,
        (_, Some("ntfy.sh")) => Channel::Ntfy,
        _ => Channel::Webhook,
    };
    match channel {
        Channel::Mail if is_mail => Mailing::of(&url).map(|_| channel),
        Channel::Mail => Err("the URL for mail must begin with smtp:// or smtps://".into()),
        _ if is_mail => Err(format!("the URL for the format {format} must begin with https:// or http://")),
        Channel::Ntfy => chat::ntfy_topic(&url).map(|_| channel),
        _ => Ok(channel),
    }
}

/// Makes one attempt, and succeeds if the receiver has accepted the message.
///
/// # Errors
/// Why it has not, for users.
pub fn send<'a>(env: &'a Env, receiver: &'a Receiver, notice: &'a Notice) -> Sending<'a> {
    Box::pin(async move {
        let late = |_| format!("it did not answer within {} s", TIMEOUT.as_secs());
        env.timeout(TIMEOUT, attempt(env, receiver, notice)).await.map_err(late)?
    })
}

async fn attempt(env: &Env, receiver: &Receiver, notice: &Notice) -> Result<(), SendFailure> {
    let url = parse(&String::from_utf8_lossy(&receiver.url.0))?;
    let request = match receiver.channel {
        Channel::Mail => return Box::pin(Mailing::of(&url)?.send(env, notice)).await,
        Channel::Webhook | Channel::Slack if discord::is_webhook(&url) => discord::request(url, notice),
        Channel::Webhook => webhook::request(url, &receiver.signing_key.0, notice, env.now())?,
        Channel::Slack => {
            return Ok(send_text(env, |bytes| Ok(chat::slack(url.clone(), notice, bytes))).await?);
        }
        Channel::Ntfy => return Ok(send_text(env, |bytes| chat::ntfy(&url, notice, bytes)).await?),
        Channel::Heartbeat => http::Request { url, headers: Vec::new(), json: None },
    };
    Ok(http::check_status(request.send(env).await?)?)
}

/// Servers that take these formats have limits of their own. A message that is too long for one would only grow with each
/// retry, so it is sent again in short. `request` gets the size of the text in bytes.
async fn send_text(
    env: &Env,
    request: impl Fn(usize) -> Result<http::Request, String>,
) -> Result<(), String> {
    let (full, short) = (request(chat::TEXT_BYTES_MAX)?, request(chat::SHORT_TEXT_BYTES_MAX)?);
    let can_shorten = full.json != short.json;
    let mut status = full.send(env).await?;
    if can_shorten && matches!(status, StatusCode::BAD_REQUEST | StatusCode::PAYLOAD_TOO_LARGE) {
        status = short.send(env).await?;
    }
    http::check_status(status)
}

fn parse(text: &str) -> Result<Url, String> {
    if text.len() > limits::RECEIVER_URL_BYTES_MAX {
        return Err(format!("the URL is longer than {} bytes", limits::RECEIVER_URL_BYTES_MAX));
    }
    let url = Url::parse(text).map_err(|error| format!("the URL is not valid: {error}"))?;
    if !["https", "http", "smtp", "smtps"].contains(&url.scheme()) || url.host_str().is_none_or(str::is_empty)
    {
        return Err("the URL must begin with https://, http://, smtp:// or smtps://, and a host".into());
    }
    match url.fragment() {
        Some(_) => Err("the URL has a #: in a password, write it as %23".into()),
        None => Ok(url),
    }
}

/// Why a connection failed. The outer errors quote the URL, and that of a wrong certificate goes on to list host names.
pub(crate) fn unreachable(error: &(dyn Error + 'static), host: &str) -> String {
    let text = skep_http::innermost(error);
    let reason = text.split(host).next().unwrap_or_default().trim_end_matches([' ', '"']);
    format!("the connection failed: {reason}")
}
