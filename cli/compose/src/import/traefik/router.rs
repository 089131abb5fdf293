//! Traefik's routers, as its public entry points see them.

use super::chain::Chain;
use super::installation::EntryPoint;
use super::report::Report;
use super::rule::Rule;
use super::services::{name, with_dashes};
use super::settings::Settings;
use super::sources::{Source, Sources};

/// A router on one entry point.
#[derive(Debug)]
pub(super) struct Router<'s> {
    pub(super) id: RouterId<'s>,
    pub(super) rule: Rule,
    pub(super) priority: i64,
    pub(super) has_tls: bool,
    /// Whether it takes all requests for its hosts, because Traefik decides in the handshake.
    pub(super) takes_connections: bool,
    pub(super) action: Action<'s>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RouterId<'s> {
    /// The service with its labels.
    pub(super) service: &'s str,
    pub(super) name: String,
}

#[derive(Debug)]
pub(super) enum Action<'s> {
    /// With the service that gets the route.
    Serve(&'s str, Box<Chain<'s>>),
    /// Routes with TLS do that by themselves.
    RedirectToHttps,
    /// With the reason. It may refuse any request.
    Untranslatable(String),
}

impl<'s> Router<'s> {
    pub(super) fn chain(&self) -> Option<&Chain<'s>> {
        if let Action::Serve(_, chain) = &self.action { Some(chain) } else { None }
    }
}

/// The routers on ports 80 and 443, highest priority first. The others are reported.
pub(super) fn public_routers<'s>(sources: &Sources<'s>, report: &mut Report<'s>) -> Vec<Router<'s>> {
    let mut all: Vec<Router<'s>> = sources.traefik.entry_points.iter().filter_map(redirection).collect();
    for source in &sources.all {
        let id = |router: &str| RouterId { service: name(source.spec), name: router.to_owned() };
        let declared = source.settings.at("http.routers");
        for (router, settings) in declared.entries() {
            let found = source
                .unseen
                .clone()
                .map_or_else(|| http_routers(&id(router), settings, source, sources), Err);
            all.extend(found.map_err(|reason| report.lose(&id(router), reason)).unwrap_or_default());
        }
        if source.unseen.is_none() && declared.children.is_empty() {
            all.extend(implied_routers(&id(&with_dashes(name(source.spec))), source, sources));
        }
        for protocol in ["tcp", "udp"] {
            for (router, settings) in source.settings.at(protocol).at("routers").entries() {
                let id = id(&format!("{router} ({protocol})"));
                report.lose(&id, "routes are for HTTP: publish a port instead");
                let takes_part = protocol == "tcp" && source.unseen.is_none();
                all.extend(tcp_router(id, settings, sources).filter(|_| takes_part));
            }
        }
    }
    all.sort_by_key(|router| std::cmp::Reverse(router.priority));
    all
}

fn entry_points<'e>(router: &Settings, all: &'e [EntryPoint]) -> Vec<&'e EntryPoint> {
    let named = router.list("entrypoints");
    let is_default = |it: &EntryPoint| it.settings.is_on("asdefault");
    let is_used = |it: &&EntryPoint| match named[..] {
        [] => is_default(it) || (it.name != "traefik" && !all.iter().any(is_default)),
        _ => named.contains(&it.name.as_str()),
    };
    all.iter().filter(is_used).collect()
}

fn http_routers<'s>(
    id: &RouterId<'s>,
    settings: &Settings,
    source: &Source<'s>,
    sources: &Sources<'s>,
) -> Result<Vec<Router<'s>>, String> {
    let text = settings.get("rule").map_or_else(|| default_rule(source, sources), |rule| rule.text.clone());
    let is_old = settings.get("rulesyntax").map_or(sources.traefik.has_old_rules(), |it| it.text == "v2");
    let priority = Some(settings.number("priority")).filter(|it| *it != 0);
    let used = entry_points(settings, &sources.traefik.entry_points);
    let on = |entry_point: &&EntryPoint| {
        let tls = settings.section("tls").or(entry_point.settings.section("http.tls"));
        (if tls.is_some() { entry_point.is_https } else { entry_point.is_http }).then_some(())?;
        let rule = Rule::parse(&text, is_old);
        let handshake = tls.map_or(Ok(Vec::new()), |tls| handshake(tls, source, sources));
        let takes_connections = handshake.is_err();
        let action = handshake.and_then(|omitted| {
            rule.fault.clone().or_else(|| source.fault.clone()).map_or(Ok(()), Err)?;
            let mut chain = Chain::default();
            chain.omitted = omitted;
            let names =
                [entry_point.settings.list("http.middlewares"), settings.list("middlewares")].concat();
            let extended = chain.extend(&names, source.provider, sources);
            if chain.to_https && tls.is_none() {
                return Ok(Action::RedirectToHttps);
            }
            let service = extended.and_then(|()| service(&id.name, settings, source, sources))?;
            Ok(Action::Serve(chain.lead_to(&service, source, sources)?, Box::new(chain)))
        });
        Some(Router {
            id: id.clone(),
            rule,
            priority: priority.unwrap_or(text.len().try_into().unwrap_or_default()),
            has_tls: tls.is_some(),
            takes_connections,
            action: action.unwrap_or_else(Action::Untranslatable),
        })
    };
    let routers: Vec<Router<'s>> = used.iter().filter_map(on).collect();
    match used.first() {
        _ if !routers.is_empty() => Ok(routers),
        None => Err(format!("Traefik has no entry point {}", settings.text("entrypoints"))),
        Some(first) if used.iter().any(|it| it.is_http || it.is_https) => {
            Err(format!("it has TLS on port 80, or none on port 443 (entry point {})", first.name))
        }
        Some(EntryPoint { name, .. }) => Err(format!(
            "its entry point {name} is not public on port 80 or 443; --traefik-entrypoint {name} makes it so"
        )),
    }
}

