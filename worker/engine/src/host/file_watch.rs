//! Waits for changes of a file that other programs rewrite, replace, or point elsewhere with a link.

use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use rustix::fs::inotify::{self, CreateFlags, WatchFlags};
use tokio::net::unix::pipe::Receiver;

/// Most links that are followed; the kernel's limit.
const LINKS_MAX: usize = 40;
/// A change is often several steps in a row. This delay collects them.
const DELAY: Duration = Duration::from_millis(100);
/// How often the file counts as changed while the host has no inotify instances or watches left.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// A watch for one change. Start it before reading the file, so that none is missed.
#[derive(Debug)]
pub(crate) struct FileWatch(Option<Receiver>);

impl FileWatch {
    /// The file and its directory need not exist.
    pub(crate) fn start(file: &Path) -> Self {
        Self(watch(file).inspect_err(|error| tracing::debug!(%error, ?file, "changes are noticed late")).ok())
    }

    /// Returns when the file may have changed.
    pub(crate) async fn changed(&self) {
        let pause = match &self.0 {
            Some(events) if events.readable().await.is_ok() => DELAY,
            _ => POLL_INTERVAL,
        };
        tokio::time::sleep(pause).await;
    }
}

fn watch(file: &Path) -> io::Result<Receiver> {
    let events = inotify::init(CreateFlags::CLOEXEC | CreateFlags::NONBLOCK)?;
    let names = WatchFlags::CREATE | WatchFlags::DELETE | WatchFlags::MOVE | WatchFlags::DELETE_SELF;
    let mut path = PathBuf::from(file);
    for _ in 0..LINKS_MAX {
        let Some(directory) = path.ancestors().skip(1).find(|above| above.is_dir()) else { break };
        inotify::add_watch(&events, directory, names)?;
        let Ok(target) = fs::read_link(&path) else { break };
        path = directory.join(target);
    }
    if file.exists() {
        inotify::add_watch(&events, file, WatchFlags::MODIFY)?;
    }
    // It is not a pipe, but becomes readable like one.
    Receiver::from_owned_fd_unchecked(events)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn every_way_to_change_a_file_is_noticed_and_reading_is_not() {
        let home = tempfile::tempdir().unwrap();
        let at = |name: &str| home.path().join(name);
        fs::create_dir(at("etc")).unwrap();
        fs::write(at("new"), "three").unwrap();
        let steps: [&dyn Fn() -> io::Result<()>; 6] = [
            &|| std::os::unix::fs::symlink("../run/file", at("etc/file")),
            &|| fs::create_dir(at("run")),
            &|| fs::write(at("run/file"), "one"),
            &|| fs::write(at("run/file"), "two"),
            &|| fs::rename(at("new"), at("run/file")),
            &|| fs::remove_file(at("etc/file")),
        ];
        for (number, step) in steps.iter().enumerate() {
            let watch = FileWatch::start(&at("etc/file"));
            let has_events = || rustix::io::ioctl_fionread(watch.0.as_ref().unwrap()).unwrap() > 0;
            drop(fs::read(at("etc/file")));
            assert!(!has_events(), "step {number}");
            step().unwrap();
            assert!(has_events(), "step {number}");
            watch.changed().await;
        }
    }
}
