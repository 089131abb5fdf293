//! Translates Traefik's static settings into a command for the swarm.

use std::collections::BTreeSet;

use skep_model::address_range;

use super::installation::{EntryPoint, Installation};
use super::services::variables;
use super::settings::Settings;
use super::sources::Sources;

/// `skep swarm update` with the flags that Traefik's settings ask for. Words in capitals are for the user to fill in.
pub(super) fn command(sources: &Sources<'_>) -> Option<String> {
    let traefik = sources.traefik;
    let mut flags = Vec::new();
    for (setting, flag) in
        [("proxyprotocol", "--proxy-protocol-from"), ("forwardedheaders", "--trusted-proxy")]
    {
        let ranges = public(traefik).flat_map(|it| it.settings.at(setting).list("trustedips"));
        let ranges: BTreeSet<&str> = ranges.filter(|range| address_range(range).is_some()).collect();
        flags.extend((!ranges.is_empty()).then(|| format!("{flag} {}", Vec::from_iter(ranges).join(","))));
    }
    let resolvers =
        || traefik.settings.at("certificatesresolvers").entries().map(|(name, it)| (name, it.at("acme")));
    // A swarm has one account. A staging server is usually there beside the real one.
    if let Some((_, acme)) = resolvers().min_by_key(|(_, acme)| acme.text("caserver").contains("staging")) {
        let flag =
            |key, flag: &str| acme.is_used(key).then(|| format!("{flag}{}", word(acme.text(key), "VALUE")));
        flags.extend(flag("email", "--acme-email "));
        flags.extend(flag("caserver", "--acme-directory "));
        flags.extend(flag("eab.kid", "--acme-eab key=").map(|flag| flag + ",secret-file=FILE"));
    }
    let challenges =
        resolvers().filter_map(|(name, acme)| Some(dns(name, acme.section("dnschallenge")?, sources)));
    flags.extend(BTreeSet::from_iter(challenges));
    (!flags.is_empty()).then(|| format!("skep swarm update {}", flags.join(" ")))
}

/// The settings that concern all routes, and that the command cannot express.
pub(super) fn lost(traefik: &Installation<'_>) -> Vec<String> {
    let mut lost = Vec::new();
    for EntryPoint { name, settings, .. } in public(traefik) {
        for (setting, advice) in [
            ("forwardedHeaders.insecure", "name your load balancers with skep swarm update --trusted-proxy"),
            (
                "proxyProtocol.insecure",
                "name your load balancers with skep swarm update --proxy-protocol-from",
            ),
        ] {
            lost.extend(
                settings
                    .is_on(setting)
                    .then(|| format!("{setting} of Traefik's entry point {name}: {advice}")),
            );
        }
        if settings.get("http.encodedcharacters").is_some() {
            lost.push(format!("encodedCharacters of Traefik's entry point {name}: routes pass escapes on"));
        }
    }
    if traefik.files.iter().any(|file| file.is_used("tls.certificates") || file.is_used("tls.stores")) {
        lost.push("the certificates in Traefik's files: give their routes a 'certificate'".into());
    }
    lost
}

fn public<'t>(traefik: &'t Installation<'_>) -> impl Iterator<Item = &'t EntryPoint> {
    traefik.entry_points.iter().filter(|it| it.is_http || it.is_https)
}

fn dns(resolver: &str, challenge: &Settings, sources: &Sources<'_>) -> String {
    let routers = sources.all.iter().flat_map(|source| source.settings.at("http.routers").entries());
    let of_entry_points = public(sources.traefik).map(|it| it.settings.at("http.tls"));
    let users = routers.map(|(_, router)| router.at("tls")).chain(of_entry_points);
    let settings = users.filter(|tls| tls.text("certresolver") == resolver).flat_map(Settings::leaves);
    let names = settings.filter(|(keys, _)| keys.iter().any(|key| key == "main" || key.starts_with("sans")));
    let names = names.flat_map(|(_, names)| names.split(',')).map(str::trim);
    // The shell must not see the star.
    let domain = |name: &str| match name.strip_prefix("*.") {
        Some(parent) => format!("'*.{}'", word(parent, "YOUR_DOMAIN")),
        None => word(name, "YOUR_DOMAIN").to_owned(),
    };
    let mut domains: BTreeSet<String> = names.map(domain).collect();
    domains.extend(domains.is_empty().then(|| "YOUR_DOMAIN".into()));
    let variables = variables(sources.traefik.spec);
    let variable =
        |name, unknown| word(variables.iter().find(|it| it.0 == name).map_or("", |it| it.1), unknown);
    let provider = match challenge.text("provider") {
        "cloudflare" => "cloudflare".to_owned(),
        "rfc2136" => {
            let (server, key) =
                (variable("RFC2136_NAMESERVER", "SERVER"), variable("RFC2136_TSIG_KEY", "KEY"));
            format!("rfc2136,server={server},key={key}")
        }
        _ => "hook,url=URL".to_owned(),
    };
    format!(
        "--acme-dns provider={provider},domain={},secret-file=FILE",
        Vec::from_iter(domains).join(",domain=")
    )
}

/// The text, if a shell takes it as one plain word.
fn word<'t>(text: &'t str, unknown: &'t str) -> &'t str {
    let is_plain = text.chars().all(|it| it.is_ascii_alphanumeric() || "-_.:/@+".contains(it));
    if is_plain && !text.is_empty() { text } else { unknown }
}
