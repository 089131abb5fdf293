//! One segment file: a header, then records with consecutive indexes.
//!
//! The last segment may end in zeros, which later records overwrite. Their sync then has to store neither a new
//! length nor new blocks, and so needs one write to the disk instead of several. The zeros are cut off before
//! the next segment begins, and when the log is opened.

use crate::cipher::{Cipher, TAG};
use crate::disk::{Disk, DiskFile};
use crate::error::Error;
use crate::frame::{self, Record};
use crate::header::{self, HEADER, Magic};
use crate::keys::Keys;
use crate::sealed::PARTIAL;

/// The suffix of segment file names.
const SUFFIX: &str = ".log";
/// A small write that makes the file longer adds as many zeros as the file has bytes, but at most so many.
const ZEROS_MAX: usize = 256 << 10;
/// A write of at least this many bytes gets no zeros, and neither does a segment with fewer.
const SMALL_BYTES: usize = 8 << 10;

pub(crate) struct Segment {
    pub(crate) name: String,
    /// Index of the first record in the segment, or of the record that will be the first.
    pub(crate) first: u64,
    file: Box<dyn DiskFile>,
    cipher: Cipher,
    /// The number of the key that the segment is sealed with.
    pub(crate) key: u8,
    /// Where each record starts, in bytes; record `first + n` starts at `offsets[n]`.
    offsets: Vec<u32>,
    /// Length in bytes, without the zeros at its end.
    size: u32,
    /// Number of these zeros.
    zeros: usize,
    /// How many bytes of it are known to be on disk.
    synced: u32,
}

/// Where and why a segment stops containing valid records before the end of the file.
pub(crate) struct Broken {
    pub(crate) offset: u32,
    /// Length of the file, in bytes.
    pub(crate) size: u32,
    pub(crate) reason: String,
    /// True when the broken bytes had already been synced. A power cut cannot explain that, so it is damage.
    pub(crate) proven: bool,
    /// True when only zeros follow.
    pub(crate) blank: bool,
}

pub(crate) fn name_of(first: u64) -> String {
    format!("{first:020}{SUFFIX}")
}

/// The first index according to the file name; `None` if the name is not that of a segment.
pub(crate) fn first_of(name: &str) -> Option<u64> {
    let digits = name.strip_suffix(SUFFIX)?;
    (digits.len() == 20).then(|| digits.parse().ok())?
}

impl Segment {
    /// Creates a segment whose name and header are durable when this returns.
    pub(crate) fn create(disk: &dyn Disk, keys: &Keys, first: u64) -> Result<Self, Error> {
        let name = name_of(first);
        let (mut file, cipher, key) = begin(disk, keys, first, &name)?;
        file.sync().map_err(Error::io("syncing", path(disk, &name)))?;
        disk.sync_dir().map_err(Error::io("syncing", disk.describe()))?;
        Ok(Self {
            name,
            first,
            file,
            cipher,
            key,
            offsets: Vec::new(),
            size: HEADER as u32,
            zeros: 0,
            synced: HEADER as u32,
        })
    }

    /// Reads and verifies a whole segment. `Ok(None)` when the header is incomplete because the creation was
    /// interrupted; such a file holds no records.
    pub(crate) fn load(
        disk: &dyn Disk,
        keys: &Keys,
        name: &str,
    ) -> Result<Option<(Self, Option<Broken>)>, Error> {
        let at = path(disk, name);
        let file = disk.open(name).map_err(Error::io("opening", &at))?;
        let size = file.size().map_err(Error::io("reading", &at))?;
        let Ok(size) = u32::try_from(size) else {
            let reason = "the segment is larger than any that is written".to_owned();
            return Err(Error::Damaged { file: at, offset: 0, reason });
        };
        let mut bytes = vec![0; size as usize];
        file.read_at(&mut bytes, 0).map_err(Error::io("reading", &at))?;
        let (cipher, key, first) = match header::read(Magic::Segment, keys, &bytes) {
            Ok(found) => found,
            Err(header::Refused::Broken(_)) if bytes.len() <= HEADER => return Ok(None),
            Err(refused) => return Err(refused.into_error(at, keys)),
        };
        if first_of(name) != Some(first) {
            let reason =
                format!("its header says that it starts with record {first}, but its name says otherwise");
            return Err(Error::Damaged { file: at, offset: 16, reason });
        }
        let (name, offsets) = (name.to_owned(), Vec::new());
        let mut segment = Self { name, first, file, cipher, key, offsets, size, zeros: 0, synced: size };
        let broken = segment.scan(&bytes);
        Ok(Some((segment, broken)))
    }

