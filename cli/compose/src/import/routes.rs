//! Writes `x-skep.http` and `x-skep.canary`.

use super::declared::Declared;
use super::fields::Fields;
use super::section::{Section, duration, size};

/// Writes a route from the form that Skep's API shows.
pub(super) fn route(route: &mut Fields, declared: &mut Declared<'_>) -> Section {
    let mut section = Section::default();
    section.put("url", route.text("URL").map(|url| url.strip_prefix("https://").unwrap_or(&url).to_owned()));
    section.put("port", route.some_number("Port"));
    section.put("strip", route.is_true("Strip"));
    section.put("redirect", route.text("Redirect"));
    section.put("protocol", route.text("Protocol"));
    section.put("allow", route.words("Allow"));
    for (key, field) in [("basic_auth", "BasicAuth"), ("certificate", "Certificate")] {
        let name = route.within(field, |secret| {
            secret.ignore(&["SecretVersion"]);
            secret.text("SecretName")
        });
        section.put(key, name.map(|name| declared.secret(&name)));
    }
    section.put("headers", route.labels("ResponseHeaders"));
    section.put("request_headers", route.labels("RequestHeaders"));
    section.put("max_body", route.some_number("MaxBody").map(size));
    section.put("timeout", route.number("Timeout").map(duration));
    section.put("idle_timeout", route.number("IdleTimeout").map(duration));
    section.put("sticky", route.is_true("Sticky"));
    section.put("access_log", route.is_true("AccessLog"));
    section.put("maintenance_page", route.text("MaintenancePage"));
    section
}

pub(super) fn canary(canary: &mut Fields) -> Section {
    let mut section = Section::default();
    section.put("share", canary.ratio("Share").map(|percent| format!("{percent}%")));
    section.put("for", canary.number("Period").map(duration));
    section
}
