//! The memory allocator of every program that uses this crate: glibc's, behind a cache of small blocks for each thread.
//!
//! A transaction frees hundreds of blocks of one size, and the next one needs as many. glibc's own cache holds seven, and
//! only a variable of the environment changes that. Without a larger one, a busy manager spends a fifth of its time in
//! `malloc` and `free`.
//!
//! ```text
//! global.rs    the allocator
//! cache.rs     the free blocks of one thread
//! heap.rs      glibc's settings, and giving free memory back to the kernel
//! ```

mod cache;
mod global;
mod heap;

pub use global::cache_freed_blocks;
pub use heap::{Trimmer, keep_heap_small};
