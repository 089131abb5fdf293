//! The API's call that builds images.

use async_trait::async_trait;
use futures::{StreamExt, TryStreamExt, stream};
use skep_api::{BuildHost, BuildLines, HostError, HostErrorKind, ImageBuild, Upload};
use skep_build::{BuildError, BuildRequest, Built, Network, Output, Progress, Secret, read_dockerfile};
use skep_engine::BuildMachine;
use skep_image::UnpackedFolder;
use skep_rest::{BuiltImage, ProgressLine};
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio_util::io::{StreamReader, SyncIoBridge};

use super::container::refused;
use super::image::{announce, blocking};
use super::standalone::engine;
use crate::node::Node;

/// How many lines of progress may wait for a slow client. Beyond that, the build waits.
const LINES_WAITING: usize = 64;

#[async_trait]
impl BuildHost for Node {
    async fn image_build(&self, build: ImageBuild, context: Upload) -> Result<BuildLines, HostError> {
        start(self, build, context).await
    }

    async fn builds_prune(&self) -> Result<(Vec<String>, u64), HostError> {
        engine(self).await?.prune_builds().await.map_err(refused)
    }
}

/// Starts a build. It ends when nobody reads its progress any more.
async fn start(node: &Node, build: ImageBuild, context: Upload) -> Result<BuildLines, HostError> {
    let engine = engine(node).await?;
    let archive = Box::pin(StreamReader::new(context.into_stream()));
    let unpacked = blocking(node, move |images| {
        let folder = images.unpack_folder(SyncIoBridge::new(archive))?;
        Ok(request(&build, &folder).map(|request| (request, folder)))
    });
    let (request, folder) = unpacked.await??;
    let machine = BuildMachine::open(engine, folder).await.map_err(refused)?;
    let (sender, receiver) = channel(LINES_WAITING);
    let lines = Lines(sender.clone());
    let own = node.own();
    let building = async move {
        let names = request.names.clone();
        let outcome = tokio::select! {
            outcome = skep_build::build(request, &machine, &lines) => outcome,
            () = sender.closed() => return machine.close().await,
        };
        machine.close().await;
        if let (Ok(built), Some(node)) = (&outcome, own.upgrade()) {
            names.iter().for_each(|name| announce(&node, "tag", &built.id, Some(name)));
        }
        for line in last_lines(outcome, &names) {
            // Fails if the client has disconnected.
            let _ = sender.send(line).await;
        }
    };
    node.env.spawn("build", building).detach();
    let next = |mut receiver: Receiver<_>| async { receiver.recv().await.map(|line| (line, receiver)) };
    Ok(stream::unfold(receiver, next).boxed())
}

/// Blocks.
fn request(build: &ImageBuild, folder: &UnpackedFolder) -> Result<BuildRequest, HostError> {
    let invalid = |text: String| HostError::new(HostErrorKind::Invalid, text);
    let (dockerfile, ignore) =
        read_dockerfile(folder.path(), &build.dockerfile).map_err(|error| invalid(error.to_string()))?;
    Ok(BuildRequest {
        context: folder.path().to_owned(),
        dockerfile,
        ignore,
        target: build.target.clone(),
        args: build.args.clone(),
        labels: build.labels.clone(),
        names: build.names.clone(),
        no_cache: build.no_cache,
        pull: build.pull,
        secrets: build.secrets.iter().map(|(id, content)| (id.clone(), Secret(content.clone()))).collect(),
        network: match build.network.as_str() {
            "" | "default" | "bridge" => Network::Default,
            "none" => Network::None,
            "host" => Network::Host,
            other => {
                return Err(invalid(format!(
                    "'{other}' is not a network for builds: use default, none or host"
                )));
            }
        },
        extra_hosts: build.extra_hosts.clone(),
        ..BuildRequest::default()
    })
}

/// Sends the progress to the client as lines of text.
struct Lines(Sender<ProgressLine>);

#[async_trait]
impl Output for Lines {
    async fn report(&self, progress: Progress<'_>) {
        let text = match progress {
            Progress::Started(step) => format!("#{} {step}\n", step.id),
            Progress::Cached { id } => format!("#{id} CACHED\n"),
            Progress::Line { id, text, .. } => format!("#{id} {text}\n"),
            Progress::Finished { id } => format!("#{id} DONE\n"),
            Progress::Warning(text) => format!("WARNING: {text}\n"),
        };
        // Fails if the client has disconnected; the build ends then.
        let _ = self.0.send(line(text)).await;
    }
}

fn line(text: String) -> ProgressLine {
    ProgressLine { stream: Some(text), ..ProgressLine::default() }
}

/// What Docker's clients read the image's id from.
fn last_lines(outcome: Result<Built, BuildError>, names: &[String]) -> Vec<ProgressLine> {
    let built = match outcome {
        Ok(built) => built,
        Err(error) => return vec![ProgressLine::failed(error.to_string())],
    };
    let short: String = built.id.trim_start_matches("sha256:").chars().take(12).collect();
    let mut lines = vec![
        ProgressLine { aux: Some(BuiltImage { id: built.id.clone() }), ..ProgressLine::default() },
        line(format!("Successfully built {short}\n")),
    ];
    lines.extend(names.iter().map(|name| line(format!("Successfully tagged {name}\n"))));
    lines
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[test]
    fn a_build_waits_for_a_client_that_does_not_read() {
        let (sender, mut receiver) = channel(LINES_WAITING);
        let lines = Lines(sender);
        let is_taken = || lines.report(Progress::Finished { id: 1 }).now_or_never().is_some();
        assert!((0..LINES_WAITING).all(|_| is_taken()) && !is_taken());
        assert_eq!(receiver.try_recv().unwrap().stream.unwrap(), "#1 DONE\n");
        assert!(is_taken());
    }
}
