//! Receives a directory from a client, and passes it on as a tar archive.
//!
//! The client lists all files, and then sends those that it is asked for, several at a time.

use std::collections::{BTreeMap, VecDeque};
use std::ffi::OsStr;
use std::fmt::Write;
use std::io;
use std::os::unix::ffi::OsStrExt;

use axum::http::{HeaderMap, HeaderName, HeaderValue};
use bytes::Bytes;
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt, stream};
use skep_api_base::host::streams::Upload;
use skep_model::Budget;
use tar::{Builder, EntryType, Header};
use tokio::sync::mpsc::{Sender, channel};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;
use tonic::metadata::MetadataMap;

use super::messages::{Packet, Stat};
use super::session::Session;

/// The kinds of packets.
const STAT: i32 = 0;
const REQUEST: i32 = 1;
const DATA: i32 = 2;
const FINISH: i32 = 3;
const ERROR: i32 = 4;

/// Bits of Go's `os.FileMode`.
const DIRECTORY: u32 = 1 << 31;
const SYMLINK: u32 = 1 << 27;
/// Devices, pipes, sockets and irregular files.
const SPECIAL: u32 = 1 << 26 | 1 << 25 | 1 << 24 | 1 << 21 | 1 << 19;
/// The bits for setuid, setgid and sticky, in Go and in Unix.
const MODE_BITS: [(u32, u32); 3] = [(1 << 23, 0o4000), (1 << 22, 0o2000), (1 << 20, 0o1000)];

/// How many files, and how many bytes of them, are asked for before their turn, so that none costs a round trip.
const FILES_AHEAD: usize = 64;
const BYTES_AHEAD: u64 = 4 << 20;
const BLOCK: u64 = 512;

/// A transfer whose list of files has arrived.
pub(super) struct Transfer {
    packets: BoxStream<'static, Result<Packet, Status>>,
    requests: Sender<Packet>,
    /// The entries whose turn has not come, each with its place in the list.
    waiting: VecDeque<(u32, Stat)>,
    /// How many of them were looked at for asking ahead.
    considered: usize,
    /// The files that were asked for and not passed on yet.
    asked: BTreeMap<u32, File>,
    /// The one whose content comes next.
    current: Option<u32>,
}

#[derive(Default)]
struct File {
    path: String,
    size: u64,
    received: u64,
    data: Vec<u8>,
    is_whole: bool,
}

