//! Makes the routes of one host from all routers that may get its requests.
//!
//! Every path in a rule is a place. A place is served by the router that Traefik chooses for an ordinary path below it,
//! with the guards of all routers that could be chosen instead. If one of those is not translatable, it is denied.
//!
//! Traefik's `/admin` also matches `/admin.php`, and its `/admin/` does not match `/admin`. Where such a path would get
//! a laxer route than its router, a fence redirects it.

use std::collections::BTreeSet;

use skep_model::{RedirectPattern, Route, check_route, host_matches};

use super::backend::Backend;
use super::chain::Chain;
use super::guards::{is_as_strict, tighten};
use super::report::Report;
use super::router::{Action, Router};
use super::rule::Match;

/// Continues a path in a way that no rule names.
const ANYTHING: char = '\0';

/// The routers that may get a request, and how far each of them matches.
type Contenders<'r, 's> = Vec<(&'r Router<'s>, Match)>;

/// How a place is served.
struct Choice<'r, 's> {
    router: &'r Router<'s>,
    chain: &'r Chain<'s>,
    /// It has no place yet.
    backend: Backend<'s>,
    /// The prefix that is removed from requests.
    stripped: &'r str,
    /// Patterns that keep paths from its tasks.
    fences: Vec<RedirectPattern>,
}

