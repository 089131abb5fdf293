//! Streams a backup that is the output of a command.

use axum::body::Body;
use axum::extract::Path;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use futures::{StreamExt, stream};
use skep_api_base::context::api::Api;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_backup::Error;
use skep_manager::find_backup_target;

use super::backups::{in_target, key_of, refused, repository_with};
use crate::backup_catalog::has_id;

/// Pieces that may wait for the client.
const QUEUED: usize = 8;

/// `GET /backups/{id}/dump`. A failure after the first piece breaks the connection before the announced length.
pub(crate) async fn read(api: Api, Path(id): Path<String>, params: Params) -> Result<Response, Refusal> {
    let repository = repository_with(&api, &params, &id).await?;
    let Some(size) = repository.backups.iter().find(|it| it.dump && has_id(it, &id)).map(|it| it.size) else {
        return Err(Refusal::malformed(format!(
            "backup {id} has files, not the output of a command: use \"skep volume restore --at {id}\""
        )));
    };
    let target = find_backup_target(&api.managing()?.view(), &repository.target)?.clone();
    let (key, env) = (key_of(&target)?, api.env.clone());
    let (sender, mut pieces) = tokio::sync::mpsc::channel(QUEUED);
    let reading = async move {
        let output = sender.clone();
        let read = in_target(&api, &target, move |place, progress| {
            let mut write = |piece| output.blocking_send(Ok(piece)).map_err(|_| Error::Cancelled);
            place.open(&key, &repository.path)?.read_dump(&id, &mut write, progress)
        });
        if let Ok(Err(error)) = read.await {
            tracing::warn!(%error, "a dump was not read to its end");
            drop(sender.send(Err(error)).await);
        }
    };
    env.spawn("reading a dump", reading).detach();
    let first = pieces.recv().await.transpose().map_err(refused)?;
    let body = stream::iter(first.map(Ok)).chain(stream::poll_fn(move |context| pieces.poll_recv(context)));
    let headers = [
        (header::CONTENT_TYPE, "application/octet-stream".to_owned()),
        (header::CONTENT_LENGTH, size.to_string()),
    ];
    Ok((headers, Body::from_stream(body)).into_response())
}
