//! Ways into the readers of archives for `tests/fuzz`. They do what the store does, up to the point where an image or
//! layer would become part of it.

use std::fs::File;
use std::io::Read;

use crate::description::config::ConfigFile;
use crate::incoming::new_layers::{ExpectedLayer, NewLayers};
use crate::layers::{extract, outline};
use crate::store::store_files;
use crate::{Config, Error, ImageStore};

/// Unpacks a layer, and restores its archive from the unpacked files; none if that is not possible.
///
/// # Errors
/// When the layer is refused.
pub fn layer(store: &ImageStore, archive: impl Read) -> Result<Option<Vec<u8>>, Error> {
    let layers = NewLayers::new(store);
    let (layer, _) =
        layers.unpack(archive, ExpectedLayer { name: "the archive", ..ExpectedLayer::default() })?;
    let Some(root) = layers.place_of(&layer.name) else { return Ok(None) };
    let Ok(outline) = File::open(store_files::outline(&root.with_file_name("archive"))) else {
        return Ok(None);
    };
    let mut restored = Vec::new();
    outline::play(outline, &extract::open_directory(&root)?, 0..u64::MAX, &mut restored)
        .map_err(Error::file("restore the archive"))?;
    Ok(Some(restored))
}

/// Reads an archive of images and unpacks their layers. Returns how many images it has.
///
/// # Errors
/// When the archive is refused.
pub fn images(store: &ImageStore, archive: impl Read) -> Result<usize, Error> {
    store.unpack_images(&NewLayers::new(store), archive).map(|images| images.len())
}

/// Reads an image's configuration.
///
/// # Errors
/// When it is refused.
pub fn configuration(bytes: &[u8]) -> Result<Config, Error> {
    let file = ConfigFile::parse(bytes)?;
    let _ = (file.platform.check(), file.platform.check_asked("linux/arm/v7"));
    let _ = file.checked_diff_ids(file.diff_ids().len());
    Ok(file.execution())
}

#[cfg(test)]
mod tests {
    use super::*;

    macro_rules! seed {
        ($name:literal) => {
            include_bytes!(concat!("../../../tests/fuzz/seeds/archive/", $name)).as_slice()
        };
    }

    #[test]
    fn the_inputs_from_which_fuzzing_starts_are_valid() {
        let place = tempfile::tempdir().unwrap();
        let store = ImageStore::open(place.path()).unwrap();
        for whole in [seed!("layer"), seed!("marks")] {
            assert!(layer(&store, whole).unwrap().is_some_and(|restored| restored == whole));
        }
        for packed in [seed!("gzip"), seed!("bzip2"), seed!("xz"), seed!("zstd")] {
            assert!(layer(&store, packed).unwrap().is_some());
        }
        for archive in [seed!("saved"), seed!("layout")] {
            assert_eq!(images(&store, archive).unwrap(), 1);
        }
        assert!(store.list().is_empty());
    }
}
