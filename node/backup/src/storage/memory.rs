//! A storage in memory that can simulate faults.

use std::collections::BTreeMap;

use bytes::Bytes;
use parking_lot::Mutex;

use super::{ListedFile, ReadRange, Storage};
use crate::{Error, Progress, Result};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// The call fails and has no effect.
    Fail,
    /// The call has its effect, but its answer is lost.
    LoseAnswer,
    /// The call and all later ones fail, as if the caller were killed.
    Die,
    /// A write reports success, but stores other bytes.
    Corrupt,
    /// A write reports success, but stores nothing.
    Discard,
}

#[derive(Debug, Default)]
pub struct MemoryStorage(Mutex<MemoryFiles>);

#[derive(Debug, Default)]
struct MemoryFiles {
    files: BTreeMap<String, Bytes>,
    calls: usize,
    fault: Option<(usize, Fault)>,
}

impl MemoryStorage {
    pub fn with_files(files: BTreeMap<String, Bytes>) -> Self {
        Self(Mutex::new(MemoryFiles { files, ..MemoryFiles::default() }))
    }

    pub fn files(&self) -> BTreeMap<String, Bytes> {
        self.0.lock().files.clone()
    }

    /// How many calls were made so far.
    pub fn calls(&self) -> usize {
        self.0.lock().calls
    }

    /// Lets so many further calls pass, and gives the next one a fault.
    pub fn inject(&self, after_calls: usize, fault: Fault) {
        let mut state = self.0.lock();
        state.fault = Some((state.calls + after_calls, fault));
    }

    pub fn heal(&self) {
        self.0.lock().fault = None;
    }

    fn call<T>(
        &self,
        progress: &Progress,
        act: impl FnOnce(&mut BTreeMap<String, Bytes>, Option<Fault>) -> Result<T>,
    ) -> Result<T> {
        progress.check()?;
        let mut state = self.0.lock();
        let now = state.calls;
        state.calls += 1;
        let due = state.fault.filter(|(at, fault)| *at == now || (*at < now && *fault == Fault::Die));
        let failure = Err(Error::Unreachable("a simulated fault".into()));
        match due.map(|(_, fault)| fault) {
            Some(Fault::Fail | Fault::Die) => failure,
            Some(Fault::LoseAnswer) => {
                drop(act(&mut state.files, None));
                failure
            }
            fault => act(&mut state.files, fault),
        }
    }
}

impl Storage for MemoryStorage {
    fn get(&self, path: &str, part: ReadRange, progress: &Progress) -> Result<Vec<u8>> {
        self.call(progress, |files, _| {
            let file = files.get(path).ok_or_else(|| Error::Missing(path.into()))?;
            let bytes = match part {
                ReadRange::Whole { .. } => file,
                ReadRange::Range { offset, length } => {
                    file.get(offset as usize..(offset + length) as usize).unwrap_or_default()
                }
            };
            part.check(path, bytes.len() as u64).map(|()| bytes.to_vec())
        })
    }

    fn put(&self, path: &str, bytes: Bytes, progress: &Progress) -> Result<()> {
        self.call(progress, |files, fault| {
            let mut bytes = bytes.to_vec();
            if let (Some(Fault::Corrupt), Some(first)) = (fault, bytes.first_mut()) {
                *first ^= 1;
            }
            if fault != Some(Fault::Discard) {
                files.insert(path.into(), bytes.into());
            }
            Ok(())
        })
    }

    fn delete(&self, path: &str, progress: &Progress) -> Result<()> {
        self.call(progress, |files, _| {
            files.remove(path);
            Ok(())
        })
    }

    fn list(&self, directory: &str, progress: &Progress) -> Result<Vec<ListedFile>> {
        let prefix = format!("{directory}/");
        self.call(progress, |files, _| {
            let below = files.iter().filter(|(path, _)| path.starts_with(&prefix));
            Ok(below
                .map(|(path, bytes)| ListedFile { path: path.clone(), size_bytes: bytes.len() as u64 })
                .collect())
        })
    }
}
