//! The protocol between the daemon and the keeper: any bytes are messages or end the connection, whichever pieces they
//! arrive in. What was read is the same after it was written and read again.
#![cfg_attr(feature = "libfuzzer", no_main)]

use serde::Serialize;
use serde::de::DeserializeOwned;
use skep_fuzz::fuzz_target;
use skep_keeper::protocol::fuzzing::{read, write};
use skep_keeper::protocol::{Answer, Request};

fuzz_target!(|bytes: &[u8]| {
    // The keeper reads requests, and the daemon the answers.
    for request in exchange::<Request>(bytes) {
        if let Request::Create(config) = request {
            let _ = config.check();
        }
    }
    exchange::<Answer>(bytes);
});

fn exchange<T: Serialize + DeserializeOwned>(bytes: &[u8]) -> Vec<T> {
    let (whole, open) = read::<T>(&[bytes]).expect("there are sockets");
    let (first, second) = bytes.split_at(bytes.len() / 2);
    let (parts, still_open) = read::<T>(&[first, second]).expect("there are sockets");
    assert_eq!((whole.len(), open), (parts.len(), still_open));
    for (message, part) in whole.iter().zip(&parts) {
        let written = write(message).expect("it was read");
        assert_eq!(written, write(part).expect("it was read"));
        let (again, _) = read::<T>(&[&written]).expect("there are sockets");
        assert_eq!(again.len(), 1, "what was written is refused");
        assert_eq!(write(&again[0]).expect("it was read"), written);
    }
    whole
}
