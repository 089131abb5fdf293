//! Stores the swarm's keys for certificates, and makes its own authority.

use std::sync::Arc;

use skep_identity::web;
use skep_model::{Change, Cluster, ClusterId, Content, HttpKeys, Transaction};
use skep_runtime::Env;
use skep_store::{StoreWriter, WriteError};

/// The swarm's id, and the bundle of its authority for private names. That is made if there is none. A root of an earlier
/// version that may not certify `name` is signed again with the same key, so that its copies in browsers stay good for
/// their names.
pub(crate) async fn web_root(
    env: &Env,
    writer: &StoreWriter,
    name: &str,
) -> Result<(ClusterId, String), String> {
    let read = || {
        let cluster =
            writer.view().cluster().cloned().ok_or("this manager has not read the swarm's state yet")?;
        let root = cluster.http_keys.as_ref().map(|keys| String::from_utf8_lossy(&keys.root.0).into_owned());
        Ok::<_, String>((cluster.id, root.unwrap_or_default()))
    };
    let (cluster, old) = read()?;
    if web::permits(&old, name) {
        return Ok((cluster, old));
    }
    let new = web::new_root(cluster, &old, env.now()).map_err(|error| error.to_string())?;
    let replace = |keys: &mut HttpKeys| {
        if keys.root.0 == old.as_bytes() {
            keys.root = Content(new.clone().into_bytes());
        }
    };
    change_keys(writer, replace).await.map_err(|error| error.to_string())?;
    read()
}

pub(super) async fn change_keys(
    writer: &StoreWriter,
    change: impl Fn(&mut HttpKeys) + Sync,
) -> Result<(), WriteError> {
    let changed = |known: &Arc<Cluster>| {
        let mut next = Cluster::clone(known);
        change(next.http_keys.get_or_insert_default());
        (next != **known).then(|| Change::Update(next.into()))
    };
    writer
        .change(|view| {
            Ok((Transaction { changes: view.cluster().and_then(changed).into_iter().collect() }, ()))
        })
        .await
}
