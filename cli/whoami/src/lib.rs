//! The web server in the built-in image `skep/whoami`. It reports its identity and simulates failures on
//! request, so that examples and tests need no registry.
//!
//! `GET /` returns lines of the form `Name: value`: Hostname, Task (from `SKEP_TASK`), Address (the server's
//! end of the connection), Client (the client's end) and Request.
//!
//! | path | what it does |
//! |---|---|
//! | `/?delay=MS` | delays the response (works with every path) |
//! | `/health` | 200, or 503 after `/health/fail` until `/health/ok` |
//! | `/env` | shows the server's environment variables |
//! | `/headers` | shows the headers of the request, with any path before it |
//! | `/echo` | switches protocols, as for a WebSocket, then sends the lines of `/` and every byte that it gets |
//! | `/call?url=http://back/` | calls another server and shows `Called`, `Status` and its response |
//! | `/log?line=TEXT&stderr=1` | writes a line to standard output, or with `stderr` to standard error |
//! | `/crash?code=N` | exits at once with this code |
//! | `/oom` | allocates memory until the process is killed |
//! | `/ignore-sigterm` | ignores SIGTERM |
//!
//! After SIGTERM, each client gets one more response, which closes the connection. The server waits for at
//! most one second. For health checks, `/skep whoami check` calls `/health` on the server in the same
//! container.
//!
//! | environment | what it does |
//! |---|---|
//! | `WHOAMI_PORT` | the port to listen on (default: 80) |
//! | `WHOAMI_UDP_PORT` | also answers UDP datagrams on this port with Hostname, Task and Client |
//! | `WHOAMI_DELAY_MS` | delays all responses |
//! | `WHOAMI_START_DELAY_MS` | waits before it starts to listen |
//! | `WHOAMI_FAIL_HEALTH=1` | is unhealthy from the start |
//! | `WHOAMI_FAIL_PERCENT` | answers this share of the requests for `/` with 503 |
//! | `WHOAMI_CRASH_AFTER_MS`, `WHOAMI_EXIT_CODE` | exits by itself, with this code (default: 1) |
//! | `WHOAMI_IGNORE_SIGTERM=1` | ignores SIGTERM |
//! | `WHOAMI_LOG=1` | logs each request |

#![expect(clippy::disallowed_methods, reason = "never simulated")]

mod call;
mod check;
mod connection;
mod datagrams;
mod ending;
mod failures;
mod identity;
mod log;
mod request;
mod response;
mod server;
mod settings;
mod signals;

pub use check::check;
pub use server::run;
