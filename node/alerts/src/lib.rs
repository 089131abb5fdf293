//! Sends one message to one receiver of alerts. What is sent when is decided by managers.
//!
//! A receiver's URL is a secret, so no error holds any part of it, or anything that the receiver has answered but its
//! status. The texts of alerts quote names and containers' output. Each channel shows them as plain text.
//!
//! ```text
//! send.rs      checks URLs, and sends through the right channel
//! text.rs      the title and the text of a message
//! webhook.rs   JSON, signed as Standard Webhooks prescribes
//! chat.rs      the formats of Slack and ntfy
//! discord.rs   that of Discord
//! mail.rs      SMTP
//! http.rs      requests
//! ```

mod chat;
mod discord;
mod http;
mod mail;
mod send;
#[cfg(test)]
mod send_test;
mod text;
mod webhook;

pub use send::{channel_of, send};
pub use webhook::shown_secret;
