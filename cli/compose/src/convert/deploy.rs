//! Converts `deploy`.

use skep_model::{EndpointMode, Placement, ServiceSpec};

use super::environment::labels;
use super::mode::DeployMode;
use super::placement::placement;
use super::resources::resources;
use super::restart::restart_policy;
use super::rollout::rollout;
use crate::reader::{Diagnostics, Field};

pub(super) fn deploy(field: &Field<'_>, spec: &mut ServiceSpec, out: &mut Diagnostics) {
    let mut mode = DeployMode::default();
    let mut restart = None;
    for entry in field.entries(out) {
        match entry.key {
            "mode" => mode.mode(entry),
            "replicas" => mode.replicas(entry),
            "labels" => spec.labels.extend(labels(&entry, out)),
            "resources" => resources(&entry, &mut spec.task.resources, out),
            "restart_policy" => restart = Some(entry),
            "endpoint_mode" => spec.endpoint.mode = endpoint_mode(&entry, out),
            "placement" => {
                let platforms = std::mem::take(&mut spec.task.placement.platforms);
                spec.task.placement = Placement { platforms, ..placement(&entry, out) };
            }
            "update_config" => spec.update = Some(rollout(&entry, out)),
            "rollback_config" => spec.rollback = Some(rollout(&entry, out)),
            _ => {}
        }
    }
    mode.apply(spec, out);
    if let Some(entry) = restart {
        restart_policy(&entry, &mut spec.task.restart, out);
    }
}

fn endpoint_mode(field: &Field<'_>, out: &mut Diagnostics) -> EndpointMode {
    match field.text(out).as_deref() {
        None | Some("vip") => EndpointMode::Vip,
        Some("dnsrr") => EndpointMode::Dnsrr,
        Some(other) => {
            field.refuse(out, format!("'{other}' is not an endpoint mode: use vip or dnsrr"));
            EndpointMode::Vip
        }
    }
}
