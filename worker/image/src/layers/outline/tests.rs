//! Tests that every archive is restored byte for byte, or is known not to be restorable.

use std::fs::{self, File};
use std::io;

use proptest::prelude::*;
use tar::{Builder, EntryType, Header};

use super::{play, write_plain};
use crate::description::digest::{self, Hashing};
use crate::layers::extract::{Unpacked, extract};

/// Entries of an archive in any order. There are only few names, so that entries often have the same one.
#[derive(Clone, Debug)]
enum Item {
    File(String, Vec<u8>),
    Directory(String),
    Symlink(String, String),
    HardLink(String, String),
    Whiteout(String),
    Extended(Vec<u8>),
    Long(Vec<u8>),
}

fn name() -> impl Strategy<Value = String> {
    prop_oneof!["[a-e]", "[a-c]/[a-e]", "[a-c]/[a-c]/[a-e]", "\\./[a-e]"]
}

fn item() -> impl Strategy<Value = Item> {
    let content = || {
        prop_oneof![
            prop::collection::vec(any::<u8>(), 0..1500),
            // Long runs of zeros.
            (0_usize..200_000).prop_map(|length| vec![0; length]),
        ]
    };
    prop_oneof![
        5 => (name(), content()).prop_map(|(name, content)| Item::File(name, content)),
        2 => name().prop_map(Item::Directory),
        1 => (name(), name()).prop_map(|(name, to)| Item::Symlink(name, to)),
        1 => (name(), name()).prop_map(|(name, to)| Item::HardLink(name, to)),
        1 => name().prop_map(Item::Whiteout),
        1 => prop::collection::vec(any::<u8>(), 0..100).prop_map(Item::Extended),
        1 => content().prop_map(Item::Long),
    ]
}

fn append(builder: &mut Builder<Vec<u8>>, at: usize, item: &Item) {
    let mut header = Header::new_gnu();
    header.set_mode(0o755);
    header.set_mtime(at as u64);
    let mut plain = |kind: EntryType, path: &str, content: &[u8]| {
        header.set_entry_type(kind);
        header.set_size(content.len() as u64);
        builder.append_data(&mut header, path, content).unwrap();
    };
    match item {
        Item::File(path, content) => plain(EntryType::Regular, path, content),
        Item::Directory(path) => plain(EntryType::Directory, path, b""),
        Item::Whiteout(path) => {
            let (dir, name) = path.rsplit_once('/').unwrap_or((".", path));
            plain(EntryType::Regular, &format!("{dir}/.wh.{name}"), b"");
        }
        Item::Long(content) => plain(EntryType::Regular, &format!("{at}/{}", "long".repeat(60)), content),
        Item::Extended(value) => {
            builder.append_pax_extensions([("comment", value.as_slice()), ("mtime", b"5.25")]).unwrap();
            builder.append_data(&mut header_of(3), format!("pax{at}"), b"abc".as_slice()).unwrap();
        }
        Item::Symlink(path, to) | Item::HardLink(path, to) => {
            let hard = matches!(item, Item::HardLink(..));
            header.set_entry_type(if hard { EntryType::Link } else { EntryType::Symlink });
            header.set_size(0);
            builder.append_link(&mut header, path, to).unwrap();
        }
    }
}

fn header_of(size: u64) -> Header {
    let mut header = Header::new_ustar();
    header.set_size(size);
    header.set_mode(0o600);
    header
}

fn archive(items: &[Item], trailer: &[u8]) -> Vec<u8> {
    let mut builder = Builder::new(Vec::new());
    items.iter().enumerate().for_each(|(at, item)| append(&mut builder, at, item));
    let mut bytes = builder.into_inner().unwrap();
    bytes.extend_from_slice(trailer);
    bytes
}

/// Unpacks a layer and restores its archive; none if the layer is refused.
fn round(bytes: &[u8]) -> Option<(Unpacked, io::Result<Vec<u8>>, String)> {
    let directory = tempfile::tempdir().unwrap();
    let root = File::open(directory.path()).unwrap();
    let mut outline = Vec::new();
    let unpacked = extract(&root, bytes, &mut outline).ok()?;
    let mut again = Vec::new();
    let cut = bytes.len() as u64 / 3;
    let mut parts = [0..cut, cut..u64::MAX].into_iter();
    let played = parts.try_for_each(|part| play(outline.as_slice(), &root, part, &mut again));
    let played = played.map(|()| again);
    let plain = || {
        let mut out = Hashing::new(io::sink());
        write_plain(directory.path(), &mut out).unwrap();
        out.outcome().0
    };
    let first = plain();
    assert_eq!(first, plain(), "the same directory gives the same archive");
    Some((unpacked, played, first))
}

#[test]
fn what_stands_between_files_is_small() {
    let item = Item::File("a".into(), vec![7; 10_000_000]);
    let directory = tempfile::tempdir().unwrap();
    let mut outline = Vec::new();
    let bytes = archive(&[item], &[0; 5_000_000]);
    extract(&File::open(directory.path()).unwrap(), bytes.as_slice(), &mut outline).unwrap();
    assert!(outline.len() < 50_000, "{}", outline.len());
}

#[test]
fn a_file_that_was_replaced_is_noticed() {
    let file = |path: &str, text: &str| Item::File(path.into(), text.into());
    let playable = |items: &[Item]| round(&archive(items, b"")).unwrap().0.playable;
    assert!(playable(&[
        file("a", "1"),
        file("b", "2"),
        Item::Directory("c".into()),
        Item::Directory("c".into())
    ]));
    assert!(playable(&[Item::Whiteout("a".into()), file("a", "1")]), "a mark has no content");
    assert!(!playable(&[file("a", "1"), file("a", "2")]));
    assert!(!playable(&[file("a/b", "1"), Item::Symlink("a".into(), "c".into())]));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]
    #[test]
    fn an_archive_is_written_again(
        items in prop::collection::vec(item(), 0..12),
        trailer in prop::collection::vec(any::<u8>(), 0..2000),
    ) {
        let bytes = archive(&items, &trailer);
        if let Some((unpacked, again, _)) = round(&bytes) {
            prop_assert_eq!(&unpacked.diff_id, &digest::of(&bytes));
            prop_assert_eq!(unpacked.archive_bytes, bytes.len() as u64);
            if unpacked.playable {
                prop_assert!(again.unwrap() == bytes, "not the same archive");
            }
        }
    }
}

#[test]
fn a_directory_that_becomes_a_link_is_not_followed() {
    /// Replaces the directory as soon as this name is in the archive.
    struct Replacing<'a>(&'a std::path::Path, &'a str);
    impl io::Write for Replacing<'_> {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            assert!(!bytes.starts_with(b"outside"));
            if bytes.starts_with(self.1.as_bytes()) && !self.0.join("moved").exists() {
                fs::rename(self.0.join("layer/dir"), self.0.join("moved"))?;
                std::os::unix::fs::symlink("../outside", self.0.join("layer/dir"))?;
            }
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }
    for moment in ["dir", "dir/a"] {
        let home = tempfile::tempdir().unwrap();
        for file in ["layer/dir/a", "layer/dir/marker", "outside/marker"] {
            fs::create_dir_all(home.path().join(file).parent().unwrap()).unwrap();
            fs::write(home.path().join(file), file).unwrap();
        }
        write_plain(&home.path().join("layer"), Replacing(home.path(), moment)).unwrap_err();
    }
}
