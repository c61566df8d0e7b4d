//! Chooses how a node's runtime is driven, and ends a build that lacks something for that, with the remedy.

use std::panic;
use std::sync::OnceLock;

/// The minor version of tokio that has introduced `EventLoop`.
const EVENT_LOOP: u32 = 55;

/// Cargo tells a build script no versions, but gives it the same tokio. The place of a panic names its folder, as in
/// `tokio-1.55.0/src`. A vendored copy has no version there.
fn minor_version_of_tokio() -> Option<u32> {
    static FILE: OnceLock<Option<String>> = OnceLock::new();
    panic::set_hook(Box::new(|panic| {
        FILE.get_or_init(|| panic.location().map(|place| place.file().into()));
    }));
    // Through a pointer, the function reports its own place, and not that of its caller.
    let outside_of_a_runtime: fn() -> _ = tokio::runtime::Handle::current;
    let _ = panic::catch_unwind(outside_of_a_runtime);
    let (_, version) = FILE.get()?.as_ref()?.rsplit_once("tokio-1.")?;
    version.split('.').next()?.parse().ok()
}

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    // `sealed`: the seal replaces the C library's functions on this system.
    println!("cargo::rustc-check-cfg=cfg(sealed, event_loop)");
    let target = ["OS", "ENV", "ARCH"]
        .map(|part| std::env::var(format!("CARGO_CFG_TARGET_{part}")).unwrap_or_default());
    let is_sealed =
        matches!(target.each_ref().map(String::as_str), ["linux", "gnu", "x86_64" | "aarch64"]);
    let has_flag = std::env::var_os("CARGO_CFG_TOKIO_UNSTABLE").is_some();
    let version = minor_version_of_tokio();
    if is_sealed {
        println!("cargo::rustc-cfg=sealed");
    }
    // `block_on` needs the seal. It also orders a few tasks differently, so seeds that were found with 1.55 need `EventLoop`.
    if !is_sealed || has_flag && version == Some(EVENT_LOOP) {
        println!("cargo::rustc-cfg=event_loop");
    }
    if !is_sealed && version.is_some_and(|version| version < EVENT_LOOP) {
        println!(
            "cargo::error=orrery-tokio needs tokio 1.55 or later on this system, but this build has an earlier version. \
            Allow 1.55 in your `Cargo.toml`, and run `cargo update tokio`."
        );
    }
    if has_flag || is_sealed {
        return;
    }
    for line in [
        "orrery-tokio needs `--cfg tokio_unstable` on this system. Put these lines into `.cargo/config.toml` of your workspace:",
        "    [build]",
        "    rustflags = [\"--cfg\", \"tokio_unstable\"]",
        "If the variable RUSTFLAGS is set, cargo ignores them: add `--cfg tokio_unstable` to it.",
    ] {
        println!("cargo::error={line}");
    }
}
