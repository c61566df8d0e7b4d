<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="own.Ada Example" tests="2" failures="0" errors="0" skipped="0">
    <testcase classname="own.Ada Example" name="increasing"><system-out>4 of 4 points, tried: 3 seeds, 6 runs, 6 schedules, 0 states, 0 unknown</system-out></testcase>
    <testcase classname="own.Ada Example" name="restarts"><system-out>6 of 6 points, tried: 10 seeds, 22 runs, 22 schedules, 0 states, 0 unknown</system-out></testcase>
  </testsuite>
</testsuites>
