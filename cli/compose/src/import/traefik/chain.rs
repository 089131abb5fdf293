//! Translates the middlewares of a router into the settings of a route.

use std::time::Duration;

use skep_model::units::parse_duration;
use skep_model::{
    FileTarget, ForwardAuth, RateLimit, RedirectPattern, Route, SecretReference, address_range, check_route,
};

use super::backend::{Address, Backend};
use super::guards::tighten;
use super::headers::set;
use super::rule::literal_part;
use super::services::with_dashes;
use super::settings::Settings;
use super::sources::Sources;

/// More middlewares than this are taken for a chain that contains itself.
const LENGTH_MAX: usize = 100;

/// What the middlewares of a router do.
#[derive(Clone, Debug, Default)]
pub(super) struct Chain<'s> {
    /// It has no place yet.
    pub(super) route: Route,
    /// The first of these with which a path begins is removed.
    pub(super) strips: Vec<String>,
    /// Whether requests without TLS are redirected.
    pub(super) to_https: bool,
    /// The internal route that `forward_auth` asks, with its service.
    pub(super) auth_route: Option<Backend<'s>>,
    /// What routes do not do, although it decides about no client's access.
    pub(super) omitted: Vec<String>,
    /// The page for those whom `forward_auth` does not know, from an earlier middleware.
    sign_in: String,
    length: usize,
}

impl<'s> Chain<'s> {
    /// Appends middlewares by their names. Those without `@` belong to `provider`.
    pub(super) fn extend(
        &mut self,
        names: &[&str],
        provider: &str,
        sources: &Sources<'s>,
    ) -> Result<(), String> {
        for reference in names {
            self.length += 1;
            let (source, middleware) = sources.find("http.middlewares", reference, provider)?;
            let kinds: Vec<_> =
                middleware.entries().filter(|it| middleware.section(it.0).is_some()).collect();
            let [(kind, options)] = kinds[..] else {
                return Err(format!("its middleware {reference} is not of one type"));
            };
            let name = reference.split('@').next().unwrap_or_default();
            let guards = match kind.to_ascii_lowercase().as_str() {
                "chain" if self.length > LENGTH_MAX => Err("it contains itself".to_owned()),
                "chain" => {
                    self.extend(&options.list("middlewares"), source.provider, sources)?;
                    continue;
                }
                "ipallowlist" | "ipwhitelist" => allow_list(options),
                "basicauth" if source.provider == "file" => self.basic_auth(&format!("{name}_file"), options),
                "basicauth" => self.basic_auth(name, options),
                "forwardauth" => self.forward_auth(options, sources),
                "ratelimit" => rate_limit(options),
                "buffering" => {
                    self.route.buffer = true;
                    self.omit_any(options, &["maxResponseBodyBytes", "retryExpression"]);
                    let max_body = options.number("maxrequestbodybytes").try_into().unwrap_or_default();
                    Ok(Route { max_body, ..Route::default() })
                }
                _ => self.other(kind, options).map(|()| Route::default()),
            };
            guards
                .and_then(|guards| Ok(tighten(&mut self.route, &guards)?))
                .map_err(|reason| format!("its middleware {reference}: {reason}"))?;
        }
        Ok(())
    }

    /// A middleware that is no guard.
    fn other(&mut self, kind: &str, options: &Settings) -> Result<(), String> {
        match kind.to_ascii_lowercase().as_str() {
            "headers" => self.headers(options)?,
            "compress" => {
                self.route.compress = true;
                self.omit_any(options, &["excludedContentTypes", "includedContentTypes"]);
            }
            "redirectscheme"
                if options.text("scheme") == "https" && ["", "443"].contains(&options.text("port")) =>
            {
                self.to_https = true;
            }
            "redirectscheme" => return Err("routes redirect only to HTTPS on port 443".into()),
            "redirectregex" => {
                self.needs_whole_path()?;
                let [from, to] = ["regex", "replacement"].map(|key| options.text(key).to_owned());
                let status = if options.is_on("permanent") { 0 } else { 307 };
                self.route.redirect_patterns.push(RedirectPattern { from, to, status });
            }
            "stripprefix" => {
                self.needs_whole_path()?;
                self.strips = options.list("prefixes").into_iter().map(str::to_owned).collect();
                if self.strips.is_empty() || self.strips.iter().any(|prefix| literal_part(prefix) != prefix) {
                    return Err("no route can have its prefixes".into());
                }
            }
            "errors" if options.text("query").starts_with("/oauth2/") => {
                options.text("query").split('?').next().unwrap_or_default().clone_into(&mut self.sign_in);
            }
            "errors" | "retry" | "circuitbreaker" | "inflightreq" | "contenttype" => {
                self.omit(&format!("the middleware {kind}"));
            }
            "plugin" => return Err("routes have no plugins".into()),
            _ => return Err(format!("routes have nothing like {kind}")),
        }
        Ok(())
    }

