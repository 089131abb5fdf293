//! Turns the events of a build into BuildKit's progress, in which each step is a vertex.

use std::collections::BTreeMap;

use skep_api_base::host::builds::BuildEvent;
use skep_runtime::Env;

use super::messages::{Progress, Timestamp, Vertex, VertexLog, VertexStatus, VertexWarning};

/// The builder numbers its steps from 1.
const LOADING: usize = 0;
const EXPORTING: usize = usize::MAX;

/// The steps of one build that have not ended.
pub(crate) struct Vertices {
    env: Env,
    /// Keeps apart the steps of builds that a client shows together.
    build: u128,
    names: Vec<String>,
    open: BTreeMap<usize, Vertex>,
}

impl Vertices {
    /// For a build of an image with these names.
    pub(crate) fn new(env: &Env, names: &[String]) -> Self {
        Self { env: env.clone(), build: env.random().id(), names: names.to_vec(), open: BTreeMap::new() }
    }

    /// The step in which the files are transferred. It lasts until the builder's first step.
    pub(crate) fn loading(&mut self) -> Progress {
        Progress {
            vertices: vec![self.begin(LOADING, "[internal] load build context")],
            ..Progress::default()
        }
    }

    /// What the client is told of an event.
    pub(crate) fn tell(&mut self, event: &BuildEvent) -> Progress {
        let mut reported = Progress::default();
        match event {
            BuildEvent::Started { step, name } => {
                reported.vertices.extend(self.end(LOADING));
                reported.vertices.push(self.begin(*step, name));
            }
            BuildEvent::Cached { step } => {
                self.open.get_mut(step).into_iter().for_each(|it| it.cached = true)
            }
            BuildEvent::Finished { step } => reported.vertices.extend(self.end(*step)),
            BuildEvent::Line { step, is_error, text } => {
                let (stream, text) = (1 + i64::from(*is_error), format!("{text}\n").into());
                reported.logs.push(VertexLog { vertex: self.digest(*step), at: self.now(), stream, text });
            }
            BuildEvent::Warning(text) => {
                reported.warnings.push(VertexWarning {
                    vertex: self.digest(LOADING),
                    level: 1,
                    text: text.clone().into(),
                });
            }
            BuildEvent::Built(id) => {
                self.begin(EXPORTING, "exporting to image");
                reported.vertices.extend(self.end(EXPORTING));
                let named = self.names.iter().map(|name| format!("naming to {name}"));
                let part = |id| VertexStatus {
                    id,
                    vertex: self.digest(EXPORTING),
                    at: self.now(),
                    started: self.now(),
                    completed: self.now(),
                };
                reported.statuses =
                    [format!("writing image {id}")].into_iter().chain(named).map(part).collect();
            }
            BuildEvent::Failed(error) => reported.vertices = self.fail(error),
        }
        reported
    }

    /// Ends all steps. Clients show the output of the one that failed again, and mark the others as canceled.
    fn fail(&mut self, error: &str) -> Vec<Vertex> {
        let (open, completed) = (std::mem::take(&mut self.open), self.now());
        let is_alone = open.len() == 1;
        let ended = |vertex: Vertex| {
            let is_named = vertex.name.split_once("] ").is_some_and(|(_, text)| error.contains(text));
            let error = if is_alone || is_named { error } else { "context canceled" }.to_owned();
            Vertex { completed: completed.clone(), error, ..vertex }
        };
        open.into_values().map(ended).collect()
    }

    fn begin(&mut self, step: usize, name: &str) -> Vertex {
        let vertex =
            Vertex { digest: self.digest(step), name: name.into(), started: self.now(), ..Vertex::default() };
        self.open.insert(step, vertex.clone());
        vertex
    }

    fn end(&mut self, step: usize) -> Option<Vertex> {
        self.open.remove(&step).map(|vertex| Vertex { completed: self.now(), ..vertex })
    }

    fn digest(&self, step: usize) -> String {
        format!("sha256:{:032x}{step:032x}", self.build)
    }

    fn now(&self) -> Option<Timestamp> {
        let nanos = self.env.now().as_nanos();
        Some(Timestamp {
            seconds: (nanos / 1_000_000_000).cast_signed(),
            nanos: (nanos % 1_000_000_000) as i32,
        })
    }
}
