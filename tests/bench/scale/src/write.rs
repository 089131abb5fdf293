//! Measures small writes.

use std::time::Duration;

use anyhow::Result;
use skep_identity::joiner_channel;

use crate::arguments::Write;
use crate::measured::Writes;
use crate::{etcd, put, role};

/// Each measurement has new managers, so that it does not depend on those before it.
pub(crate) async fn run(write: &Write) -> Result<()> {
    for (at, name) in ["leader", "follower"].into_iter().enumerate().take(write.managers) {
        for &clients in &write.clients {
            let own = of_skep(write, at, clients).await?;
            println!("by the {name}, {clients} clients: {own}");
            if write.etcd {
                let other = of_etcd(write, at, clients).await?;
                println!("  {:.2} times etcd's {other}", own.rate / other.rate);
            }
        }
    }
    Ok(())
}

async fn of_skep(write: &Write, at: usize, clients: usize) -> Result<Writes> {
    let directory = role::directory()?;
    let (mut managers, ..) = role::managers(directory.path(), write.managers).await?;
    let served = managers[at].ask("serve").await?;
    let connect = || Ok(joiner_channel(None, served.text("address").to_owned())?);
    put::measure(connect, clients, Duration::from_secs(write.seconds)).await
}

async fn of_etcd(write: &Write, at: usize, clients: usize) -> Result<Writes> {
    let directory = role::directory()?;
    let members = etcd::start(directory.path(), write.managers).await?;
    put::measure(|| members[at].connect(), clients, Duration::from_secs(write.seconds)).await
}
