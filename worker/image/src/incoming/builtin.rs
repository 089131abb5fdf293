//! The built-in image `skep/whoami`. It is made from the running binary, so that examples and tests need no
//! registry.

use std::fs::{self, File, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;

use jiff::Timestamp;
use skep_model::BUILTIN_IMAGE;

use crate::description::config::ConfigFile;
use crate::incoming::loaded_libraries;
use crate::store::image_store::Layer;
use crate::store::store_files;
use crate::{Config, Error, Image, ImageId, ImageStore};

/// Prefix of the names of its layers. Other layers are named by their digests.
const LAYER_PREFIX: &str = "whoami-";

/// Creates the image if it does not exist or was made from another binary; so users may remove it like any
/// other image. An image that a user gave this name is kept.
///
/// # Errors
/// When the binary cannot be read or the store cannot be written.
pub fn ensure(store: &ImageStore) -> Result<ImageId, Error> {
    store.reported(make(store))
}

/// Updates the image if it exists and was made from another binary. If that fails, the old one remains
/// usable.
pub(crate) fn renew(store: &ImageStore) {
    if store.find(BUILTIN_IMAGE).is_ok_and(|image| is_built_in(&image)) {
        let _ = ensure(store);
    }
}

fn is_built_in(image: &Image) -> bool {
    image.layers.first().is_some_and(|layer| layer.starts_with(LAYER_PREFIX))
}

fn make(store: &ImageStore) -> Result<ImageId, Error> {
    let binary = fs::metadata("/proc/self/exe").map_err(Error::file("look at the running binary"))?;
    let name = layer_name(&binary);
    let _change = store.change();
    if let Ok(image) = store.find(BUILTIN_IMAGE)
        && (image.layers.first() == Some(&name) || !is_built_in(&image))
    {
        return Ok(image.id);
    }
    let work = store.temporary_directory()?;
    let directory = work.directory("layer")?;
    let bytes = fill(&directory).map_err(Error::file("copy the running binary into an image"))?;
    let config = Config {
        entrypoint: vec!["/skep".into(), "whoami".into()],
        exposed_ports: vec!["80/tcp".into()],
        ..Config::default()
    };
    let created = Timestamp::new(binary.mtime(), 0).unwrap_or_default().to_string();
    // There is no archive of the layer, and so no digest. The layer's name in the comment makes the image's
    // id depend on the binary.
    let file = ConfigFile::new(&config, created, Vec::new(), format!("made from the running binary, {name}"));
    let raw = file.bytes()?;
    let layer = Layer { name, bytes };
    if store.known_layer(&layer.name).is_none() {
        skep_files::sync_file_system(store.root()).map_err(Error::file("write the layer to disk"))?;
        store_files::put_in(store.root(), &layer.name, &directory, None)?;
    }
    store.keep(&raw, vec![layer], &[BUILTIN_IMAGE.parse()?])
}

/// A name that differs for different binaries, without reading the whole file.
fn layer_name(binary: &Metadata) -> String {
    format!(
        "{LAYER_PREFIX}{:x}-{:x}-{:x}-{:x}",
        binary.ino(),
        binary.size(),
        binary.mtime(),
        binary.mtime_nsec()
    )
}

/// Creates the layer's files; returns their size in bytes.
fn fill(root: &Path) -> io::Result<u64> {
    for directory in ["etc", "tmp", "proc", "sys", "dev"] {
        fs::create_dir(root.join(directory))?;
    }
    fs::set_permissions(root.join("tmp"), Permissions::from_mode(0o1777))?;
    fs::write(root.join("etc/passwd"), "root:x:0:0:root:/:/skep\nnobody:x:65534:65534:nobody:/:/skep\n")?;
    fs::write(root.join("etc/group"), "root:x:0:\nnogroup:x:65534:\n")?;
    let mut from = File::open("/proc/self/exe")?;
    let mut to = File::create(root.join("skep"))?;
    let copied = io::copy(&mut from, &mut to)?;
    fs::set_permissions(root.join("skep"), Permissions::from_mode(0o755))?;
    // `cargo install` links the program with the host's libraries.
    Ok(copied + loaded_libraries::copy(&loaded_libraries::loaded(), root)?)
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use skep_model::is_builtin_image;

    use super::*;

    #[test]
    fn it_is_made_once() {
        let directory = tempfile::tempdir().unwrap();
        let store = ImageStore::open(directory.path()).unwrap();
        assert!(is_builtin_image("skep/whoami:latest") && is_builtin_image("docker.io/skep/whoami"));
        assert!(!is_builtin_image("skep/other"));
        let id = ensure(&store).unwrap();
        assert_eq!(ensure(&store).unwrap(), id);
        let image = store.find("skep/whoami").unwrap();
        let layer = store.layers(&image)[0].clone();
        assert!(fs::metadata(layer.join("skep")).unwrap().len() <= image.size_bytes);
        // Here the program is this test, which needs its libraries as any other.
        let ran = Command::new("chroot").arg(layer).args(["/skep", "--list"]).output().unwrap();
        assert!(String::from_utf8_lossy(&ran.stdout).contains("it_is_made_once"), "{ran:?}");
        assert!(store.raw_config(&id).unwrap().starts_with(b"{\"created\""));
        store.remove("skep/whoami", false).unwrap();
        assert!(store.find(BUILTIN_IMAGE).is_err());
        assert_eq!(ensure(&store).unwrap(), id, "it is made again");
    }
}
