//! The limits of the proxy, and what happens at each.

use std::time::Duration;

const KIB: usize = 1024;

/// Size of a request's or response's head, and of trailers. A larger request gets 431, a response 502.
pub const HEAD_BYTES: usize = 64 * KIB;
/// Fields in a head of HTTP/1. A request with more gets 431.
pub const FIELDS: usize = 128;
/// The same for a response. With more, the request gets 502.
pub const RESPONSE_FIELDS: usize = 1000;
/// Path and query together. A longer one gets 414.
pub const TARGET_BYTES: usize = 16 * KIB;
/// The line before a chunk, with its extensions. A longer one gets 400.
pub const CHUNK_LINE_BYTES: usize = 256;
/// Responses with status 1xx that are passed on at once. After them, one a second is.
pub const INFORMATIONAL: usize = 8;

/// Time for the TLS handshake. Then the connection is closed.
pub const HANDSHAKE_TIME: Duration = Duration::from_secs(10);
/// Time for a request's head (408), and for the first byte or the HTTP/2 preface of a connection.
pub const HEAD_TIME: Duration = Duration::from_secs(10);
/// How long a connection without a request stays open. Load balancers in front commonly use 60 s, and must
/// be the first to close.
pub const KEEP_ALIVE: Duration = Duration::from_secs(90);
/// How long a client may take no byte of a response. Then the response is cut off.
pub const CLIENT_SILENCE: Duration = Duration::from_secs(60);
/// Default for the silence before the head of a response: 504, or 408 if the request's body is missing.
pub const RESPONSE_TIME: Duration = Duration::from_secs(60);
/// How long a tunnel may be silent after one side has closed it.
pub const HALF_CLOSED: Duration = Duration::from_secs(30);
/// A client that closes its side so soon after its request still waits for the response. A later close means that it has left.
pub const HALF_CLOSE_DELAY: Duration = Duration::from_millis(100);
/// The longest silence in an exchange with such a client, which may have left all the same.
pub const HALF_CLOSED_REQUEST: Duration = Duration::from_secs(10);
/// How long input is discarded before a close. Closing with unread input would reset the connection, and
/// the client could lose the answer.
pub const LINGER: Duration = Duration::from_secs(2);
/// When TCP asks whether a silent client or task is still there. It ends streams to hosts that are gone.
pub(crate) const PROBES: socket2::TcpKeepalive =
    socket2::TcpKeepalive::new().with_time(Duration::from_secs(60)).with_interval(Duration::from_secs(15));

/// Streams at once on a connection of HTTP/2. More are refused.
pub const STREAMS: u32 = 128;
/// Streams that a client may reset within [`RESETS_TIME`]. With more, its connection ends with
/// `ENHANCE_YOUR_CALM`.
pub const RESETS: u32 = 512;
pub const RESETS_TIME: Duration = Duration::from_secs(10);
/// Bytes of a body that a peer may send ahead on one stream.
pub const STREAM_WINDOW: u32 = 512 * KIB as u32;
/// Bytes that a client may send ahead on all its streams.
pub const CONNECTION_WINDOW: u32 = 2048 * KIB as u32;
/// Bytes that are read at once, and so held for a slow reader.
pub const READ_BYTES: usize = 128 * KIB;

/// Connections of clients; at most three quarters of the limit on open files. More get 503, or a TLS alert.
pub const CONNECTIONS: usize = 100_000;
/// Connections of one address (for IPv6: one /64), once three quarters of all are in use. Trusted proxies
/// have no such limit.
pub const CONNECTIONS_OF_ADDRESS: usize = 256;
/// Threads that serve connections, if the host has as many CPUs.
pub const THREADS: usize = 8;

/// How long a pool holds requests for its next task. Then they get 503, and so do later ones at once.
pub const HOLD_TIME: Duration = Duration::from_secs(60);
/// Time to connect to a task. Then another one is tried.
pub const CONNECT_TIME: Duration = Duration::from_secs(3);
/// How long a task is new. The hosts' networks learn of it apart from the proxy, and refuse connections to it until they have.
pub const ARRIVAL_TIME: Duration = Duration::from_secs(3);
/// Time between two attempts to connect to a new task.
pub const ARRIVAL_PAUSE: Duration = Duration::from_millis(20);
/// Attempts to get one request to a task.
pub const ATTEMPTS: usize = 5;
/// How long other tasks are preferred to one that could not be reached.
pub const SHUN_TIME: Duration = Duration::from_secs(2);
/// Bytes of a request's body that are remembered, so that it can be sent again where that is safe.
pub const REPEATABLE_BYTES: u64 = 64 * KIB as u64;
/// How long an unused connection to a task is kept.
pub const TASK_KEEP_ALIVE: Duration = Duration::from_secs(4);
/// The same for a request that cannot be repeated. Servers state their own limit in whole seconds, so none
/// closes such a connection while the request is on its way.
pub const TASK_KEEP_ALIVE_SAFE: Duration = Duration::from_millis(500);
/// Unused connections to one task, for each thread.
pub const TASK_IDLE_CONNECTIONS: usize = 256;
/// Streams on one connection to a task. More open another connection.
pub const TASK_STREAMS: usize = 100;

/// Clients whose requests are counted, for each route with a rate limit. Of more, the lightest are forgotten.
pub const RATE_LIMITED_CLIENTS: usize = 65_536;
/// The URL that redirect patterns are tried on. A longer one gets 414.
pub const PATTERN_URL_BYTES: usize = 4 * KIB;
/// The body of a refusal by an authentication service. With a larger one, the client gets 502.
pub const REFUSAL_BYTES: usize = 256 * KIB;
/// A buffered body that stays in memory. A larger one goes to a file.
pub const BUFFER_MEMORY_BYTES: usize = 64 * KIB;
/// A buffered body, unless the route has a limit of its own. A larger one gets 413.
pub const BUFFER_BYTES: u64 = 100 << 20;
/// All buffered bodies in files. More get 503.
pub const BUFFERS_BYTES: u64 = 2 << 30;
/// What buffered bodies leave free on the disk.
pub const BUFFERS_DISK_RESERVE: u64 = 256 << 20;
/// The shortest body that is compressed.
pub const COMPRESSED_BYTES_MIN: u64 = KIB as u64;
/// Responses that a thread compresses at once, each with about 400 KiB. More are sent as they are.
pub const COMPRESSIONS: usize = 128;
/// How long the daemon may be silent before the health path fails.
pub const DAEMON_SILENCE: Duration = Duration::from_secs(5);

/// Requests that wait for a password check, for each list of users. More get 429.
pub const PASSWORDS_WAITING: usize = 64;
/// Right passwords that are remembered, for each list of users.
pub const PASSWORDS_REMEMBERED: usize = 1024;
/// Headers that a route sets or removes in one direction.
pub const HEADER_RULES: usize = 100;

/// Size of the access log. Its lines then move to a second file, and replace those.
pub const ACCESS_LOG_BYTES: u64 = 10 * 1024 * KIB as u64;
/// Bytes of the access log that wait for the disk. Further lines are dropped and counted.
pub const ACCESS_LOG_WAITING: usize = 1024 * KIB;
