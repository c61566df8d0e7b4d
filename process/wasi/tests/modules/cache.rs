//! The folder of machine code.

#![allow(clippy::disallowed_methods, reason = "tests prepare files directly")]

use std::cell::RefCell;
use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::{Duration, UNIX_EPOCH};

use orrery_wasi::{Instance, Module, Stop};

use crate::runtimes::{EXIT, server};

/// Loads and runs a program that exits with this code, as a new process would. Returns what the user is told.
fn load(folder: &Path, exit: i32) -> String {
    // Other modules take its place in the memory of this process.
    static OTHER: AtomicI64 = AtomicI64::new(0);
    for _ in 0..4 {
        let other = server(0, |code| code.i64_const(OTHER.fetch_add(1, Ordering::Relaxed)).drop());
        Module::compiled(&other, None, &|_| {}).unwrap();
    }
    let (bytes, told) =
        (server(0, |code| code.i32_const(exit).call(EXIT)), RefCell::new(String::new()));
    let module = Module::compiled(&bytes, Some(folder), &|line| told.borrow_mut().push_str(line));
    let mut instance = Instance::new(&module.unwrap(), &[], 1, 1 << 16).unwrap();
    instance.send(b"a");
    assert_eq!((instance.run(10_000), instance.is_compiled()), (Err(Stop::Exited(exit)), true));
    told.take()
}

fn files(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect()
}

#[test]
fn a_file_that_is_damaged_or_open_to_others_is_replaced() {
    let home = tempfile::tempdir().unwrap();
    let [folder, other] = ["a", "b"].map(|name| home.path().join(name));
    assert!(load(&folder, 1).contains("compiling") && load(&other, 2).contains("compiling"));
    let file = files(&folder).remove(0);
    let whole = fs::read(&file).unwrap();
    let mut flipped = whole.clone();
    flipped[whole.len() / 2] ^= 1;
    for bytes in [&[], &whole[..whole.len() / 2], &flipped, &fs::read(&files(&other)[0]).unwrap()] {
        fs::write(&file, bytes).unwrap();
        assert!(load(&folder, 1).contains("compiling"));
        assert_eq!(load(&folder, 1), "");
    }
    for (path, part) in [(&file, "compiling"), (&folder, "other users can write")] {
        fs::set_permissions(path, Permissions::from_mode(0o777)).unwrap();
        assert!(load(&folder, 1).contains(part));
    }
    assert!(load(&file, 1).contains("cannot keep"));
}

#[test]
fn the_least_recently_used_files_make_room() {
    let home = tempfile::tempdir().unwrap();
    let folder = home.path().join("cache");
    load(&folder, 3);
    File::open(&files(&folder)[0]).unwrap().set_modified(UNIX_EPOCH).unwrap();
    let names = ["notes", "older.code", "newer.code"];
    for (second, name) in (1..).zip(names) {
        let file = File::create(folder.join(name)).unwrap();
        file.set_len(200 << 20).unwrap();
        file.set_modified(UNIX_EPOCH + Duration::from_secs(second)).unwrap();
    }
    assert_eq!([3, 4, 3].map(|exit| load(&folder, exit).is_empty()), [true, false, true]);
    assert_eq!(names.map(|name| folder.join(name).exists()), [true, false, true]);
}
