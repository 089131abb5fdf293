//! What a registry answers: any status, headers and body are read or refused, and so are the manifests, indexes and
//! configurations of images. An input is an answer as HTTP/1.1 writes it, without the version.
#![cfg_attr(feature = "libfuzzer", no_main)]

use http::{HeaderName, HeaderValue, Response, StatusCode};
use skep_fuzz::fuzz_target;
use skep_transfer::fuzzing::manifest;

fuzz_target!(|text: &[u8]| {
    let Some(answer) = answer(text) else { return };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().expect("a runtime");
    let (refused, found) = runtime.block_on(skep_registry::fuzzing::read(|| answer.clone().into()));
    // The message goes to a terminal.
    assert!(!refused.to_string().contains(char::is_control), "{refused:?}");
    if let Ok(found) = found {
        assert_eq!(found.descriptor.size, answer.body().len() as u64);
    }
    if let Ok(written) = manifest(answer.body())
        && written.starts_with(b"{")
    {
        assert_eq!(manifest(&written).expect("it was written here"), written);
    }
    let _ = skep_image::fuzzing::configuration(answer.body());
});

/// `STATUS`, a line for each header, an empty line, and the body.
fn answer(text: &[u8]) -> Option<Response<Vec<u8>>> {
    let end = text.windows(2).position(|both| both == b"\n\n")?;
    let mut lines = text[..end].split(|byte| *byte == b'\n');
    let mut answer = Response::new(text[end + 2..].to_vec());
    *answer.status_mut() = StatusCode::from_bytes(lines.next()?).ok()?;
    for line in lines {
        let colon = line.iter().position(|byte| *byte == b':')?;
        let name = HeaderName::from_bytes(&line[..colon]).ok()?;
        answer.headers_mut().append(name, HeaderValue::from_bytes(line[colon + 1..].trim_ascii()).ok()?);
    }
    Some(answer)
}
