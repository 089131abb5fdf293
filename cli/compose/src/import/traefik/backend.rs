//! Finds the service of the swarm to which a router leads.

use serde_json::Value;
use skep_model::Route;

use super::chain::Chain;
use super::services::{name, resolve, routable, with_dashes};
use super::settings::Settings;
use super::sources::{Source, Sources};

/// A service, and one of its routes.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Backend<'s> {
    pub(super) service: &'s str,
    pub(super) route: Route,
}

/// A URL that Traefik calls.
pub(super) struct Address<'u> {
    pub(super) scheme: &'u str,
    pub(super) host: &'u str,
    pub(super) port: u16,
    /// The path and the query.
    pub(super) target: &'u str,
}

impl<'u> Address<'u> {
    pub(super) fn parse(url: &'u str) -> Result<Self, String> {
        let parsed = url.split_once("://").and_then(|(scheme, rest)| {
            let (authority, target) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
            let usual = if scheme == "https" { "443" } else { "80" };
            let (host, port) = authority.split_once(':').unwrap_or((authority, usual));
            Some(Self { scheme, host, port: port.parse().ok()?, target })
        });
        parsed.ok_or_else(|| format!("'{url}' is not the URL of a service"))
    }

    pub(super) fn backend<'s>(&self, sources: &Sources<'s>) -> Result<Backend<'s>, String> {
        let Sources { swarm, traefik, .. } = sources;
        let has_twin = |spec: &&Value| {
            let dashed = |spec: &Value| with_dashes(name(spec)).to_ascii_lowercase();
            swarm.services.iter().filter(|other| dashed(&other["Spec"]) == dashed(spec)).count() > 1
        };
        let spec = resolve(self.host, traefik.spec, swarm).filter(|spec| !has_twin(spec));
        let spec =
            spec.ok_or_else(|| format!("{} is not the name of one service of the swarm", self.host))?;
        let route = Route { port: self.port, ..Route::default() }.with_protocol(self.scheme)?;
        Ok(Backend { service: routable(spec, swarm)?, route })
    }
}

impl<'s> Chain<'s> {
    /// Ends the chain at Traefik's service `reference` of a router in `source`. Returns the service that gets the route.
    pub(super) fn lead_to(
        &mut self,
        reference: &str,
        source: &Source<'s>,
        sources: &Sources<'s>,
    ) -> Result<&'s str, String> {
        if reference == "noop@internal" && !self.route.redirect_patterns.is_empty() {
            return self.only_redirect().and_then(|()| routable(source.spec, sources.swarm));
        } else if reference.ends_with("@internal") {
            return Err("it leads to Traefik itself".into());
        }
        let implied = Settings::from_pairs([("loadbalancer", "")]);
        let is_implied = source.provider != "file"
            && source.settings.at("http.services").children.is_empty()
            && reference.split('@').next() == Some(&with_dashes(name(source.spec)));
        let found = if is_implied {
            vec![(source, &implied)]
        } else {
            sources.defining("http.services", reference, source.provider)?
        };
        let Some((source, service)) = found.first() else { return Err(String::new()) };
        found.iter().skip(1).for_each(|(other, _)| self.omit(&format!("the tasks of {}", name(other.spec))));
        self.extend(&service.list("middlewares"), source.provider, sources)?;
        let balancer = service.get("loadbalancer").ok_or("a route leads to only one service")?;
        let Backend { service, route } = servers(balancer, source, sources)?;
        self.omit_any(balancer, &["healthCheck"]);
        if balancer.get("passhostheader").is_some() && !balancer.is_on("passhostheader") {
            self.omit("passHostHeader=false");
        }
        if balancer.is_used("serverstransport") {
            let (_, transport) =
                sources.find("http.serverstransports", balancer.text("serverstransport"), source.provider)?;
            self.omit_any(transport, &["certificates", "rootCAs", "forwardingTimeouts"]);
        }
        (self.route.port, self.route.h2c, self.route.tls_to_tasks) =
            (route.port, route.h2c, route.tls_to_tasks);
        self.route.sticky = balancer
            .section("sticky")
            .is_some_and(|it| it.section("cookie").is_some() || it.children.is_empty());
        Ok(service)
    }

    /// Requests that match no pattern get an error from Traefik. A route sends them to the site of its first pattern.
    fn only_redirect(&mut self) -> Result<(), String> {
        let to = self.route.redirect_patterns.first().map_or("", |pattern| &pattern.to);
        let site = Address::parse(to.split('$').next().unwrap_or_default())?;
        let redirect = format!("{}://{}", site.scheme, site.host);
        let Route {
            allow, basic_auth, forward_auth, rate_limit, response_headers, redirect_patterns, ..
        } = std::mem::take(&mut self.route);
        let guarded = Route { allow, basic_auth, forward_auth, rate_limit, ..Route::default() };
        self.route = Route { redirect, redirect_status: 307, redirect_patterns, response_headers, ..guarded };
        Ok(())
    }
}

fn servers<'s>(
    balancer: &Settings,
    source: &Source<'s>,
    sources: &Sources<'s>,
) -> Result<Backend<'s>, String> {
    let server = balancer.at("server");
    let urls =
        balancer.at("servers").entries().map(|(_, it)| it).chain([server]).filter_map(|it| it.get("url"));
    match Vec::from_iter(urls)[..] {
        [url] => return Address::parse(&url.text)?.backend(sources),
        [] if source.provider != "file" => {}
        _ => return Err("a route leads to only one service".into()),
    }
    let port = server
        .get("port")
        .map_or(Ok(0), |it| it.text.parse().map_err(|_| format!("'{}' is not a port", it.text)))?;
    let route = Route { port, ..Route::default() }
        .with_protocol(server.get("scheme").map_or("http", |it| &it.text))?;
    Ok(Backend { service: routable(source.spec, sources.swarm)?, route })
}
