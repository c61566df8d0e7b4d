//! Ends a build without `--cfg tokio_unstable` or with an earlier tokio, with the remedy.

/// Cargo tells a build script no versions, but gives it the same tokio. A method of `Builder` hides that of this trait.
#[allow(dead_code, reason = "only an earlier tokio uses it")]
trait Missing {
    fn build_event_loop() {}
}

impl Missing for tokio::runtime::Builder {}

/// With `--target`, the build script does not get the flag, and cannot tell.
fn is_tokio_too_old() -> bool {
    let method = std::any::type_name_of_val(&tokio::runtime::Builder::build_event_loop);
    cfg!(tokio_unstable) && method.contains("Missing")
}

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    // `sealed`: the seal replaces the C library's functions on this system.
    println!("cargo::rustc-check-cfg=cfg(sealed)");
    let target = ["OS", "ENV", "ARCH"]
        .map(|part| std::env::var(format!("CARGO_CFG_TARGET_{part}")).unwrap_or_default());
    if let ["linux", "gnu", "x86_64" | "aarch64"] = target.each_ref().map(String::as_str) {
        println!("cargo::rustc-cfg=sealed");
    }
    if is_tokio_too_old() {
        println!(
            "cargo::error=orrery-tokio needs tokio 1.55.x, but this build has an earlier version. \
            Allow 1.55 in your `Cargo.toml`, and run `cargo update tokio --precise 1.55.0`."
        );
    }
    if std::env::var_os("CARGO_CFG_TOKIO_UNSTABLE").is_some() {
        return;
    }
    for line in [
        "orrery-tokio needs `--cfg tokio_unstable`. Put these lines into `.cargo/config.toml` of your workspace:",
        "    [build]",
        "    rustflags = [\"--cfg\", \"tokio_unstable\"]",
        "If the variable RUSTFLAGS is set, cargo ignores them: add `--cfg tokio_unstable` to it.",
    ] {
        println!("cargo::error={line}");
    }
}
