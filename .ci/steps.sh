# shellcheck shell=bash
# What `.ci/quick`, `.ci/run`, `.ci/release` and `.ci/nightly` share: they run named steps, go on after a failure, and end with a table.
#
# The caller is at the root of the repository. It defines the array `steps` and the function `run_step NAME`.
# It then calls `begin "$@"`, `run_chosen STEP..` for all its steps, and `finish`.

# The exit code of a step that cannot run on this machine. Such a step has not passed.
SKIPPED=77

target=$(mkdir -p "${CARGO_TARGET_DIR:-target}" && cd "${CARGO_TARGET_DIR:-target}" && pwd)
logs=$target/steps/${0##*/}

# `is_among WORD WORD..` says whether the first word is one of the others.
is_among() {
  local word
  for word in "${@:2}"; do
    [ "$word" != "$1" ] || return 0
  done
  return 1
}

# `begin [--help | --list | STEP..]` reads the arguments of the command. Without any, it chooses all steps.
begin() {
  local step
  case $* in
    -h | --help)
      # The help is the comment at the top of the command.
      sed -n '2,/^[^#]/s/^# \{0,1\}//p' ".ci/${0##*/}"
      exit
      ;;
    --list)
      printf '%s\n' "${steps[@]}"
      exit
      ;;
  esac
  for step; do
    if ! is_among "$step" "${steps[@]}"; then
      echo "there is no step '$step': give --list, or some of ${steps[*]}" >&2
      exit 2
    fi
  done
  chosen=("${@:-${steps[@]}}")

  set_environment
  mkdir -p "$logs"
  # This folder ends with the run, so no result of an earlier run can count.
  results=$(mktemp -d)
  # Jobs in the background announce their results here.
  exec 3>&1
  trap 'end_background_jobs; rm -rf "$results"' EXIT
  trap 'print_results; exit 130' INT TERM
}

set_environment() {
  # No variable may change what a test requires.
  unset UPDATE_DOCS UPDATE_GOLDEN UPDATE_SCHEMA INSTA_UPDATE INSTA_FORCE_PASS PROPTEST_CASES PROPTEST_RNG_SEED
  unset ORRERY_ALL ORRERY_CASES ORRERY_KILLS
  # A snapshot that differs leaves no new file.
  export CI=true
  # The compiler's allocator is faster with huge pages, which many systems give only on request.
  export MALLOC_CONF=thp:always,metadata_thp:always
}

# `in_evidence COMMAND [ARGUMENT..]` runs cargo in the workspace `evidence`. In the root's target folder it finds most dependencies built.
# It builds our own crates again, because cargo gives a crate another hash outside of its workspace.
in_evidence() {
  cargo "$1" --locked --manifest-path evidence/Cargo.toml --target-dir "$target" "${@:2}"
}

# Prints the names of the tests that take too long for `.ci/run`.
long_tests() {
  grep -v '^#' .ci/long-tests.txt
}

# Runs the long tests. Each of them must pass: cargo itself would accept a name that no test has, or a test that stays ignored.
run_long_tests() {
  local names name
  mapfile -t names < <(long_tests)
  cargo thorough --no-fail-fast -- --exact "${names[@]}" | tee "$results/long-tests.out"
  for name in "${names[@]}"; do
    if ! grep -q "^test $name .* ok$" "$results/long-tests.out"; then
      echo "the test $name has not run: give it what it needs, or correct its name in .ci/long-tests.txt"
      exit 1
    fi
  done
}

# `install_from_conda FOLDER PROGRAM PACKAGE` installs a package into a folder below `target`, unless the program is there.
install_from_conda() {
  [ -x "$target/$1/bin/$2" ] || micromamba create --quiet --yes --prefix "$target/$1" --channel conda-forge "$3"
}

# Installs the programs that the thorough tests need. From then on, a test that lacks a tool fails.
install_tools() {
  # The tests of nodes in WebAssembly need a Go that builds for WASI.
  if ! go tool dist list 2>/dev/null | grep wasip1 >/dev/null; then
    install_from_conda go go go-nocgo
    PATH=$target/go/bin:$PATH
  fi
  # A test follows the manual's page on Linux programs. Debian's package would also start a server.
  if ! command -v redis-server >/dev/null; then
    install_from_conda redis redis-server redis-server=8.8
    PATH=$PATH:$target/redis/bin
  fi
  if ! command -v initdb >/dev/null && ! ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1; then
    install_from_conda postgres initdb postgresql
    PATH=$PATH:$target/postgres/bin
  fi
  command -v javac >/dev/null || .ci/install default-jdk-headless
  export ORRERY_REQUIRE_TOOLS=1
}

# `run_chosen STEP..` runs those of these steps that `begin` has chosen, one after the other.
run_chosen() {
  local step
  for step; do
    if is_among "$step" "${chosen[@]}"; then
      run_and_record "$step" 3>&-
      echo "== $step: $(result_of "$step") (after $SECONDS s)" >&3
    fi
  done
}

run_and_record() {
  local step=$1 start=$SECONDS result
  printf '\n== %s\n' "$step"
  echo unfinished >"$results/$step"
  # Bash would ignore `set -e` in a step that is the condition of an `if`.
  set +e
  (set -e; run_step "$step") 2>&1 | tee "$logs/$step.log"
  case $? in
    0) result=passed ;;
    "$SKIPPED") result=skipped ;;
    *) result=failed ;;
  esac
  set -e
  echo "$((SECONDS - start)) s" >"$results/$step.time"
  echo "$result" >"$results/$step"
}

result_of() {
  cat "$results/$1" 2>/dev/null || echo "not run"
}

# Starts a job with a low priority, so that it takes the time which the other steps leave idle.
# The job has a process group of its own, so that the end of the command can end all of it.
in_background() {
  set -m
  with_low_priority "$@" </dev/null >/dev/null &
  set +m
}

with_low_priority() {
  renice -n 19 -p "$BASHPID"
  "$@"
}

end_background_jobs() {
  local job
  for job in $(jobs -p); do
    kill -- "-$job" 2>/dev/null || true
  done
}

print_results() {
  local step
  printf '\n== the steps of .ci/%s after %s s; their logs are in %s\n' "${0##*/}" "$SECONDS" "$logs"
  for step in "${chosen[@]}"; do
    printf '%-18s %7s  %s\n' "$step" "$(cat "$results/$step.time" 2>/dev/null)" "$(result_of "$step")"
  done
}

# Prints the end of each failed step's log, and then all results. Ends the command unless all chosen steps have passed.
finish() {
  local step has_failed=false
  wait
  for step in "${chosen[@]}"; do
    if [ "$(result_of "$step")" = failed ]; then
      printf '\n== the end of %s\n' "$logs/$step.log"
      tail -n 100 "$logs/$step.log"
    fi
    if [ "$(result_of "$step")" != passed ]; then has_failed=true; fi
  done
  print_results
  if [ "$has_failed" = true ]; then exit 1; fi
}
