//! The files that describe devices, in the node's directories for them.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use skep_keeper::config::ContainerConfig;
use skep_model::VendorDevice;

use super::choose::full_names;
use super::edits;
use super::error::CdiError;
use super::file::CdiFile;
use super::known::KnownDevices;
use crate::error::EngineError;

/// The longest file that is read, in bytes. One for eight graphics cards has some 30 kB.
const FILE_BYTES_MAX: u64 = 4 << 20;

/// The directories with such files. Those of a later directory win.
#[derive(Clone, Debug)]
pub(crate) struct CdiStore {
    dirs: Vec<PathBuf>,
}

impl CdiStore {
    pub(crate) fn new(dirs: Vec<PathBuf>) -> Self {
        Self { dirs }
    }

    /// The full names of the devices that a user asked for. All of them are there.
    ///
    /// # Errors
    /// When one is not there, or a container cannot have it.
    pub(crate) fn names(&self, wanted: &[VendorDevice]) -> Result<Vec<String>, EngineError> {
        if wanted.is_empty() {
            return Ok(Vec::new());
        }
        let known = self.read();
        Ok(full_names(wanted, &known)?)
    }

    /// Adds devices to the keeper's configuration.
    ///
    /// # Errors
    /// When one is not there, or a container cannot have it.
    pub(crate) fn add(&self, names: &[String], config: &mut ContainerConfig) -> Result<(), EngineError> {
        if names.is_empty() {
            return Ok(());
        }
        let (known, mut used) = (self.read(), BTreeSet::new());
        for name in names {
            let (path, file, device) = known.find(name)?;
            let common = used.insert(path).then_some(&file.container_edits);
            for part in common.into_iter().chain([&device.container_edits]) {
                edits::apply(part, config)
                    .map_err(|reason| EngineError::Device(format!("{}: {reason}", path.display())))?;
            }
        }
        Ok(())
    }

    fn read(&self) -> KnownDevices {
        let mut known = KnownDevices::default();
        for (number, dir) in self.dirs.iter().enumerate() {
            let Ok(entries) = fs::read_dir(dir) else { continue };
            let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
            paths.retain(|path| path.extension().is_some_and(|kind| kind == "json" || kind == "yaml"));
            paths.sort();
            for path in paths {
                match read_file(&path).and_then(|text| CdiFile::read(&text)) {
                    Ok(file) => known.files.push((path, number, file)),
                    Err(reason) => known.faults.push(format!("{}: {reason}", path.display())),
                }
            }
        }
        known
    }
}

fn read_file(path: &Path) -> Result<String, CdiError> {
    let length = fs::metadata(path)?.len();
    if length > FILE_BYTES_MAX {
        return Err(CdiError::TooLarge { megabytes: FILE_BYTES_MAX >> 20 });
    }
    Ok(fs::read_to_string(path)?)
}

#[cfg(test)]
mod tests {
    use skep_keeper::config::{LogConfig, ProcessConfig, RootFs};

    use super::*;

    fn file(device: &str, value: &str) -> String {
        format!(
            "cdiVersion: 0.6.0\nkind: vendor.com/net\ncontainerEdits: {{env: [ALL=1]}}\n\
             devices: [{{name: {device}, containerEdits: {{env: [WHICH={value}]}}}}]"
        )
    }

    #[test]
    fn the_later_directory_wins_and_common_edits_come_once() {
        let root = tempfile::tempdir().unwrap();
        let dirs = ["etc", "run", "none"].map(|name| root.path().join(name)).to_vec();
        for dir in &dirs[..2] {
            fs::create_dir(dir).unwrap();
        }
        fs::write(dirs[0].join("a.yaml"), file("a", "etc")).unwrap();
        fs::write(dirs[1].join("a.yaml"), file("a", "run")).unwrap();
        fs::write(dirs[1].join("bad.json"), "{").unwrap();
        fs::write(dirs[1].join("notes.txt"), "x").unwrap();
        let store = CdiStore::new(dirs.clone());
        let wanted = [VendorDevice::Named("vendor.com/net=a".into())];
        let names = store.names(&wanted).unwrap();
        let rootfs = RootFs { lower: Vec::new(), upper: "/u".into(), work: "/w".into(), readonly: false };
        let log = LogConfig { path: "/dev/null".into(), size_max_bytes: 0, files_max: 1 };
        let mut config = ContainerConfig::new("one", rootfs, ProcessConfig::new(["true"]), log);
        store.add(&[names.clone(), names].concat(), &mut config).unwrap();
        assert_eq!(config.process.env, ["ALL=1", "WHICH=run"]);

        let missing = store.names(&[VendorDevice::Named("vendor.com/net=b".into())]).unwrap_err().to_string();
        assert!(missing.contains("vendor.com/net=a") && missing.contains("bad.json: "), "{missing}");
        fs::write(dirs[1].join("b.yaml"), file("a", "again")).unwrap();
        let twice = store.names(&wanted).unwrap_err().to_string();
        assert!(twice.contains("a.yaml and ") && twice.contains("b.yaml describe"), "{twice}");
    }
}
