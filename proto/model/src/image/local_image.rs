//! Which node has which image, so that nodes can get them from each other.

use std::time::Duration;

use crate::NodeId;

/// A node that has an image.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ImageHolder {
    pub node: NodeId,
    /// Where it sends images to other nodes: `ADDRESS:PORT`.
    pub address: String,
}

/// An image that no registry has, as the node that has it reports it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct HeldImage {
    /// The digest of its configuration.
    pub id: String,
    /// The names that users of this node gave it, in canonical form: `docker.io/library/web:1`.
    pub names: Vec<String>,
    /// When it was created, in RFC 3339 format.
    pub created: String,
    /// The platform for which it was made: `linux/amd64`.
    pub platform: String,
}

/// An image from a registry under one of its names, as a node that has it reports it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct PulledImage {
    /// In canonical form, with either a tag or the digest of a manifest.
    pub name: String,
    /// The digest of its configuration.
    pub id: String,
    /// When it was created, in RFC 3339 format.
    pub created: String,
    /// Whether the node knows only from another node that the tag stands for this image.
    pub is_copy: bool,
}

/// A copy that is missing.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ImageCopy {
    /// The image's id.
    pub image: String,
    /// The name under which a service uses it.
    pub name: String,
    /// The node that should get it.
    pub to: ImageHolder,
    /// The nodes that have it.
    pub holders: Vec<ImageHolder>,
}

/// What a node should do so that no image is lost.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ImageDuties {
    /// Copies that it should have made of its images.
    pub copies: Vec<ImageCopy>,
    /// The same for its images from registries.
    pub pulled_copies: Vec<ImageCopy>,
    /// When it should report again, even if nothing has changed.
    pub again: Duration,
}

/// Where an image is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct FoundImage {
    pub id: String,
    /// The platform for which it was made: `linux/amd64`.
    pub platform: String,
    /// Whether the answer is as good as a registry's: the image was asked for by its id, or a manager has the
    /// name. A worker must not be able to replace an image that others know from a registry.
    pub certain: bool,
    /// The nodes that have it, the one to ask first comes first.
    pub holders: Vec<ImageHolder>,
}
