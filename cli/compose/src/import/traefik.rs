//! Translates the labels of Traefik 2 and 3 into routes.
//!
//! A router is translated whole or not at all, because a middleware that is left out may be what protects it.

use std::collections::BTreeMap;

use serde_json::{Value, json};

/// Labels of Traefik, without `traefik.http.`, and in lower case except for the name of a header.
type Labels = BTreeMap<String, String>;

/// The routes of a service, in the form of Skep's API, and what could not be translated.
#[derive(Debug, Default)]
pub(super) struct TranslatedRoutes {
    pub(super) routes: Vec<Value>,
    pub(super) lost: Vec<String>,
}

/// `services` are those of the whole swarm, since any of them may define a middleware.
pub(super) fn translate(spec: &Value, services: &[Value]) -> TranslatedRoutes {
    let (own, mut done) = (labels(spec), TranslatedRoutes::default());
    let routers: Vec<&str> =
        own.keys().filter_map(|key| key.strip_prefix("routers.")?.strip_suffix(".rule")).collect();
    if routers.is_empty() || spec["Labels"]["traefik.enable"] == "false" {
        return done;
    }
    let all: Labels =
        services.iter().flat_map(|service| labels(&service["Spec"])).chain(own.clone()).collect();
    for name in routers {
        match router(name, &own, &all) {
            Ok(routes) => done.routes.extend(routes),
            Err(reason) => done.lost.push(format!("Traefik's router {name}: {reason}")),
        }
    }
    // HTTP redirects to HTTPS by itself.
    let place = |route: &Value| {
        route["URL"]
            .as_str()
            .unwrap_or_default()
            .split_once("://")
            .map(|(scheme, rest)| (rest.to_owned(), scheme == "http"))
    };
    done.routes.sort_by_key(place);
    done.routes.dedup_by_key(|route| place(route).map(|place| place.0));
    done
}

fn labels(spec: &Value) -> Labels {
    let own = |(key, value): (&String, &Value)| {
        let lower = key.to_ascii_lowercase();
        let header = lower
            .find("headers.custom")
            .and_then(|at| Some(at + lower[at + 8..].find('.')? + 9))
            .unwrap_or(key.len());
        Some((
            format!("{}{}", lower.get(..header)?.strip_prefix("traefik.http.")?, key.get(header..)?),
            value.as_str()?.to_owned(),
        ))
    };
    spec["Labels"].as_object().into_iter().flatten().filter_map(own).collect()
}

fn below<'l>(labels: &'l Labels, prefix: &str) -> Vec<(&'l str, &'l str)> {
    labels.iter().filter_map(|(key, value)| Some((key.strip_prefix(prefix)?, value.as_str()))).collect()
}

fn list(text: &str) -> impl Iterator<Item = &str> {
    text.split(',').map(str::trim).filter(|word| !word.is_empty())
}

