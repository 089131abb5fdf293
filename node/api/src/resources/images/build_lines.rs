//! The progress of a build as lines of JSON.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use prost::Message;
use serde_json::json;
use skep_api_base::host::builds::BuildEvent;
use skep_api_base::http::body::json_line;
use skep_rest::{BuiltImage, ProgressLine};

use crate::buildkit::Vertices;

/// The form that a client wants.
pub(crate) enum ProgressFormat {
    /// Text, for an image with these names.
    Text(Vec<String>),
    /// Only the image's id.
    Quiet,
    /// BuildKit's progress.
    Traces(Vertices),
}

impl ProgressFormat {
    /// What comes before the first event.
    pub(crate) fn first(&mut self) -> Option<Bytes> {
        let Self::Traces(vertices) = self else { return None };
        Some(trace(&vertices.loading()))
    }

    pub(crate) fn of(&mut self, event: BuildEvent) -> Vec<Bytes> {
        let mut lines = Vec::new();
        if let Self::Traces(vertices) = self {
            lines.push(trace(&vertices.tell(&event)));
        }
        match (event, &*self) {
            (BuildEvent::Failed(error), _) => lines.push(json_line(&ProgressLine::failed(error))),
            (BuildEvent::Built(id), Self::Traces(_)) => {
                lines.push(json_line(&json!({ "id": "moby.image.id", "aux": BuiltImage { id } })));
            }
            (BuildEvent::Built(id), form) => {
                lines.push(json_line(&ProgressLine {
                    aux: Some(BuiltImage { id: id.clone() }),
                    ..ProgressLine::default()
                }));
                let Self::Text(names) = form else { return [lines, vec![text(&id)]].concat() };
                // Docker's libraries read the id from this line.
                let short: String = id.trim_start_matches("sha256:").chars().take(12).collect();
                lines.push(text(&format!("Successfully built {short}")));
                lines.extend(names.iter().map(|name| text(&format!("Successfully tagged {name}"))));
            }
            (_, Self::Quiet | Self::Traces(_)) => {}
            (BuildEvent::Started { step, name: said } | BuildEvent::Line { step, text: said, .. }, _) => {
                lines.push(text(&format!("#{step} {said}")));
            }
            (BuildEvent::Cached { step }, _) => lines.push(text(&format!("#{step} CACHED"))),
            (BuildEvent::Finished { step }, _) => lines.push(text(&format!("#{step} DONE"))),
            (BuildEvent::Warning(warning), _) => lines.push(text(&format!("WARNING: {warning}"))),
        }
        lines
    }
}

fn text(line: &str) -> Bytes {
    json_line(&ProgressLine { stream: Some(format!("{line}\n")), ..ProgressLine::default() })
}

fn trace(progress: &impl Message) -> Bytes {
    json_line(&json!({ "id": "moby.buildkit.trace", "aux": STANDARD.encode(progress.encode_to_vec()) }))
}
