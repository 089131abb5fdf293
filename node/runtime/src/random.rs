//! Random numbers, from one generator per node.

use std::sync::Arc;

use parking_lot::Mutex;
use rand::rngs::StdRng;
use rand::{RngCore, SeedableRng};

/// A shared random number generator. With a fixed seed it gives the same numbers in every run.
#[derive(Clone, Debug)]
pub struct Random {
    generator: Arc<Mutex<StdRng>>,
}

impl Random {
    /// Uses a seed from the operating system. Safe for keys and tokens.
    pub fn from_system() -> Self {
        Self::new(StdRng::from_os_rng())
    }

    /// Uses a fixed seed: the same seed always gives the same numbers.
    pub fn seeded(seed: u64) -> Self {
        Self::new(StdRng::seed_from_u64(seed))
    }

    fn new(generator: StdRng) -> Self {
        Self { generator: Arc::new(Mutex::new(generator)) }
    }

    /// Fills `bytes` with random values.
    pub fn fill(&self, bytes: &mut [u8]) {
        self.generator.lock().fill_bytes(bytes);
    }

    /// `N` random bytes.
    pub fn bytes<const N: usize>(&self) -> [u8; N] {
        let mut bytes = [0; N];
        self.fill(&mut bytes);
        bytes
    }

    /// A random 64-bit number.
    pub fn number(&self) -> u64 {
        u64::from_le_bytes(self.bytes())
    }

    /// The value of a new id: a version 4 UUID.
    pub fn id(&self) -> u128 {
        uuid::Builder::from_random_bytes(self.bytes()).into_uuid().as_u128()
    }

    /// A random number from 0.0 up to, but not including, 1.0.
    pub fn fraction(&self) -> f64 {
        // An f64 holds 53 bits exactly.
        (self.number() >> 11) as f64 / (1_u64 << 53) as f64
    }
}
