//! Finds Traefik in a swarm, with its static configuration and its files.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

use super::file::{is_static, is_traefik_file, read};
use super::services::{items, name, variables};
use super::settings::Settings;
use crate::import::objects::SwarmObjects;

/// The keys of `providers` that read labels, or are no provider.
const WITHOUT_FILES: [&str; 4] = ["docker", "swarm", "precedence", "providersthrottleduration"];

pub(super) struct Installation<'s> {
    /// The spec of its service; null if it runs outside the swarm.
    pub(super) spec: &'s Value,
    pub(super) settings: Settings,
    /// What its file provider reads.
    pub(super) files: Vec<Settings>,
    pub(super) entry_points: Vec<EntryPoint>,
}

pub(super) struct EntryPoint {
    pub(super) name: String,
    pub(super) settings: Settings,
    /// Whether it is reached as routes without TLS are: on port 80 of every address.
    pub(super) is_http: bool,
    /// The same with TLS and port 443.
    pub(super) is_https: bool,
}

impl<'s> Installation<'s> {
    /// # Errors
    /// If a part of the configuration is not known. It could restrict any router.
    pub(super) fn find(swarm: &'s SwarmObjects) -> Result<Self, String> {
        let spec = service(swarm)?;
        let variables = variables(spec);
        let given = swarm
            .traefik
            .files
            .iter()
            .flatten()
            .map(|(name, text)| Ok((None, read(name, text, &variables)?)));
        let configs = configs(spec, swarm);
        let of_configs = configs.iter().map(|(path, text)| Ok((Some(path), read(path, text, &variables)?)));

        let (statics, mut files): (Vec<_>, Vec<_>) = given
            .chain(of_configs)
            .collect::<Result<Vec<_>, String>>()?
            .into_iter()
            .partition(|it| is_static(&it.1));
        let is_told = swarm.traefik.files.is_some();
        let settings = match &statics[..] {
            [] => own_settings(spec, is_told)?,
            [(_, only)] | [(None, only), (Some(_), _), ..] => only.clone(),
            _ => {
                return Err(
                    "several files have a static configuration: name one with --traefik-config".into()
                );
            }
        };
        let providers = settings.at("providers");
        let is_read = |path: &str| providers.get("file").is_some_and(|it| overlap(path, it));
        let others = providers.entries().map(|(name, _)| name.to_ascii_lowercase());
        let others: Vec<String> = others.filter(|name| !WITHOUT_FILES.contains(&name.as_str())).collect();
        files.retain(|(path, _)| path.map_or(!others.is_empty(), |path| is_read(path)));
        let is_in_configs =
            |provider: &str| provider == "file" && !files.is_empty() && !mounts(spec).any(is_read);
        // The static file alone, or a wrong directory, must not pass for all of it.
        let is_dynamic =
            |file: &Settings| file.entries().any(|(key, _)| ["http", "tcp", "udp", "tls"].contains(&key));
        let is_given = files.iter().any(|(path, file)| path.is_none() && is_dynamic(file));
        if let Some(provider) = others.iter().find(|it| !is_given && !is_in_configs(it)) {
            let place = providers.at(provider);
            let place = [place.text("directory"), place.text("filename")].concat();
            let place = if place.is_empty() { place } else { format!(" in {place}") };
            return Err(format!(
                "what its provider '{provider}' defines{place} is not known: name those files with --traefik-config, \
                 or a file with \"http: {{routers: {{}}}}\" if it defines nothing"
            ));
        }
        let files = files.into_iter().map(|(_, file)| file).collect();
        let entry_points = entry_points(&settings, spec, &swarm.traefik.public_entry_points)?;
        Ok(Self { spec, settings, files, entry_points })
    }

    /// Whether rules are those of version 2, unless a router says otherwise.
    pub(super) fn has_old_rules(&self) -> bool {
        self.settings.is_on("providers.docker.swarmmode")
            || self.settings.text("core.defaultrulesyntax") == "v2"
            || image(self.spec).1.trim_start_matches('v').starts_with('2')
    }
}

/// The last part of the name of a service's image, and its tag.
fn image(spec: &Value) -> (&str, &str) {
    let image = spec["TaskTemplate"]["ContainerSpec"]["Image"].as_str().unwrap_or_default();
    let last = image.split('@').next().and_then(|it| it.rsplit('/').next()).unwrap_or_default();
    last.split_once(':').unwrap_or((last, ""))
}

fn service(swarm: &SwarmObjects) -> Result<&Value, String> {
    let is_traefik = |spec: &&Value| image(spec).0 == "traefik" || flags(spec).get("providers").is_some();
    let mut found: Vec<&Value> = swarm.services.iter().map(|it| &it["Spec"]).filter(is_traefik).collect();
    if let Some(wanted) = &swarm.traefik.service {
        let named = swarm.services.iter().map(|it| &it["Spec"]).find(|spec| name(spec) == wanted);
        return named.ok_or_else(|| format!("there is no service {wanted}"));
    } else if found.iter().any(|spec| has_web_port(spec)) {
        found.retain(|spec| has_web_port(spec));
    }
    match found[..] {
        [] => Ok(&Value::Null),
        [spec] => Ok(spec),
        [first, second, ..] => Err(format!(
            "both {} and {} are Traefik: name the public one with --traefik-service",
            name(first),
            name(second)
        )),
    }
}