    fn basic_auth(&mut self, name: &str, options: &Settings) -> Result<Route, String> {
        self.needs_credentials()?;
        Self::refuse_any(options, &["headerField"])?;
        if options.get("users").or(options.get("usersfile")).is_none() {
            return Err("it has no users".into());
        } else if options.is_on("removeheader") {
            set(&mut self.route.request_headers, "Authorization", "");
        }
        let name = format!("{name}_users");
        skep_model::validate_name("", &name).map_err(|_| format!("no secret can have the name {name}"))?;
        let secret = SecretReference { id: None, name, version: 0, file: FileTarget::default() };
        Ok(Route { basic_auth: Some(secret), ..Route::default() })
    }

    fn forward_auth(&mut self, options: &Settings, sources: &Sources<'s>) -> Result<Route, String> {
        self.needs_whole_path()?;
        self.needs_credentials()?;
        let others = [
            "authResponseHeadersRegex",
            "authRequestHeaders",
            "forwardBody",
            "preserveRequestMethod",
            "tls.cert",
        ];
        Self::refuse_any(options, &others)?;
        self.omit_any(options, &["addAuthCookiesToResponse"]);
        let address = Address::parse(options.text("address"))?;
        let url = match address.backend(sources) {
            Ok(mut backend) => {
                let host = format!("{}-{}.internal", with_dashes(backend.service), backend.route.port);
                backend.route =
                    Route { host: host.to_ascii_lowercase(), plain: true, internal: true, ..backend.route };
                check_route(&backend.route)?;
                self.auth_route.insert(backend).route.url() + address.target
            }
            // Whether a route has this URL shows only when all are known.
            Err(_) if address.host.contains('.') && matches!(address.port, 80 | 443) => {
                format!("{}://{}{}", address.scheme, address.host, address.target)
            }
            Err(reason) => return Err(reason),
        };
        let headers: Vec<String> =
            options.list("authresponseheaders").into_iter().map(str::to_owned).collect();
        // A route sets its request headers last, so the service would see the client's. It never sees those of these kinds.
        self.route
            .request_headers
            .retain(|name, _| !headers.iter().any(|listed| listed.eq_ignore_ascii_case(name)));
        if let Some(name) = self
            .route
            .request_headers
            .keys()
            .find(|name| !name.to_ascii_lowercase().starts_with("x-forwarded-"))
        {
            return Err(format!("an earlier one removes or replaces the header {name}"));
        }
        let sign_in = options.get("authsigninurl").map_or(&self.sign_in, |it| &it.text).clone();
        Ok(Route { forward_auth: Some(ForwardAuth { url, headers, sign_in }), ..Route::default() })
    }

    /// A route's guards see the client's own headers.
    fn needs_credentials(&self) -> Result<(), String> {
        let is_changed =
            self.route.request_headers.keys().any(|name| name.eq_ignore_ascii_case("authorization"));
        if is_changed {
            Err("an earlier one removes or replaces the header Authorization".into())
        } else {
            Ok(())
        }
    }

    /// A route strips its prefix last.
    fn needs_whole_path(&self) -> Result<(), String> {
        if self.strips.is_empty() { Ok(()) } else { Err("it comes after stripPrefix".into()) }
    }

    pub(super) fn omit(&mut self, what: &str) {
        self.omitted.push(what.to_owned());
    }

    pub(super) fn omit_any(&mut self, options: &Settings, keys: &[&str]) {
        keys.iter().filter(|key| options.is_used(key)).for_each(|key| self.omit(key));
    }

    pub(super) fn refuse_any(options: &Settings, keys: &[&str]) -> Result<(), String> {
        let used = keys.iter().find(|key| options.is_used(key));
        used.map_or(Ok(()), |key| Err(format!("routes have nothing like {key}")))
    }
}

fn allow_list(options: &Settings) -> Result<Route, String> {
    Chain::refuse_any(options, &["ipStrategy"])?;
    let allow: Vec<String> = options.list("sourcerange").into_iter().map(str::to_owned).collect();
    if allow.is_empty() || allow.iter().any(|range| address_range(range).is_none()) {
        return Err("its sourceRange is not a list of addresses".into());
    }
    Ok(Route { allow, ..Route::default() })
}

fn rate_limit(options: &Settings) -> Result<Route, String> {
    Chain::refuse_any(options, &["sourceCriterion"])?;
    let period = match options.text("period") {
        "" | "0" => Duration::from_secs(1),
        text => text.parse().map(Duration::from_secs).or_else(|_| parse_duration(text))?,
    };
    let count = |key| u32::try_from(options.number(key).max(0)).unwrap_or(u32::MAX);
    let limit = RateLimit { requests: count("average"), period, burst: count("burst").max(1) };
    Ok(Route { rate_limit: (limit.requests > 0).then_some(limit), ..Route::default() })
}
