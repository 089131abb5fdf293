//! Managers stand in for a registry whose login has expired, as that of a pipeline does when the pipeline ends.
//!
//! A manager offers the images that it has of services with a login. Those of scheduled jobs it pulls for this purpose,
//! because no node needs them until later. Only managers are trusted to say which image a name stands for.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use skep_engine::Images;
use skep_manager::{Store, View};
use skep_model::{Content, Kind, PullPolicy};
use skep_runtime::{Env, Latest, Task};

/// Shortest time between two looks at the services.
const PAUSE: Duration = Duration::from_millis(250);
/// Time between two attempts to get an image.
const RETRY: Duration = Duration::from_mins(10);

/// An image and the login for it.
type ImageLogin = (String, Vec<u8>);

/// Keeps `offered` up to date and pulls the images of scheduled jobs, until it is dropped. `changed` counts the changes.
pub(crate) async fn keep(
    env: Env,
    store: Arc<Store>,
    images: Arc<Images>,
    offered: Latest<BTreeSet<String>>,
    changed: Latest<u64>,
) {
    let pull = |(image, login): ImageLogin| {
        let images = Arc::clone(&images);
        let clock = env.clone();
        env.spawn("image of a job", async move {
            while let Err(error) = images.prefetch(&image, PullPolicy::Missing, &Content(login.clone())).await
            {
                tracing::warn!(image, %error, "cannot keep the image of a scheduled job");
                clock.sleep(RETRY).await;
            }
        })
    };

    let mut pulls = BTreeMap::<ImageLogin, Task<()>>::new();
    loop {
        let seen = store.view().changed_at(Kind::Service);
        let (names, wanted) = with_logins(&store.view());
        if offered.read(|known| *known != names) {
            offered.set(names);
            changed.update(|count| *count += 1);
        }
        pulls.retain(|key, _| wanted.contains(key));
        for key in wanted {
            pulls.entry(key).or_insert_with_key(|key| pull(key.clone()));
        }
        env.sleep(PAUSE).await;
        store.version().until(|_| store.view().changed_at(Kind::Service) != seen).await;
    }
}

/// The images of services with a login, and those of them to pull.
fn with_logins(view: &View) -> (BTreeSet<String>, BTreeSet<ImageLogin>) {
    let services = || view.services().filter(|service| !service.registry_login.0.is_empty());
    let wanted =
        services().filter_map(|it| Some((it.prefetched_image()?.to_owned(), it.registry_login.0.clone())));
    (services().map(|it| it.spec.task.container.image.clone()).collect(), wanted.collect())
}
