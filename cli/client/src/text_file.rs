//! Reads text files that users wrote, in the encodings that programs save them in.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use skep_model::limits::REQUEST_BYTES_MAX;

use crate::failure::Failure;

/// The text of a file, or of standard input for `-`.
pub fn read_text(path: &Path) -> Result<String, Failure> {
    let mut bytes = Vec::new();
    let most = REQUEST_BYTES_MAX as u64 + 1;
    let read = match path == Path::new("-") {
        true => std::io::stdin().take(most).read_to_end(&mut bytes),
        false => File::open(path).and_then(|file| file.take(most).read_to_end(&mut bytes)),
    };
    read.map_err(|error| Failure::file(path, error))?;
    if bytes.len() > REQUEST_BYTES_MAX {
        let limit = REQUEST_BYTES_MAX >> 20;
        return Err(Failure::Invalid(format!("{} has more than the limit of {limit} MiB", path.display())));
    }
    skep_model::decode(bytes).map_err(|fault| Failure::Invalid(format!("{}, {fault}", path.display())))
}
