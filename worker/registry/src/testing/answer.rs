//! The test registry's answers to each request.

use bytes::Bytes;
use serde_json::json;

use super::access::Login;
use super::reply::{Reply, refused};
use super::server::{ReceivedRequest, State};
use super::uploads;

/// Answers a request to the registry.
pub(super) fn registry(state: &mut State, request: &ReceivedRequest) -> Reply {
    if request.path == "/token" {
        let Login::Tokens(name, password) = state.login.clone() else { return refused(404, "", "no tokens") };
        let (requests, header) = (state.faults.requests_per_token, request.authorization.as_deref());
        let form = String::from_utf8_lossy(&request.body);
        return state.tokens.give(
            (&name, &password),
            requests,
            header,
            if form.is_empty() { &request.query } else { &form },
        );
    }
    if !state.faults.refusals.is_empty() {
        let refusal = state.faults.refusals.remove(0);
        let reply = refused(refusal.status, &refusal.code, &refusal.message);
        return match refusal.retry_after {
            Some(time) => reply.with("retry-after", time),
            None => reply,
        };
    }
    let Some(rest) = request.path.strip_prefix("/v2/") else { return refused(404, "", "no such page") };
    let parts = ["/manifests/", "/blobs/uploads/", "/blobs/", "/tags/"];
    let split = parts.iter().find_map(|part| rest.split_once(part).map(|(path, last)| (path, *part, last)));
    let (path, kind, last) = split.unwrap_or_default();
    let action = if matches!(request.method.as_str(), "GET" | "HEAD") { "pull" } else { "push" };
    if !state.may(request, path, action) {
        return challenge(state, path, action);
    }
    match kind {
        "" if rest.is_empty() => Reply::new(200),
        "/manifests/" => manifest(state, request, path, last),
        "/blobs/uploads/" => uploads::answer(state, request, path, last),
        "/blobs/" => blob(state, request, path, last),
        "/tags/" => tags(state, request, path),
        _ => refused(404, "", "no such page"),
    }
}

/// Answers a request to the storage server, to which the registry may redirect downloads of blobs.
pub(super) fn storage(state: &mut State, request: &ReceivedRequest) -> Reply {
    if request.authorization.is_some() {
        return refused(400, "", "only one way to log in is allowed");
    }
    let digest = request.path.rsplit('/').next().unwrap_or_default();
    if state.faults.endless_redirects {
        return Reply::new(307).with("location", format!("/again/{digest}"));
    }
    let mut all = state.repositories.values();
    match all.find_map(|contents| contents.blobs.get(digest)).cloned() {
        Some(bytes) => part(state, request, bytes, digest),
        None => refused(404, "", "no such key"),
    }
}

fn challenge(state: &State, path: &str, action: &str) -> Reply {
    let reply = refused(401, "UNAUTHORIZED", "authentication required");
    let (scheme, address) = (state.scheme, &state.address);
    match &state.login {
        Login::Basic(..) => reply.with("www-authenticate", "Basic realm=\"test\""),
        _ => reply.with(
            "www-authenticate",
            format!(
                "Bearer realm=\"{scheme}://{address}/token\",service=\"test\",scope=\"repository:{path}:{action}\""
            ),
        ),
    }
}

fn manifest(state: &mut State, request: &ReceivedRequest, path: &str, reference: &str) -> Reply {
    if request.method == "PUT" {
        let media_type = request.content_type.clone().unwrap_or_default();
        let contents = state.repositories.entry(path.into()).or_default();
        let digest = contents.put_manifest(reference, &media_type, request.body.clone());
        return Reply::new(201).with("docker-content-digest", digest);
    }
    if request.method == "HEAD" && state.faults.no_head {
        return refused(405, "UNSUPPORTED", "the operation is unsupported");
    }
    if let Some(url) = &state.faults.manifests_at {
        return Reply::new(307).with("location", format!("{url}{}", request.path));
    }
    let Some(contents) = state.repositories.get(path) else {
        return refused(404, "NAME_UNKNOWN", "repository name not known to registry");
    };
    let Some((digest, media_type, bytes)) = contents.manifest(reference) else {
        return refused(404, "MANIFEST_UNKNOWN", "manifest unknown");
    };
    let reply = Reply::new(200).with_body(&media_type, bytes).with_length(!state.faults.no_length);
    if state.faults.no_digest { reply } else { reply.with("docker-content-digest", digest) }
}

fn blob(state: &mut State, request: &ReceivedRequest, path: &str, digest: &str) -> Reply {
    let found = state.repositories.get(path).and_then(|contents| contents.blobs.get(digest)).cloned();
    let Some(bytes) = found else { return refused(404, "BLOB_UNKNOWN", "blob unknown to registry") };
    if state.faults.redirect_blobs {
        let location = format!("{}://{}/storage/{digest}", state.scheme, state.storage);
        return Reply::new(307).with("location", location);
    }
    part(state, request, bytes, digest)
}

fn part(state: &State, request: &ReceivedRequest, mut bytes: Bytes, digest: &str) -> Reply {
    let (faults, size) = (&state.faults, bytes.len());
    if faults.wrong_bytes {
        let mut wrong = bytes.to_vec();
        if let Some(last) = wrong.last_mut() {
            *last ^= 1;
        }
        bytes = wrong.into();
    }
    let start = request
        .range
        .as_deref()
        .and_then(|range| range.strip_prefix("bytes=")?.strip_suffix('-')?.parse::<usize>().ok());
    let reply = match start.filter(|_| !faults.ignore_range) {
        None => Reply::new(200),
        Some(start) if start >= size => return refused(416, "", "no such range"),
        Some(start) => {
            let shifted = i64::try_from(start).unwrap_or_default() + faults.shift_range;
            let start = usize::try_from(shifted).unwrap_or_default().min(size - 1);
            bytes = bytes.slice(start..);
            Reply::new(206).with("content-range", format!("bytes {start}-{}/{size}", size - 1))
        }
    };
    let reply = reply.with_body("application/octet-stream", bytes);
    let reply = reply.with_length(!faults.no_length).cut_after(faults.cut_after);
    if faults.no_digest { reply } else { reply.with("docker-content-digest", digest) }
}

fn tags(state: &State, request: &ReceivedRequest, path: &str) -> Reply {
    let Some(contents) = state.repositories.get(path) else {
        return refused(404, "NAME_UNKNOWN", "repository name not known to registry");
    };
    let last = request.query.split('&').find_map(|pair| pair.strip_prefix("last=")).unwrap_or_default();
    let rest: Vec<&String> = contents.tags.keys().filter(|tag| tag.as_str() > last).collect();
    let count = state.faults.tags_per_page.unwrap_or(usize::MAX).min(rest.len());
    let page = rest.get(..count).unwrap_or_default();
    let body = json!({ "name": path, "tags": page }).to_string();
    let reply = Reply::new(200).with_body("application/json", body.into());
    match page.last().filter(|_| count < rest.len()) {
        Some(last) => {
            reply.with("link", format!("</v2/{path}/tags/list?last={last}&n={count}>; rel=\"next\""))
        }
        None => reply,
    }
}
