//! Where the files of a repository are: in a bucket or in a directory.

mod checksum;
mod directory;
mod http;
mod interface;
#[cfg(feature = "testing")]
mod memory;
mod paths;
mod refusal;
mod s3;
mod signer;

pub use checksum::Checksum;
pub use directory::DirectoryStorage;
pub(crate) use directory::{MARKER, TEMPORARY};
pub use http::RetryPolicy;
pub(crate) use interface::Children;
pub use interface::{ListedFile, ReadRange, Storage};
#[cfg(feature = "testing")]
pub use memory::{Fault, MemoryStorage};
pub(crate) use paths::{check_path, is_plain, join};
pub use s3::S3Storage;
pub use signer::{BucketSigner, Credentials, Request, Signer};
