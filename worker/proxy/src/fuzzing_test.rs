use super::*;

fn seeds() -> Vec<Vec<u8>> {
    let directory =
        std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fuzz/seeds/proxy")).unwrap();
    let mut seeds: Vec<_> = directory.map(|entry| std::fs::read(entry.unwrap().path()).unwrap()).collect();
    seeds.sort();
    seeds
}

#[test]
fn each_seed_reaches_a_task() {
    for seed in seeds() {
        assert!(forwarded(&seed) > 0, "{}", seed.escape_ascii());
    }
}

#[test]
fn damaged_seeds_break_nothing() {
    for seed in seeds() {
        for at in 0..seed.len() {
            let mut damaged = seed.clone();
            damaged[at] = b"\r\n\0 /.%:;,0f\xff"[(at * 7 + seed.len()) % 13];
            requests(&damaged);
        }
    }
}
