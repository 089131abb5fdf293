//! Where `--from` and mounts take files from.

use std::sync::Arc;

use skep_dockerfile::Position;

use crate::blocking::blocking;
use crate::build::{Build, ignore};
use crate::digest::Digest;
use crate::transfer::{Found, Transfer};
use crate::tree::Tree;
use crate::{BuildError, LayerId, NamedContext, StepOutput};

/// Files to copy from that may not be open yet.
pub(crate) enum Origin {
    Context,
    /// An additional context, with its name.
    Directory(String, Tree),
    Layers(Vec<LayerId>),
}

impl Origin {
    /// What `from` means in a stage. Without it, it is the context.
    pub(crate) async fn find(
        build: &Build<'_>,
        from: Option<&str>,
        stage: usize,
        at: Position,
        output: &StepOutput<'_>,
    ) -> Result<Self, BuildError> {
        let Some(from) = from else { return Ok(Self::Context) };
        match build.named_context(from).cloned() {
            Some(NamedContext::Image(name)) => {
                return Ok(Self::Layers(build.base(&name, output).await?.layers));
            }
            Some(NamedContext::Directory(root)) => {
                let name = from.to_owned();
                return blocking(move || {
                    ignore(&root, None).map(|rules| Self::Directory(name, Tree::context(root, rules)))
                })
                .await;
            }
            None => {}
        }
        let found = build.file.source_stage(from, stage, at);
        match found.map_err(|problem| BuildError::Refused(problem.message))? {
            Some(index) => Ok(Self::Layers(build.stage(index).await?.layers.clone())),
            None if from.eq_ignore_ascii_case("scratch") => Ok(Self::Layers(Vec::new())),
            None => Ok(Self::Layers(build.base(from, output).await?.layers)),
        }
    }

    pub(crate) async fn open(&self, build: &Build<'_>) -> Result<Tree, BuildError> {
        match self {
            Self::Context => Ok(build.context.clone()),
            Self::Directory(_, tree) => Ok(tree.clone()),
            Self::Layers(layers) if layers.is_empty() => {
                Err(BuildError::Refused("there are no files to copy from: that stage is empty".to_owned()))
            }
            Self::Layers(layers) => build.cache.build_host.view(layers).await.map(Tree::of_view),
        }
    }

    /// A digest of what is copied. For layers whose digest is known, the files stay closed.
    pub(crate) async fn digest(
        &self,
        build: &Build<'_>,
        transfer: &Arc<Transfer>,
    ) -> Result<(String, Option<(Tree, Found)>), BuildError> {
        let key = match self {
            Self::Context | Self::Directory(..) => None,
            Self::Layers(layers) => {
                let all = layers.iter().map(|layer| &layer.0);
                let digest = Digest::new("files").with_all(all).with_all(transfer.sources.iter());
                Some(digest.with(format!("{:?}", transfer.exclude)).finish())
            }
        };
        if let Some(known) = key.as_ref().and_then(|key| build.cache.build_host.remembered(key)) {
            return Ok((known, None));
        }
        let tree = self.open(build).await?;
        let input = Digest::new("files").with(format!("{transfer:?}"));
        let transfer = Arc::clone(transfer);
        let (digest, tree, found) = blocking(move || {
            let found = transfer.select(&tree)?;
            let mut digest = Digest::new("sources");
            for (_, selected) in &found {
                digest.add(tree.digest(selected)?);
            }
            Ok((digest.finish(), tree, found))
        })
        .await?;
        match self {
            Self::Context => build.inputs.add(input.with(&digest)),
            Self::Directory(name, _) => build.inputs.add(input.with(&digest).with(name)),
            Self::Layers(_) => {}
        }
        if let (Some(key), Self::Layers(layers)) = (key, self) {
            build.cache.build_host.remember(&key, &digest, layers.last());
        }
        Ok((digest, Some((tree, found))))
    }
}
