//! Shows the history of a stack, compares its revisions and returns to one. Docker's API has no such calls.

use axum::Json;
use axum::extract::Path;
use skep_api_base::context::api::Api;
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::plan::{StackServices, between_revisions, between_views, shown_findings};
use skep_manager::intent::Decision;
use skep_manager::intent::stacks::RollBackStack;
use skep_manager::{RevisionRequest, RollbackOptions, current_revision, find_revision};
use skep_rest::{HistoryEntry, StackDiff, StackRollback, StackRolledBack};

use super::deploy::StackChecks;
use crate::resources::intents::{Run, following, shown};

/// `GET /stacks/{name}/history?changes=`: newest first.
pub(crate) async fn history(
    api: Api,
    Path(name): Path<String>,
    params: Params,
) -> Result<Json<Vec<HistoryEntry>>, Refusal> {
    let managing = api.reading().await?;
    let (visible, view) = (managing.view(), managing.control.view());
    if !visible.has_stack(&name) {
        return Err(Refusal::not_found(format!("nothing found in stack: {name}")));
    }
    let (mut entries, mut before) = (Vec::new(), None);
    for record in visible.stack_revisions(&name) {
        let mut entry = HistoryEntry::from(&**record);
        if params.flag("changes") {
            let services = StackServices::of(&view, record);
            let from = before
                .or_else(|| (record.revision == view.removed_revision(&name) + 1).then(StackServices::none));
            entry.steps = from.map(|from| shown(&api, between_revisions(&view, &from, &services)));
            before = Some(services);
        }
        entries.push(entry);
    }
    entries.reverse();
    Ok(Json(entries))
}

/// `GET /stacks/{name}/diff?from=&to=`. Without `to`, it is what runs now; without `from`, the revision before that.
pub(crate) async fn diff(
    api: Api,
    Path(name): Path<String>,
    params: Params,
) -> Result<Json<StackDiff>, Refusal> {
    let view = api.reading().await?.control.view();
    let number = |key: &str| {
        let wrong = |text| Refusal::malformed(format!("'{text}' is not the number of a revision"));
        params.get(key).map(|text| text.parse::<u64>().map_err(|_| wrong(text))).transpose()
    };
    let to = number("to")?;
    let last = to.unwrap_or_else(|| current_revision(&view, &name));
    let before =
        || view.stack_revisions(&name).map(|record| record.revision).rfind(|revision| *revision < last);
    let from = number("from")?.or_else(before).unwrap_or(last);
    let of = |revision| find_revision(&view, &name, revision).map(|record| StackServices::of(&view, record));
    let new = to.map_or_else(|| Ok(StackServices::running(&view, &name)), of)?;
    Ok(Json(StackDiff { from, to, steps: shown(&api, between_revisions(&view, &of(from)?, &new)) }))
}

/// `POST /stacks/{name}/rollback`.
pub(crate) async fn rollback(
    StackChecks { api, volumes, .. }: StackChecks,
    mut run: Run,
    Path(name): Path<String>,
    JsonBody(request): JsonBody<StackRollback>,
) -> Result<Json<StackRolledBack>, Refusal> {
    let managing = api.reading().await?;
    let StackRollback { revision, message, if_revision, dry_run, lift_restrictions, restore_secrets, except } =
        request;
    let options = RollbackOptions { lift_restrictions, restore_secrets };
    if let Some(call) = api.call.as_ref().filter(|_| dry_run) {
        call.mark_recorded();
    }
    run.is_dry = dry_run;
    let request = RevisionRequest { message, if_revision, ticket: None, options, except };
    let intent = following(&api, &*volumes, RollBackStack { name: name.clone(), revision, request }).await?;
    let Decision { before, after, findings, outcome: done, .. } = run.of(&managing.control, &intent).await?;
    Ok(Json(StackRolledBack {
        base_revision: current_revision(&before, &name),
        revision: done.revision,
        recorded: !dry_run && done.revision != current_revision(&before, &name),
        restores: done.restores,
        steps: between_views(&before, &after, &name, &findings, managing.control.now()),
        findings: shown_findings(&findings),
        warnings: done.warnings,
    }))
}
