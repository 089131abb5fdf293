//! Lists and changes what stacks are allowed beyond the role deploy, and their quotas. Docker's API has no such calls.

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use skep_api_base::context::api::Api;
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::refusal::Refusal;
use skep_model::Grant;
use skep_rest::{GrantsChange, Quota, StackGrants};

/// `GET /grants`.
pub(crate) async fn list(api: Api) -> Result<Json<Vec<StackGrants>>, Refusal> {
    let view = api.reading().await?.view();
    let listed = view.all_stack_access().filter(|access| access.delegated || !access.grants.is_empty());
    Ok(Json(listed.map(|access| (&**access).into()).collect()))
}

/// `POST /stacks/{name}/grants`.
pub(crate) async fn change(
    api: Api,
    Path(stack): Path<String>,
    JsonBody(change): JsonBody<GrantsChange>,
) -> Result<StatusCode, Refusal> {
    let read = |all: &[skep_rest::Grant]| -> Result<Vec<Grant>, Refusal> {
        all.iter()
            .map(|grant| Ok(Grant::new(grant.kind.parse().map_err(Refusal::malformed)?, &grant.value)))
            .collect()
    };
    api.reading().await?.control.change_grants(&stack, &read(&change.add)?, &read(&change.remove)?).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// `GET /quotas`: those that may apply to the caller's stacks.
pub(crate) async fn quotas(api: Api) -> Result<Json<Vec<Quota>>, Refusal> {
    let view = api.reading().await?.control.view();
    let is_visible = |stacks: &str| {
        api.confined().map(|call| &call.caller.rights).is_none_or(|rights| {
            rights.covers(Some(stacks))
                || rights.stacks.iter().any(|own| skep_model::name_matches(stacks, own))
        })
    };
    let all =
        view.cluster().into_iter().flat_map(|cluster| &cluster.quotas).filter(|it| is_visible(&it.stacks));
    let shown = |skep_model::Quota { stacks, nano_cpus, memory_bytes, pids }| Quota {
        stacks,
        nano_cpus,
        memory_bytes,
        pids,
    };
    Ok(Json(all.cloned().map(shown).collect()))
}

/// `POST /quotas`.
pub(crate) async fn set_quota(api: Api, JsonBody(quota): JsonBody<Quota>) -> Result<StatusCode, Refusal> {
    let Quota { stacks, nano_cpus, memory_bytes, pids } = quota;
    api.reading()
        .await?
        .control
        .set_quota(&skep_model::Quota { stacks, nano_cpus, memory_bytes, pids })
        .await?;
    Ok(StatusCode::NO_CONTENT)
}
