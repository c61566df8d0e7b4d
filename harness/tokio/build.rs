//! Ends a build without `--cfg tokio_unstable` early, with the remedy.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    // `sealed`: the seal replaces the C library's functions on this system.
    println!("cargo::rustc-check-cfg=cfg(sealed)");
    let target = ["OS", "ENV", "ARCH"]
        .map(|part| std::env::var(format!("CARGO_CFG_TARGET_{part}")).unwrap_or_default());
    if let ["linux", "gnu", "x86_64" | "aarch64"] = target.each_ref().map(String::as_str) {
        println!("cargo::rustc-cfg=sealed");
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
