//! Managers pull the images of scheduled jobs that have a login. No node needs them until the first run, and a pipeline's
//! login has expired by then.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use skep_engine::Images;
use skep_manager::images::RegistryLogins;
use skep_manager::{Store, View};
use skep_model::{Content, Kind, PullPolicy};
use skep_runtime::{Env, Task};

/// Shortest time between two looks at the services.
const PAUSE: Duration = Duration::from_millis(250);
/// Time between two attempts to get an image.
const RETRY: Duration = Duration::from_mins(10);

/// An image and the login for it.
type ImageLogin = (String, Vec<u8>);

/// Runs until it is dropped.
pub(crate) async fn prefetch(env: Env, store: Arc<Store>, images: Arc<Images>) {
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
        let wanted = wanted(&store.view());
        pulls.retain(|key, _| wanted.contains(key));
        for key in wanted {
            pulls.entry(key).or_insert_with_key(|key| pull(key.clone()));
        }
        env.sleep(PAUSE).await;
        store.version().until(|_| store.view().changed_at(Kind::Service) != seen).await;
    }
}

fn wanted(view: &View) -> BTreeSet<ImageLogin> {
    let with_login = view.services().filter_map(|service| {
        let image = service.prefetched_image()?;
        Some((image.to_owned(), RegistryLogins::of(service).for_image(image).0))
    });
    with_login.collect()
}
