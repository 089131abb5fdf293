//! Prepares a task's spec for this node: fills in templates and adds variables for generic resources. Does no
//! I/O.

use std::collections::BTreeMap;

use skep_model::template::TemplateError;
use skep_model::{
    ContainerSpec, GenericResource, GenericValue, HostFacts, Mount, MountKind, TaskAssignment, TaskTemplate,
};

/// Prefix of the environment variables that name the generic resources given to a task.
const RESOURCE_PREFIX: &str = "DOCKER_RESOURCE_";

/// The container's spec, as used on this node.
pub(crate) fn on_node(assignment: &TaskAssignment, node: &HostFacts) -> Result<ContainerSpec, TemplateError> {
    let template = template_of(assignment, node);
    let budget = TaskTemplate::budget();
    let fill = |text: &String| template.expand_within(text, &budget);
    let mut spec = assignment.spec.task.container.clone();
    spec.hostname = fill(&spec.hostname)?;
    spec.environment = spec.environment.iter().map(fill).collect::<Result<_, _>>()?;
    spec.mounts.retain(|mount| !assignment.data.copies.contains(&mount.target));
    for mount in &mut spec.mounts {
        fill_mount(mount, &fill)?;
    }
    // Resources that were given take precedence over the service's variables.
    spec.environment.extend(resources(&assignment.generic));
    Ok(spec)
}

/// The values for a task's templates on this node.
pub(crate) fn template_of<'a>(task: &'a TaskAssignment, node: &'a HostFacts) -> TaskTemplate<'a> {
    TaskTemplate {
        task,
        node_hostname: &node.hostname,
        node_os: "linux",
        node_architecture: &node.architecture,
    }
}

/// Checks a hostname after its template is filled in, because it becomes part of a line in /etc/hosts. This allows more
/// than a literal hostname does.
pub(crate) fn check_hostname(hostname: &str) -> Result<(), String> {
    if hostname.contains(|letter: char| letter.is_whitespace() || letter.is_control()) {
        return Err(format!(
            "hostname: the template gives {hostname:?}, which has spaces or control characters"
        ));
    }
    Ok(())
}

fn fill_mount(
    mount: &mut Mount,
    fill: &dyn Fn(&String) -> Result<String, TemplateError>,
) -> Result<(), TemplateError> {
    mount.target = fill(&mount.target)?;
    match &mut mount.kind {
        MountKind::Bind { source, .. } => *source = fill(source)?,
        MountKind::Volume(volume) => {
            volume.name = fill(&volume.name)?;
            for text in volume.labels.values_mut().chain(volume.options.values_mut()) {
                *text = fill(text)?;
            }
        }
        MountKind::Tmpfs { .. } => {}
    }
    Ok(())
}

/// `DOCKER_RESOURCE_GPU=a,b`, or a count for resources without names.
fn resources(given: &[GenericResource]) -> Vec<String> {
    let mut kinds: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for resource in given {
        let value = match &resource.value {
            GenericValue::Discrete(count) => count.to_string(),
            GenericValue::Named(name) => name.clone(),
        };
        kinds.entry(resource.kind.to_uppercase()).or_default().push(value);
    }
    kinds.iter().map(|(kind, values)| format!("{RESOURCE_PREFIX}{kind}={}", values.join(","))).collect()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use skep_model::{Content, NodeId, ServiceId, ServiceSpec, TaskId, TaskState, VolumeMount};

    use super::*;

    #[test]
    fn texts_are_filled_in_and_resources_reported() {
        let mut spec = ServiceSpec { name: "web".into(), ..ServiceSpec::default() };
        spec.task.container.hostname = "{{.Service.Name}}-{{.Task.Slot}}".into();
        spec.task.container.environment = vec!["NODE={{.Node.Hostname}}".into()];
        let volume = VolumeMount {
            name: "data-{{.Task.Slot}}".into(),
            options: [("o".to_owned(), "uid={{.Task.Slot}}".to_owned())].into(),
            ..VolumeMount::default()
        };
        spec.task.container.mounts = vec![
            Mount { target: "/{{.Service.Name}}".into(), kind: MountKind::Volume(volume), read_only: false },
            Mount { target: "/b".into(), kind: MountKind::bind("/x/{{.Task.Slot}}"), read_only: false },
        ];
        let given = |kind: &str, value| GenericResource { kind: kind.into(), value };
        let task = TaskAssignment {
            id: TaskId::new(1),
            service: ServiceId::new(2),
            slot: 3,
            node: NodeId::new(4),
            desired: TaskState::Running,
            spec: Arc::new(spec),
            networks: Vec::new(),
            egress: false,
            network_of: None,
            data: Default::default(),
            expected_ports: Default::default(),
            waits_for_health: false,
            has_no_fallback: false,
            monitor: None,
            generic: vec![
                given("gpu", GenericValue::Named("a".into())),
                given("gpu", GenericValue::Named("b".into())),
                given("ssd", GenericValue::Discrete(2)),
            ],
            registry_login: Content::default(),
            quota: None,
        };
        let node = HostFacts { hostname: "box".into(), ..HostFacts::default() };
        let made = on_node(&task, &node).unwrap();
        assert_eq!(made.hostname, "web-3");
        assert_eq!(made.environment, ["NODE=box", "DOCKER_RESOURCE_GPU=a,b", "DOCKER_RESOURCE_SSD=2"]);
        let MountKind::Volume(volume) = &made.mounts[0].kind else { panic!("a volume") };
        assert_eq!((made.mounts[0].target.as_str(), volume.name.as_str()), ("/web", "data-3"));
        assert_eq!(volume.options["o"], "uid=3");
        assert_eq!(made.mounts[1].kind, MountKind::bind("/x/3"));
    }

    #[test]
    fn a_filled_hostname_stays_one_word() {
        assert_eq!(check_hostname("shop_web-1.example"), Ok(()));
        for wrong in ["a\n192.0.2.66\tbank", "a bank", "a\0"] {
            assert!(check_hostname(wrong).unwrap_err().starts_with("hostname: "), "{wrong}");
        }
    }
}
