//! Writes a service of a stack file.

use super::container::{container, environment};
use super::declared::Declared;
use super::deploy::deploy;
use super::fields::Fields;
use super::routes::{canary, route};
use super::section::{Section, Written, duration, plain};
use crate::keys::EXTENSION;
use crate::yaml::Node;

/// Writes a service from the spec that Docker's API shows. Returns its key and what it says.
pub(super) fn service(spec: &mut Fields, declared: &mut Declared<'_>) -> (String, Section) {
    let name = spec.text("Name").unwrap_or_default();
    let key = declared.service(&name).to_owned();
    let mut section = Section::default();
    spec.within("TaskTemplate", |task| {
        task.within("ContainerSpec", |spec| container(spec, declared, &mut section));
        task.ignore(&["ForceUpdate", "Runtime"]);
        section.put("logging", task.within("LogDriver", logging));
        networks(task, &key, declared, &mut section);
    });
    // The place of this field in old versions of the API.
    if !section.has("networks") && !section.has("network_mode") {
        networks(spec, &key, declared, &mut section);
    }
    section.put("ports", spec.within("EndpointSpec", |endpoint| endpoint.each("Ports", port)));
    section.put("depends_on", dependencies(spec, declared));
    section.put("deploy", deploy(spec));
    section.put(EXTENSION, extension(spec, declared));
    spec.each("VolumePolicies", |policy| volume_policy(policy, declared));
    declared.lost.extend(spec.left().iter().map(|left| format!("service {name}: {left}")));
    (key, section)
}

/// Writes a policy where its volume is declared.
fn volume_policy(policy: &mut Fields, declared: &mut Declared<'_>) {
    let mut section = Section::default();
    let backup = policy.within("Backup", |backup| {
        let mut section = Section::default();
        let zone = backup.text("Zone").map(|zone| format!(" {zone}")).unwrap_or_default();
        section.put("schedule", backup.text("Cron").map(|cron| cron + &zone));
        section.put("to", backup.text("Target"));
        section.put("keep", backup.text("Keep"));
        section.put("before", backup.words("Before"));
        section
    });
    section.put("backup", backup);
    section.put("copies", policy.some_number("Copies"));
    section.put("failover", policy.text("Failover"));
    for (key, field) in [("every", "Every"), ("max_loss", "MaxLoss"), ("freeze_limit", "FreezeLimit")] {
        section.put(key, policy.number(field).map(duration));
    }
    declared.protect(&policy.text("Volume").unwrap_or_default(), section);
}

fn logging(driver: &mut Fields) -> Section {
    let mut section = Section::default();
    section.put("driver", driver.text("Name"));
    section.put("options", driver.labels("Options"));
    section
}

/// Writes the networks, unless the service is only on the stack's own default one.
fn networks(task: &mut Fields, key: &str, declared: &mut Declared<'_>, section: &mut Section) {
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
fn port(port: &mut Fields) -> Option<Node> {
    let [target, published] = ["TargetPort", "PublishedPort"].map(|name| port.some_number(name));
    let protocol = port.text("Protocol").filter(|protocol| protocol != "tcp");
    let mode = port.text("PublishMode").filter(|mode| mode != "ingress");
    let address = port.text("HostIP");
    port.ignore(&["Name"]);
    if mode.is_none() && address.is_none() {
        let published = published.map(|port| format!("{port}:")).unwrap_or_default();
        let protocol = protocol.map(|protocol| format!("/{protocol}")).unwrap_or_default();
        return format!("{published}{}{protocol}", target.unwrap_or_default()).written();
    }
    let mut long = Section::default();
    long.put("target", target);
    long.put("published", published);
    long.put("protocol", protocol);
    long.put("mode", mode);
    long.put("host_ip", address);
    long.written()
}

/// Writes what the service waits for. Docker has no such field, but Skep does.
fn dependencies(spec: &mut Fields, declared: &Declared<'_>) -> Section {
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

/// Writes the steps, the schedule and the routes, which only Skep has.
fn extension(spec: &mut Fields, declared: &mut Declared<'_>) -> Section {
    let mut section = Section::default();
    let steps = spec.each("PreStart", |step| {
        let mut section = Section::default();
        section.put("image", step.text("Image"));
        section.put("entrypoint", step.words("Command"));
        section.put("command", step.words("Args"));
        section.put("user", step.text("User"));
        section.put("working_dir", step.text("Dir"));
        section.put("environment", environment(step));
        section.put("privileged", step.is_true("Privileged"));
        section.put("timeout", step.number("Timeout").map(duration));
        section
    });
    section.put("pre_start", steps);
    let schedule = spec.within("Schedule", |schedule| {
        let mut section = Section::default();
        section.put("cron", schedule.text("Cron"));
        section.put("zone", schedule.text("Zone"));
        section.put("overlap", schedule.text("Overlap"));
        section.put("catch_up", schedule.number("CatchUp").map(duration));
        section.put("timeout", schedule.number("Timeout").map(duration));
        section
    });
    section.put("schedule", schedule);
    section.put("http", spec.each("Routes", |own| route(own, declared)));
    section.put("canary", spec.within("Canary", canary));
    section
}
