//! Reads the audit log. Docker's API has no such call.

use axum::Json;
use skep_api_base::context::api::Api;
use skep_api_base::context::majority::is_led;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::http::time_parameter::parse_time;
use skep_model::{AuditClass, Role};
use skep_rest::AuditEntry;

/// `GET /audit?user=&stack=&result=&since=&until=&after=&tail=`: oldest first. `after` is the index of an entry. Without a
/// leader it shows what this manager has, because that is when it is needed most.
pub(crate) async fn list(api: Api, params: Params) -> Result<Json<Vec<AuditEntry>>, Refusal> {
    let asked = params.get("stack").filter(|stack| !stack.ends_with('*') && !api.sees(Some(stack)));
    if let Some((call, stack)) = api.confined().zip(asked) {
        return Err(Refusal::denied(call.caller.lacks("reading this audit log", Role::Admin, Some(stack))));
    }
    if api.managing().map(|_| !api.is_fresh)? {
        is_led(&*api.swarm, &api.env).await;
    }
    let moment = |key: &str| params.get(key).map(|text| parse_time(key, text, api.env.now())).transpose();
    let number = |key: &str| {
        let wrong = |text| Refusal::malformed(format!("invalid value '{text}' for {key}: use a number"));
        params.get(key).map(|text| text.parse::<u64>().map_err(|_| wrong(text))).transpose()
    };
    let (since, until, after) = (moment("since")?, moment("until")?, number("after")?.unwrap_or(0));
    let is =
        |key: &str, value: &str| params.get(key).is_none_or(|wanted| skep_model::name_matches(wanted, value));
    let view = api.managing()?.control.view();
    let all = AuditClass::ALL.into_iter().flat_map(|class| view.audit(class)).filter(|entry| {
        let at = entry.meta.created_at;
        entry.meta.version > after
            && since.is_none_or(|since| at >= since)
            && until.is_none_or(|until| at <= until)
            && is("user", &entry.user)
            && is("stack", &entry.stack)
            && is("result", entry.result.word())
            && api.sees(Some(entry.stack.as_str()).filter(|stack| !stack.is_empty()))
    });
    let mut all: Vec<_> = all.collect();
    all.sort_by_key(|entry| entry.meta.version);
    let left_out = number("tail")?
        .map_or(0, |tail| all.len().saturating_sub(usize::try_from(tail).unwrap_or(usize::MAX)));
    Ok(Json(all.into_iter().skip(left_out).map(|entry| (&**entry).into()).collect()))
}
