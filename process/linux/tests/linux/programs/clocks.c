#include "check.h"
#include <sys/time.h>

void reading(void) {
    struct timespec now;
    for (int clock = CLOCK_REALTIME; clock <= CLOCK_BOOTTIME; clock++) {
        CALL(clock_getres, clock, &now);
        CALL(clock_gettime, clock, &now);
        // The C library reads most clocks without a system call.
        long passed = millis_of(clock) - (now.tv_sec * 1000 + now.tv_nsec / 1000000);
        SHOW(passed >= 0 && passed < 60000);
    }
    CALL(clock_gettime, 77, &now);
    SHOW(clock_gettime(77, &now));
    CALL(clock_gettime, CLOCK_REALTIME, UNMAPPED);
    CALL(clock_getres, CLOCK_REALTIME, NULL);
    struct timeval day;
    CALL(gettimeofday, &day);
    SHOW(labs(day.tv_sec - RAW(time)) < 60);
    gettimeofday(&day, NULL);
    SHOW(labs(day.tv_sec - time(NULL)) < 60);
    SHOW(millis_of(CLOCK_PROCESS_CPUTIME_ID) < 60000);
    TRY(times, buffer);
}

void sleeping(void) {
    long start = millis_of(CLOCK_MONOTONIC);
    CALL(nanosleep, MILLIS(2));
    CALL(clock_nanosleep, CLOCK_REALTIME, 0, MILLIS(2));
    SHOW(millis_of(CLOCK_MONOTONIC) - start >= 4);
    CALL(nanosleep, MILLIS(0));
    CALL(nanosleep, MILLIS(-1));
    CALL(nanosleep, NULL);
    for (int clock = CLOCK_REALTIME; clock <= CLOCK_MONOTONIC; clock++) {
        long due = millis_of(clock) + 3;
        CALL(clock_nanosleep, clock, TIMER_ABSTIME, MILLIS(due));
        SHOW(millis_of(clock) >= due);
        CALL(clock_nanosleep, clock, TIMER_ABSTIME, MILLIS(1));
    }
}

void busy_waiting(void) {
    long due = millis_of(CLOCK_MONOTONIC) + 3;
    while (millis_of(CLOCK_MONOTONIC) < due) {}
}

int main(void) {
    RUN(reading);
    RUN(sleeping);
    RUN(busy_waiting);
}