pub(super) struct Site<'r, 's> {
    host: &'r str,
    routers: Vec<&'r Router<'s>>,
    /// From all rules, each with whether it is compared as a whole.
    paths: BTreeSet<(&'r str, bool)>,
    places: BTreeSet<&'r str>,
}

impl<'r, 's> Site<'r, 's> {
    pub(super) fn new(host: &'r str, all: &'r [Router<'s>]) -> Self {
        let routers: Vec<_> = all.iter().filter(|it| it.rule.matches(host, None) != Match::Never).collect();
        let strips = routers.iter().filter_map(|it| it.chain()).flat_map(|chain| &chain.strips);
        let paths: BTreeSet<_> = routers
            .iter()
            .flat_map(|it| it.rule.paths())
            .chain(strips.map(|it| (it.as_str(), false)))
            .collect();
        let places = paths.iter().map(|(path, _)| path.trim_end_matches('/')).chain([""]).collect();
        Self { host, routers, paths, places }
    }

    /// Adds the host's routes to `all`, which has those of wildcards already.
    pub(super) fn add_routes(&self, all: &mut Vec<Backend<'s>>, report: &mut Report<'s>) {
        let wildcard = all.iter().find(|it| host_matches(&it.route.host, self.host)).cloned();
        // The places that have a route, or are known to need none. Outer ones come first.
        let mut settled: Vec<(&str, Option<Choice<'r, 's>>)> = Vec::new();
        for &place in &self.places {
            let outer = settled.iter().rfind(|(outer, _)| covers(outer, place)).and_then(|it| it.1.as_ref());
            let choice = self.choose_for(place).and_then(|choice| {
                let is_inherited = outer.is_some_and(|outer| outer.stands_for(&choice, self.host, place));
                all.extend((!is_inherited).then(|| choice.at(self.host, place)).transpose()?);
                Ok((choice, is_inherited))
            });
            self.report(place, choice.as_ref().map(|it| &it.0), report);
            match choice {
                Ok((_, true)) => {}
                Ok((choice, false)) => settled.push((place, Some(choice))),
                Err(_) => {
                    // The denial belongs to the service that would get the requests, so that both are deployed at once.
                    let taker =
                        outer.map(|it| &it.backend).or(wildcard.as_ref().filter(|_| place.is_empty()));
                    all.extend(taker.map(|Backend { service, route }| {
                        let (host, path, plain) = (self.host.to_owned(), place.to_owned(), route.plain);
                        Backend {
                            service,
                            route: Route { host, path, plain, deny: true, ..Route::default() },
                        }
                    }));
                    settled.push((place, None));
                }
            }
        }
    }

    fn contenders(&self, path: &str, has_tls: bool) -> Contenders<'r, 's> {
        let side = || self.routers.iter().copied().filter(|router| router.has_tls == has_tls);
        if let Some(router) = side().find(|router| router.takes_connections) {
            return vec![(router, Match::Always)];
        }
        let mut found: Contenders<'r, 's> = side()
            .map(|it| (it, it.rule.matches(self.host, Some(path))))
            .filter(|it| it.1 != Match::Never)
            .collect();
        // Of routers with the same priority, Traefik takes any.
        let least = found.iter().find(|it| it.1 == Match::Always).map_or(i64::MIN, |it| it.0.priority);
        found.retain(|(router, _)| router.priority >= least);
        found
    }

    /// The paths of a place that rules compare as a whole, after an ordinary one.
    fn own_paths(&self, place: &str) -> Vec<String> {
        let whole =
            self.paths.iter().filter(|(path, is_whole)| *is_whole && path.trim_end_matches('/') == place);
        [format!("{place}/{ANYTHING}")].into_iter().chain(whole.map(|(path, _)| (*path).to_owned())).collect()
    }

    fn choose_for(&self, place: &str) -> Result<Choice<'r, 's>, String> {
        let ordinary = format!("{place}/{ANYTHING}");
        let has_tls = !self.contenders(&ordinary, true).is_empty();
        let mut choice = choose(&self.contenders(&ordinary, has_tls))?;
        choice.backend.route.plain = !has_tls;
        let stripped = choice.chain.strips.iter().find(|prefix| ordinary.starts_with(*prefix));
        choice.stripped = stripped.map_or("", |prefix| prefix.trim_end_matches('/'));
        // A route with TLS only redirects on port 80, and one without is not served on port 443.
        let route_for = |path: &str| choose(&self.contenders(path, has_tls)).map(|it| it.backend.route);
        for path in self.own_paths(place) {
            tighten(&mut choice.backend.route, &route_for(&path)?)?;
        }
        let needs_fence =
            |path: &str| !route_for(path).is_ok_and(|it| is_as_strict(&choice.backend.route, &it));
        let mut fences = Vec::new();
        if !place.is_empty() && needs_fence(place) {
            fences.push(fence(place, r"(\?.*)?$", "/${2}"));
        }
        for (prefix, _) in self.paths.iter().filter(|(path, is_whole)| !is_whole && !path.ends_with('/')) {
            let longer = format!("{prefix}{ANYTHING}");
            if self.places.iter().rfind(|it| covers(it, &longer)) == Some(&place) && needs_fence(&longer) {
                fences.push(fence(prefix, "[^/?].*", ""));
            }
        }
        Ok(Choice { fences, ..choice })
    }

    /// Tells the routers of a place what became of it.
    fn report(&self, place: &str, choice: Result<&Choice<'r, 's>, &String>, report: &mut Report<'s>) {
        let name = format!("{}{place}", self.host);
        let paths = self.own_paths(place);
        for (router, matched) in
            paths.iter().flat_map(|path| [true, false].map(|tls| self.contenders(path, tls))).flatten()
        {
            report.used.insert(router.id.clone());
            match (&router.action, choice) {
                (Action::RedirectToHttps, _) if choice.is_ok() || router.rule.has_unnamed_hosts() => {}
                (Action::Untranslatable(_), _) => {}
                (_, Err(reason)) => report.lose(&router.id, format!("{name} is denied, because {reason}")),
                (_, Ok(choice)) if choice.is_like(router, &matched) => {}
                (_, Ok(choice)) if choice.router.id == router.id => {
                    report.alter(
                        &router.id,
                        &format!("all of {name} also has the guards of its other routers"),
                    );
                }
                (_, Ok(choice)) => {
                    report.alter(
                        &router.id,
                        &format!("{name} is served as by the router {}", choice.router.id.name),
                    );
                }
            }
        }
        let Ok(choice) = choice else { return };
        choice
            .chain
            .omitted
            .iter()
            .for_each(|it| report.remark(&choice.router.id, format!("is translated without {it}")));
        if !choice.fences.is_empty() {
            let text =
                format!("has redirect_patterns at {name} for paths that Traefik gave to stricter routers");
            report.remark(&choice.router.id, text);
        }
    }
}

impl<'s> Choice<'_, 's> {
    /// Whether a router's requests go to the same tasks, and are refused no more often.
    fn is_like(&self, router: &Router<'s>, matched: &Match) -> bool {
        let own = &self.backend;
        alone(router, matched).is_ok_and(|(_, Backend { service, mut route })| {
            route.redirect_patterns.clone_from(&own.route.redirect_patterns);
            (service, route.port) == (own.service, own.route.port) && is_as_strict(&route, &own.route)
        })
    }

