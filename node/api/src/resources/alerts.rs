//! Receivers of alerts, and silences. Docker's API has no such calls.

use std::time::Duration;

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::daemon::DaemonHost;
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::refusal::Refusal;
use skep_model::{Channel, Notice};
use skep_rest::{
    Alerts, Receiver, ReceiverAdded, ReceiverCreate, Silence, SilenceCreate, known_time, rfc3339,
};

/// `GET /alerts`.
pub(crate) async fn list(api: Api) -> Result<Json<Alerts>, Refusal> {
    let (view, now) = (api.reading().await?.view(), api.env.now());
    let Some(alerting) = view.alerting() else { return Ok(Json(Alerts::default())) };
    let history = &alerting.history;
    let receiver = |receiver: &skep_model::Receiver| {
        let delivery = history.delivery(receiver).cloned().unwrap_or_default();
        Receiver {
            name: receiver.name.clone(),
            format: receiver.channel.word().into(),
            unsent: history.unsent(receiver).count(),
            error: delivery.error,
            failing_since: known_time(delivery.failing_since),
        }
    };
    Ok(Json(Alerts {
        receivers: alerting.receivers.iter().map(receiver).collect(),
        silences: alerting.silences.iter().filter(|silence| silence.until > now).map(shown).collect(),
        alerts: history.alerts.iter().map(Into::into).collect(),
    }))
}

/// `POST /alerts/receivers`. It sends nothing: a webhook needs the secret in the answer first.
pub(crate) async fn add(
    api: Api,
    JsonBody(body): JsonBody<ReceiverCreate>,
) -> Result<Json<ReceiverAdded>, Refusal> {
    let control = api.managing()?.control;
    refuse_url(&body.name)?;
    let channel = skep_alerts::channel_of(&body.url, &body.format).map_err(Refusal::malformed)?;
    let added = control.put_receiver(&body.name, channel, &body.url).await?;
    let secret = (channel == Channel::Webhook).then(|| skep_alerts::shown_secret(&added.signing_key.0));
    Ok(Json(ReceiverAdded { name: added.name, secret: secret.unwrap_or_default() }))
}

/// `DELETE /alerts/receivers/{name}`.
pub(crate) async fn remove(api: Api, Path(name): Path<String>) -> Result<StatusCode, Refusal> {
    refuse_url(&name)?;
    api.managing()?.control.remove_receiver(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// `POST /alerts/receivers/{name}/test`: sends a message from this manager, and waits until it is accepted.
pub(crate) async fn test(
    api: Api,
    daemon_host: Uses<dyn DaemonHost>,
    Path(name): Path<String>,
) -> Result<StatusCode, Refusal> {
    refuse_url(&name)?;
    let view = api.reading().await?.view();
    let found = view.alerting().and_then(|alerting| Some((alerting.id, alerting.receiver(&name)?.clone())));
    let (swarm, receiver) = found.ok_or_else(|| Refusal::not_found(format!("receiver {name} not found")))?;
    let notice =
        Notice { id: format!("msg_test_{:x}", api.env.random().number()), swarm, alerts: Vec::new() };
    let failed =
        |error| Refusal::new(StatusCode::BAD_GATEWAY, format!("the test did not reach {name}: {error}"));
    daemon_host.notify(receiver, notice).await.map_err(failed)?;
    Ok(StatusCode::NO_CONTENT)
}

/// `POST /alerts/silences`.
pub(crate) async fn silence(
    api: Api,
    JsonBody(body): JsonBody<SilenceCreate>,
) -> Result<Json<Silence>, Refusal> {
    Ok(Json(shown(&api.managing()?.control.silence(&body.place, Duration::from_secs(body.seconds)).await?)))
}

/// Other errors quote the name, and a receiver's URL is a secret.
fn refuse_url(name: &str) -> Result<(), Refusal> {
    if name.contains("://") {
        return Err(Refusal::malformed(
            "expected the name of a receiver, not its URL: see \"skep alert ls\"",
        ));
    }
    Ok(())
}

fn shown(silence: &skep_model::Silence) -> Silence {
    Silence { place: silence.place.clone(), until: rfc3339(silence.until) }
}
