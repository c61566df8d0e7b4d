//! Ends a build without `--cfg tokio_unstable` early, with the remedy.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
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
