//! Converts `x-skep.http` and `x-skep.canary`.

use std::time::Duration;

use skep_model::units::{parse_bytes, parse_duration};
use skep_model::{Canary, ForwardAuth, Labels, RateLimit, RedirectPattern, Route, ServiceSpec, check_route};

use super::declared::DeclaredObjects;
use crate::keys::EXTENSION;
use crate::reader::{Diagnostics, Field};

const CANARY: Canary = Canary { share_ppm: 100_000, period: Duration::from_secs(300) };

/// Reads the routes and the canary of a service with these entries.
pub(super) fn routes(
    entries: &[Field<'_>],
    spec: &mut ServiceSpec,
    declared: &DeclaredObjects,
    out: &mut Diagnostics,
) {
    let find = |key: &str| entries.iter().find(|entry| entry.key == key);
    for field in find(EXTENSION)
        .map(|field| field.entries(out))
        .unwrap_or_default()
        .iter()
        .filter(|it| !it.node.is_null())
    {
        match field.key {
            "http" => {
                spec.routes =
                    field.one_or_more(out).iter().filter_map(|item| route(item, declared, out)).collect()
            }
            "canary" => spec.canary = Some(canary(field, out)),
            _ => {}
        }
    }
}

/// None if it is wrong, which is then reported.
fn route(item: &Field<'_>, declared: &DeclaredObjects, out: &mut Diagnostics) -> Option<Route> {
    let entries = if item.is_mapping() { item.entries(out) } else { Vec::new() };
    let url = entries.iter().find(|entry| entry.key == "url");
    if item.is_mapping() && url.is_none() {
        item.refuse(out, "needs the key 'url', e.g. url: shop.example.com");
        return None;
    }
    let mut route = url.unwrap_or(item).parsed(out, Route::at)?;
    for entry in &entries {
        match entry.key {
            "port" => route.port = entry.parsed(out, port)?,
            "strip" => route.strip = entry.switch(out)?,
            "redirect" => route.redirect = entry.parsed(out, Route::at)?.url(),
            "redirect_status" => route.redirect_status = entry.parsed(out, whole_number)?,
            "redirect_patterns" => {
                route.redirect_patterns = entry
                    .one_or_more(out)
                    .iter()
                    .map(|item| redirect_pattern(item, out))
                    .collect::<Option<_>>()?
            }
            "protocol" => route = entry.parsed(out, |word| route.clone().with_protocol(word))?,
            "deny" => route.deny = entry.switch(out)?,
            "internal" => route.internal = entry.switch(out)?,
            "forward_auth" => route.forward_auth = Some(forward_auth(entry, out)?),
            "rate_limit" => route.rate_limit = Some(rate_limit(entry, out)?),
            "compress" => route.compress = entry.switch(out)?,
            "buffer" => route.buffer = entry.switch(out)?,
            "allow" => route.allow = allowed(entry, out)?,
            "basic_auth" => route.basic_auth = Some(declared.secrets.named(entry, "secrets", out)?),
            "certificate" => route.certificate = Some(declared.secrets.named(entry, "secrets", out)?),
            "headers" => route.response_headers = headers(entry, out),
            "request_headers" => route.request_headers = headers(entry, out),
            "max_body" => route.max_body = entry.parsed(out, parse_bytes)?,
            "timeout" => route.timeout = Some(entry.parsed(out, parse_duration)?),
            "idle_timeout" => route.idle_timeout = Some(entry.parsed(out, parse_duration)?),
            "check" => route.check = entry.word(out)?,
            "sticky" => route.sticky = entry.switch(out)?,
            "access_log" => route.access_log = entry.switch(out)?,
            "maintenance_page" => route.maintenance_page = entry.text(out)?,
            _ => {}
        }
    }
    check_route(&route).map_err(|reason| item.refuse(out, reason)).ok().map(|()| route)
}

/// An empty list must not pass: it reads like "nobody", and would mean everybody.
fn allowed(field: &Field<'_>, out: &mut Diagnostics) -> Option<Vec<String>> {
    let items = if field.node.is_null() { Vec::new() } else { field.one_or_more(out) };
    if items.is_empty() {
        field.refuse_key(out, "is empty: name an address or a range, or remove the key to allow all clients");
        return None;
    }
    items.iter().map(|item| item.word(out)).collect()
}

fn headers(field: &Field<'_>, out: &mut Diagnostics) -> Labels {
    let entries = field.entries(out);
    let pair = |entry: &Field<'_>| {
        Some((entry.key.to_owned(), if entry.node.is_null() { String::new() } else { entry.word(out)? }))
    };
    entries.iter().filter_map(pair).collect()
}

