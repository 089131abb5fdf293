//! restic's formats, without any I/O.

mod cipher;
mod compression;
mod holes;
mod id;
mod node;
mod pack;
mod quoting;
mod records;
mod text;
mod tree;

pub(crate) use cipher::{Cipher, SEAL_BYTES, random};
pub(crate) use compression::{Compressor, Decompressor, compress, decompress};
pub(crate) use holes::{HOLE_MIN, Hole};
pub(crate) use id::{Hasher, Id};
pub(crate) use node::{Attribute, Node, NodeKind};
pub(crate) use pack::{Blob, BlobKind, HEADER_MAX, PackRecord, PackWriter, parse_header};
pub(crate) use records::{Config, IndexRecord, SnapshotRecord, Summary, TEXT_BYTES, TEXTS};
pub(crate) use text::{Time, base64};
pub(crate) use tree::{TREES_MAX, TreeReader, TreeWriter};
