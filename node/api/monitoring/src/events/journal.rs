//! Keeps events on disk, in two files of bounded size.
//!
//! A line is a time in nanoseconds, a space and a value in JSON. Lines are not synced: they survive the daemon's death, and a
//! power cut may take the last ones. A line that was cut off is skipped.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;

use futures::stream::{self, BoxStream, StreamExt};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader};

/// The size at which the current file takes the place of the older one.
const FILE_BYTES_MAX: u64 = 4 << 20;
const READ_BYTES: usize = 64 << 10;

#[derive(Debug)]
pub(super) struct Journal {
    /// None if this node keeps no events on disk.
    path: Option<PathBuf>,
    /// The current file and its size. None before the first event, and after a failure.
    file: Option<(File, u64)>,
}

impl Journal {
    pub(super) fn new(path: Option<PathBuf>) -> Self {
        Self { path, file: None }
    }

    /// Returns false if the value was not written, as on a full disk.
    pub(super) fn append(&mut self, at_ns: u64, value: &impl Serialize) -> bool {
        let line = serde_json::to_string(value).map(|json| format!("{at_ns} {json}\n"));
        let written = line.map_err(io::Error::from).and_then(|line| self.write(line.as_bytes()));
        written.inspect_err(|error| tracing::debug!(%error, "an event is kept only in memory")).is_ok()
    }

    /// The values that were written so far, from this time on.
    pub(super) fn read<T: DeserializeOwned + Send + 'static>(&self, since_ns: u64) -> BoxStream<'static, T> {
        let open = |path: PathBuf| {
            let file = File::open(path).ok()?;
            let length = file.metadata().ok()?.len();
            Some(
                BufReader::with_capacity(READ_BYTES, tokio::fs::File::from_std(file).take(length))
                    .split(b'\n'),
            )
        };
        let paths = self.path.iter().flat_map(|path| [path.with_extension("1"), path.clone()]);
        let lines = stream::iter(paths.filter_map(open).collect::<Vec<_>>()).flat_map(|file| {
            stream::unfold(file, async |mut file| Some((file.next_segment().await.ok()??, file)))
        });
        lines.filter_map(move |line| std::future::ready(parse(&line, since_ns))).boxed()
    }

    fn write(&mut self, line: &[u8]) -> io::Result<()> {
        let path = self.path.as_ref().ok_or(io::ErrorKind::Unsupported)?;
        let (mut file, size) = match self.file.take() {
            Some(open) => open,
            None => {
                path.parent().map_or(Ok(()), |parent| {
                    fs::DirBuilder::new().recursive(true).mode(0o700).create(parent)
                })?;
                let mut file = File::options().append(true).create(true).open(path)?;
                // It ends what a crash or a failed write has left of a line.
                file.write_all(b"\n")?;
                let size = file.metadata()?.len();
                (file, size)
            }
        };
        if size >= FILE_BYTES_MAX {
            fs::rename(path, path.with_extension("1"))?;
            return self.write(line);
        }
        file.write_all(line)?;
        self.file = Some((file, size + line.len() as u64));
        Ok(())
    }
}

fn parse<T: DeserializeOwned>(line: &[u8], since_ns: u64) -> Option<T> {
    let (at_ns, json) = str::from_utf8(line).ok()?.split_once(' ')?;
    (at_ns.parse::<u64>().ok()? >= since_ns).then(|| serde_json::from_str(json).ok())?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn it_survives_a_torn_line_and_stays_within_its_size() {
        let home = tempfile::tempdir().unwrap();
        let path = home.path().join("events/node");
        assert!(Journal::new(Some(path.clone())).append(1, &"one"));
        File::options().append(true).open(&path).unwrap().write_all(b"2 \"tw").unwrap();
        let mut journal = Journal::new(Some(path.clone()));
        assert!(journal.append(3, &"three"));
        assert_eq!(journal.read::<String>(0).collect::<Vec<_>>().await, ["one", "three"]);
        assert_eq!(journal.read::<String>(2).collect::<Vec<_>>().await, ["three"]);
        for at_ns in 4..10 {
            assert!(journal.append(at_ns, &"x".repeat(2 << 20)));
        }
        assert_eq!(journal.read::<String>(0).count().await, 4);
        assert_eq!(fs::read_dir(path.parent().unwrap()).unwrap().count(), 2);
    }
}
