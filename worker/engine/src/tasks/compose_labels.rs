//! The labels by which scripts and proxies find the containers of a Compose project.
//!
//! `com.docker.compose.config-hash` is left out on purpose: with it, `docker compose` would take a task for its own.

use skep_model::{Labels, ServiceSpec};

/// Labels that the file sets itself stay.
pub(super) fn add_compose_labels(labels: &mut Labels, service: &ServiceSpec, slot: u32) {
    let Some(project) = service.stack().filter(|_| service.conventions().container_names) else { return };
    let key = service.name.strip_prefix(&format!("{project}_")).unwrap_or(&service.name);
    for (name, value) in
        [("project", project), ("service", key), ("container-number", &slot.to_string()), ("oneoff", "False")]
    {
        labels.entry(format!("com.docker.compose.{name}")).or_insert_with(|| value.to_owned());
    }
}

#[cfg(test)]
mod tests {
    use skep_model::{COMPOSE_LABEL, STACK_LABEL};

    use super::*;

    #[test]
    fn only_the_tasks_of_skep_up_get_them() {
        let mut service = ServiceSpec { name: "shop_eu_web".into(), ..ServiceSpec::default() };
        service.labels.insert(STACK_LABEL.into(), "shop".into());
        let mut labels = Labels::new();
        add_compose_labels(&mut labels, &service, 2);
        assert!(labels.is_empty());

        service.labels.insert(COMPOSE_LABEL.into(), "true".into());
        add_compose_labels(&mut labels, &service, 2);
        let values =
            ["project", "service", "container-number"].map(|it| &labels[&format!("com.docker.compose.{it}")]);
        assert_eq!(values, ["shop", "eu_web", "2"]);
    }
}
