# shellcheck shell=bash
# Runs named steps, and keeps their results and logs. The caller defines the array `steps` and the function `run_step NAME`.

# The exit code of a step that cannot run on this machine.
SKIPPED=77

# Prints git's id of the files as they are now, committed or not.
# It leaves out the manual: `.ci/run` checks that, and its figures are measured on the finished release.
present_files() (
  scratch=$(mktemp -d)
  trap 'rm -rf "$scratch"' EXIT
  export GIT_INDEX_FILE=$scratch/index
  git read-tree HEAD
  git add --all
  git rm -r --cached --force --quiet --ignore-unmatch docs ':(glob)*.md'
  git write-tree
)

# `result_of STEP FILES` prints "passed" only if the step has passed on these files.
result_of() {
  local result tested
  if [ ! -s "$results/$1" ]; then
    echo "not run"
    return
  fi
  read -r result tested _ <"$results/$1"
  if [ "$tested" = "$2" ]; then
    echo "$result"
  else
    echo "$result on other files (git diff ${tested:0:8} ${2:0:8})"
  fi
}

run_and_record() {
  local step=$1 start=$SECONDS files result
  files=$(present_files)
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
}

list_results() {
  local step files time
  files=$(present_files)
  printf '\n== the steps; their logs are in %s\n' "$results"
  for step in "${steps[@]}"; do
    time=$(cut -d ' ' -f 3- "$results/$step" 2>/dev/null || true)
    printf '%-12s %7s  %s\n' "$step" "$time" "$(result_of "$step" "$files")"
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
  local step files
  for step; do
    if [[ " ${steps[*]} " != *" $step "* || $step = *" "* ]]; then
      echo "there is no step '$step': give --list, or some of ${steps[*]}" >&2
      exit 2
    fi
  done

  local chosen=("${@:-${steps[@]}}")
  trap list_results EXIT
  trap 'exit 130' INT TERM
  for step in "${chosen[@]}"; do
    if [ $# -gt 0 ] || [ "$(result_of "$step" "$(present_files)")" != passed ]; then
      run_and_record "$step"
    fi
  done
  files=$(present_files)
  for step in "${chosen[@]}"; do
    [ "$(result_of "$step" "$files")" = passed ] || exit 1
  done
}