pub(super) fn has_web_port(spec: &Value) -> bool {
    items(&spec["EndpointSpec"]["Ports"]).any(|port| matches!(port["PublishedPort"].as_u64(), Some(80 | 443)))
}

/// The files that a service gets from the swarm's configs, by their paths.
fn configs(spec: &Value, swarm: &SwarmObjects) -> Vec<(String, String)> {
    let file = |used: &Value| {
        let path = used["File"]["Name"].as_str().filter(|path| is_traefik_file(path))?;
        let config = swarm.configs.iter().find(|config| config["Spec"]["Name"] == used["ConfigName"])?;
        let content = STANDARD.decode(config["Spec"]["Data"].as_str()?).ok()?;
        Some((format!("/{}", path.trim_start_matches('/')), String::from_utf8_lossy(&content).into_owned()))
    };
    items(&spec["TaskTemplate"]["ContainerSpec"]["Configs"]).filter_map(file).collect()
}

/// The paths in a service's containers whose content the API does not show.
fn mounts(spec: &Value) -> impl Iterator<Item = &str> {
    let container = &spec["TaskTemplate"]["ContainerSpec"];
    let secrets = items(&container["Secrets"]).map(|secret| &secret["File"]["Name"]);
    items(&container["Mounts"]).map(|mount| &mount["Target"]).chain(secrets).filter_map(Value::as_str)
}

/// Whether the file provider may read something at this path.
fn overlap(place: &str, provider: &Settings) -> bool {
    let path = [provider.text("directory"), provider.text("filename")].concat();
    path.starts_with(place) || place.starts_with(&path)
}

/// The static configuration from flags or else from variables. A file would take their place.
/// `is_told` if the user has named all files.
fn own_settings(spec: &Value, is_told: bool) -> Result<Settings, String> {
    let flags = flags(spec);
    let is_file = |path: &&str| {
        let stem = path.rsplit_once('.').map_or("", |(stem, _)| stem);
        (is_traefik_file(path) && ["/etc/traefik/traefik", "/traefik"].contains(&stem))
            || (!is_told && path.trim_end_matches('/') == "/etc/traefik")
    };
    let named = Some(flags.text("configfile")).filter(|path| !path.is_empty());
    if let Some(path) = named.or_else(|| mounts(spec).find(is_file)) {
        return Err(format!("its {path} is not known: name a copy with --traefik-config"));
    }
    let variables = Settings::from_pairs(variables(spec).into_iter().filter_map(|(name, value)| {
        Some((name.strip_prefix("TRAEFIK_")?.replace('_', ".").to_ascii_lowercase(), value))
    }));
    let settings = if flags.children.is_empty() { variables } else { flags };
    if settings.get("providers").is_none() {
        return Err(
            "its static configuration is not known: name its traefik.yml with --traefik-config".into()
        );
    }
    Ok(settings)
}

fn flags(spec: &Value) -> Settings {
    let container = &spec["TaskTemplate"]["ContainerSpec"];
    let words = items(&container["Command"]).chain(items(&container["Args"])).filter_map(Value::as_str);
    let mut words = words.peekable();
    let mut pairs = Vec::new();
    while let Some(word) = words.next() {
        let Some(flag) = word.strip_prefix("--") else { continue };
        let apart = || (flag, words.next_if(|next| !next.starts_with('-')).unwrap_or("true"));
        pairs.push(flag.split_once('=').unwrap_or_else(apart));
    }
    Settings::from_pairs(pairs)
}

fn entry_points(settings: &Settings, spec: &Value, public: &[String]) -> Result<Vec<EntryPoint>, String> {
    let default = Settings::from_pairs([("http.address", ":80")]);
    let all = settings.get("entrypoints").unwrap_or(&default);
    if let Some(unknown) = public.iter().find(|name| all.entries().all(|(known, _)| known != *name)) {
        return Err(format!("it has no entry point '{unknown}'"));
    }
    let entry_point = |(name, settings): (&str, &Settings)| {
        let is_at = |port| public.iter().any(|it| it == name) || is_at(settings.text("address"), spec, port);
        EntryPoint {
            name: name.to_owned(),
            settings: settings.clone(),
            is_http: is_at(80),
            is_https: is_at(443),
        }
    };
    let found: Vec<EntryPoint> = all.entries().map(entry_point).collect();
    if found.iter().all(|it| !it.is_http && !it.is_https) {
        return Err(
            "it has no entry point on port 80 or 443: name those to serve there with --traefik-entrypoint"
                .into(),
        );
    }
    Ok(found)
}

/// Whether what listens on an address in this service's containers is reached at this port of all of a node's addresses.
fn is_at(address: &str, spec: &Value, wanted: u64) -> bool {
    let is_any = |host: &str| ["", "0.0.0.0", "::", "[::]"].contains(&host);
    let listening = address.trim_end_matches("/tcp").rsplit_once(':').filter(|(host, _)| is_any(host));
    let Some(own) = listening.and_then(|(_, port)| port.parse::<u64>().ok()) else { return false };
    let leads_there = |port: &Value| {
        (&port["PublishedPort"], &port["TargetPort"]) == (&wanted.into(), &own.into())
            && port["Protocol"] != "udp"
            && is_any(port["HostIP"].as_str().unwrap_or_default())
    };
    if spec.is_null() { own == wanted } else { items(&spec["EndpointSpec"]["Ports"]).any(leads_there) }
}
