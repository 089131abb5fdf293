//! Tests with deep trees, links and directories that move.

mod tests {
    use std::fs::{self, File};
    use std::io::Write;
    use std::os::unix::fs::symlink;

    use rustix::fs::{CWD, Mode, OFlags, mkdirat, openat};

    use crate::{Cursor, Walk, WalkEvent, remove, size_bytes};

    #[test]
    fn a_tree_deeper_than_any_stack_is_measured_and_removed() {
        let home = tempfile::tempdir().unwrap();
        let top = home.path().join("top");
        fs::create_dir(&top).unwrap();
        let mut cursor = Cursor::open(CWD, &top).unwrap();
        for _ in 0..2500 {
            mkdirat(&cursor, c"d", Mode::RWXU).unwrap();
            cursor.enter(c"d").unwrap();
        }
        let file = openat(&cursor, c"file", OFlags::CREATE | OFlags::WRONLY, Mode::RUSR).unwrap();
        File::from(file).write_all(b"12345").unwrap();
        drop(cursor);
        let work = || {
            assert_eq!(size_bytes(&top), 5);
            remove(&top).unwrap();
        };
        // That is 26 bytes of stack for each level, and the path is longer than PATH_MAX.
        let small = std::thread::Builder::new().stack_size(64 << 10);
        std::thread::scope(|scope| small.spawn_scoped(scope, work).unwrap().join().unwrap());
        assert!(!top.exists());
    }

    #[test]
    fn links_are_removed_but_not_followed() {
        let home = tempfile::tempdir().unwrap();
        let path = |name: &str| home.path().join(name);
        for dir in ["outside", "top/a/b", "top/c"] {
            fs::create_dir_all(path(dir)).unwrap();
        }
        fs::write(path("outside/kept"), "kept").unwrap();
        fs::write(path("top/a/b/file"), "123").unwrap();
        fs::hard_link(path("top/a/b/file"), path("top/c/same")).unwrap();
        symlink("../outside", path("top/link")).unwrap();
        symlink("outside", path("link")).unwrap();
        assert_eq!(size_bytes(&path("top")), 3 + "../outside".len() as u64);
        for name in ["top", "link", "missing"] {
            remove(path(name)).unwrap();
        }
        assert_eq!(fs::read_dir(home.path()).unwrap().count(), 1);
        assert!(path("outside/kept").exists());
    }

    #[test]
    fn a_directory_that_is_moved_does_not_lead_the_walk_outside() {
        let home = tempfile::tempdir().unwrap();
        fs::create_dir_all(home.path().join("top/a")).unwrap();
        let mut walk = Walk::new(Cursor::open(CWD, home.path().join("top")).unwrap()).unwrap();
        assert_eq!(walk.step().unwrap(), Some(WalkEvent::Entered(c"a".into())));
        fs::rename(home.path().join("top/a"), home.path().join("a")).unwrap();
        assert!(walk.step().unwrap_err().to_string().contains("was moved"));
        assert_eq!(walk.step().unwrap(), None);
    }
}