fn port(text: &str) -> Result<u16, String> {
    text.parse()
        .ok()
        .filter(|port| *port != 0)
        .ok_or_else(|| format!("'{text}' is not a port from 1 to 65535"))
}

fn forward_auth(field: &Field<'_>, out: &mut Diagnostics) -> Option<ForwardAuth> {
    let mut auth = ForwardAuth::default();
    if !field.is_mapping() {
        return Some(ForwardAuth { url: field.word(out)?, ..auth });
    }
    for entry in field.entries(out) {
        match entry.key {
            "url" => auth.url = entry.word(out)?,
            "headers" => {
                auth.headers =
                    entry.one_or_more(out).iter().map(|name| name.word(out)).collect::<Option<_>>()?
            }
            "sign_in" => auth.sign_in = entry.word(out)?,
            _ => {}
        }
    }
    Some(auth)
}

fn rate_limit(field: &Field<'_>, out: &mut Diagnostics) -> Option<RateLimit> {
    if !field.is_mapping() {
        return field.parsed(out, rate);
    }
    let mut limit = RateLimit { period: Duration::from_secs(1), ..RateLimit::default() };
    for entry in field.entries(out) {
        match entry.key {
            "requests" => limit.requests = entry.parsed(out, whole_number)?,
            "per" => limit.period = entry.parsed(out, parse_duration)?,
            "burst" => limit.burst = entry.parsed(out, whole_number)?,
            _ => {}
        }
    }
    Some(limit)
}

/// Reads `100/s` or `20/10m`.
fn rate(text: &str) -> Result<RateLimit, String> {
    let parsed = text.split_once('/').and_then(|(requests, period)| {
        let period =
            parse_duration(period.trim()).or_else(|_| parse_duration(&format!("1{}", period.trim())));
        Some(RateLimit { requests: requests.trim().parse().ok()?, period: period.ok()?, burst: 0 })
    });
    parsed.ok_or_else(|| format!("'{text}' is not a rate: write it like 100/s, 20/m or 5/10s"))
}

fn redirect_pattern(item: &Field<'_>, out: &mut Diagnostics) -> Option<RedirectPattern> {
    let mut pattern = RedirectPattern::default();
    for entry in item.entries(out) {
        match entry.key {
            "from" => pattern.from = entry.word(out)?,
            "to" => pattern.to = entry.word(out)?,
            "status" => pattern.status = entry.parsed(out, whole_number)?,
            _ => {}
        }
    }
    // A warning, because imported patterns may have the same mistakes.
    ineffective(&pattern).into_iter().for_each(|reason| item.warn(out, reason));
    Some(pattern)
}

/// Why a pattern that can be compiled would not do what it seems to.
fn ineffective(RedirectPattern { from, to, .. }: &RedirectPattern) -> Option<String> {
    if from.starts_with("^/") {
        return Some(format!(
            "'{from}' never matches, because a URL begins with its scheme: begin it with ^https://[^/]+/"
        ));
    }
    let regex = RedirectPattern::compile(from).ok()?;
    let is_group = |name: &str| {
        name.parse().map_or_else(
            |_| regex.capture_names().any(|it| it == Some(name)),
            |number: usize| number < regex.captures_len(),
        )
    };
    let to = to.replace("$$", "");
    let mut names = to.split('$').skip(1).flat_map(|rest| {
        rest.trim_start_matches('{').split(|it: char| !it.is_alphanumeric() && it != '_').next()
    });
    let unknown = names.find(|name| !name.is_empty() && !is_group(name))?;
    Some(format!("'from' has no group {unknown}; before a letter or digit, write a group like $${{1}}"))
}

fn whole_number<T: std::str::FromStr>(text: &str) -> Result<T, String> {
    text.parse().map_err(|_| format!("'{text}' is not a whole number, or is too large"))
}

fn canary(field: &Field<'_>, out: &mut Diagnostics) -> Canary {
    let mut canary = CANARY;
    for entry in field.entries(out) {
        match entry.key {
            "share" => canary.share_ppm = entry.parsed(out, share).unwrap_or(CANARY.share_ppm),
            "for" => canary.period = entry.parsed(out, parse_duration).unwrap_or(CANARY.period),
            _ => {}
        }
    }
    canary
}

fn share(text: &str) -> Result<u32, String> {
    let percent = text.strip_suffix('%').and_then(|number| number.trim().parse::<f64>().ok());
    let ppm =
        percent.map(|percent| (percent * 10_000.0).round() as u32).filter(|ppm| (1..1_000_000).contains(ppm));
    ppm.ok_or_else(|| format!("'{text}' is not a share: write it like 10%, above 0% and below 100%"))
}
