//! What a manager does with the keys of backup targets.

use std::path::PathBuf;
use std::sync::Weak;

use skep_backup::{
    Address, BucketSigner, CancelGuard, Error, Owner, Progress, Repository, Signer, Target, TargetKey,
};
use skep_engine::SwarmImages;
use skep_image::ImageStore;
use skep_macros::boxed_async;
use skep_manager::backups::{Vault, Verification, VerifiedRepository};
use skep_model::{BackupTarget, Cluster, is_builtin_image};
use skep_runtime::{Env, Latest};
use tokio::runtime::Handle;

use crate::saving::{instant, origin};
use crate::swarm::SwarmBackup;

/// The vault of a manager's node.
#[derive(Debug)]
pub struct SwarmVault {
    pub env: Env,
    pub hostname: String,
    pub images: ImageStore,
    /// Gets images from other nodes.
    pub others: Option<Weak<dyn SwarmImages>>,
    /// The directory for files on their way to a target, used by nobody else.
    pub scratch: PathBuf,
}

#[boxed_async]
impl Vault for SwarmVault {
    fn key(&self, target: &BackupTarget, repository: &str) -> Result<Vec<u8>, String> {
        Ok(key_of(target).map_err(|error| error.to_string())?.repository(repository).to_bytes())
    }

    fn sign(&self, target: &BackupTarget, repository: &str, request: &[u8]) -> Result<String, String> {
        let signed = || {
            let address = address_of(target);
            let credentials =
                address.credentials()?.ok_or_else(|| Error::other("the target is not a bucket"))?;
            let request = serde_json::from_slice(request).map_err(Error::other)?;
            BucketSigner::new(&address.location()?, credentials, repository).sign(&request)
        };
        signed().map_err(|error| error.to_string())
    }

    async fn save_swarm(
        &self,
        target: &BackupTarget,
        cluster: &Cluster,
        state: Vec<u8>,
        images: Vec<String>,
    ) -> Result<(), String> {
        let (images, missed) = self.gather(images).await;
        let backup = SwarmBackup {
            owner: Owner::new(cluster.id.to_string(), cluster.meta.created_at.as_nanos()),
            target: target.name.clone(),
            hostname: self.hostname.clone(),
            time: instant(self.env.now()),
            state,
            store: self.images.clone(),
            images,
            scratch: self.scratch.clone(),
        };
        let (address, key, runtime, hold) =
            (address_of(target), key_of(target), Handle::current(), CancelGuard::default());
        let progress = hold.progress();
        let saved = self
            .env
            .spawn_waiting("backup", move || backup.write(&address.connect(runtime)?, &key?, &progress));
        saved.await.map_err(|lost| lost.to_string())?.map_err(|error| error.to_string())?;
        missed.map_or(Ok(()), Err)
    }

    async fn verify(&self, target: &BackupTarget) -> Result<Verification, String> {
        let (address, key, runtime, hold) =
            (address_of(target), key_of(target), Handle::current(), CancelGuard::default());
        let progress = hold.progress();
        let read = self
            .env
            .spawn_waiting("verification", move || verify_all(&address.connect(runtime)?, &key?, &progress));
        read.await.map_err(|lost| lost.to_string())?.map_err(|error| error.to_string())
    }
}

impl SwarmVault {
    /// Those of the images that no registry has, each with its id, after getting them from other nodes. Also says if one
    /// did not arrive.
    async fn gather(&self, names: Vec<String>) -> (Vec<(String, String)>, Option<String>) {
        let (mut found, mut missed) = (Vec::new(), None);
        for name in names.into_iter().filter(|name| !is_builtin_image(name)) {
            let others =
                self.others.as_ref().and_then(Weak::upgrade).filter(|_| self.images.find(&name).is_err());
            if let Some(others) = others
                && let Err(error) = others
                    .fetch(
                        &name,
                        skep_engine::ImageSearch::Built,
                        &Latest::new(skep_model::TaskMessage::None),
                    )
                    .await
            {
                missed = Some(format!("the state was saved without the image {name}: {error}"));
            }
            let image = self.images.find(&name).ok().filter(|image| image.is_local());
            if let Some(image) = image {
                // Services name it by its id, and new ones will ask for a tag.
                let names = image.local_names().cloned().chain([name]);
                found.extend(names.map(|name| (name, image.id.to_string())));
            }
        }
        (found, missed)
    }
}

fn verify_all(target: &Target, key: &TargetKey, progress: &Progress) -> Result<Verification, Error> {
    let mut all = Verification::new();
    for path in target.repositories()? {
        let found = match target.open(key, &path).and_then(|repository| verify(&repository, progress)) {
            Ok(found) => found,
            // It is just being created.
            Err(Error::NoRepository) => continue,
            Err(error) => VerifiedRepository { intact: Vec::new(), error: error.to_string() },
        };
        all.insert(path, found);
    }
    Ok(all)
}

fn verify(repository: &Repository, progress: &Progress) -> Result<VerifiedRepository, Error> {
    let mut snapshots = repository.snapshots()?;
    let error = progress.once_unlocked(|| repository.verify(progress)).err();
    if let Some(Error::FailedVerification { intact, .. }) = &error {
        snapshots.retain(|snapshot| intact.contains(&snapshot.id));
    }
    Ok(VerifiedRepository {
        intact: snapshots.iter().map(origin).map(|(data, at)| (data.history, at)).collect(),
        error: error.map(|error| error.to_string()).unwrap_or_default(),
    })
}

fn key_of(target: &BackupTarget) -> Result<TargetKey, Error> {
    String::from_utf8_lossy(&target.key.0).parse()
}

fn address_of(target: &BackupTarget) -> Address {
    Address {
        url: target.url.clone(),
        region: target.region.clone(),
        access_key: target.access_key.clone(),
        secret_key: String::from_utf8_lossy(&target.secret_key.0).into_owned(),
        session_token: String::from_utf8_lossy(&target.session_token.0).into_owned(),
    }
}
