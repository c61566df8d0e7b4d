# shellcheck shell=bash
# The suites of `.ci/run` and `.ci/release`: what each runs, and which files it depends on.
# The caller has read steps.sh, and has the absolute path of the target folder in `target`.

# `.ci/thorough` divides the thorough tests among these.
test_suites=(manual terminal scenarios harness checkers processes coursework labs linux others)
suites=(features wasmtime "${test_suites[@]}" sweep tokio-tests names web other-systems peers adapters)

# A key covers only files, so no variable may change what a test requires.
set_environment() {
  unset UPDATE_DOCS UPDATE_GOLDEN UPDATE_SCHEMA INSTA_UPDATE INSTA_FORCE_PASS PROPTEST_CASES PROPTEST_RNG_SEED ORRERY_CASES
  # Only `.ci/quick` builds again and again. Elsewhere, what would make a second build fast only costs time.
  export CARGO_INCREMENTAL=${CARGO_INCREMENTAL:-0}
  # The compiler's allocator is faster with huge pages, which many systems give only on request.
  export MALLOC_CONF=thp:always,metadata_thp:always
  # A missing tool is an error.
  export ORRERY_REQUIRE_TOOLS=1
  # A snapshot that differs leaves no new file.
  export CI=true
}

# `install_from_conda FOLDER PROGRAM PACKAGE` installs a package into a folder below `target`, unless the program is there.
install_from_conda() {
  [ -x "$target/$1/bin/$2" ] || micromamba create --quiet --yes --prefix "$target/$1" --channel conda-forge "$3"
}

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
}

run_suite() {
  set_environment
  case $1 in
    features)
      for features in "" cli; do
        # Only these two crates have other code without the default features.
        cargo clippy --package orrery --package orrery-scenarios --no-deps --no-default-features --features "$features" -- -D warnings
      done
      ;;
    # Only this crate has other code with the feature. `.ci/runtimes` builds and tests it.
    wasmtime) cargo clippy --package orrery-wasi --features wasmtime --all-targets -- -D warnings ;;
    sweep)
      # This puts the optimised program into `$target/debug`.
      cargo thorough --test tui --no-run
      "$target/debug/orrery" sweep raft/chaos --seeds 0..300
      ;;
    tokio-tests) .ci/tokio test ;;
    names) .ci/compatible latest ;;
    web) .ci/web ;;
    other-systems) .ci/systems lint ;;
    peers) (cd sim/benches && cargo clippy --locked --target-dir "$target/bench/peers" -- -D warnings) ;;
    adapters) (cd examples/libraries/current && cargo clippy --all-targets --locked --target-dir "$target/adapters" -- -D warnings) ;;
    *)
      install_tools
      .ci/thorough "$1"
      ;;
  esac
}

# `keep_named_by PATHSPEC..` keeps what these sources name: a page of the manual by its file name, anything else by its path.
# So a new test that reads a page, or a file of another crate, extends the key of its suite.
keep_named_by() {
  local folders='check|course|docs|examples|explore|harness|maelstrom|process|protocols|registry|sandbox|scenarios|sim|systems|tui'
  local pattern="\\b($folders)(/[[:alnum:]_][[:alnum:]_.-]*)+|[[:alnum:]_-]+\\.md\\b" names name
  # The exit code 1 means that nothing matches.
  names=$(git grep --untracked -IhoE "$pattern" -- "$@" | sort -u) || [ $? = 1 ] || return
  for name in $names; do
    case $name in
      # This is the name of many files, and only the suite `manual` reads the index.
      README.md) ;;
      # Only tests that run for every change read these.
      ARCHITECTURE.md | CHANGELOG.md | CONTRIBUTING.md) ;;
      *.md) keep "$name" "docs/${name##*/}" "docs/*/${name##*/}" ;;
      *) keep "$name" ;;
    esac
  done
}

