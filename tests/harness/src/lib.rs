//! Real daemons for tests. Each has its own network namespace and directories, and a client beside it.
//!
//! ```text
//! host.rs           one host: starts, kills and restarts its daemon, and runs `skep` against it
//! cluster.rs        several hosts in one swarm; they can be disconnected, frozen and killed
//! namespace.rs      the network namespaces of a host and of a client beside it
//! switch.rs         connects the hosts of a cluster
//! census.rs         compares the tasks that are wanted with those that run
//! task_location.rs  where the tasks of a service run: host, process and addresses
//! load.rs           a client that sends requests at a fixed rate and records failures
//! loss.rs           makes a host lose its incoming or outgoing packets
//! resolver.rs       replaces the machine's DNS servers
//! busybox.rs        an image with a shell
//! packaged.rs       images of real server programs
//! current_clients.rs Docker's CLI, Compose, buildx and Traefik in current versions
//! dockerd.rs        Docker's own daemon, to compare with
//! server.rs      a host with sshd and without Skep; laptop.rs: its user's computer
//! registry.rs        an image registry
//! seen_client.rs checks whether a task saw the client's real address
//! small_disk.rs  a small file system for a data directory; disk_trap.rs fills it at a chosen write
//! http.rs        HTTP requests from inside a namespace
//! datagram.rs    UDP requests from inside a namespace
//! wire.rs        records the frames in a namespace
//! api.rs         requests to a daemon's socket
//! writer.rs      a client that writes all the time
//! record.rs      the writes that were acknowledged to it
//! leftovers.rs   what a daemon leaves on the machine: processes, mounts, cgroups, links, rules and files
//! binary.rs      the `skep` binary to test
//! cargo.rs       runs cargo from within a test
//! wait.rs        waits until something becomes true
//! ```

#![expect(clippy::disallowed_methods, reason = "never simulated")]
#![expect(
    clippy::expect_used,
    clippy::print_stderr,
    reason = "only tests call this: a panic fails one, a print explains it"
)]

mod api;
mod binary;
mod bucket;
mod busybox;
mod cargo;
mod census;
mod cluster;
mod current_clients;
mod database;
mod datagram;
mod disk_trap;
mod dockerd;
mod host;
mod http;
mod laptop;
mod leftovers;
mod load;
mod loss;
mod namespace;
mod offload;
mod packaged;
mod record;
mod registry;
mod resolver;
mod seen_client;
mod server;
mod small_disk;
mod switch;
mod task_location;
mod wait;
mod wire;
mod writer;

pub use api::{Api, encoded};
pub use binary::{example, skep_binary, workspace};
pub use bucket::Bucket;
pub use busybox::busybox_archive;
pub use cargo::cargo;
pub use census::Census;
pub use cluster::Cluster;
pub use database::Database;
pub use datagram::Datagrams;
pub use disk_trap::DiskTrap;
pub use dockerd::{Dockerd, RunDirectory, path_with};
pub use host::{Host, Ran};
pub use http::{Answer, Connection};
pub use laptop::Laptop;
pub use load::Load;
pub use loss::Loss;
pub use namespace::Namespaces;
pub use packaged::{APT, HAPROXY, NGINX, POSTGRES, PYTHON, Packaged, REDIS};
pub use record::{Acknowledged, Record};
pub use registry::Registry;
pub use resolver::Resolver;
pub use seen_client::sees_client;
pub use server::Server;
pub use switch::Switch;
pub use task_location::TaskLocation;
pub use wait::{eventually, until};
pub use wire::{Heard, Wire};
pub use writer::Writer;