impl Transfer {
    /// Asks for one of the client's directories. `filter` is `followpaths` or `exclude-patterns`.
    pub(super) async fn begin(
        session: &Session,
        directory: &str,
        (filter, paths): (&'static str, &[String]),
    ) -> Result<Self, Status> {
        let encoded =
            HeaderName::try_from(format!("{filter}-encoded")).map_err(|_| Status::internal(filter))?;
        let mut headers = HeaderMap::new();
        headers.insert(
            "dir-name",
            directory.parse().map_err(|_| Status::invalid_argument("a context's name is invalid"))?,
        );
        // Old clients do not know this encoding.
        let is_plain = paths.iter().all(|path| path.bytes().all(|byte| (b' '..=b'~').contains(&byte)));
        headers.insert(encoded, HeaderValue::from_static(if is_plain { "0" } else { "1" }));
        let value = |path: &String| if is_plain { path.clone() } else { escaped(path) };
        for path in paths.iter().filter_map(|path| HeaderValue::try_from(value(path)).ok()) {
            headers.append(filter, path);
        }
        let metadata = MetadataMap::from_headers(headers);
        let (requests, sent) = channel(FILES_AHEAD + 1);
        let packets =
            session.call("/moby.filesync.v1.FileSync/DiffCopy", metadata, ReceiverStream::new(sent));
        Self::listed(packets.await?.boxed(), requests).await
    }

    async fn listed(
        packets: BoxStream<'static, Result<Packet, Status>>,
        requests: Sender<Packet>,
    ) -> Result<Self, Status> {
        let (waiting, asked) = Default::default();
        let mut own = Self { packets, requests, waiting, considered: 0, asked, current: None };
        let budget = Budget::default();
        for place in 0.. {
            let Some(stat) = own.packet(STAT).await?.stat else { break };
            let spent = budget.spend(1, stat.path.len() + stat.link.len());
            spent.map_err(|error| {
                Status::resource_exhausted(format!("the list of the context's files: {error}"))
            })?;
            if stat.mode & SPECIAL == 0 {
                own.waiting.push_back((place, stat));
            }
        }
        Ok(own)
    }

    /// The directory as a tar archive.
    pub(super) fn archive(self) -> Upload {
        let pieces =
            stream::try_unfold(self, async |mut own| Ok(own.next().await?.map(|piece| (piece, own))));
        let end = stream::iter([Ok(Bytes::from_static(&[0; 2 * BLOCK as usize]))]);
        pieces.map_err(|status: Status| io::Error::other(status.message().to_owned())).chain(end).boxed()
    }

    async fn next(&mut self) -> Result<Option<Bytes>, Status> {
        if let Some(place) = self.current {
            return self.content(place).await.map(|piece| Some(piece.into()));
        }
        self.ask_ahead().await;
        let Some((place, stat)) = self.waiting.pop_front() else {
            self.send(FINISH, 0).await;
            return self.packet(FINISH).await.map(|_| None);
        };
        self.considered -= 1;
        self.current = Some(place).filter(|place| self.asked.contains_key(place));
        let invalid =
            |error| Status::invalid_argument(format!("{}: {error}", String::from_utf8_lossy(&stat.path)));
        header(&stat).map(|header| Some(header.into())).map_err(invalid)
    }

    async fn ask_ahead(&mut self) {
        while let Some((place, stat)) = self.waiting.get(self.considered) {
            let (place, size) = (*place, content_size(stat));
            let bytes = self.asked.values().fold(size, |sum, file| sum.saturating_add(file.size));
            if !self.asked.is_empty() && (self.asked.len() >= FILES_AHEAD || bytes > BYTES_AHEAD) {
                return;
            }
            self.considered += 1;
            if size > 0 {
                let path = String::from_utf8_lossy(&stat.path).into_owned();
                self.asked.insert(place, File { path, size, ..File::default() });
                self.send(REQUEST, place).await;
            }
        }
    }

    /// The next piece of the current file. The last one has the padding.
    async fn content(&mut self, place: u32) -> Result<Vec<u8>, Status> {
        loop {
            if let Some(file) =
                self.asked.get_mut(&place).filter(|file| file.is_whole || !file.data.is_empty())
            {
                let mut piece = std::mem::take(&mut file.data);
                if file.is_whole {
                    piece.resize(piece.len() + ((BLOCK - file.size % BLOCK) % BLOCK) as usize, 0);
                    self.asked.remove(&place);
                    self.current = None;
                }
                return Ok(piece);
            }
            let Packet { file, data, .. } = self.packet(DATA).await?;
            let file = self
                .asked
                .get_mut(&file)
                .ok_or_else(|| Status::invalid_argument("the client sent a wrong file"))?;
            file.received += data.len() as u64;
            file.is_whole = data.is_empty();
            // A client sends a file that it cannot open as an empty one.
            if file.received > file.size || (file.is_whole && file.received < file.size) {
                return Err(Status::aborted(format!(
                    "{} cannot be read, or has changed while it was sent",
                    file.path
                )));
            }
            file.data.extend(data);
        }
    }

    async fn send(&mut self, kind: i32, file: u32) {
        // If the client is gone, the next read says so.
        let _ = self.requests.send(Packet { kind, file, ..Packet::default() }).await;
    }

    async fn packet(&mut self, kind: i32) -> Result<Packet, Status> {
        match self.packets.try_next().await? {
            Some(packet) if packet.kind == kind => Ok(packet),
            Some(packet) if packet.kind == ERROR => {
                Err(Status::aborted(String::from_utf8_lossy(&packet.data)))
            }
            _ => Err(Status::aborted("the client has broken off the transfer of its files")),
        }
    }
}

fn content_size(stat: &Stat) -> u64 {
    let is_file = stat.mode & (DIRECTORY | SYMLINK) == 0 && stat.link.is_empty();
    if is_file { u64::try_from(stat.size).unwrap_or_default() } else { 0 }
}

/// What stands before an entry's content in the archive. Files of a context belong to root.
fn header(stat: &Stat) -> io::Result<Vec<u8>> {
    let mut header = Header::new_gnu();
    let special = MODE_BITS.iter().filter(|(go, _)| stat.mode & go != 0);
    header.set_mode(special.fold(stat.mode & 0o777, |mode, (_, unix)| mode | unix));
    header.set_mtime(u64::try_from(stat.modified / 1_000_000_000).unwrap_or_default());
    header.set_size(content_size(stat));
    header.set_uid(0);
    header.set_gid(0);
    header.set_entry_type(match stat.mode {
        mode if mode & DIRECTORY != 0 => EntryType::Directory,
        mode if mode & SYMLINK != 0 => EntryType::Symlink,
        _ if !stat.link.is_empty() => EntryType::Link,
        _ => EntryType::Regular,
    });
    let (mut archive, path) = (Builder::new(Vec::new()), OsStr::from_bytes(&stat.path));
    match stat.link.is_empty() {
        true => archive.append_data(&mut header, path, io::empty())?,
        false => archive.append_link(&mut header, path, OsStr::from_bytes(&stat.link))?,
    }
    Ok(std::mem::take(archive.get_mut()))
}

/// A path as in a URL's query, because metadata can only be ASCII.
fn escaped(path: &str) -> String {
    path.bytes().fold(String::new(), |mut text, byte| {
        let _ = write!(text, "%{byte:02X}");
        text
    })
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    fn listed(path: &str, mode: u32, size: i64, link: &str) -> Packet {
        let stat = Stat { path: path.into(), mode, size, link: link.into(), modified: 0 };
        Packet { stat: Some(stat), ..Packet::default() }
    }

    fn data(file: u32, text: &str) -> Packet {
        Packet { kind: DATA, file, data: text.into(), stat: None }
    }

    async fn archive(packets: Vec<Packet>) -> io::Result<Vec<u8>> {
        let transfer = Transfer::listed(stream::iter(packets).map(Ok).boxed(), channel(1).0).await.unwrap();
        Ok(transfer.archive().try_collect::<Vec<_>>().await?.concat())
    }

    #[tokio::test]
    async fn files_that_arrive_mixed_are_put_in_order() {
        let list = [
            listed("d", DIRECTORY | 0o755, 4096, ""),
            listed("d/a", 1 << 23 | 0o755, 3, ""),
            listed("pipe", 1 << 25, 0, ""),
            listed("b", 0o644, 2, ""),
            listed("link", SYMLINK | 0o777, 1, "b"),
            Packet::default(),
        ];
        let content = [data(3, "xy"), data(1, "on"), data(3, ""), data(1, "e"), data(1, "")];
        let end = Packet { kind: FINISH, ..Packet::default() };
        let bytes = archive(list.into_iter().chain(content).chain([end]).collect()).await.unwrap();
        let mut found = Vec::new();
        for entry in tar::Archive::new(&bytes[..]).entries().unwrap() {
            let (mut entry, mut text) = (entry.unwrap(), String::new());
            entry.read_to_string(&mut text).unwrap();
            found.push(format!(
                "{} {:o} {text}",
                entry.path().unwrap().display(),
                entry.header().mode().unwrap()
            ));
        }
        assert_eq!(found, ["d 755 ", "d/a 4755 one", "b 644 xy", "link 777 "]);
    }

    #[tokio::test]
    async fn a_file_of_another_size_or_outside_the_directory_is_refused() {
        for (path, text, wanted) in
            [("a", "", "has changed"), ("a", "long", "has changed"), ("../a", "x", "../a: ")]
        {
            let error = archive(vec![listed(path, 0o644, 1, ""), Packet::default(), data(0, text)])
                .await
                .unwrap_err();
            assert!(error.to_string().contains(wanted), "{error}");
        }
    }
}
