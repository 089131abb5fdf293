//! Makes a container's secret and config files from its spec and from what the node holds. Does no I/O.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use skep_model::template::{Term, expand_within};
use skep_model::{
    AssignedContent, Budget, ContainerSpec, ContentKey, ContentReference, FileTarget, TaskTemplate,
};
use thiserror::Error;

use super::file::ContentFile;

/// Why a container cannot get its secrets or configs.
#[derive(Debug, PartialEq, Eq, Error)]
pub(crate) enum ContentError {
    /// Managers have not sent it yet.
    #[error("{kind} '{name}' has not come from a manager yet")]
    Missing {
        /// `secret` or `config`.
        kind: &'static str,
        name: String,
    },
    /// It is a template that cannot be filled in, or the files of the task are too large together.
    #[error("{kind} '{name}': {reason}")]
    Template {
        /// `secret` or `config`.
        kind: &'static str,
        name: String,
        reason: String,
    },
    /// Its owner is not given as a number.
    #[error("{kind} '{name}': the owner's uid and gid must be numbers, not '{number}'")]
    Owner {
        /// `secret` or `config`.
        kind: &'static str,
        name: String,
        /// The text in place of the number.
        number: String,
    },
}

/// Contents by their keys.
pub(super) type ReceivedContents = BTreeMap<ContentKey, AssignedContent>;

/// The files of a container.
pub(super) fn fill(
    received: &ReceivedContents,
    spec: &ContainerSpec,
    template: &TaskTemplate<'_>,
) -> Result<Vec<ContentFile>, ContentError> {
    let filling =
        TemplateContext { received, spec, template, budget: Budget::default(), calls: OnceCell::new() };
    let secrets = spec.secrets.iter().map(|own| filling.file("secret", own, secret_key(own), own.path()));
    let configs = spec.configs.iter().map(|own| filling.file("config", own, config_key(own), own.path()));
    secrets.chain(configs).collect()
}

fn secret_key(own: &skep_model::SecretReference) -> Option<ContentKey> {
    Some(ContentKey::Secret(own.id?, own.version))
}

fn config_key(own: &skep_model::ConfigReference) -> Option<ContentKey> {
    Some(ContentKey::Config(own.id?, own.version))
}

struct TemplateContext<'a> {
    received: &'a ReceivedContents,
    spec: &'a ContainerSpec,
    template: &'a TaskTemplate<'a>,
    /// Shared by all files: one config can be mounted, or inserted, any number of times.
    budget: Budget,
    calls: OnceCell<FunctionResults<'a>>,
}

/// The results of the functions `env`, `secret` and `config`, by function and argument.
type FunctionResults<'a> = BTreeMap<(&'a str, &'a str), &'a [u8]>;

impl<'a> TemplateContext<'a> {
    fn file<I>(
        &self,
        kind: &'static str,
        own: &ContentReference<I>,
        key: Option<ContentKey>,
        target: String,
    ) -> Result<ContentFile, ContentError> {
        let missing = || ContentError::Missing { kind, name: own.name.clone() };
        let content = key.and_then(|key| self.received.get(&key)).ok_or_else(missing)?;
        let number = |text: &String| {
            let wrong = || ContentError::Owner { kind, name: own.name.clone(), number: text.clone() };
            text.parse().map_err(|_| wrong())
        };
        let FileTarget { uid, gid, mode, .. } = &own.file;
        Ok(ContentFile {
            target,
            uid: number(uid)?,
            gid: number(gid)?,
            mode: *mode,
            bytes: self.bytes(content).map_err(|reason| ContentError::Template {
                kind,
                name: own.name.clone(),
                reason,
            })?,
        })
    }

    fn bytes(&self, content: &AssignedContent) -> Result<Vec<u8>, String> {
        let spent = self.budget.spend(1, content.content.0.len());
        spent.map_err(|over| format!("together with the task's other secrets and configs, it {over}"))?;
        if !content.templated {
            return Ok(content.content.0.clone());
        }
        let text = std::str::from_utf8(&content.content.0)
            .map_err(|_| "a template must be UTF-8 text".to_owned())?;
        let filled = expand_within(text, &|term| self.value(term), &self.budget);
        filled.map(String::into_bytes).map_err(|error| error.to_string())
    }

    /// The value of a template term: all terms of a task's templates, and `env`, `secret` and `config` of the
    /// container itself. Secrets and configs are named by their path in the container. Templates inside them
    /// are not filled in here.
    fn value(&self, term: &Term<'_>) -> Option<String> {
        let Term::Call { function, argument } = term else { return self.template.value(term) };
        let found = self.calls.get_or_init(|| self.calls()).get(&(*function, argument.as_str()));
        let text = found.map(|bytes| String::from_utf8_lossy(bytes).into_owned());
        // As in Docker, an unset variable is empty.
        text.or_else(|| (*function == "env").then(String::new))
    }

