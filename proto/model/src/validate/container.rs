//! Validation of container specs.

use super::content::validate_contents;
use super::health::{validate_health, validate_hooks};
use super::host_settings::validate_host_settings;
use super::isolation::validate_isolation;
use super::mount::{validate_mounts, validate_project_files};
use super::process::validate_process;
use crate::template::{TemplateError, is_template};
use crate::{ContainerSpec, Invalid, Labels, MountKind, TaskTemplate, limits};
use crate::{ImageName, check_task_template};

/// Checks a container's spec. Pass the service's labels if it belongs to a service, because its spec may then
/// contain templates.
pub(crate) fn validate_container(spec: &ContainerSpec, service: Option<&Labels>) -> Result<(), Invalid> {
    validate_image("image", &spec.image)?;
    for (index, entry) in spec.environment.iter().enumerate() {
        validate_environment(index, entry)?;
    }
    match service {
        Some(labels) => validate_templates(spec, labels)?,
        None => validate_hostname(&spec.hostname)?,
    }
    validate_mounts(&spec.mounts)?;
    validate_project_files(&spec.project_files)?;
    validate_process(spec)?;
    validate_isolation(spec)?;
    validate_host_settings(spec)?;
    if let Some(check) = &spec.health {
        validate_health(check).map_err(|error| error.within("health"))?;
    }
    validate_hooks("post_start", &spec.post_start)?;
    validate_hooks("pre_stop", &spec.pre_stop)?;
    validate_contents(spec)?;
    validate_stop(spec)
}

/// Leaves out the variable's value, which may be a password that merely contains braces.
fn template_problem(entry: &str, error: &TemplateError) -> String {
    let name = entry.split('=').next().unwrap_or_default();
    let advice = r#"to pass two braces unchanged, write {{"{{"}}"#;
    match error {
        TemplateError::Open(_) | TemplateError::Syntax(_) => {
            format!("template: the value of {name} is malformed; {advice}")
        }
        TemplateError::Unknown(_) | TemplateError::Choice => format!("{error} (in {name}); {advice}"),
        TemplateError::TooLong | TemplateError::OverBudget(_) => error.to_string(),
    }
}

/// Checks all fields in which nodes fill in templates.
fn validate_templates(spec: &ContainerSpec, labels: &Labels) -> Result<(), Invalid> {
    let budget = TaskTemplate::budget();
    let check = |path: &str, text: &str| {
        check_task_template(text, labels, &budget).map_err(|error| Invalid::new(path, error.to_string()))
    };
    check("hostname", &spec.hostname)?;
    if !is_template(&spec.hostname) {
        validate_hostname(&spec.hostname)?;
    }
    for (index, entry) in spec.environment.iter().enumerate() {
        check_task_template(entry, labels, &budget).map_err(|error| {
            Invalid::new(format!("environment[{index}]"), template_problem(entry, &error))
        })?;
    }
    for (index, mount) in spec.mounts.iter().enumerate() {
        let path = |field: &str| format!("mounts[{index}].{field}");
        check(&path("target"), &mount.target)?;
        match &mount.kind {
            MountKind::Bind { source, .. } => check(&path("source"), source)?,
            MountKind::Volume(volume) => {
                check(&path("source"), &volume.name)?;
                volume.labels.values().try_for_each(|text| check(&path("labels"), text))?;
                volume.options.values().try_for_each(|text| check(&path("options"), text))?;
            }
            MountKind::Tmpfs { .. } => {}
        }
    }
    Ok(())
}

/// Checks the syntax of an image reference, without looking for the image.
///
/// # Errors
/// An error for the field `path`, with what to change.
pub fn validate_image(path: &str, image: &str) -> Result<(), Invalid> {
    let wrong = |reason: String| Err(Invalid::new(path, reason));
    if image.is_empty() {
        return wrong("an image is required".to_owned());
    }
    if image.len() > limits::IMAGE_BYTES_MAX {
        return wrong(format!("an image reference has at most {} characters", limits::IMAGE_BYTES_MAX));
    }
    let known = |c: char| c.is_ascii_alphanumeric() || "._-/:@".contains(c);
    if let Some(character) = image.chars().find(|&c| !known(c)) {
        return wrong(format!(
            "'{image}' is not an image reference: '{}' cannot be in one",
            character.escape_debug()
        ));
    }
    match fault_of_name(image.split('@').next().unwrap_or_default()) {
        Some(fault) => wrong(format!("'{image}' is not an image reference: {fault}")),
        None => Ok(()),
    }
}

/// What is wrong with an image's name, which may have a registry in front and a tag at its end.
fn fault_of_name(name: &str) -> Option<&'static str> {
    if name.ends_with([':', '/']) {
        return Some("it must not end with ':' or '/'");
    }
    let path = ImageName::split(name).path;
    if path.contains(|c: char| c.is_ascii_uppercase()) {
        return Some("names must be lowercase");
    }
    let ends = |part: &str| part.starts_with(['.', '_', '-']) || part.ends_with(['.', '_', '-']);
    let wrong = |part: &str| part.is_empty() || part.contains(':') || ends(part);
    path.split('/').any(wrong).then_some("each part of the name must start and end with a letter or digit")
}

fn validate_environment(index: usize, entry: &str) -> Result<(), Invalid> {
    let name = entry.split('=').next().unwrap_or_default();
    if name.is_empty() || entry.contains('\0') {
        return Err(Invalid::new(format!("environment[{index}]"), format!("'{entry}' is not NAME=value")));
    }
    Ok(())
}

fn validate_hostname(hostname: &str) -> Result<(), Invalid> {
    let known = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '.' | '_');
    if hostname.len() <= limits::NAME_BYTES_MAX && hostname.chars().all(known) {
        return Ok(());
    }
    Err(Invalid::new(
        "hostname",
        format!(
            "'{hostname}' is not a hostname: use letters, digits, '-', '_' and '.', at most 63 characters"
        ),
    ))
}

fn validate_stop(spec: &ContainerSpec) -> Result<(), Invalid> {
    if spec.stop_grace.is_some_and(|grace| grace > limits::STOP_GRACE_MAX) {
        let hours = limits::STOP_GRACE_MAX.as_secs() / 3600;
        return Err(Invalid::new("stop_grace", format!("must not be longer than {hours} h")));
    }
    let signal = &spec.stop_signal;
    let known = |c: char| c.is_ascii_uppercase() || c.is_ascii_digit() || c == '+' || c == '-';
    if signal.len() > 16 || !signal.chars().all(known) {
        return Err(Invalid::new("stop_signal", format!("'{signal}' is not a signal like SIGTERM or 15")));
    }
    Ok(())
}
