//! Copies files out of and into tasks on any node. Docker has no such calls.

use axum::body::Body;
use axum::extract::Path;
use axum::http::StatusCode;
use axum::response::Response;
use skep_api_base::http::incoming::Incoming;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::relay::reach::{Call, TaskAccess, received, send_all};
use skep_model::Reach;
use skep_rest::PathStat;

use crate::resources::containers::files::{described, path};

/// `HEAD /tasks/{id}/archive?path=`.
pub(crate) async fn stat(
    access: TaskAccess,
    Path(task): Path<String>,
    params: Params,
) -> Result<Response, Refusal> {
    let mut call = Call::open(&access, &task, Reach::Stat(path(&params)?.to_owned())).await?;
    Ok(described(&stat_of(&mut call).await?, Body::empty()))
}

/// `GET /tasks/{id}/archive?path=`.
pub(crate) async fn archive(
    access: TaskAccess,
    Path(task): Path<String>,
    params: Params,
) -> Result<Response, Refusal> {
    let mut call = Call::open(&access, &task, Reach::Pack(path(&params)?.to_owned())).await?;
    let stat = stat_of(&mut call).await?;
    Ok(described(&stat, Body::from_stream(received(call))))
}

/// `PUT /tasks/{id}/archive?path=&noOverwriteDirNonDir=&copyUIDGID=`.
pub(crate) async fn unpack(
    access: TaskAccess,
    Path(task): Path<String>,
    params: Params,
    body: Body,
) -> Result<StatusCode, Refusal> {
    let body = Incoming::new(body);
    let unpacked = upload(&access, &task, &params, &body).await;
    body.settle(unpacked).await?;
    Ok(StatusCode::OK)
}

async fn upload(access: &TaskAccess, task: &str, params: &Params, body: &Incoming) -> Result<(), Refusal> {
    let what = Reach::Unpack {
        path: path(params)?.to_owned(),
        keeps_kinds: params.flag("noOverwriteDirNonDir"),
        to_user: params.flag("copyUIDGID"),
    };
    let mut call = Call::open(access, task, what).await?;
    let outgoing = call.outgoing.clone();
    // The node may refuse before it has read everything.
    tokio::select! {
        biased;
        answer = call.answer() => answer.map(drop),
        Err(error) = send_all(body.upload(), &outgoing) => {
            Err(Refusal::malformed(format!("the archive cannot be read: {error}")))
        }
    }
}

async fn stat_of(call: &mut Call) -> Result<PathStat, Refusal> {
    let stat = PathStat::from_header(call.answer().await?.as_bytes());
    stat.ok_or_else(|| Refusal::new(StatusCode::BAD_GATEWAY, "the node's answer does not describe the path"))
}
