//! Stands before every handler, and gives it the [`Api`] with the caller's rights. Without it a handler has none.

use std::sync::{Arc, OnceLock};

use axum::extract::rejection::RawPathParamsRejection;
use axum::extract::{FromRequestParts, RawPathParams, Request, State};
use axum::http::{HeaderValue, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use skep_api_base::context::api::Api;
use skep_api_base::http::incoming::Incoming;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::views::tasks::find_task;
use skep_manager::access::{Call, check_inside};
use skep_model::AuditResult;
use skep_store::View;

use super::{Audit, Peer, Rule, Scope, record};

pub(crate) async fn gate(
    State((api, rule)): State<(Arc<Api>, &'static Rule)>,
    request: Request,
    next: Next,
) -> Response {
    let mut api = Api::clone(&api);
    // RFC 9111, 5.2.1.4.
    let wants_fresh = request.headers().get(header::CACHE_CONTROL).is_some_and(|value| value == "no-cache");
    let stale = (request.method() == Method::GET && !wants_fresh).then(Arc::default);
    api.stale.clone_from(&stale);
    let mut response = pass(api, rule, request, next).await;
    if let Some(loss) = stale.as_deref().and_then(OnceLock::get) {
        let text = format!("this answer may be stale. {}", loss.reason);
        response.headers_mut().extend(
            HeaderValue::from_str(&format!("110 - \"{}\"", text.escape_default()))
                .map(|value| (header::WARNING, value)),
        );
    }
    response
}

async fn pass(mut api: Api, rule: &'static Rule, request: Request, next: Next) -> Response {
    let (mut parts, body) = request.into_parts();
    let path = RawPathParams::from_request_parts(&mut parts, &()).await;
    // A handler would refuse it too, but in plain text, which clients do not read.
    if let Err(RawPathParamsRejection::InvalidUtf8InPathParam(_)) = path {
        return closing(Refusal::malformed("invalid path: its percent-encoded bytes are not UTF-8"));
    }
    // The daemon's own calls have no peer, and a local read needs neither a check nor a name.
    let peer = parts
        .extensions
        .get::<Arc<Peer>>()
        .filter(|peer| peer.is_remote() || rule.audit != Audit::Read)
        .cloned();
    let Some(peer) = peer else {
        parts.extensions.insert(api);
        return next.run(Request::from_parts(parts, body)).await;
    };
    // A write checks the credential itself. All else must not be decided on a state from before a removal.
    let needs_barrier = matches!(*peer, Peer::Port(_)) && rule.audit != Audit::Change;
    let identified = async {
        let caller = peer.caller(&api, &parts.headers).await?;
        if !needs_barrier {
            return Ok(caller);
        }
        api.swarm.read_barrier().await?;
        peer.caller(&api, &parts.headers).await
    };
    let mut call = match identified.await {
        Ok(caller) => api.call_of(caller, rule.action),
        Err(refusal) => return closing(refusal),
    };
    (api.is_fresh, api.is_remote) = (needs_barrier, peer.is_remote());
    if let Ok(path) = path {
        call.target = path.iter().next().map(|(_, value)| value.to_owned()).unwrap_or_default();
    }
    let reference = call.target.clone();
    let admitted = admit(&api, rule, &mut call);
    // No object is named by a URL. One that is given by mistake may be a secret, like that of a receiver.
    if call.target.contains("://") {
        call.target = "(a URL)".into();
    }
    let call = Arc::new(call);
    api.call = Some(Arc::clone(&call));
    let admitted = async {
        admitted?;
        if rule.scope == Scope::Inside && !call.caller.rights.is_root() {
            enter(&api, &call, &reference)?;
        }
        record::before(&api, rule.audit, &parts.uri).await
    };
    let response = match admitted.await {
        Ok(()) => {
            parts.extensions.insert(api.clone());
            next.run(Request::from_parts(parts, body)).await
        }
        Err(refusal) => Incoming::new(body).settle(Err::<(), _>(refusal)).await.into_response(),
    };
    after(&api, rule, &call, response).await
}

/// Also puts the name and stack of the target into the call.
fn admit(api: &Api, rule: &Rule, call: &mut Call) -> Result<(), Refusal> {
    let view = api.managing().ok().map(|managing| managing.control.view());
    let found = match rule.scope {
        Scope::All | Scope::Own => None,
        Scope::Stack => {
            Some(CallTarget { name: call.target.clone(), stack: Some(call.target.clone()), is_exact: true })
        }
        Scope::Service | Scope::Task | Scope::Inside => {
            view.and_then(|view| target(&view, rule.scope, &call.target))
        }
    };
    let rights = &call.caller.rights;
    let stack = found.as_ref().and_then(|found| found.stack.as_deref());
    let is_covered = (found.is_none() && rule.scope != Scope::All) || rights.covers(stack);
    if !is_covered && found.as_ref().is_some_and(|found| !found.is_exact) {
        return Err(Refusal::not_found(format!("no such service or task: {}", call.target)));
    }
    let own =
        rights.stacks.first().map(String::as_str).filter(|_| found.is_none() && rule.scope != Scope::All);
    let refusal = (rights.role < rule.role || !is_covered).then(|| {
        Refusal::denied(call.caller.lacks(&format!("\"{}\"", rule.action), rule.role, stack.or(own)))
    });
    if let Some(found) = found {
        call.stack = found.stack.unwrap_or_default();
        call.target = found.name;
    } else if let [only] = &rights.stacks[..]
        && !only.ends_with('*')
    {
        call.stack = only.clone();
    }
    refusal.map_or(Ok(()), Err)
}

struct CallTarget {
    name: String,
    stack: Option<String>,
    /// False for a prefix of an id, by which nobody shall find out what else there is.
    is_exact: bool,
}

fn target(view: &View, scope: Scope, reference: &str) -> Option<CallTarget> {
    let (id, spec, slot) = if scope == Scope::Service {
        view.find_service(reference)
            .ok()
            .map(|service| (service.id.to_string(), &service.spec, String::new()))?
    } else {
        let task = find_task(view, reference).ok()?;
        (task.id.to_string(), view.task_spec(task)?, format!(".{}", task.slot))
    };
    let is_exact = id == reference || !id.starts_with(reference);
    Some(CallTarget {
        name: format!("{}{slot}", spec.name),
        stack: spec.stack().map(str::to_owned),
        is_exact,
    })
}

/// Finds the task as the handler will.
fn enter(api: &Api, call: &Call, reference: &str) -> Result<(), Refusal> {
    let managing = api.managing()?;
    let task = Arc::clone(find_task(&managing.view(), reference)?);
    check_inside(&managing.control.view(), &task, &call.caller).map_err(Refusal::denied)
}

async fn after(api: &Api, rule: &Rule, call: &Call, response: Response) -> Response {
    let status = response.status();
    match response.extensions().get::<Refusal>().filter(|_| api.is_remote) {
        Some(refusal) if refusal.is_denial() => {
            record::refusal(api, AuditResult::Denied, &refusal.message).await
        }
        // The message may repeat a secret value of the request.
        Some(_)
            if !matches!(rule.audit, Audit::Read | Audit::Named)
                && status != StatusCode::SERVICE_UNAVAILABLE =>
        {
            record::refusal(api, AuditResult::Failed, &status.to_string()).await;
        }
        None if api.is_remote && rule.audit == Audit::Change && !call.is_recorded() => {
            record::unchanged(api).await;
        }
        // Such as a network of this node alone.
        None if rule.audit == Audit::Change && status.is_success() && !call.is_recorded() => {
            record::to_own_log(call, AuditResult::Allowed, "no change to the swarm's state");
        }
        _ => {}
    }
    response
}

/// Each wrong guess costs a new connection.
fn closing(refusal: Refusal) -> Response {
    let mut response = refusal.into_response();
    response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
    response
}
