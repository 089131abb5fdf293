//! Audit entries for requests that change nothing in the store, and how many of them a caller can cause.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::Query;
use axum::http::Uri;
use skep_api_base::context::api::Api;
use skep_api_base::context::rate_limits::RateLimit;
use skep_api_base::http::refusal::{Refusal, unavailable};
use skep_manager::access::{Call, Caller};
use skep_model::{AuditResult, Rights};

use super::Audit;

/// How long a request waits for an entry that it can do without.
pub(super) const PATIENCE: Duration = Duration::from_secs(1);
/// A user's refusals: so many at once, then one in this time.
const REFUSALS: RateLimit = RateLimit { burst: 30, period: Duration::from_secs(60) };
/// All wrong credentials together.
const UNKNOWN: RateLimit = RateLimit { burst: 1, period: Duration::from_secs(3600) };
/// A repeated access to the same thing is recorded again after this time.
const REPEATED_AFTER: Duration = Duration::from_secs(600);
/// The parameters that say what is accessed. Others may hold secrets, such as the arguments of a build.
const PARAMETERS: [&str; 5] = ["path", "port", "name", "fromImage", "t"];

/// Records what the route wants recorded before its handler runs.
pub(super) async fn before(api: &Api, audit: Audit, uri: &Uri) -> Result<(), Refusal> {
    let Some(call) = &api.call else { return Ok(()) };
    let is_repeated = match audit {
        Audit::Access | Audit::Host => false,
        Audit::Repeated => true,
        Audit::Tokens if call.caller.rights.is_root() => true,
        _ => return Ok(()),
    };
    let Query(mut pairs) = Query::<Vec<(String, String)>>::try_from_uri(uri).unwrap_or_default();
    pairs.retain(|(key, _)| PARAMETERS.contains(&key.as_str()));
    let detail = pairs.iter().map(|(key, value)| format!("{key}={value}")).collect::<Vec<_>>().join(" ");
    // A write through Raft for each would slow down `skep run`, and push other entries out.
    if audit == Audit::Host && !api.is_remote {
        to_own_log(call, AuditResult::Allowed, &detail);
        return Ok(());
    }
    let (now, Caller { name, source, .. }) = (api.env.uptime(), &call.caller);
    let key = is_repeated.then(|| format!("{name} {source} {} {} {detail}", call.action, call.target));
    if key.as_ref().is_some_and(|key| api.audited.lock().repeated.get(key).is_some_and(|until| *until > now))
    {
        return Ok(());
    }
    access(api, &detail).await?;
    let mut recent = api.audited.lock();
    recent.repeated.retain(|_, until| *until > now);
    recent.repeated.extend(key.map(|key| (key, now + REPEATED_AFTER)));
    Ok(())
}

/// A user or token gets no access that is not recorded. Those with the socket do: they must be able to repair a swarm
/// without a quorum.
pub(crate) async fn access(api: &Api, detail: &str) -> Result<(), Refusal> {
    if api.call.as_ref().is_some_and(|call| call.caller.credential.is_some()) {
        let noted = api.managing()?.control.note(AuditResult::Allowed, detail).await;
        return noted.map_err(|error| unavailable(format!("the audit log cannot be written: {error}")));
    }
    attempt(api, AuditResult::Allowed, detail).await;
    Ok(())
}

pub(super) async fn unchanged(api: &Api) {
    attempt(api, AuditResult::Allowed, "no change to the swarm's state").await;
}

pub(super) async fn refusal(api: &Api, result: AuditResult, reason: &str) {
    let Some(call) = &api.call else { return };
    let limit = if call.caller.name == NOBODY { &UNKNOWN } else { &REFUSALS };
    let Some(skipped) = api.audited.lock().turn(&call.caller.name, limit, api.env.uptime()) else { return };
    let reason = reason.trim_start_matches("permission denied: ");
    let reason = [". An admin can", "Remove that, or ask", ". Ask an admin"]
        .iter()
        .fold(reason, |text, advice| text.split(advice).next().unwrap_or(text));
    let reason = reason.split_whitespace().collect::<Vec<_>>().join(" ");
    let detail =
        if skipped == 0 { reason } else { format!("({skipped} earlier refusals are not listed) {reason}") };
    attempt(api, result, &detail).await;
}

/// For a client that could not prove who it is, or whose credential has expired.
pub(super) async fn unknown(api: &Api, caller: Option<Caller>, address: IpAddr, reason: &str) {
    let nobody = || Caller {
        name: NOBODY.into(),
        source: address.to_string(),
        credential: None,
        rights: Rights::default(),
    };
    let call = Some(Arc::new(api.call_of(caller.unwrap_or_else(nobody), "connect")));
    refusal(&Api { call, ..api.clone() }, AuditResult::Denied, reason).await;
}

/// No user can have this name.
const NOBODY: &str = "(unknown)";

/// What does not reach the audit log goes to the daemon's own.
async fn attempt(api: &Api, result: AuditResult, detail: &str) {
    let Some(call) = &api.call else { return };
    if let Some(managing) = api.managing().ok().filter(|managing| managing.leader.is_some()) {
        let _ = api.env.timeout(PATIENCE, managing.control.note(result, detail)).await;
    }
    if !call.is_recorded() {
        to_own_log(call, result, detail);
    }
}

pub(super) fn to_own_log(call: &Call, result: AuditResult, detail: &str) {
    let (Caller { name: user, source, .. }, action, target) = (&call.caller, call.action, &call.target);
    tracing::info!(user, source, action, target, result = result.word(), detail, "audit");
}

#[cfg(test)]
mod tests {
    use super::*;
    use skep_api_base::context::rate_limits::RecentAudit;

    #[test]
    fn a_flood_of_refusals_makes_few_entries_and_is_counted() {
        let mut recent = RecentAudit::default();
        let turns: Vec<u64> =
            (0..600_000).filter_map(|ms| recent.turn("ci", &REFUSALS, Duration::from_millis(ms))).collect();
        assert_eq!((turns.len(), turns.last()), (39, Some(&59_999)));
        assert_eq!(recent.turn("other", &REFUSALS, Duration::from_secs(600)), Some(0));
    }
}
