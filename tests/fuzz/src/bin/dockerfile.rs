//! Dockerfiles, their variables, and `.dockerignore` files: any text is read or refused, quickly.
#![cfg_attr(feature = "libfuzzer", no_main)]

use skep_dockerfile::{Ignore, Pattern, expand_words, parse, parse_instruction};
use skep_fuzz::fuzz_target;
use skep_model::Budget;

fuzz_target!(|text: &str| {
    let _ = parse(text);
    let _ = parse_instruction(text);
    let _ =
        expand_words(text, '\\', &|name| (name.len() < 3).then(|| format!("a {name}*b")), &Budget::default());
    if let Ok(ignore) = Ignore::parse(text) {
        let _ = ignore.excludes("src/main/deep/file.txt");
    }
    if let Some((pattern, path)) = text.split_once('\n') {
        let _ = Pattern::new(pattern).map(|pattern| pattern.matches(path));
    }
});