# Prints the pathspecs of the files that a suite does not depend on. A new file voids every suite, until a row here excludes it.
# A test that `cargo test` runs in full belongs to no suite, so what only such tests read is in no key.
unused_by_suite() {
  local step=$1
  printf '%s\n' .github ARCHITECTURE.md CHANGELOG.md CONTRIBUTING.md
  printf '%s\n' .ci/{api,assignments,bench,browser,crates,cross,deny,languages,package,page,public-types,public-types.txt,quick,rates}
  printf '%s\n' .ci/{release,run,runtimes,shared-build,site,slurm,steps-test,training.py,try-package,wheel,wine}
  only_for .ci/thorough "${test_suites[@]}"
  only_for .ci/tokio tokio-tests
  only_for '.ci/compatible*' names
  only_for .ci/web web
  only_for .ci/systems other-systems
  only_for .ci/toolchain web other-systems

  local program=(manual terminal processes coursework labs)
  only_for docs manual
  only_for README.md manual terminal others
  only_for examples "${program[@]}" others
  only_for harness/tokio tokio-tests names
  only_for tui/web web
  only_for sim/benches peers
  only_for examples/libraries/current adapters
  only_for scenarios/tests scenarios
  only_for harness/tests harness
  only_for check/tests checkers
  only_for process/linux/tests linux
  only_for sandbox/tests linux other-systems
  only_for process/wasi/tests wasmtime others
  only_for tui/tests "${program[@]}"
  only_for tui/tests/coursework coursework
  for tests in tui/tests/{ui,snapshots,terminal}; do
    only_for "$tests" terminal
  done
  for tests in {sim,explore,maelstrom,harness/real}/tests protocols/{mutants,real-bugs}; do
    only_for "$tests" others
  done

  # The crates that a suite does not build.
  local engine=(sim check explore harness) builtin=(protocols systems registry) programs=(process maelstrom sandbox)
  local all=("${engine[@]}" "${builtin[@]}" "${programs[@]}" scenarios course tui)
  case $step in
    scenarios) printf '%s\n' course tui ;;
    # These two build `orrery` without the feature `cli`.
    tokio-tests) printf '%s\n' "${builtin[@]}" "${programs[@]}" course tui/src/cli ;;
    web) echo tui/src/cli ;;
    harness) printf '%s\n' "${builtin[@]}" "${programs[@]}" scenarios course tui harness/{kernel,real} ;;
    checkers | linux | wasmtime | other-systems | peers | adapters) printf '%s\n' "${all[@]}" ;;
  esac
  case $step in
    checkers) keep check ;;
    linux) keep sim/src harness/kernel sandbox process/linux ;;
    wasmtime) keep process/wasi ;;
    other-systems) keep sandbox ;;
    peers) keep sim/benches ;;
    adapters) keep examples/libraries/current ;;
  esac

  # Any manifest of the workspace can switch on features of a dependency that the tests share.
  if is_among "$step" "${test_suites[@]}" sweep; then
    keep '*Cargo.toml'
  fi

  local shared=(tui/tests/{main,support,python}.rs)
  case $step in
    manual) keep_named_by "${shared[@]}" 'tui/tests/docs*' docs README.md ;;
    terminal) keep_named_by 'tui/tests/*.rs' ':!tui/tests/'{'docs*',coursework,processes,nodes,counterexamples} ;;
    processes | labs) keep_named_by "${shared[@]}" tui/tests/{processes,nodes,counterexamples}'/*.rs' ;;
    coursework) keep_named_by "${shared[@]}" 'tui/tests/coursework/*.rs' ;;
    scenarios) keep_named_by 'scenarios/tests/*.rs' scenarios/tests/all/invariants/witnesses.txt ;;
    harness) keep_named_by 'harness/tests/*.rs' ;;
    checkers) keep_named_by 'check/tests/*.rs' ;;
    linux) keep_named_by {process/linux,sandbox}'/tests/*.rs' ;;
    others) keep_named_by '*/tests/*.rs' ':!'{tui,scenarios,harness,check,process/linux,sandbox}/tests ':!harness/tokio' ;;
    tokio-tests) keep_named_by 'harness/tokio/*.rs' tui/tests/nodes/table.rs ;;
  esac
}
