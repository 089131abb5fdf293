//! `WORKDIR`.

use std::path::PathBuf;

use crate::build::Build;
use crate::copy::write;
use crate::digest::Digest;
use crate::entry::Look;
use crate::layer::Layer;
use crate::stage::StepPosition;
use crate::state::StageState;
use crate::{BuildError, accounts};

/// Enters a directory, and makes it if the image lacks it. It belongs to the current user.
pub(crate) async fn workdir(
    build: &Build<'_>,
    state: &mut StageState,
    path: &str,
    place: StepPosition,
) -> Result<String, BuildError> {
    let path = state.expand(path)?;
    if path.is_empty() {
        return Err(BuildError::Refused("WORKDIR needs a path, but got an empty text".to_owned()));
    }
    let path = state.absolute(&path);
    state.image.config.working_dir.clone_from(&path);
    let text = format!("WORKDIR {path}");
    if path == "/" {
        return Ok(text);
    }
    let user = state.image.config.user.clone();
    let key = Digest::new("WORKDIR").with(&state.key).with(&path).with(&user).finish();
    let layers = state.layers.clone();
    let make = write(build, &layers, move |target, archive| {
        let path = PathBuf::from(path);
        let owner = accounts::owner(&user, target.as_deref())?;
        let mut layer = Layer::new(archive, target, owner);
        if layer.existing(&path)?.is_some_and(|(_, metadata)| metadata.is_dir()) {
            return Ok(());
        }
        layer.dir(&path, Look::new(0o755, owner), false)?;
        layer.finish()
    });
    let layer = build.cache.layer(place.step, &key, make).await?;
    state.add(layer);
    Ok(text)
}
