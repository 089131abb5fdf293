//! Writes a service of a stack file.

use std::collections::BTreeMap;

use skep_model::units::{exact_size, single_unit_duration};
use skep_model::{Compound, SERVICE_SETTINGS, SettingRow};

use super::container::{content_file, device, host_names, security_options, ulimit};
use super::declared::Declarations;
use super::deploy::{generic_resource, mode, preference, without_defaults};
use super::mounts::mount;
use super::section::{IntoYaml, Section, cpus, plain};
use crate::keys::EXTENSION;
use crate::render::{ComposeValue, JsonFields, render};
use crate::yaml::Node;

/// Writes a service from the spec that Docker's API shows. Returns its key and what it says.
pub(super) fn service(spec: &mut JsonFields, declared: &mut Declarations<'_>) -> (String, Section) {
    let name = spec.text("Name").unwrap_or_default();
    let key = declared.service(&name).to_owned();
    let mut section = Section::default();
    ServiceWriter { key: &key, declared }.write(SERVICE_SETTINGS, spec, &mut section);
    // The place of this field in old versions of the API.
    if !section.has("networks") && !section.has("network_mode") {
        networks(spec, &key, declared, &mut section);
    }
    spec.within("TaskTemplate", |task| {
        task.ignore(&["Runtime"]);
        task.within("ContainerSpec", |container| container.one_of("Isolation", &["default"]));
    });
    // What concerns the swarm comes after the container's settings.
    for key in ["ports", "depends_on", "deploy", EXTENSION] {
        match section.take(key) {
            Some(deploy) if key == "deploy" => section.put(key, without_defaults(deploy.into())),
            value => section.put(key, value),
        }
    }
    declared.lost.extend(spec.left().iter().map(|left| format!("service {name}: {left}")));
    (key, section)
}

struct ServiceWriter<'a, 's> {
    /// The service's key in the file.
    key: &'a str,
    declared: &'a mut Declarations<'s>,
}

impl ServiceWriter<'_, '_> {
    fn write(&mut self, rows: &'static [SettingRow], json: &mut JsonFields, section: &mut Section) {
        render(rows, json, &mut |key, value| {
            let node = match value {
                ComposeValue::Text(text) => text.into_yaml(),
                ComposeValue::Switch(is_on) => Some(plain(is_on.to_string())),
                ComposeValue::Number(number) => number.into_yaml(),
                ComposeValue::Nanoseconds(nanos) => single_unit_duration(nanos).into_yaml(),
                ComposeValue::Bytes(bytes) => exact_size(bytes).into_yaml(),
                ComposeValue::NanoCpus(nanos) => cpus(nanos).into_yaml(),
                ComposeValue::Ratio(ratio) => ratio.into_yaml(),
                ComposeValue::Percent(percent) => format!("{percent}%").into_yaml(),
                ComposeValue::List(words) | ComposeValue::Command(words) => words.into_yaml(),
                ComposeValue::Variables(entries) => variables(entries).into_yaml(),
                ComposeValue::Map(map) => map.into_yaml(),
                ComposeValue::Custom(kind, json, name) => {
                    self.compound(kind, key.row.parts, json, name, section)
                }
            };
            section.put_at(key.path, node);
        });
    }

    /// The value for the setting's key. Settings that belong under other keys are written to `section`.
    fn compound(
        &mut self,
        kind: Compound,
        parts: &'static [SettingRow],
        json: &mut JsonFields,
        name: &str,
        section: &mut Section,
    ) -> Option<Node> {
        let declared = &mut *self.declared;
        match kind {
            Compound::BackupSchedule => {
                let zone = json.text("Zone").map(|zone| format!(" {zone}")).unwrap_or_default();
                json.text(name).map(|cron| cron + &zone).into_yaml()
            }
            Compound::Configs => {
                json.each(name, |it| content_file(it, "Config", |it| declared.config(it))).into_yaml()
            }
            Compound::Secrets => {
                json.each(name, |it| content_file(it, "Secret", |it| declared.secret(it))).into_yaml()
            }
            Compound::Dependencies => dependencies(json, declared).into_yaml(),
            Compound::Devices => json.each(name, device).into_yaml(),
            Compound::ExtraHosts => {
                Vec::from_iter(json.words(name).iter().flat_map(|it| host_names(it))).into_yaml()
            }
            Compound::GenericResources => json.each(name, generic_resource).into_yaml(),
            Compound::Hooks | Compound::RedirectPatterns => {
                json.each(name, |item| self.item(parts, item)).into_yaml()
            }
            Compound::Mounts => json.each(name, |found| mount(found, declared)).into_yaml(),
            Compound::Ports => json.each(name, port).into_yaml(),
            Compound::Preferences => json.each(name, preference).into_yaml(),
            Compound::Privileges => json.within(name, security_options).into_yaml(),
            Compound::Routes => json.each(name, |route| self.route(parts, route)).into_yaml(),
            Compound::RouteSecret => {
                json.within(name, route_secret).map(|it| declared.secret(&it)).into_yaml()
            }
            Compound::Ulimits => BTreeMap::from_iter(json.each(name, ulimit)).into_yaml(),
            Compound::Mode => {
                json.within(name, |modes| mode(modes, section));
                None
            }
            Compound::Networks => {
                networks(json, self.key, declared, section);
                None
            }
            Compound::PreStart => {
                section.put_at("x-skep.pre_start", json.each(name, |step| self.item(parts, step)));
                None
            }
            Compound::VolumePolicies => {
                json.each(name, |policy| {
                    let mut settings = self.item(parts, policy);
                    let volume = policy.text("Volume").unwrap_or_default();
                    if volume == skep_model::VolumePolicy::ALL_DATA {
                        section.put_at("x-skep.backup", settings.take("backup"));
                    } else {
                        self.declared.protect(&volume, settings);
                    }
                });
                None
            }
            // Whoever deploys the stack finds out for which platforms the image is.
            Compound::Platforms | Compound::ForcedRestarts => {
                json.ignore(&[name]);
                None
            }
            // They stay in the JSON, and so are reported as lost.
            Compound::ProjectFiles | Compound::Swap => None,
        }
    }

