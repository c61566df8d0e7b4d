#!/usr/bin/env bash
# Grades this repository with the public seeds. Each requirement becomes an output of the step.
set -euo pipefail
assignment=@ASSIGNMENT@
work=$RUNNER_TEMP

mkdir -p "$work/submissions/$assignment"
cp -RP . "$work/submissions/$assignment/student"

# Exit code 3 reports runs without a verdict. The other runs still count.
"$work/orrery/bin/orrery" grade "$work/submissions" --course .github/orrery/course.toml --out "$work/marks" --allow-unisolated || [ $? = 3 ]
cat "$work/marks/classroom/$assignment/student.txt" >>"$GITHUB_OUTPUT"
cat "$work/marks/students/student/marks.md" >>"$GITHUB_STEP_SUMMARY"