    fn calls(&self) -> FunctionResults<'a> {
        let Self { spec, received, .. } = *self;
        let variables = spec.environment.iter().filter_map(|variable| variable.split_once('='));
        let variables = variables.map(|(name, value)| (("env", name), value.as_bytes()));
        let secrets = spec.secrets.iter().map(|own| ("secret", &own.file, secret_key(own)));
        let configs = spec.configs.iter().map(|own| ("config", &own.file, config_key(own)));
        let files = secrets.chain(configs).filter_map(|(function, file, key)| {
            Some(((function, file.path.as_str()), received.get(&key?)?.content.0.as_slice()))
        });
        let mut calls = FunctionResults::new();
        // Of several variables with one name, the last counts.
        calls.extend(variables.chain(files));
        calls
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use skep_model::{
        ConfigId, ConfigReference, Content, NodeId, SecretId, SecretReference, ServiceId, ServiceSpec,
        TaskAssignment, TaskId, TaskState,
    };

    use super::*;

    fn file(path: &str) -> FileTarget {
        FileTarget { path: path.into(), uid: "1".into(), gid: "2".into(), mode: 0o400 }
    }

    fn filled(received: &ReceivedContents, spec: &ContainerSpec) -> Result<Vec<ContentFile>, ContentError> {
        let mut service = ServiceSpec { name: "web".into(), ..ServiceSpec::default() };
        service.task.container = spec.clone();
        let task = TaskAssignment {
            id: TaskId::new(1),
            service: ServiceId::new(2),
            slot: 3,
            node: NodeId::new(4),
            desired: TaskState::Running,
            spec: Arc::new(service),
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
        let template =
            TaskTemplate { task: &task, node_hostname: "box", node_os: "linux", node_architecture: "x86_64" };
        fill(received, spec, &template)
    }

    fn received(config: &str) -> ReceivedContents {
        let secret = ContentKey::Secret(SecretId::new(1), 1);
        let site = ContentKey::Config(ConfigId::new(2), 5);
        let content = |key, templated, text: &str| AssignedContent {
            key,
            templated,
            content: Content(text.as_bytes().to_vec()),
        };
        [(secret, content(secret, false, "s3{{cret")), (site, content(site, true, config))].into()
    }

    fn spec() -> ContainerSpec {
        let secret =
            SecretReference { id: Some(SecretId::new(1)), name: "key".into(), version: 1, file: file("key") };
        let config = ConfigReference {
            id: Some(ConfigId::new(2)),
            name: "site".into(),
            version: 5,
            file: file("/etc/site"),
        };
        ContainerSpec {
            environment: vec!["A=1".into(), "A=2".into()],
            secrets: vec![secret],
            configs: vec![config],
            ..ContainerSpec::default()
        }
    }

    #[test]
    fn templates_know_the_task_and_what_the_container_has() {
        let text = r#"{{.Service.Name}} {{.Node.Hostname}} {{env "A"}}{{env "B"}} {{secret "key"}}"#;
        let files = filled(&received(text), &spec()).unwrap();
        assert_eq!(files[0].target, "/run/secrets/key");
        assert_eq!((files[0].bytes.as_slice(), files[0].uid, files[0].mode), (&b"s3{{cret"[..], 1, 0o400));
        assert_eq!(files[1].target, "/etc/site");
        assert_eq!(String::from_utf8_lossy(&files[1].bytes), "web box 2 s3{{cret");
    }

    #[test]
    fn what_is_missing_or_wrong_is_named() {
        let error = |text: &str, spec: &ContainerSpec| filled(&received(text), spec).unwrap_err().to_string();
        let mut other = spec();
        other.configs[0].version = 4;
        assert_eq!(error("x", &other), "config 'site' has not come from a manager yet");
        let unknown = error("{{secret \"none\"}}", &spec());
        assert_eq!(unknown, "config 'site': template: there is no secret \"none\"");
    }

    #[test]
    fn a_large_content_cannot_be_repeated_without_end() {
        let mut large = received(&r#"{{secret "key"}}"#.repeat(3000));
        large.get_mut(&ContentKey::Secret(SecretId::new(1), 1)).unwrap().content.0 = vec![b'x'; 500_000];
        let inserted = filled(&large, &spec()).unwrap_err().to_string();
        assert_eq!(inserted, "config 'site': template: the result has more than the limit of 1023999 bytes");
        let mut many = spec();
        many.secrets = vec![many.secrets[0].clone(); 3000];
        let mounted = filled(&large, &many).map(drop).unwrap_err().to_string();
        assert!(mounted.starts_with("secret 'key': ") && mounted.ends_with("64 MiB"), "{mounted}");
    }
}
