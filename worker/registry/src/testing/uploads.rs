//! Uploads to the test registry.

use bytes::Bytes;

use super::reply::{Reply, refused};
use super::server::{ReceivedRequest, State};
use crate::digest::Hasher;

/// A part of the query in each upload URL. Clients must keep it.
const MARK: &str = "_state=kept";

/// Answers requests to `PATH/blobs/uploads/REST`.
pub(super) fn answer(state: &mut State, request: &ReceivedRequest, path: &str, rest: &str) -> Reply {
    match request.method.as_str() {
        "POST" => begin(state, request, path),
        _ if !request.query.contains(MARK) => refused(404, "BLOB_UPLOAD_UNKNOWN", "the query was not kept"),
        "PATCH" => {
            let Some(held) = state.uploads.get_mut(rest) else { return unknown() };
            held.extend_from_slice(&request.body);
            Reply::new(202).with("location", format!("{rest}?{MARK}"))
        }
        "PUT" => end(state, request, path, rest),
        "DELETE" => state.uploads.remove(rest).map_or_else(unknown, |_| Reply::new(204)),
        _ => refused(405, "UNSUPPORTED", "the operation is unsupported"),
    }
}

fn begin(state: &mut State, request: &ReceivedRequest, path: &str) -> Reply {
    let value =
        |key: &str| request.query.split('&').find_map(|pair| pair.strip_prefix(key)).map(str::to_owned);
    if let (Some(digest), Some(from)) = (value("mount="), value("from=")) {
        if state.faults.no_mounts {
            return refused(403, "DENIED", "blobs cannot be mounted");
        }
        let blob = state.repositories.get(&from).and_then(|contents| contents.blobs.get(&digest)).cloned();
        if let Some(blob) = blob.filter(|_| state.may(request, &from, "pull")) {
            state.repositories.entry(path.into()).or_default().blobs.insert(digest, blob);
            return Reply::new(201);
        }
    }
    let id = format!("upload-{}", state.recorded.len());
    state.uploads.insert(id.clone(), Vec::new());
    Reply::new(202).with("location", format!("/v2/{path}/blobs/uploads/{id}?{MARK}"))
}

fn end(state: &mut State, request: &ReceivedRequest, path: &str, id: &str) -> Reply {
    if state.faults.only_parts && !request.body.is_empty() {
        return refused(400, "UNSUPPORTED", "send the content with PATCH");
    }
    let Some(mut held) = state.uploads.remove(id) else { return unknown() };
    held.extend_from_slice(&request.body);
    let digest = request.query.split("digest=").nth(1).unwrap_or_default().replace("%3A", ":");
    if Hasher::of(&held, &digest) != digest {
        return refused(400, "DIGEST_INVALID", "provided digest did not match uploaded content");
    }
    state.repositories.entry(path.into()).or_default().blobs.insert(digest, Bytes::from(held));
    Reply::new(201)
}

fn unknown() -> Reply {
    refused(404, "BLOB_UPLOAD_UNKNOWN", "blob upload unknown to registry")
}
