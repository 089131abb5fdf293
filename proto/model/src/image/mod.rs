//! Images: how they are named, and which node has which.

mod local_image;
mod name;
mod reference;

pub use local_image::{FoundImage, HeldImage, ImageCopy, ImageDuties, ImageHolder, PulledImage};
pub use name::ImageName;
pub(crate) use name::familiar_image;
pub use reference::{BUILTIN_IMAGE, ImageReference, InvalidReference, is_builtin_image, is_sha256_hex};
