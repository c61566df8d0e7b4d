# shellcheck shell=bash
# Runs named steps, and keeps their results and logs. The caller defines the array `steps`, the function `run_step NAME`, and
# the function `unused_by NAME`, which prints the pathspecs of the files that a step does not depend on, one in a line.
#
# The key of a step is git's id of the files that it depends on. A suite is a step in the array `suites`. When a suite passes,
# its key also goes into the committed file `$keys`, so that every clone knows the result.

# The exit code of a step that cannot run on this machine.
SKIPPED=77

keys=.ci/passed.txt

# `files_of STEP` prints the key of a step, from the files as they are now, committed or not.
files_of() (
  scratch=$(mktemp -d)
  trap 'rm -rf "$scratch"' EXIT
  export GIT_INDEX_FILE=$scratch/index
  # Callers use this function in conditions, where bash ignores `set -e`.
  unused_by "$1" >"$scratch/unused" &&
    git read-tree HEAD &&
    git add --all &&
    git rm -r --cached --force --quiet --ignore-unmatch --pathspec-from-file="$scratch/unused" &&
    git rm --cached --force --quiet --ignore-unmatch "$keys" &&
    git write-tree
)

# `is_among WORD WORD..` says whether the first word is one of the others.
is_among() {
  local word
  for word in "${@:2}"; do
    [ "$word" != "$1" ] || return 0
  done
  return 1
}

# Two helpers for `unused_by`, which has the step in its variable `step`.
# `only_for PATHSPEC STEP..` says that no other step depends on these files.
only_for() { is_among "$step" "${@:2}" || echo "$1"; }
# `keep PATHSPEC..` says that the step depends on these files, whatever the other lines say.
keep() { printf ':(exclude)%s\n' "$@"; }

# `has_valid_key SUITE` says whether the committed file has the present key of a suite.
has_valid_key() {
  local files
  files=$(files_of "$1") && grep -qsxF "$1 $files" "$keys"
}

# `write_key SUITE [KEY]` replaces the line of a suite, or removes it.
write_key() (
  # Suites run side by side.
  flock 9
  {
    echo "# Each suite has passed on the files with this key. .ci/run and .ci/release write these lines."
    for suite in "${suites[@]}"; do
      if [ "$suite" != "$1" ]; then
        grep -s "^$suite " "$keys" || true
      elif [ $# = 2 ]; then
        echo "$suite $2"
      fi
    done
  } >"$results/keys.new"
  mv "$results/keys.new" "$keys"
) 9>"$results/keys.lock"

# `result_of STEP` prints "passed" only if the step has passed on the present files.
result_of() {
  local result tested files
  if [ ! -s "$results/$1" ]; then
    echo "not run"
    return
  fi
  read -r result tested _ <"$results/$1"
  files=$(files_of "$1")
  if [ "$tested" = "$files" ]; then
    echo "$result"
  else
    echo "$result on other files (git diff ${tested:0:8} ${files:0:8})"
  fi
}

run_and_record() {
  local step=$1 start=$SECONDS files result
  files=$(files_of "$step")
  printf '\n== %s\n' "$step"
  echo "unfinished $files" >"$results/$step"
  # Bash would ignore `set -e` in a step that is the condition of an `if`.
  set +e
  (set -e; run_step "$step") 2>&1 | tee "$results/$step.log"
  case $? in
    0) result=passed ;;
    "$SKIPPED") result=skipped ;;
    *) result=failed ;;
  esac
  set -e
  echo "$result $files $((SECONDS - start)) s" >"$results/$step"

  is_among "$step" "${suites[@]}" || return 0
  if [ "$result" = failed ]; then
    write_key "$step"
  elif [ "$(result_of "$step")" = passed ]; then
    write_key "$step" "$files"
  fi
}

list_results() {
  local step time
  printf '\n== the steps; their logs are in %s\n' "$results"
  for step in "${steps[@]}"; do
    time=$(cut -d ' ' -f 3- "$results/$step" 2>/dev/null || true)
    printf '%-14s %7s  %s\n' "$step" "$time" "$(result_of "$step")"
  done
}

# `check_names STEP..` ends the script unless all these steps exist.
check_names() {
  local step
  for step; do
    if ! is_among "$step" "${steps[@]}"; then
      echo "there is no step '$step': give --list, or some of ${steps[*]}" >&2
      exit 2
    fi
  done
}

# `run_steps FOLDER [--list | STEP..]` goes on after a failed step. It fails unless all chosen steps have passed.
run_steps() {
  results=$1
  shift
  mkdir -p "$results"
  if [ "$*" = --list ]; then
    list_results
    return
  fi
  check_names "$@"

  local step chosen=("${@:-${steps[@]}}")
  trap list_results EXIT
  trap 'exit 130' INT TERM
  for step in "${chosen[@]}"; do
    if [ $# -gt 0 ] || [ "$(result_of "$step")" != passed ]; then
      run_and_record "$step"
    fi
  done
  for step in "${chosen[@]}"; do
    [ "$(result_of "$step")" = passed ] || exit 1
  done
}
