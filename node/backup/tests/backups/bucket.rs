//! A target on a real S3 server that checks signatures.

use std::fs;
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Stdio};
use std::sync::Arc;
use std::time::Duration;

use skep_backup::{
    Credentials, Error, Location, Progress, ReadRange, Repository, S3Storage, Storage, TargetKey,
};

use crate::fixture::{NEWEST, Network, ROOT, Volume, credentials, on_own_thread, program};
use crate::samples::{listing, noise};

const ADDRESS: &str = "127.0.0.1:9000";

struct Server(Child);

impl Server {
    /// Each directory in `data` is a bucket.
    fn start(data: &Path) -> Self {
        let Credentials { access_key, secret_key, .. } = credentials();
        let mut command = program("rclone");
        command
            .args(["serve", "s3", "--config=", "--addr", ADDRESS, "--auth-key"])
            .arg(format!("{access_key},{secret_key}"));
        let mut server = Self(command.arg(data).env("HOME", data).stderr(Stdio::null()).spawn().unwrap());
        while TcpStream::connect(ADDRESS).is_err() {
            assert_eq!(server.0.try_wait().unwrap(), None);
            std::thread::sleep(Duration::from_millis(20));
        }
        server
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

fn location(path: &str) -> Location {
    Location::parse(&format!("s3+http://{ADDRESS}/{path}"), None).unwrap()
}

#[test]
fn a_worker_backs_up_through_signed_urls_and_restic_reads_it() {
    on_own_thread(|| {
        let (network, volume, progress) = (Network::private(), Volume::new(), &Progress::default());
        let data = volume.directory.path().join("s3");
        fs::create_dir_all(data.join("bucket")).unwrap();
        let _server = Server::start(&data);
        let target = network.target(location("bucket/site@1"), Some(credentials()));
        target.prepare(Some(&volume.key)).unwrap();
        assert_eq!(target.prepare(None), Err(Error::KeyNeeded));
        assert_eq!(target.check_key(&TargetKey::generate()), Err(Error::WrongKey));
        let sibling = format!("{ROOT}0");
        Repository::open_or_create(target.storage(&sibling), &volume.key.repository(&sibling)).unwrap();

        let signer = Arc::new(target.signer(ROOT).unwrap());
        let storage =
            Arc::new(S3Storage::new(network.runtime.handle().clone(), network.client.clone(), signer));
        assert_eq!(
            Repository::open(storage.clone(), &volume.repository_key).err(),
            Some(Error::NoRepository)
        );
        let repository = volume.open(storage.clone());
        volume.write("stays", noise(1, 5_000_000));
        volume.write("goes", noise(2, 5_000_000));
        volume.backup(&repository).unwrap();
        volume.write("goes", "little");
        let id = volume.backup(&repository).unwrap().snapshot.id;
        assert!(repository.apply_retention(&NEWEST, &|_| true, progress).unwrap().freed_bytes > 0);
        repository.verify(progress).unwrap();
        assert_eq!(volume.restored(&repository, &id), listing(&volume.source));
        assert_eq!(target.repositories().unwrap(), [ROOT, &sibling]);
        volume.check_with_restic(&location("bucket/site@1"));

        for part in [
            ReadRange::Range { offset: 10, length: 9000 },
            ReadRange::Range { offset: 9000, length: 1 },
            ReadRange::Whole { max_bytes: 5 },
        ] {
            assert!(matches!(storage.get("config", part, progress), Err(Error::Damaged(_))), "{part:?}");
        }
        assert_eq!(storage.delete("absent", progress), Ok(()));
    });
}

#[test]
fn long_lists_are_whole_and_refusals_are_explained() {
    on_own_thread(|| {
        let (network, data) = (Network::private(), tempfile::tempdir().unwrap());
        let many = data.path().join("bucket/root/many");
        fs::create_dir_all(&many).unwrap();
        (0..1100).for_each(|number| fs::write(many.join(number.to_string()), "").unwrap());
        let _server = Server::start(data.path());
        let target = network.target(location("bucket"), Some(credentials()));
        assert_eq!(target.storage("root").list("many", &Progress::default()).unwrap().len(), 1100);
        target.prepare(None).unwrap();

        let wrong_secret = Credentials { secret_key: "wrong".into(), ..credentials() };
        let wrong_access = Credentials { access_key: "wrong".into(), ..credentials() };
        for (bucket, credentials, words) in [
            ("absent", Some(credentials()), "NoSuchBucket (HTTP 404); the bucket does not exist"),
            ("bucket", Some(wrong_secret), "check the secret key"),
            ("bucket", Some(wrong_access), "check the access key"),
            ("bucket", None, "needs an access key"),
        ] {
            let error = network.target(location(bucket), credentials).prepare(None).unwrap_err().to_string();
            assert!(error.contains(words) && !error.contains("X-Amz"), "{error}");
        }
    });
}
