# shellcheck shell=bash
# What `.ci/run`, `.ci/nightly` and `.ci/release` share. Each of them defines the array `steps` and the function `run_step NAME`.

target=$(mkdir -p "${CARGO_TARGET_DIR:-target}" && cd "${CARGO_TARGET_DIR:-target}" && pwd)

# No variable may change what a test requires.
unset UPDATE_DOCS UPDATE_GOLDEN UPDATE_SCHEMA INSTA_UPDATE INSTA_FORCE_PASS PROPTEST_CASES PROPTEST_RNG_SEED
unset ORRERY_ALL ORRERY_CASES
# A snapshot that differs leaves no new file.
export CI=true
# The compiler's allocator is faster with huge pages, which many systems give only on request.
export MALLOC_CONF=thp:always,metadata_thp:always

# `run_steps [STEP..]` runs these steps, or else all. It goes on after a failure, and ends with the result and the time of each step.
run_steps() {
  local step start result results=""
  if [ "$*" = --list ]; then
    printf '%s\n' "${steps[@]}"
    return
  fi
  for step in "$@"; do
    if [[ " ${steps[*]} " != *" $step "* ]]; then
      echo "there is no step '$step': give --list, or some of ${steps[*]}" >&2
      exit 2
    fi
  done
  for step in "${@:-${steps[@]}}"; do
    printf '\n== %s\n' "$step"
    start=$SECONDS
    # Bash would ignore `set -e` in a step that is the condition of an `if`.
    set +e
    (set -e; run_step "$step")
    if [ $? = 0 ]; then result=passed; else result=FAILED; fi
    set -e
    results+=$(printf '\n%-18s %5d s  %s' "$step" $((SECONDS - start)) "$result")
  done
  echo "$results"
  [[ $results != *FAILED* ]]
}

# `install_from_conda FOLDER PROGRAM PACKAGE` installs a package into a folder below `target`, unless the program is there.
install_from_conda() {
  [ -x "$target/$1/bin/$2" ] || micromamba create --quiet --yes --prefix "$target/$1" --channel conda-forge "$3"
  PATH=$PATH:$target/$1/bin
}

# Installs the programs that the thorough tests need. From then on, a test that lacks a tool fails.
install_tools() {
  local nextest=0.9.143
  if ! cargo nextest show-config version --config-file .cargo/nextest.toml >/dev/null 2>&1; then
    cargo install --locked --debug --root "$target/nextest" "cargo-nextest@$nextest"
    PATH=$target/nextest/bin:$PATH
  fi
  # The tests of nodes in WebAssembly need a Go that builds for WASI.
  go tool dist list 2>/dev/null | grep wasip1 >/dev/null || {
    install_from_conda go go go-nocgo
    PATH=$target/go/bin:$PATH
  }
  # A test follows the manual's page on Linux programs. Debian's package would also start a server.
  command -v redis-server >/dev/null || install_from_conda redis redis-server redis-server=8.8
  command -v initdb >/dev/null || compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || install_from_conda postgres initdb postgresql
  command -v javac >/dev/null || .ci/install default-jdk-headless
  export ORRERY_REQUIRE_TOOLS=1
}
