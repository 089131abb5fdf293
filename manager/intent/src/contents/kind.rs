//! The operations that secrets and configs have in common.

use skep_model::{
    ConfigId, ConfigReference, ContentKey, ContentObject, ContentReference, Kind, Object, ObjectKey,
    SecretId, SecretReference, ServiceSpec, limits,
};
use skep_store::{FindError, View};
use std::sync::Arc;

/// Secrets or configs, as identified by their id type. Code that uses this trait works for both.
pub trait ContentKind: Copy + Eq + Send + Sync + std::fmt::Display + 'static {
    /// The kind of object.
    const KIND: Kind;
    /// Maximum size of the content, in bytes.
    const BYTES_MAX: usize;

    /// Creates an id from this value.
    fn new(value: u128) -> Self;
    /// The object's key in the store.
    fn key(self) -> ObjectKey;
    /// Wraps it as an object of the store.
    fn object(held: ContentObject<Self>) -> Object;
    /// All objects of this kind, sorted by id.
    fn all(view: &View) -> impl Iterator<Item = &Arc<ContentObject<Self>>> + Send;
    /// The object with this id.
    fn get(view: &View, id: Self) -> Option<&Arc<ContentObject<Self>>>;
    /// The object with this name.
    fn named<'a>(view: &'a View, name: &str) -> Option<&'a Arc<ContentObject<Self>>>;
    /// Finds an object by id, name or unique prefix of its id.
    ///
    /// # Errors
    /// If no object matches, or more than one.
    fn find<'a>(view: &'a View, reference: &str) -> Result<&'a Arc<ContentObject<Self>>, FindError>;
    /// The references to objects of this kind in a spec.
    fn references(spec: &ServiceSpec) -> impl Iterator<Item = &ContentReference<Self>>;
    /// The same references, for changing them.
    fn references_mut(spec: &mut ServiceSpec) -> impl Iterator<Item = &mut ContentReference<Self>>;
    /// The key of one version of its content.
    fn version(self, number: u64) -> ContentKey;
}

impl ContentKind for SecretId {
    const KIND: Kind = Kind::Secret;
    const BYTES_MAX: usize = limits::SECRET_BYTES_MAX;

    fn new(value: u128) -> Self {
        Self::new(value)
    }
    fn key(self) -> ObjectKey {
        ObjectKey::Secret(self)
    }
    fn object(held: ContentObject<Self>) -> Object {
        held.into()
    }
    fn all(view: &View) -> impl Iterator<Item = &Arc<ContentObject<Self>>> + Send {
        view.secrets()
    }
    fn get(view: &View, id: Self) -> Option<&Arc<ContentObject<Self>>> {
        view.secret(id)
    }
    fn named<'a>(view: &'a View, name: &str) -> Option<&'a Arc<ContentObject<Self>>> {
        view.secret_named(name)
    }
    fn find<'a>(view: &'a View, reference: &str) -> Result<&'a Arc<ContentObject<Self>>, FindError> {
        view.find_secret(reference)
    }
    fn references(spec: &ServiceSpec) -> impl Iterator<Item = &SecretReference> {
        spec.secrets()
    }
    fn references_mut(spec: &mut ServiceSpec) -> impl Iterator<Item = &mut SecretReference> {
        spec.secrets_mut()
    }
    fn version(self, number: u64) -> ContentKey {
        ContentKey::Secret(self, number)
    }
}

impl ContentKind for ConfigId {
    const KIND: Kind = Kind::Config;
    const BYTES_MAX: usize = limits::CONFIG_BYTES_MAX;

    fn new(value: u128) -> Self {
        Self::new(value)
    }
    fn key(self) -> ObjectKey {
        ObjectKey::Config(self)
    }
    fn object(held: ContentObject<Self>) -> Object {
        held.into()
    }
    fn all(view: &View) -> impl Iterator<Item = &Arc<ContentObject<Self>>> + Send {
        view.configs()
    }
    fn get(view: &View, id: Self) -> Option<&Arc<ContentObject<Self>>> {
        view.config(id)
    }
    fn named<'a>(view: &'a View, name: &str) -> Option<&'a Arc<ContentObject<Self>>> {
        view.config_named(name)
    }
    fn find<'a>(view: &'a View, reference: &str) -> Result<&'a Arc<ContentObject<Self>>, FindError> {
        view.find_config(reference)
    }
    fn references(spec: &ServiceSpec) -> impl Iterator<Item = &ConfigReference> {
        spec.task.container.configs.iter()
    }
    fn references_mut(spec: &mut ServiceSpec) -> impl Iterator<Item = &mut ConfigReference> {
        spec.task.container.configs.iter_mut()
    }
    fn version(self, number: u64) -> ContentKey {
        ContentKey::Config(self, number)
    }
}
