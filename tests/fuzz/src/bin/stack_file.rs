//! Stack files: any text becomes a spec or is refused. The file that `skep stack config` writes means the same.
#![cfg_attr(feature = "libfuzzer", no_main)]

use std::io;
use std::path::Path;

use skep_compose::{Caller, Dialect, Source, config, load};
use skep_fuzz::fuzz_target;

fuzz_target!(|text: &str| {
    let caller = Caller {
        project: "shop",
        dialect: Dialect::Stack,
        base_dir: Path::new("/project"),
        variable: &|name| (name.len() < 3).then(|| name.to_owned()),
        read: &|_, _| Err(io::ErrorKind::NotFound.into()),
    };
    drop(config(
        &[Source { shown: "compose.yml", text }],
        Caller { dialect: Dialect::Compose, ..caller },
        false,
    ));
    let Ok(loaded) = load(&[Source { shown: "compose.yml", text }], caller) else { return };
    let written =
        config(&[Source { shown: "compose.yml", text }], caller, false).expect("it was just loaded").spec;
    let again = load(&[Source { shown: "written.yml", text: &written }], caller);
    let again = again.unwrap_or_else(|problems| panic!("{problems:?}\n{written}"));
    assert_eq!(loaded.spec, again.spec, "{written}");
});
