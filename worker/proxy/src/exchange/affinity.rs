//! Keeps a client on its side of a canary, and on its task.
//!
//! Each client has a lot below a million, and belongs to the canary if that is below the share. So a client
//! stays with the canary when the share grows.

use std::sync::atomic::Ordering::Relaxed;

use http::{HeaderMap, HeaderValue, header};

use super::visit::RequestContext;
use crate::routing::{Balancer, MILLION, stable_hash};

/// A million divided by the golden ratio. Its multiples spread evenly, so the share is met closely by any
/// number of clients. It has no factor in common with a million, so all lots are drawn.
const STEP: u64 = 618_033;

#[derive(Default)]
pub(super) struct Affinity {
    pub(super) canary: bool,
    pub(super) sticky: Option<u64>,
    /// The name of the sticky cookie, if the route has one.
    sticky_name: Option<String>,
    /// The canary's cookie, if the client lacks it.
    new_lot: Option<String>,
    secure: bool,
}

impl Affinity {
    pub(super) fn of(visit: &RequestContext<'_>, pool: &Balancer, sticky: bool) -> Self {
        let mut affinity = Self { secure: visit.is_secure(), ..Self::default() };
        let fields = &visit.request.fields;
        if sticky {
            let name = format!("skep-task-{}=", pool.cookie_suffix);
            affinity.sticky = cookie(fields, &name).and_then(|token| u64::from_str_radix(token, 16).ok());
            affinity.sticky_name = Some(name);
        }
        if let Some(canary) = pool.canary {
            // With the version in it, each canary gets other clients.
            let start = format!("skep-canary-{}={}.", pool.cookie_suffix, canary.version);
            let known = cookie(fields, &start).and_then(|lot| lot.parse().ok()).filter(|lot| *lot < MILLION);
            let lot = known.unwrap_or_else(|| draw(visit, &start));
            affinity.canary = lot < u64::from(canary.share);
            affinity.new_lot = known.is_none().then(|| format!("{start}{lot}"));
        }
        affinity
    }

    /// Takes the token of the task that has answered.
    pub(super) fn set_cookies(&self, token: u64, fields: &mut HeaderMap) {
        let moved = self.sticky_name.as_ref().filter(|_| self.sticky != Some(token));
        for pair in self.new_lot.iter().chain(&moved.map(|name| format!("{name}{token:x}"))) {
            let secure = if self.secure { "; Secure" } else { "" };
            if let Ok(value) =
                HeaderValue::try_from(format!("{pair}; Path=/; HttpOnly; SameSite=Lax{secure}"))
            {
                fields.append(header::SET_COOKIE, value);
            }
        }
    }
}

fn draw(visit: &RequestContext<'_>, salt: &str) -> u64 {
    match visit.forwarded.filter(|client| *client != visit.peer.address) {
        // A proxy's connection carries many clients.
        Some(client) => stable_hash(&format!("{salt}{client}")) % MILLION,
        None => {
            let draws = &visit.peer.thread.shared.draws;
            *visit.peer.lot.get_or_init(|| draws.fetch_add(1, Relaxed) % MILLION * STEP % MILLION)
        }
    }
}

/// The rest of the cookie that begins so.
fn cookie<'a>(fields: &'a HeaderMap, start: &str) -> Option<&'a str> {
    let values = fields.get_all(header::COOKIE).iter();
    let mut pairs = values.flat_map(|value| value.as_bytes().split(|byte| *byte == b';'));
    str::from_utf8(pairs.find_map(|pair| pair.trim_ascii().strip_prefix(start.as_bytes()))?).ok()
}
