//! Sends a message by SMTP.

use lettre::address::Envelope;
use lettre::message::Mailbox;
use lettre::message::header::ContentType;
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Tls, TlsParameters};
use lettre::transport::smtp::extension::ClientId;
use lettre::transport::smtp::{self, SMTP_PORT, SUBMISSION_PORT, SUBMISSIONS_PORT};
use lettre::{AsyncSmtpTransport, AsyncTransport, Message, Tokio1Executor};
use percent_encoding::percent_decode_str;
use reqwest::Url;
use skep_model::{Notice, SendFailure};
use skep_runtime::Env;

use crate::send::unreachable;
use crate::text::{text, title};

const TEXT_BYTES_MAX: usize = 100_000;

/// What `smtp://USER:PASSWORD@HOST:PORT?from=ADDRESS&to=ADDRESS` says.
pub(crate) struct Mailing {
    host: String,
    port: u16,
    /// None for a connection without TLS.
    tls: Option<fn(TlsParameters) -> Tls>,
    login: Option<Credentials>,
    from: Mailbox,
    to: Vec<Mailbox>,
}

impl Mailing {
    pub(crate) fn of(url: &Url) -> Result<Self, String> {
        let (mut from, mut to, mut is_plain) = (None, Vec::new(), false);
        let mailbox = |key: &str, text: &str| {
            decoded(text).parse::<Mailbox>().map_err(|_| format!("{key}= in the URL is not a mail address"))
        };
        // Not as a form is read: a plus sign is common in addresses.
        for pair in url.query().into_iter().flat_map(|query| query.split('&')) {
            match pair.split_once('=') {
                Some(("from", address)) => from = Some(mailbox("from", address)?),
                Some(("to", list)) => {
                    list.split(',').try_for_each(|it| mailbox("to", it).map(|it| to.push(it)))?
                }
                Some(("tls", "off")) if url.scheme() == "smtp" => is_plain = true,
                _ => return Err("the URL for mail takes only from=, to= and, with smtp://, tls=off".into()),
            }
        }
        let from = from
            .filter(|_| !to.is_empty())
            .ok_or("the URL for mail must end with ?from=ADDRESS&to=ADDRESS")?;
        let login = match (url.username(), url.password()) {
            ("", None) => None,
            _ if is_plain => return Err("a password is not sent without TLS: remove it, or tls=off".into()),
            (user, Some(password)) => Some(Credentials::new(decoded(user), decoded(password))),
            (_, None) => return Err("the URL has a user, but no password".into()),
        };
        let (port, tls): (_, Option<fn(_) -> _>) = match url.scheme() {
            "smtps" => (SUBMISSIONS_PORT, Some(Tls::Wrapper)),
            _ if is_plain => (SMTP_PORT, None),
            _ => (SUBMISSION_PORT, Some(Tls::Required)),
        };
        let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']).to_owned();
        Ok(Self { host, port: url.port().unwrap_or(port), tls, login, from, to })
    }

    pub(crate) async fn send(self, env: &Env, notice: &Notice) -> Result<(), SendFailure> {
        let (message, host) = (self.message(notice)?, self.host.clone());
        let name =
            hello_name(&rustix::system::uname().nodename().to_string_lossy(), self.from.email.domain());
        let mut server =
            AsyncSmtpTransport::<Tokio1Executor>::builder_dangerous(&host).port(self.port).hello_name(name);
        if let Some(tls) = self.tls {
            let trusted = env.spawn_blocking("certificates", move || TlsParameters::new(host)).await;
            let trusted = trusted.map_err(|error| error.to_string())?;
            server = server.tls(tls(trusted.map_err(|error| unreachable(&error, &self.host))?));
        }
        if let Some(login) = self.login.clone() {
            server = server.credentials(login);
        }
        let (server, bytes) = (server.build::<Tokio1Executor>(), message.formatted());
        match server.send_raw(message.envelope(), &bytes).await {
            Ok(_) => Ok(()),
            // The library gives up at the first recipient that is refused.
            Err(error) if error.status().is_some() && self.to.len() > 1 && !is_about_login(&error) => {
                self.send_to_each(&server, &bytes).await
            }
            Err(error) => Err(refusal(&error, &self.host).into()),
        }
    }

    async fn send_to_each(
        &self,
        server: &AsyncSmtpTransport<Tokio1Executor>,
        message: &[u8],
    ) -> Result<(), SendFailure> {
        let (mut reached_others, mut refused) = (false, None);
        for (position, to) in (1..).zip(&self.to) {
            let envelope = Envelope::new(Some(self.from.email.clone()), vec![to.email.clone()]);
            match server.send_raw(&envelope.map_err(|error| error.to_string())?, message).await {
                Ok(_) => reached_others = true,
                Err(error) => refused = refused.or(Some((position, refusal(&error, &self.host)))),
            }
        }
        let Some((position, mut reason)) = refused else { return Ok(()) };
        if reached_others {
            reason = format!("address {position} of to= did not get the message, but others did: {reason}");
        }
        Err(SendFailure { reason, reached_others })
    }

    fn message(&self, notice: &Notice) -> Result<Message, String> {
        let id = format!("<{}@{}>", notice.id, self.from.email.domain());
        let head = Message::builder().from(self.from.clone()).message_id(Some(id)).subject(title(notice));
        let head = self.to.iter().cloned().fold(head, |head, to| head.to(to));
        head.header(ContentType::TEXT_PLAIN)
            .body(text(notice, TEXT_BYTES_MAX))
            .map_err(|error| error.to_string())
    }
}

/// The argument of EHLO, which should be a fully qualified name (RFC 5321, 4.1.1.1). Google's relay refuses `localhost` and
/// `[127.0.0.1]`, and Postfix is often set to refuse a name without a dot.
pub(crate) fn hello_name(hostname: &str, sender_domain: &str) -> ClientId {
    let is_label = |label: &str| {
        !["", "localhost", "localdomain"].contains(&label)
            && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    let qualified = [hostname, sender_domain]
        .into_iter()
        .find(|name| name.contains('.') && name.split('.').all(is_label));
    qualified.map(|name| ClientId::Domain(name.to_owned())).unwrap_or_default()
}

fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

/// The codes are those of RFC 4954.
fn is_about_login(error: &smtp::Error) -> bool {
    matches!(error.status().map(u16::from), Some(530 | 534 | 535))
}

/// The code of RFC 3463, like 5.7.30, by which providers explain their refusals.
fn enhanced_code(answer: &str) -> Option<&str> {
    answer.split_whitespace().find(|word| {
        let numbers = Vec::from_iter(word.split('.').map(str::parse::<u16>));
        matches!(numbers[..], [Ok(4 | 5), Ok(_), Ok(_)])
    })
}

/// The server's own words may quote the user and the addresses. The codes are those of RFC 5321.
fn refusal(error: &smtp::Error, host: &str) -> String {
    let words = error.to_string();
    let enhanced = enhanced_code(&words);
    match error.status().map(u16::from) {
        Some(code) => {
            let advice = match enhanced {
                _ if is_about_login(error) => ": check the user and the password",
                Some(enhanced) if !enhanced.starts_with("5.1.") => ": look that code up with your provider",
                _ if matches!(code, 550 | 551 | 553) => ": check from= and to=",
                _ => "",
            };
            let codes = enhanced.map_or_else(|| code.to_string(), |enhanced| format!("{code} {enhanced}"));
            format!("the mail server answered {codes}{advice}")
        }
        None if error.is_response() => {
            "its answer is not SMTP: check the port, and smtp:// or smtps://".into()
        }
        None => unreachable(error, host),
    }
}