fn router(name: &str, own: &Labels, all: &Labels) -> Result<Vec<Value>, String> {
    let get = |key: &str| own.get(&format!("routers.{name}.{key}")).map_or("", String::as_str);
    let local = |name: &str| name.split('@').next().unwrap_or(name).to_ascii_lowercase();
    let mut route = json!({});
    if get("service").contains("@internal") {
        return Err("it leads to Traefik itself".into());
    }
    let service = if get("service").is_empty() {
        "services.".to_owned()
    } else {
        format!("services.{}.", local(get("service")))
    };
    for (key, value) in below(own, &service) {
        match key.split_once("loadbalancer.").map_or(key, |parts| parts.1) {
            "server.port" => {
                route["Port"] = value.parse::<u16>().map_err(|_| format!("'{value}' is not a port"))?.into()
            }
            "server.scheme" if value == "https" => return Err("routes reach tasks without TLS".into()),
            "server.scheme" if value == "h2c" => route["Protocol"] = value.into(),
            sticky if sticky.starts_with("sticky") => {
                route["Sticky"] = (value != "false" || sticky.len() > 13).into()
            }
            _ => {}
        }
    }
    let (mut stripped, mut redirects) = (Vec::new(), false);
    for middleware in list(get("middlewares")) {
        let settings = below(all, &format!("middlewares.{}.", local(middleware)));
        if settings.is_empty() {
            return Err(format!("its middleware {middleware} is not defined by labels"));
        }
        for (key, value) in settings {
            redirects |= key.starts_with("redirectscheme.");
            stripped.extend(
                list(value).filter(|_| key == "stripprefix.prefixes").map(|path| path.trim_end_matches('/')),
            );
            apply(&mut route, &local(middleware), key, value)
                .ok_or_else(|| format!("routes have nothing like {key} of its middleware {middleware}"))?;
        }
    }
    let has_tls = get("tls") == "true" || !below(own, &format!("routers.{name}.tls.")).is_empty();
    let is_secure = |entry: &str| ["secure", "https", "443"].iter().any(|word| entry.contains(word));
    let is_plain =
        !has_tls && !redirects && !get("entrypoints").is_empty() && !list(get("entrypoints")).any(is_secure);
    if redirects && !has_tls && own.keys().filter(|key| key.ends_with(".rule")).count() > 1 {
        return Ok(Vec::new());
    }
    let places = places(get("rule"))
        .ok_or_else(|| format!("only Host and PathPrefix can be translated, not {}", get("rule")))?;
    let each = places.into_iter().map(|(host, path)| {
        let mut route = route.clone();
        route["URL"] = format!("{}://{host}{path}", if is_plain { "http" } else { "https" }).into();
        route["Strip"] = (!stripped.is_empty()).into();
        if stripped.is_empty() || stripped.contains(&path) {
            Ok(route)
        } else {
            Err("it strips another prefix than its own".to_owned())
        }
    });
    each.collect()
}

/// Applies one setting of a middleware; none if routes cannot do that.
fn apply(route: &mut Value, middleware: &str, key: &str, value: &str) -> Option<()> {
    match key.split_once('.')? {
        ("redirectscheme" | "stripprefix", _) => {}
        ("ipallowlist" | "ipwhitelist", "sourcerange") => route["Allow"] = list(value).collect(),
        ("basicauth", _) => route["BasicAuth"] = json!({ "SecretName": format!("{middleware}_users") }),
        ("buffering", "maxrequestbodybytes") => route["MaxBody"] = value.parse::<i64>().ok()?.into(),
        ("headers", "stsseconds") => {
            route["ResponseHeaders"]["Strict-Transport-Security"] = format!("max-age={value}").into()
        }
        ("headers", "framedeny") if value == "true" => {
            route["ResponseHeaders"]["X-Frame-Options"] = "DENY".into()
        }
        ("headers", "contenttypenosniff") if value == "true" => {
            route["ResponseHeaders"]["X-Content-Type-Options"] = "nosniff".into()
        }
        ("headers", custom) => match custom.split_once('.')? {
            ("customrequestheaders", name) => route["RequestHeaders"][name] = value.into(),
            ("customresponseheaders", name) => route["ResponseHeaders"][name] = value.into(),
            _ => return None,
        },
        _ => return None,
    }
    Some(())
}

/// The hosts and paths of a rule: alternatives of `Host` and at most one `PathPrefix`, without parentheses.
fn places(rule: &str) -> Option<Vec<(&str, &str)>> {
    let mut places = Vec::new();
    for alternative in rule.split("||") {
        let (mut hosts, mut paths) = (Vec::new(), Vec::new());
        for matcher in alternative.split("&&") {
            let (name, arguments) = matcher.trim().strip_suffix(')')?.split_once('(')?;
            let found = match name {
                "Host" => &mut hosts,
                "PathPrefix" => &mut paths,
                _ => return None,
            };
            let arguments =
                list(arguments).map(|text| text.strip_prefix(['`', '"'])?.strip_suffix(['`', '"']));
            found.is_empty().then_some(())?;
            found.extend(arguments.collect::<Option<Vec<_>>>()?);
        }
        paths.extend(paths.is_empty().then_some(""));
        hosts.first()?;
        places.extend(
            hosts.iter().flat_map(|host| paths.iter().map(|path| (*host, path.trim_end_matches('/')))),
        );
    }
    Some(places)
}
