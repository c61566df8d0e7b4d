// Waits for five seconds in several ways. The argument says how long that takes on the wall clock's deadlines.
#define _GNU_SOURCE
#include <assert.h>
#include <errno.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum way { FUTEX, SLEEP, SIGNAL, DESCRIPTOR, CANCELLED, RELATIVE, MONOTONIC, WAYS };

long millis(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

void ignore(int number) {}

void wait_by(enum way way) {
    int clock = way == MONOTONIC ? CLOCK_MONOTONIC : CLOCK_REALTIME;
    struct itimerspec due = {0};
    clock_gettime(clock, &due.it_value);
    due.it_value.tv_sec += 5;
    if (way == FUTEX) {
        sem_t never;
        sem_init(&never, 0, 0);
        sem_timedwait(&never, &due.it_value);
    } else if (way == SIGNAL) {
        timer_t timer;
        signal(SIGALRM, ignore);
        timer_create(clock, NULL, &timer);
        timer_settime(timer, TIMER_ABSTIME, &due, NULL);
        pause();
    } else if (way == DESCRIPTOR || way == CANCELLED) {
        int timer = timerfd_create(clock, 0);
        long count;
        timerfd_settime(timer, TFD_TIMER_ABSTIME | (way == CANCELLED ? TFD_TIMER_CANCEL_ON_SET : 0), &due, NULL);
        assert(read(timer, &count, sizeof count) > 0 || errno == ECANCELED);
    } else if (way == RELATIVE) {
        clock_nanosleep(clock, 0, &(struct timespec){5}, NULL);
    } else {
        clock_nanosleep(clock, TIMER_ABSTIME, &due.it_value, NULL);
    }
}

int main(int count, char **words) {
    int moved = atoi(words[1]);
    int expected[WAYS] = {moved, moved, moved, moved, [CANCELLED] = 1, [RELATIVE] = 5, [MONOTONIC] = 5};
    for (enum way way = 0; way < WAYS; way++) {
        if (fork() == 0) {
            long start = millis();
            wait_by(way);
            long seconds = (millis() - start + 500) / 1000;
            printf("way %d takes %ld s\n", way, seconds);
            return seconds != expected[way];
        }
    }
    int status;
    while (wait(&status) > 0) {
        assert(status == 0);
    }
    puts("done");
}
