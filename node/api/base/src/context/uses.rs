//! How a call gets the parts of the node that it needs.

use std::convert::Infallible;
use std::ops::Deref;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;

/// A parameter of a handler: one trait of the host, or state that the calls of one subject share.
#[derive(Debug)]
pub struct Uses<T: ?Sized>(pub Arc<T>);

/// The router's state has a part of this type.
pub trait Provides<T: ?Sized>: Send + Sync {
    fn part(&self) -> Arc<T>;
}

impl<T: ?Sized, S: Provides<T>> FromRequestParts<Arc<S>> for Uses<T> {
    type Rejection = Infallible;

    async fn from_request_parts(_: &mut Parts, state: &Arc<S>) -> Result<Self, Infallible> {
        Ok(Self(state.part()))
    }
}

impl<T: ?Sized> Clone for Uses<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<T: ?Sized> Deref for Uses<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

/// Defines a parameter of handlers that has the [`Api`](super::api::Api) and several parts.
#[macro_export]
macro_rules! uses {
    ($(#[$doc:meta])* $visibility:vis $name:ident { $($field:ident: $part:ty),+ $(,)? }) => {
        $(#[$doc])*
        #[derive(Clone, Debug)]
        $visibility struct $name {
            $visibility api: $crate::context::api::Api,
            $(pub(crate) $field: std::sync::Arc<$part>,)+
        }

        impl<S> axum::extract::FromRequestParts<std::sync::Arc<S>> for $name
        where
            $(S: $crate::context::uses::Provides<$part>,)+
        {
            type Rejection = $crate::http::refusal::Refusal;

            async fn from_request_parts(
                parts: &mut axum::http::request::Parts,
                state: &std::sync::Arc<S>,
            ) -> Result<Self, Self::Rejection> {
                let api = $crate::context::api::Api::from_request_parts(parts, state).await?;
                Ok(Self { api, $($field: $crate::context::uses::Provides::<$part>::part(&**state)),+ })
            }
        }
    };
}
