//! Plans and deploys a pasted stack file. It can use neither the files nor the environment of this computer.

use std::io;

use axum::Json;
use axum::extract::{Path, State};
use http::Uri;
use serde::{Deserialize, Serialize};
use skep_client::{Client, Failure};
use skep_compose::{Caller, Dialect, Loaded, Problem, Source};
use skep_model::{MountKind, StackSpec};
use skep_rest::{StackDeploy, StackDeployed, StackPlan};
use skep_workload_commands::stack;
use skep_workload_commands::stack::ResolveImage;

use super::actions::Consenting;
use super::answer::Refusal;

/// Stands for the directory that a pasted file does not have.
const DIRECTORY: &str = "/(pasted)";

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct PastedStack {
    text: String,
    prune: bool,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Planned {
    plan: StackPlan,
    warnings: Vec<String>,
    /// What the page sends back to deploy, so that the images are the planned ones. It is a text, because a browser
    /// would round large numbers.
    request: String,
}

pub(super) async fn plan(
    State(client): State<Client>,
    Path(name): Path<String>,
    uri: Uri,
    Json(pasted): Json<PastedStack>,
) -> Result<Json<Planned>, Refusal> {
    let Loaded { mut spec, warnings } = load(&name, &pasted.text)?;
    stack::pin(
        &client,
        &mut skep_workload_commands::pin::Pins::new(&client),
        &mut spec,
        ResolveImage::Always,
    )
    .await?;
    let mut request = StackDeploy::new(&spec, pasted.prune);
    let plan: StackPlan = client.post(uri.path(), &request).await?;
    request.if_revision = Some(plan.base_revision);
    Ok(Json(Planned {
        plan,
        warnings: warnings.iter().map(ToString::to_string).collect(),
        request: serde_json::to_string(&request).map_err(|error| Failure::Invalid(error.to_string()))?,
    }))
}

pub(super) async fn deploy(
    Consenting(client): Consenting,
    uri: Uri,
    Json(request): Json<String>,
) -> Result<Json<StackDeployed>, Refusal> {
    let request: StackDeploy =
        serde_json::from_slice(request.as_bytes()).map_err(|error| Failure::Invalid(error.to_string()))?;
    Ok(Json(client.put(uri.path(), &request).await?))
}

fn load(name: &str, text: &str) -> Result<Loaded<StackSpec>, Failure> {
    let loaded = load_in(DIRECTORY, name, text)?;
    // A path that depends on the directory differs in another one, even if it begins with `..`.
    let elsewhere = load_in(&DIRECTORY.repeat(64), name, text)?;
    for (service, other) in loaded.spec.services.iter().zip(&elsewhere.spec.services) {
        let mut mounts = service.task.container.mounts.iter().zip(&other.task.container.mounts);
        if let Some((mount, _)) =
            mounts.find(|(one, other)| matches!(one.kind, MountKind::Bind { .. }) && one != other)
        {
            return Err(Failure::Invalid(format!(
                "service {}: a pasted file has no directory, so write the whole path of what is mounted at {}",
                service.name, mount.target
            )));
        }
    }
    Ok(loaded)
}

fn load_in(directory: &str, name: &str, text: &str) -> Result<Loaded<StackSpec>, Failure> {
    let read = |_: &std::path::Path, _| Err(io::Error::other("a pasted file cannot use other files"));
    let caller = Caller {
        project: name,
        dialect: Dialect::Stack,
        base_dir: directory.as_ref(),
        variable: &|_| None,
        read: &read,
    };
    let sources = [Source { shown: "file", text }];
    let wrong = |all: Vec<Problem>| Failure::Invalid(all.iter().map(|one| format!("{one}\n")).collect());
    if skep_compose::builds(&sources, caller).map_err(wrong)?.iter().any(|build| !build.is_named) {
        return Err(Failure::Invalid("a pasted file cannot build images: give each service an image".into()));
    }
    skep_compose::load(&sources, caller).map_err(wrong)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_of_this_computer_gets_into_the_stack() {
        let web = |keys: &str| load("app", &format!("services: {{web: {{{keys}}}}}"));
        for (keys, words) in [
            ("image: a, env_file: /etc/hostname", "cannot use other files"),
            ("image: a, volumes: ['./data:/data']", "mounted at /data"),
            ("image: a, volumes: ['../../etc:/data']", "mounted at /data"),
            ("extends: {file: /etc/hostname, service: a}", "cannot use other files"),
            ("build: .", "cannot build"),
            ("imag: a", "file:1:"),
        ] {
            let refused = web(keys).unwrap_err().to_string();
            assert!(refused.contains(words), "{keys}: {refused}");
        }
        let loaded = web("image: a, user: 'x$PATH', volumes: ['/srv:/data']").unwrap();
        assert_eq!(loaded.spec.services[0].task.container.user, "x");
        assert!(loaded.warnings.iter().any(|warning| warning.to_string().contains("PATH")));
    }
}