    fn item(&mut self, parts: &'static [SettingRow], json: &mut JsonFields) -> Section {
        let mut section = Section::default();
        self.write(parts, json, &mut section);
        section
    }

    fn route(&mut self, parts: &'static [SettingRow], route: &mut JsonFields) -> Section {
        let mut section = Section::default();
        section
            .put("url", route.text("URL").map(|url| url.strip_prefix("https://").unwrap_or(&url).to_owned()));
        self.write(parts, route, &mut section);
        section
    }
}

fn route_secret(secret: &mut JsonFields) -> Option<String> {
    secret.ignore(&["SecretVersion"]);
    secret.text("SecretName")
}

/// Variables by their names. One without a value removes that of the image.
fn variables(entries: Vec<String>) -> BTreeMap<String, Option<String>> {
    let split = |text: String| match text.split_once('=') {
        Some((name, value)) => (name.to_owned(), Some(value.to_owned())),
        None => (text, None),
    };
    entries.into_iter().map(split).collect()
}

/// Writes the networks, unless the service is only on the stack's own default one.
fn networks(task: &mut JsonFields, key: &str, declared: &mut Declarations<'_>, section: &mut Section) {
    let attached = task.each("Networks", |network| {
        let name = declared.network_name(&network.text("Target").unwrap_or_default());
        let mut aliases = network.words("Aliases");
        aliases.retain(|alias| alias != key);
        (name, aliases)
    });
    let mut all = Section::default();
    for (name, aliases) in attached {
        if matches!(name.as_str(), "host" | "none") {
            return section.put("network_mode", name);
        }
        if let Some(owner) = name.strip_prefix("service:") {
            return section.put("network_mode", format!("service:{}", declared.service(owner)));
        }
        let mut settings = Section::default();
        settings.put("aliases", aliases);
        all.put_always(&declared.network(&name), settings);
    }
    if !all.is_only("default") {
        section.put("networks", all);
    }
}

/// Writes a port, in the short form if that says all.
fn port(port: &mut JsonFields) -> Option<Node> {
    let [target, published] = ["TargetPort", "PublishedPort"].map(|name| port.some_number(name));
    let protocol = port.text("Protocol").filter(|protocol| protocol != "tcp");
    let mode = port.text("PublishMode").filter(|mode| mode != "ingress");
    let address = port.text("HostIP");
    port.ignore(&["Name"]);
    if mode.is_none() && address.is_none() {
        let published = published.map(|port| format!("{port}:")).unwrap_or_default();
        let protocol = protocol.map(|protocol| format!("/{protocol}")).unwrap_or_default();
        return format!("{published}{}{protocol}", target.unwrap_or_default()).into_yaml();
    }
    let mut long = Section::default();
    long.put("target", target);
    long.put("published", published);
    long.put("protocol", protocol);
    long.put("mode", mode);
    long.put("host_ip", address);
    long.into_yaml()
}

/// Writes what the service waits for. Docker has no such field, but Skep does.
fn dependencies(spec: &mut JsonFields, declared: &Declarations<'_>) -> Section {
    let mut all = Section::default();
    spec.each("DependsOn", |dependency| {
        let name = dependency.text("Service").unwrap_or_default();
        let mut settings = Section::default();
        settings.put("condition", dependency.text("Condition"));
        if dependency.switch("Required") == Some(false) {
            settings.put("required", plain("false"));
        }
        all.put_always(declared.service(&name), settings);
    });
    all
}
