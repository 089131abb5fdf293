//! Measures writes by many clients.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

/// The result of a measurement.
pub(crate) struct Writes {
    /// Writes a second.
    pub(crate) rate: f64,
    median_ms: f64,
    slow_ms: f64,
    failed: usize,
}

impl std::fmt::Display for Writes {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { rate, median_ms, slow_ms, failed } = self;
        write!(
            out,
            "{rate:.0} writes/s, median {median_ms:.1} ms, 99 of 100 within {slow_ms:.1} ms, {failed} failed"
        )
    }
}

/// Lets each client write again and again.
pub(crate) async fn writes<F: Future<Output = bool> + Send>(
    clients: usize,
    limit: Duration,
    write: impl Fn(usize, usize) -> F + Clone + Send + Sync + 'static,
) -> Result<Writes> {
    let began = Instant::now();
    let all: Vec<_> = (0..clients)
        .map(|client| {
            let write = write.clone();
            tokio::spawn(async move {
                let (mut times, mut failed) = (Vec::new(), 0_usize);
                while began.elapsed() < limit {
                    let at = Instant::now();
                    match write(client, times.len() + failed).await {
                        true => times.push(at.elapsed()),
                        false => failed += 1,
                    }
                }
                (times, failed)
            })
        })
        .collect();
    let (mut times, mut failed) = (Vec::new(), 0);
    for client in all {
        let (own, own_failed) = client.await?;
        times.extend(own);
        failed += own_failed;
    }
    let took = began.elapsed();
    times.sort_unstable();
    ensure!(!times.is_empty(), "no write succeeded");
    let share = |hundredth: usize| times[(times.len() - 1) * hundredth / 100].as_secs_f64() * 1000.0;
    let rate = u32::try_from(times.len()).map_or(f64::INFINITY, f64::from) / took.as_secs_f64();
    Ok(Writes { rate, median_ms: share(50), slow_ms: share(99), failed })
}
