//! What a client sends to the proxy: whatever reaches a task is well-formed, and has passed its route's guards.
#![cfg_attr(feature = "libfuzzer", no_main)]

use skep_fuzz::fuzz_target;

fuzz_target!(|bytes: &[u8]| {
    skep_proxy::fuzzing::requests(bytes);
});
