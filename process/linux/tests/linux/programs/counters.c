#include "check.h"
#include <sys/eventfd.h>
#include <sys/timerfd.h>

uint64_t count;

void events(void) {
    int fd = CALL(eventfd2, 2, EFD_NONBLOCK);
    CALL(write, fd, &(uint64_t){3}, 8);
    CALL(write, fd, &count, 4);
    CALL(read, fd, &count, 4);
    CALL(read, fd, &count, 8);
    SHOW(count);
    CALL(read, fd, &count, 8);
    EVENTS(fd);
    CALL(write, fd, &(uint64_t){UINT64_MAX}, 8);
    CALL(write, fd, &(uint64_t){UINT64_MAX - 1}, 8);
    EVENTS(fd);
    CALL(write, fd, &(uint64_t){1}, 8);
    CALL(read, eventfd(5, EFD_SEMAPHORE), &count, 8);
    SHOW(count);
    fd = CALL(eventfd, 0);
    if (fork() == 0) {
        usleep(2000);
        _exit(eventfd_write(fd, 1));
    }
    CALL(read, fd, buffer, 99);
}

void timers(void) {
    CALL(timerfd_create, 77);
    int fd = CALL(timerfd_create, CLOCK_MONOTONIC);
    struct itimerspec slow = {{7, 0}, {150, 0}};
    struct itimerspec fast = {*MILLIS(1), *MILLIS(1)};
    struct itimerspec old;
    CALL(timerfd_settime, fd, 0, &slow);
    EVENTS(fd);
    CALL(timerfd_gettime, fd, &old);
    SHOW(old.it_value.tv_sec / 100);
    CALL(timerfd_settime, fd, 0, &fast, &old);
    SHOW(old.it_interval.tv_sec);
    usleep(5000);
    CALL(timerfd_gettime, fd, &old);
    CALL(read, fd, &count, 8);
    SHOW(count >= 4);
    CALL(timerfd_settime, fd, 0, &(struct itimerspec){0});
    EVENTS(fd);
    CALL(write, fd, &count, 8);
}

void absolute_timers(void) {
    for (int clock = CLOCK_REALTIME; clock <= CLOCK_MONOTONIC; clock++) {
        int fd = timerfd_create(clock, 0);
        long due = millis_of(clock) + 3;
        CALL(timerfd_settime, fd, TFD_TIMER_ABSTIME, &(struct itimerspec){.it_value = *MILLIS(due)});
        CALL(read, fd, &count, 8);
        SHOW(millis_of(clock) >= due);
        CALL(timerfd_settime, fd, TFD_TIMER_ABSTIME, &(struct itimerspec){.it_value = *MILLIS(1)});
        CALL(read, fd, &count, 8);
    }
}

int main(void) {
    RUN(events);
    RUN(timers);
    RUN(absolute_timers);
}