    fn scan(&mut self, bytes: &[u8]) -> Option<Broken> {
        let mut at = HEADER;
        while at < bytes.len() {
            let index = self.next();
            let reason = match frame::read(&bytes[at..], &self.cipher, self.first, index) {
                Ok(found) if found.durable as usize <= at => {
                    self.offsets.push(at as u32);
                    at += found.length;
                    continue;
                }
                Ok(_) => "a record says that more was synced than had been written",
                Err(reason) => reason,
            };
            let behind = frame::synced_behind(bytes, at, &self.cipher, self.first, index);
            let reason = match behind {
                Some(sound) => format!(
                    "{reason} (record {index} should be here; a later record at byte {sound} is sound)"
                ),
                None => format!("{reason} (record {index} should be here)"),
            };
            let (size, blank) = (self.size, bytes[at..].iter().all(|byte| *byte == 0));
            self.size = at as u32;
            return Some(Broken { offset: at as u32, size, reason, proven: behind.is_some(), blank });
        }
        None
    }

    /// The index after the last record.
    pub(crate) fn next(&self) -> u64 {
        self.first + self.offsets.len() as u64
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.offsets.is_empty()
    }

    /// Length in bytes, header included.
    pub(crate) fn size(&self) -> u32 {
        self.size
    }

    /// Writes records; their indexes must continue the segment. Durable after [`Segment::sync`].
    pub(crate) fn append(&mut self, disk: &dyn Disk, records: &[Record]) -> Result<(), Error> {
        let room = records.iter().map(|record| record.payload.len() + frame::FRAME + TAG).sum();
        let mut out = Vec::with_capacity(room);
        let mut offsets = Vec::with_capacity(records.len());
        for record in records {
            offsets.push(self.size + out.len() as u32);
            frame::write(&mut out, &self.cipher, self.first, self.synced, record)?;
        }
        let length = out.len();
        if length > self.zeros && length < SMALL_BYTES && self.size as usize >= SMALL_BYTES {
            out.resize(length + ZEROS_MAX.min(self.size as usize), 0);
        }
        self.file.write_at(&out, self.size.into()).map_err(Error::io("writing", path(disk, &self.name)))?;
        self.zeros = self.zeros.max(out.len()) - length;
        self.size += length as u32;
        self.offsets.append(&mut offsets);
        Ok(())
    }

    pub(crate) fn sync(&mut self, disk: &dyn Disk) -> Result<(), Error> {
        if self.synced < self.size {
            self.file.sync().map_err(Error::io("syncing", path(disk, &self.name)))?;
            self.synced = self.size;
        }
        Ok(())
    }

    /// Makes the file end with its last record, durably.
    pub(crate) fn close(&mut self, disk: &dyn Disk) -> Result<(), Error> {
        if self.zeros > 0 { self.cut(disk, self.next()) } else { self.sync(disk) }
    }

    /// Removes the records from `next` on, durably.
    pub(crate) fn cut(&mut self, disk: &dyn Disk, next: u64) -> Result<(), Error> {
        let keep = usize::try_from(next.saturating_sub(self.first)).unwrap_or(usize::MAX);
        if let Some(&end) = self.offsets.get(keep) {
            self.size = end;
            self.offsets.truncate(keep);
        }
        self.file.truncate(u64::from(self.size)).map_err(Error::io("cutting", path(disk, &self.name)))?;
        self.file.sync().map_err(Error::io("syncing", path(disk, &self.name)))?;
        (self.synced, self.zeros) = (self.size, 0);
        Ok(())
    }

