//! Tests of the conversion of service specs.

use proptest::prelude::*;
use skep_model as model;

use super::ServiceSpec;

/// Shortens a duration so that it fits into Docker's nanoseconds.
fn cut(duration: &mut std::time::Duration) {
    *duration = std::time::Duration::from_nanos(duration.subsec_nanos().into());
}

/// Removes differences that the API's format cannot express.
fn normal(mut spec: model::ServiceSpec) -> model::ServiceSpec {
    // Only valid ones can be written. They have a test of their own.
    spec.task.container.host_settings = model::HostSettings::default();
    if spec.task.network_mode != model::NetworkMode::None {
        spec.task.network_of.clear();
    }
    cut(&mut spec.task.restart.delay);
    cut(&mut spec.task.restart.window);
    if let Some(grace) = &mut spec.task.container.stop_grace {
        cut(grace);
    }
    for config in spec.update.iter_mut().chain(&mut spec.rollback) {
        cut(&mut config.delay);
        cut(&mut config.monitor);
    }
    if let Some(check) = &mut spec.task.container.health {
        for duration in
            [&mut check.interval, &mut check.timeout, &mut check.start_period, &mut check.start_interval]
        {
            cut(duration);
        }
    }
    if let Some(schedule) = &mut spec.schedule {
        cut(&mut schedule.catch_up);
        schedule.timeout.iter_mut().for_each(cut);
    }
    spec.pre_start.iter_mut().filter_map(|step| step.timeout.as_mut()).for_each(cut);
    for policy in &mut spec.volume_policies {
        [&mut policy.every, &mut policy.max_loss, &mut policy.freeze_limit]
            .into_iter()
            .flatten()
            .for_each(cut);
        policy.backup.iter_mut().filter(|it| it.keep.is_empty()).for_each(|it| it.keep = Default::default());
    }
    spec.canary.iter_mut().for_each(|canary| cut(&mut canary.period));
    for route in &mut spec.routes {
        (route.host, route.path) = ("example.com".into(), "/a".into());
        route.timeout.iter_mut().chain(&mut route.idle_timeout).for_each(cut);
        route.rate_limit.iter_mut().for_each(|limit| cut(&mut limit.period));
        // With TLS, no port means 443.
        route.port = route.port.max(route.tls_to_tasks.into());
        route.secrets_mut().for_each(|secret| (secret.id, secret.file) = Default::default());
    }
    for joined in &mut spec.task.networks {
        if let model::NetworkTarget::Name(name) = &mut joined.target {
            name.insert(0, '-');
        }
    }
    spec
}

proptest! {
    #[test]
    fn specs_read_back(spec: model::ServiceSpec) {
        let spec = normal(spec);
        let text = serde_json::to_string(&ServiceSpec::from(&spec)).unwrap();
        let read: ServiceSpec = serde_json::from_str(&text).unwrap();
        prop_assert_eq!(model::ServiceSpec::try_from(read).unwrap(), spec);
    }
}

fn read(text: &str) -> Result<model::ServiceSpec, String> {
    let spec: ServiceSpec = crate::read_request(text.as_bytes()).map_err(|error| error.to_string())?;
    spec.try_into().map_err(|error: crate::Unsupported| error.to_string())
}

#[test]
fn what_docker_sends_is_read_and_what_is_missing_here_is_refused() {
    let sent = r#"{"Name":"web","Labels":null,"TaskTemplate":{"ContainerSpec":{"Image":"nginx","DNSConfig":{},
        "Init":false},"Placement":{},"ForceUpdate":0,"Runtime":"container"},"Mode":{"Replicated":{}},
        "UpdateConfig":null,"EndpointSpec":{"Mode":"vip"}}"#;
    let spec = read(sent).unwrap();
    assert_eq!(spec.mode, model::ServiceMode::Replicated { replicas: 1 });
    assert_eq!(
        read(r#"{"TaskTemplate":{"ContainerSpec":{"Privileges":{"CredentialSpec":{"File":"x"}}}}}"#)
            .unwrap_err(),
        "TaskTemplate.ContainerSpec.Privileges.CredentialSpec is not supported by this version of Skep"
    );
    assert_eq!(read(r#"{"Mode":{"Global":{}}}"#).unwrap().mode, model::ServiceMode::Global);
}