/// The name of Traefik's service for a router.
fn service(
    router: &str,
    settings: &Settings,
    source: &Source<'_>,
    sources: &Sources<'_>,
) -> Result<String, String> {
    Chain::refuse_any(settings, &["parentRefs"])?;
    let of = |source: &Source<'_>| match &source.settings.at("http.services").children[..] {
        _ if settings.is_used("service") => Ok(settings.text("service").to_owned()),
        [] if source.provider != "file" => Ok(with_dashes(name(source.spec))),
        [(only, _)] if source.provider != "file" => Ok(only.clone()),
        _ => Err("it does not name its service".to_owned()),
    };
    let is_declared = !source.settings.at("http.routers").children.is_empty();
    if is_declared
        && sources.defining("http.routers", router, source.provider)?.iter().any(|it| of(it.0) != of(source))
    {
        return Err("two services define it, in different ways".into());
    }
    of(source)
}

/// What a router's TLS options ask for and routes do not.
///
/// # Errors
/// If clients may need a certificate.
fn handshake(tls: &Settings, source: &Source<'_>, sources: &Sources<'_>) -> Result<Vec<String>, String> {
    // Traefik falls back to the default if the routers of a host disagree.
    let mut options: Vec<&Settings> =
        sources.traefik.files.iter().map(|it| it.at("tls.options.default")).collect();
    if !["", "default"].contains(&tls.text("options")) {
        options.push(sources.find("tls.options", tls.text("options"), source.provider)?.1);
    }
    if options
        .iter()
        .any(|it| it.is_used("clientauth") && it.text("clientauth.clientauthtype") != "NoClientCert")
    {
        return Err("routes cannot ask for client certificates".into());
    }
    let needs_newest = options.iter().any(|it| it.text("minversion") == "VersionTLS13");
    Ok(needs_newest.then(|| "its minVersion: routes accept TLS 1.2".to_owned()).into_iter().collect())
}

fn default_rule(source: &Source<'_>, sources: &Sources<'_>) -> String {
    let template = sources.traefik.settings.at("providers").at(source.provider).get("defaultrule");
    let rule = template
        .map_or("Host(`{{normalize .Name}}`)", |it| &it.text)
        .replace("{{ ", "{{")
        .replace(" }}", "}}");
    // The name of a container is not known in advance.
    if source.provider == "docker" && !sources.traefik.settings.is_on("providers.docker.swarmmode") {
        return if template.is_some() { rule } else { format!("Host(`{}`)", with_dashes(name(source.spec))) };
    }
    rule.replace("{{normalize .Name}}", &with_dashes(name(source.spec)))
        .replace("{{.Name}}", name(source.spec))
}

/// Traefik makes a router for a service that has none. It has no middlewares of its own, so to miss it opens nothing.
fn implied_routers<'s>(id: &RouterId<'s>, source: &Source<'s>, sources: &Sources<'s>) -> Vec<Router<'s>> {
    let has_rule = sources.traefik.settings.at("providers").at(source.provider).is_used("defaultrule");
    let is_meant = has_rule && source.settings.get("http.services").is_some();
    let found = is_meant.then(|| http_routers(id, &Settings::default(), source, sources).ok());
    found.flatten().into_iter().flatten().filter(|it| it.chain().is_some()).collect()
}

fn redirection<'s>(entry_point: &EntryPoint) -> Option<Router<'s>> {
    let settings =
        entry_point.settings.get("http.redirections.entrypoint").filter(|_| entry_point.is_http)?;
    Some(Router {
        id: RouterId { service: "", name: format!("{}-to-{}", entry_point.name, settings.text("to")) },
        rule: Rule::parse("Host(`*`)", false),
        priority: settings.text("priority").parse().unwrap_or(i64::MAX),
        has_tls: false,
        takes_connections: false,
        action: Action::RedirectToHttps,
    })
}

/// A TCP router takes connections away from those for HTTP, except one for TLS with any name.
fn tcp_router<'s>(id: RouterId<'s>, settings: &Settings, sources: &Sources<'s>) -> Option<Router<'s>> {
    let has_tls = settings.section("tls").is_some();
    let rule = settings.text("rule").replace("HostSNI", "Host");
    let used = entry_points(settings, &sources.traefik.entry_points);
    let is_public = used.iter().any(|it| if has_tls { it.is_https } else { it.is_http });
    (is_public && !(has_tls && rule.contains("`*`"))).then(|| Router {
        id,
        rule: Rule::parse(&rule, sources.traefik.has_old_rules()),
        priority: i64::MAX,
        has_tls,
        takes_connections: true,
        action: Action::Untranslatable("routes are for HTTP: publish a port instead".into()),
    })
}
