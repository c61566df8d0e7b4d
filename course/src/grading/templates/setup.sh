#!/usr/bin/env bash
# Gradescope runs this once, as root, to build its image. It needs Ubuntu 22.04 or 24.04.
set -euo pipefail
root=${AUTOGRADER:-/autograder}
export DEBIAN_FRONTEND=noninteractive PATH=$PATH:/opt/rust/bin

apt-get update
# The default is Java 11 on Ubuntu 22.04, and students write for whichever later version they have.
jdk=$(apt-cache pkgnames openjdk- | grep -E '^openjdk-[0-9]+-jdk-headless$' | sort -V | tail -n 1 || true)
apt-get install --yes --no-install-recommends \
  build-essential ca-certificates curl "${jdk:-openjdk-21-jdk-headless}" git golang-1.22-go python3 python3-pip
apt-get install --yes --no-install-recommends @PACKAGES@
# The compilers are for the submissions.
if ! command -v rustc >/dev/null; then
  # Compilers run as other users, who cannot enter /root.
  export RUSTUP_HOME=/opt/rust CARGO_HOME=/opt/rust
  curl --fail --silent --show-error https://sh.rustup.rs | sh -s -- -y --profile minimal --no-modify-path
fi

# Submissions can read /opt/rust, and Orrery's sources contain solutions.
CARGO_HOME=$root/cargo sh "$root/source/install.sh" "$root"
"$root/bin/orrery" --version
