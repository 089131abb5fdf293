//! `COPY` and `ADD`.

use std::collections::BTreeMap;
use std::io::{self, Cursor, PipeWriter, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures::future::{join, try_join_all};
use skep_dockerfile::{Add, Copy, Ignore, InlineFile, Instruction, expand_document};
use tokio::sync::Semaphore;

use crate::blocking::blocking;
use crate::build::Build;
use crate::digest::Digest;
use crate::mode::Mode;
use crate::origin::Origin;
use crate::remote::{self, Remote};
use crate::stage::StepPosition;
use crate::state::StageState;
use crate::transfer::Transfer;
use crate::tree::Tree;
use crate::{BuildError, LayerId};

/// Limits the layers that all builds write at the same time. Each takes one blocking thread that writes a pipe and one
/// that reads it. If writers took all threads of the pool, no reader could start, and they would wait forever.
static WRITING: Semaphore = Semaphore::const_new(4);

/// The parts that `COPY` and `ADD` have in common, as written.
struct CopyArguments<'a> {
    sources: &'a [String],
    files: &'a [InlineFile],
    destination: &'a str,
    chown: Option<&'a String>,
    chmod: Option<&'a String>,
    exclude: &'a [String],
}

pub(crate) async fn copy(
    build: &Build<'_>,
    state: &mut StageState,
    copy: &Copy,
    instruction: &Instruction,
    place: StepPosition,
) -> Result<String, BuildError> {
    let Copy { sources, files, destination, chown, chmod, exclude, .. } = copy;
    let written =
        CopyArguments { sources, files, destination, chown: chown.as_ref(), chmod: chmod.as_ref(), exclude };
    let transfer = Transfer { parents: copy.parents, ..written.expand(state)? };
    if let Some(url) = transfer.sources.iter().find(|source| remote::is_url(source)) {
        return Err(BuildError::Refused(format!(
            "COPY downloads nothing: use ADD for {}",
            remote::without_logins(url)
        )));
    }
    let output = build.step_output(place.step);
    let origin = Origin::find(build, copy.from.as_deref(), place.stage, instruction.at, &output).await?;
    transfer_files(build, state, transfer, (origin, Vec::new()), place.step).await
}

pub(crate) async fn add(
    build: &Build<'_>,
    state: &mut StageState,
    add: &Add,
    place: StepPosition,
) -> Result<String, BuildError> {
    let Add { sources, files, destination, chown, chmod, exclude, .. } = add;
    let written =
        CopyArguments { sources, files, destination, chown: chown.as_ref(), chmod: chmod.as_ref(), exclude };
    let (unpack, unpack_remote) = (add.unpack != Some(false), add.unpack == Some(true));
    let transfer = Transfer { unpack, unpack_remote, ..written.expand(state)? };
    transfer.sources.iter().try_for_each(|source| remote::check(source))?;
    let urls: Vec<&String> = transfer.sources.iter().filter(|source| remote::is_url(source)).collect();
    let checksum = add.checksum.as_ref().map(|text| remote::checksum(&state.expand(text)?)).transpose()?;
    if checksum.is_some() && (urls.len() != 1 || transfer.sources.len() != 1) {
        let message =
            "--checksum is for one URL: leave it out for files of the context, and give each URL its own ADD";
        return Err(BuildError::Refused(message.to_owned()));
    }
    let output = build.step_output(place.step);
    let find = urls.into_iter().map(|url| Remote::find(build, url, checksum.as_ref(), &output));
    let remotes = try_join_all(find).await?;
    let downloads = Digest::new("downloads").with_all(transfer.sources.iter());
    build.inputs.add(downloads.with_all(remotes.iter().map(|remote| &remote.digest)));
    transfer_files(build, state, transfer, (Origin::Context, remotes), place.step).await
}

