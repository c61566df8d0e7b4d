// Threads take a lock again and again, and the first one needs it now and then. Prints its longest wait in milliseconds.
// The arguments are the number of those threads, and whether they read the clock.
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
int reads_clock;

long now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

void *loop(void *unused) {
    for (;;) {
        pthread_mutex_lock(&lock);
        if (reads_clock) now();
        pthread_mutex_unlock(&lock);
    }
    return unused;
}

int main(int count, char **arguments) {
    if (count != 3) return 2;
    reads_clock = atoi(arguments[2]);
    pthread_t thread;
    for (int i = 0; i < atoi(arguments[1]); i++) pthread_create(&thread, NULL, loop, NULL);
    long longest = 0;
    for (int i = 0; i < 10; i++) {
        usleep(50000);
        long before = now();
        pthread_mutex_lock(&lock);
        pthread_mutex_unlock(&lock);
        if (now() - before > longest) longest = now() - before;
    }
    printf("%ld\n", longest);
}
