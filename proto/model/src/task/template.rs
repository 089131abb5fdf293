//! Fills in templates such as `{{.Service.Name}}` in a task's spec.

use crate::template::{self, TemplateError, Term};
use crate::{Budget, Labels, TaskAssignment, limits};

/// The values for templates in a task's hostname, environment and mounts.
#[derive(Clone, Copy, Debug)]
pub struct TaskTemplate<'a> {
    pub task: &'a TaskAssignment,
    pub node_hostname: &'a str,
    /// The node's operating system.
    pub node_os: &'a str,
    /// The node's machine type.
    pub node_architecture: &'a str,
}

/// All fields except labels.
const FIELDS: [&str; 9] = [
    ".Service.ID",
    ".Service.Name",
    ".Node.ID",
    ".Node.Hostname",
    ".Node.Platform.OS",
    ".Node.Platform.Architecture",
    ".Task.ID",
    ".Task.Name",
    ".Task.Slot",
];
const LABELS: &str = ".Service.Labels";

impl TaskTemplate<'_> {
    /// Returns the text with all templates filled in.
    ///
    /// # Errors
    /// If a template is malformed, names an unknown field or a label that the service does not have, or inserts
    /// too much.
    pub fn expand(&self, text: &str) -> Result<String, TemplateError> {
        self.expand_within(text, &Self::budget())
    }

    /// The budget that all templates in the spec of one task share.
    pub fn budget() -> Budget {
        Budget::of_bytes(limits::TASK_TEMPLATE_BYTES_MAX)
    }

    /// Like [`Self::expand`], for one of several texts that share a [`Self::budget`].
    ///
    /// # Errors
    /// As for [`Self::expand`].
    pub fn expand_within(&self, text: &str, budget: &Budget) -> Result<String, TemplateError> {
        if !template::is_template(text) {
            return Ok(text.to_owned());
        }
        template::expand_within(text, &|term| self.value(term), budget)
    }

    /// The value of a term; none if it does not exist.
    pub fn value(&self, term: &Term<'_>) -> Option<String> {
        let spec = &self.task.spec;
        if let Some(found) = label(&spec.labels, term) {
            return Some(found);
        }
        let Term::Field(field) = term else { return None };
        Some(match *field {
            ".Service.ID" => self.task.service.to_string(),
            ".Service.Name" => spec.name.clone(),
            ".Node.ID" => self.task.node.to_string(),
            ".Node.Hostname" => self.node_hostname.to_owned(),
            ".Node.Platform.OS" => self.node_os.to_owned(),
            ".Node.Platform.Architecture" => self.node_architecture.to_owned(),
            ".Task.ID" => self.task.id.to_string(),
            ".Task.Name" => self.task.container_name(),
            // The slot of a global service's task is its node, as in Docker Swarm.
            ".Task.Slot" if self.task.slot == 0 => self.task.node.to_string(),
            ".Task.Slot" => self.task.slot.to_string(),
            _ => return None,
        })
    }
}

/// Checks that a text in the spec of a service with these labels can be filled in, whatever the node.
///
/// # Errors
/// As for [`TaskTemplate::expand`].
pub fn check_task_template(text: &str, labels: &Labels, budget: &Budget) -> Result<(), TemplateError> {
    if !template::is_template(text) {
        return Ok(());
    }
    let known = |term: &Term<'_>| match term {
        Term::Field(field) if FIELDS.contains(field) => Some(String::new()),
        term => label(labels, term),
    };
    template::expand_within(text, &known, budget).map(drop)
}

/// The value of a term that asks for one or all of the service's labels; none for any other term.
pub(crate) fn label(labels: &Labels, term: &Term<'_>) -> Option<String> {
    match term {
        // The format in which Go prints a map.
        Term::Field(LABELS) => {
            let all: Vec<String> = labels.iter().map(|(key, value)| format!("{key}:{value}")).collect();
            Some(format!("map[{}]", all.join(" ")))
        }
        Term::Field(field) => labels.get(field.strip_prefix(LABELS)?.strip_prefix('.')?).cloned(),
        Term::Entry { map: LABELS, key } => labels.get(key).cloned(),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::{Content, NodeId, ServiceId, ServiceSpec, TaskId, TaskState};

    #[test]
    fn every_field_has_a_value_and_nothing_else() {
        let labels = Labels::from([("tier".to_owned(), "front".to_owned())]);
        let task = TaskAssignment {
            id: TaskId::new(7),
            service: ServiceId::new(8),
            slot: 3,
            node: NodeId::new(9),
            desired: TaskState::Running,
            spec: Arc::new(ServiceSpec {
                name: "web".into(),
                labels: labels.clone(),
                ..ServiceSpec::default()
            }),
            networks: Vec::new(),
            egress: false,
            network_of: None,
            data: Default::default(),
            expected_ports: Default::default(),
            waits_for_health: false,
            has_no_fallback: false,
            monitor: None,
            generic: Vec::new(),
            registry_login: Content::default(),
            quota: None,
        };
        let known =
            TaskTemplate { task: &task, node_hostname: "box", node_os: "linux", node_architecture: "x86_64" };
        for field in FIELDS {
            let text = format!("{{{{{field}}}}}");
            assert!(!known.expand(&text).unwrap().is_empty(), "{field}");
            assert_eq!(check_task_template(&text, &labels, &Budget::default()), Ok(()), "{field}");
        }
        let text = r#"{{.Node.Hostname}}-{{.Task.Slot}}-{{index .Service.Labels "tier"}}-{{.Service.Labels.tier}} {{.Service.Labels}}"#;
        assert_eq!(known.expand(text).unwrap(), "box-3-front-front map[tier:front]");
        let global = TaskAssignment { slot: 0, ..task.clone() };
        let known = TaskTemplate { task: &global, ..known };
        assert_eq!(known.expand("{{.Task.Slot}}").unwrap(), NodeId::new(9).to_string());
        for wrong in ["{{.Task.Nam}}", "{{.Service.Labels.x}}", r#"{{secret "x"}}"#] {
            let checked = check_task_template(wrong, &labels, &Budget::default());
            assert_eq!(known.expand(wrong).unwrap_err(), checked.unwrap_err());
        }
    }
}