impl CopyArguments<'_> {
    fn expand(&self, state: &StageState) -> Result<Transfer, BuildError> {
        let destination = state.expand(self.destination)?;
        let last = destination.rsplit('/').next().unwrap_or_default();
        let into = matches!(last, "" | "." | "..") || self.sources.len() + self.files.len() > 1;
        let lookup = |name: &str| state.variable(name);
        let content = |file: &InlineFile| {
            let text = if file.expand {
                expand_document(&file.text, &lookup, &state.budget)?
            } else {
                file.text.clone()
            };
            Ok((file.name.clone(), text))
        };
        let mode = self.chmod.map(|mode| Mode::read(&state.expand(mode)?)).transpose()?;
        let exclude = Ignore::parse(&state.expand_all(self.exclude)?.join("\n"))
            .map_err(|problems| BuildError::Text { file: "--exclude", problems })?;
        Ok(Transfer {
            sources: state.expand_all(self.sources)?,
            files: self.files.iter().map(content).collect::<Result<_, BuildError>>()?,
            destination: PathBuf::from(state.absolute(&destination)),
            into,
            owner: self.chown.map(|owner| state.expand(owner)).transpose()?.filter(|owner| !owner.is_empty()),
            mode,
            exclude,
            parents: false,
            unpack: false,
            unpack_remote: false,
        })
    }
}

/// Makes the layer, and returns the text for the history.
async fn transfer_files(
    build: &Build<'_>,
    state: &mut StageState,
    transfer: Transfer,
    (origin, remotes): (Origin, Vec<Remote>),
    step: usize,
) -> Result<String, BuildError> {
    let name = if transfer.unpack { "ADD" } else { "COPY" };
    let transfer = Arc::new(transfer);
    let (digest, opened) = match transfer.sources.is_empty() {
        true => (String::new(), Some((build.context.clone(), Vec::new()))),
        false => origin.digest(build, &transfer).await?,
    };
    // The text form has every field, so whatever is said makes a difference.
    let key = Digest::new(name).with(&state.key).with(format!("{transfer:?}")).with(&digest);
    let key = key.with_all(remotes.iter().map(|remote| &remote.digest)).finish();
    let layers = state.layers.clone();
    let make = async {
        let opened = match opened {
            Some(opened) => opened,
            None => {
                let (tree, transfer) = (origin.open(build).await?, Arc::clone(&transfer));
                blocking(move || transfer.select(&tree).map(|found| (tree, found))).await?
            }
        };
        let output = build.step_output(step);
        let selected = remotes.into_iter().map(|remote| remote.select(build, &output));
        let mut selected = BTreeMap::from_iter(try_join_all(selected).await?);
        let transfer = Arc::clone(&transfer);
        let work = move |target, path| {
            // All of the tree is here, so that its files stay open.
            let (tree, mut found) = opened;
            for (source, files) in &mut found {
                files.extend(selected.remove(source).into_iter().flatten());
            }
            transfer.write(&found, tree.owners, target, path)
        };
        write(build, &layers, work).await
    };
    let layer = build.cache.layer(step, &key, make).await?;
    state.add(layer);
    let names = transfer.files.iter().map(|(name, _)| format!("<<{name}"));
    let sources: Vec<String> =
        transfer.sources.iter().map(|source| remote::without_logins(source)).chain(names).collect();
    Ok(format!("{name} {} {}", sources.join(" "), transfer.destination.display()))
}

/// Stores the layer that `work` writes to a pipe. It gets the directory with the image's files, if any.
pub(crate) async fn write(
    build: &Build<'_>,
    layers: &[LayerId],
    work: impl FnOnce(Option<PathBuf>, PipeWriter) -> Result<(), BuildError> + Send + 'static,
) -> Result<Option<LayerId>, BuildError> {
    let _turn = WRITING.acquire().await.map_err(BuildError::build_host)?;
    let build_host = build.cache.build_host;
    let target = if layers.is_empty() { None } else { Some(Tree::of_view(build_host.view(layers).await?)) };
    let (mut reader, writer) = io::pipe().map_err(BuildError::file("open", Path::new("a pipe")))?;
    let writing = blocking(move || {
        let written = work(target.as_ref().map(|tree| tree.root.clone()), writer);
        drop(target);
        written
    });
    let storing = async {
        // Nothing comes if the layer changes nothing.
        let start = blocking(move || {
            let mut start = [0; 1];
            let read = reader.read(&mut start).map_err(BuildError::file("read", Path::new("a pipe")))?;
            Ok((read > 0).then(|| Cursor::new(start).chain(reader)))
        });
        match start.await? {
            Some(archive) => build_host.store(Box::new(archive)).await.map(Some),
            None => Ok(None),
        }
    };
    match join(writing, storing).await {
        // The reader has ended early, and says why.
        (Err(error), Err(cause)) if error.is_broken_pipe() => Err(cause),
        (Err(error), _) => Err(error),
        (Ok(()), stored) => stored,
    }
}
