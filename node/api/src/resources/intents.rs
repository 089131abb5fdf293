//! Hands the intents of all calls to the managers, with the request's consents. Below `/plan`, a call is a dry run.

use axum::Json;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use skep_api_base::context::api::Api;
use skep_api_base::host::volumes::VolumeHost;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::plan::{between_views, shown_findings};
use skep_manager::ControlApi;
use skep_manager::intent::{Decision, FollowedDirectory, Intent, Observed};
use skep_model::Role;
use skep_rest::{CONSENT_HEADER, ChangePlan, PlanStep};

/// How a request wants its intent to be run.
#[derive(Debug)]
pub(crate) struct Run {
    pub(crate) is_dry: bool,
    consents: Vec<String>,
}

impl<S: Sync> FromRequestParts<S> for Run {
    type Rejection = Refusal;

    async fn from_request_parts(parts: &mut Parts, _state: &S) -> Result<Self, Refusal> {
        let lists = parts.headers.get_all(CONSENT_HEADER).iter().filter_map(|value| value.to_str().ok());
        let consents = lists.flat_map(|list| list.split(',')).map(|word| word.trim().to_owned()).collect();
        Ok(Self { is_dry: parts.uri.path().starts_with("/plan/"), consents })
    }
}

impl Run {
    pub(crate) async fn of<I: Intent>(
        &self,
        control: &ControlApi,
        intent: &I,
    ) -> Result<Decision<I::Outcome>, Refusal> {
        match self.is_dry {
            true => Ok(control.dry_run(&control.view(), intent)?),
            false => Ok(control.carry_out(intent, &self.consents).await?),
        }
    }
}

/// Asks this node where the paths lead that the intent would give to services in place of their data.
pub(crate) async fn following<I: Intent>(
    api: &Api,
    volumes: &dyn VolumeHost,
    intent: I,
) -> Result<Observed<I>, Refusal> {
    let managing = api.managing()?;
    let (control, node) = (&managing.control, managing.node);
    // If it is impossible, its run says why.
    let open = control
        .dry_run(&control.view(), &intent)
        .map(|decision| decision.paths_to_follow(node))
        .unwrap_or_default();
    let mut followed = Vec::new();
    for (service, paths) in open {
        let reached = volumes.directories_reached_by(paths).await;
        followed.extend(reached.into_iter().map(|(_, directory)| FollowedDirectory {
            service: service.clone(),
            node,
            directory,
        }));
    }
    Ok(Observed { intent, followed, originals: Vec::new() })
}

/// The answer to a dry run. `stack` is empty if it is about a single service.
pub(crate) fn plan<T>(api: &Api, decision: &Decision<T>, stack: &str, warnings: Vec<String>) -> Response {
    let after = decision.after_success(&[]);
    let steps = between_views(&decision.before, &after, stack, &decision.findings, api.env.now());
    Json(ChangePlan { steps: shown(api, steps), findings: shown_findings(&decision.findings), warnings })
        .into_response()
}

/// The findings of a change that was made.
pub(crate) fn warnings<T>(decision: &Decision<T>) -> Vec<String> {
    decision.findings.iter().filter(|finding| finding.is_reported()).map(ToString::to_string).collect()
}

/// Hides the values that the caller may not read. Specs are compared before that, in the whole view, or a new password would
/// look like no change. The gate has checked that the caller may see the stack.
pub(crate) fn shown(api: &Api, mut steps: Vec<PlanStep>) -> Vec<PlanStep> {
    if api.confined().is_some_and(|call| call.caller.rights.role < Role::Deploy) {
        steps.iter_mut().for_each(PlanStep::hide_values);
    }
    steps
}
