//! Copies files out of and into containers, and compares them with their images.

use axum::Json;
use axum::body::Body;
use axum::extract::Path;
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use skep_api_base::context::uses::Uses;
use skep_api_base::host::files::{FileHost, FilesUpload};
use skep_api_base::http::incoming::Incoming;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_rest::{FileChange, PATH_STAT_HEADER, PathStat};

/// `HEAD /containers/{id}/archive?path=`.
pub(crate) async fn stat(
    file_host: Uses<dyn FileHost>,
    Path(reference): Path<String>,
    params: Params,
) -> Result<Response, Refusal> {
    let stat = file_host.container_path(&reference, path(&params)?).await?;
    Ok(described(&stat, Body::empty()))
}

/// `GET /containers/{id}/archive?path=`.
pub(crate) async fn archive(
    file_host: Uses<dyn FileHost>,
    Path(reference): Path<String>,
    params: Params,
) -> Result<Response, Refusal> {
    let (stat, archive) = file_host.container_archive(&reference, path(&params)?).await?;
    Ok(described(&stat, Body::from_stream(archive)))
}

/// `PUT /containers/{id}/archive?path=&noOverwriteDirNonDir=&copyUIDGID=`.
pub(crate) async fn unpack(
    file_host: Uses<dyn FileHost>,
    Path(container): Path<String>,
    params: Params,
    body: Body,
) -> Result<StatusCode, Refusal> {
    let body = Incoming::new(body);
    let unpacked = match path(&params) {
        Ok(path) => {
            let upload = FilesUpload {
                container,
                path: path.to_owned(),
                keeps_kinds: params.flag("noOverwriteDirNonDir"),
                to_user: params.flag("copyUIDGID"),
            };
            file_host.container_unpack(upload, body.upload()).await.map_err(Refusal::from)
        }
        Err(refusal) => Err(refusal),
    };
    body.settle(unpacked).await?;
    Ok(StatusCode::OK)
}

/// `GET /containers/{id}/changes`.
pub(crate) async fn changes(
    file_host: Uses<dyn FileHost>,
    Path(reference): Path<String>,
) -> Result<Json<Vec<FileChange>>, Refusal> {
    Ok(Json(file_host.container_changes(&reference).await?))
}

/// `GET /containers/{id}/export`.
pub(crate) async fn export(
    file_host: Uses<dyn FileHost>,
    Path(reference): Path<String>,
) -> Result<Response, Refusal> {
    let archive = file_host.container_export(&reference).await?;
    let kind = HeaderValue::from_static("application/octet-stream");
    Ok(([(header::CONTENT_TYPE, kind)], Body::from_stream(archive)).into_response())
}

pub(crate) fn path(params: &Params) -> Result<&str, Refusal> {
    params.get("path").ok_or_else(|| Refusal::malformed("the path is missing: send it as ?path=PATH"))
}

pub(crate) fn described(stat: &PathStat, body: Body) -> Response {
    let mut response =
        ([(header::CONTENT_TYPE, HeaderValue::from_static("application/x-tar"))], body).into_response();
    if let Ok(value) = HeaderValue::try_from(stat.to_header()) {
        response.headers_mut().insert(HeaderName::from_static(PATH_STAT_HEADER), value);
    }
    response
}