    /// Writes the same records with the current key and replaces this segment's file: the new file is written
    /// under a temporary name, synced and renamed. It must not be appended to.
    pub(crate) fn resealed(&self, disk: &dyn Disk, keys: &Keys) -> Result<Self, Error> {
        let mut records = Vec::new();
        self.read(disk, self.first, self.next(), &mut records)?;
        let partial = format!("{}{PARTIAL}", self.name);
        let (mut file, cipher, key) = begin(disk, keys, self.first, &partial)?;
        let (mut out, mut offsets) = (Vec::with_capacity(self.size as usize), Vec::new());
        for record in &records {
            let at = (HEADER + out.len()) as u32;
            offsets.push(at);
            // The whole file is synced before it gets its name, so everything before a record counts as
            // synced.
            frame::write(&mut out, &cipher, self.first, at, record)?;
        }
        file.append(&out).map_err(Error::io("writing", path(disk, &partial)))?;
        file.sync().map_err(Error::io("syncing", path(disk, &partial)))?;
        disk.rename(&partial, &self.name).map_err(Error::io("renaming", path(disk, &partial)))?;
        disk.sync_dir().map_err(Error::io("syncing", disk.describe()))?;
        let size = (HEADER + out.len()) as u32;
        let (name, first) = (self.name.clone(), self.first);
        Ok(Self { name, first, file, cipher, key, offsets, size, zeros: 0, synced: size })
    }

    /// Where a record starts, in bytes; the end of the segment if the record is not in it.
    fn offset(&self, index: u64) -> u32 {
        let place = usize::try_from(index.saturating_sub(self.first)).unwrap_or(usize::MAX);
        self.offsets.get(place).copied().unwrap_or(self.size)
    }

    /// The size of the records `from..to` in bytes, counting only those in this segment.
    pub(crate) fn weight(&self, from: u64, to: u64) -> u64 {
        u64::from(self.offset(to)).saturating_sub(u64::from(self.offset(from)))
    }

    /// Reads the records `from..to`, which must be in this segment, into `out`.
    pub(crate) fn read(
        &self,
        disk: &dyn Disk,
        from: u64,
        to: u64,
        out: &mut Vec<Record>,
    ) -> Result<(), Error> {
        let start = self.offset(from);
        let mut bytes = vec![0; (self.offset(to) - start) as usize];
        let at = path(disk, &self.name);
        self.file.read_at(&mut bytes, u64::from(start)).map_err(Error::io("reading", &at))?;
        let mut place = 0;
        for index in from..to {
            let found = frame::read(&bytes[place..], &self.cipher, self.first, index).map_err(|reason| {
                let offset = u64::from(start) + place as u64;
                Error::Damaged { file: at.clone(), offset, reason: reason.to_owned() }
            })?;
            place += found.length;
            out.push(found.record);
        }
        Ok(())
    }
}

/// Creates a file with a segment header. Returns the file, its cipher and the number of its key.
fn begin(
    disk: &dyn Disk,
    keys: &Keys,
    first: u64,
    name: &str,
) -> Result<(Box<dyn DiskFile>, Cipher, u8), Error> {
    keys.begin(|(key, format)| {
        let (bytes, cipher) = header::create(Magic::Segment, (key, format), first)?;
        let mut file = disk.create(name).map_err(Error::io("creating", path(disk, name)))?;
        file.append(&bytes).map_err(Error::io("writing", path(disk, name)))?;
        Ok((file, cipher, key.number()))
    })
}

pub(crate) fn path(disk: &dyn Disk, name: &str) -> String {
    format!("{}/{name}", disk.describe())
}