    /// Whether its route does what is chosen for a place within it.
    fn stands_for(&self, inner: &Self, host: &str, place: &str) -> bool {
        let url = format!("https://{host}{place}{ANYTHING}");
        let is_fenced =
            |it: &RedirectPattern| RedirectPattern::compile(&it.from).is_ok_and(|it| it.is_match(&url));
        (&self.backend, self.stripped) == (&inner.backend, inner.stripped)
            && inner.fences.is_empty()
            && !self.fences.iter().any(is_fenced)
    }

    fn at(&self, host: &str, place: &str) -> Result<Backend<'s>, String> {
        if !["", place].contains(&self.stripped) {
            return Err(format!("a route cannot strip {} from {place}", self.stripped));
        }
        let Backend { service, route } = self.backend.clone();
        let redirect_patterns = [&self.fences[..], &route.redirect_patterns].concat();
        let strip = !self.stripped.is_empty();
        let route =
            Route { host: host.to_owned(), path: place.to_owned(), strip, redirect_patterns, ..route };
        check_route(&route).map(|()| Backend { service, route })
    }
}

/// The route of a router that has no rivals.
fn alone<'r, 's>(router: &'r Router<'s>, matched: &Match) -> Result<(&'r Chain<'s>, Backend<'s>), String> {
    let name = &router.id.name;
    let (service, chain) = match &router.action {
        Action::Serve(service, chain) => (service, chain),
        Action::RedirectToHttps => {
            return Err(format!("{name} redirects it to HTTPS, where it has no router"));
        }
        Action::Untranslatable(_) => return Err(format!("the router {name} is not translated")),
    };
    let mut route = chain.route.clone();
    if let Match::From(ranges) = matched {
        tighten(&mut route, &Route { allow: ranges.clone(), ..Route::default() })?;
    }
    Ok((chain, Backend { service, route }))
}

/// The router that matches for sure, or else one that matches by address, with the guards of those before it.
fn choose<'r, 's>(contenders: &Contenders<'r, 's>) -> Result<Choice<'r, 's>, String> {
    let attempt = |(router, matched): &(&'r Router<'s>, Match)| {
        let (chain, mut backend) = alone(router, matched)?;
        for (rival, _) in contenders.iter().filter(|(rival, _)| rival.priority >= router.priority) {
            tighten(&mut backend.route, &alone(rival, &Match::Always)?.1.route)?;
        }
        Ok(Choice { router, chain, backend, stripped: "", fences: Vec::new() })
    };
    let sure = contenders.iter().filter(|it| it.1 == Match::Always);
    let attempts = sure.chain(contenders.iter().filter(|it| matches!(it.1, Match::From(_)))).map(attempt);
    let only_some = || Err("routes choose by host and path prefix alone".to_owned());
    attempts.reduce(|first, next| first.or_else(|reason| next.map_err(|_| reason))).unwrap_or_else(only_some)
}

/// Redirects `path` with what `rest` matches to `path` with `instead`.
fn fence(path: &str, rest: &str, instead: &str) -> RedirectPattern {
    let from = format!("^(https?://[^/]+){}{rest}", regex_lite::escape(path));
    RedirectPattern { from, to: format!("${{1}}{path}{instead}"), status: 307 }
}

fn covers(place: &str, path: &str) -> bool {
    path.strip_prefix(place).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}
