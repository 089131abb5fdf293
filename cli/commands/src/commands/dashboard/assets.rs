//! The files of the page. They are a part of the program, as they are written.

use axum::response::{IntoResponse, Response};
use http::{StatusCode, Uri, header};

macro_rules! files {
    ($($name:literal),* $(,)?) => {
        &[$((concat!("/", $name), include_str!(concat!("page/", $name)))),*]
    };
}

const FILES: &[(&str, &str)] = files![
    "index.html",
    "icon.svg",
    "style.css",
    "actions.js",
    "api.js",
    "axes.js",
    "backups.js",
    "dialog.js",
    "dom.js",
    "events.js",
    "format.js",
    "logs.js",
    "main.js",
    "parts.js",
    "plan.js",
    "plots.js",
    "releases.js",
    "resources.js",
    "services.js",
    "settings.js",
    "swarm.js",
    "tasks.js",
    "timeline.js",
    "why.js",
    "views/deploy.js",
    "views/disks.js",
    "views/events.js",
    "views/node.js",
    "views/overview.js",
    "views/resources.js",
    "views/routes.js",
    "views/service.js",
    "views/services.js",
    "views/shell.js",
    "views/stack.js",
    "views/task.js"
];

pub(super) async fn file(uri: Uri) -> Response {
    let path = if uri.path() == "/" { "/index.html" } else { uri.path() };
    let Some((_, text)) = FILES.iter().find(|(name, _)| *name == path) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let kind = match path.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("svg") => "image/svg+xml",
        _ => "text/javascript; charset=utf-8",
    };
    ([(header::CONTENT_TYPE, kind)], *text).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_is_small_needs_no_other_server_and_never_reads_text_as_markup() {
        assert!(FILES.iter().map(|(_, text)| text.len()).sum::<usize>() < 200_000);
        for (name, text) in FILES {
            let text = text.replace("http://www.w3.org/2000/svg", "");
            for word in ["http://", "https://", "innerHTML", "outerHTML", "insertAdjacentHTML"] {
                assert!(!text.contains(word), "{name} has {word}");
            }
        }
    }
}
