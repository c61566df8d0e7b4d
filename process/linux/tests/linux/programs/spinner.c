// Waits for another thread in a loop without a system call. With an argument, the loop also counts.
#include <pthread.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
volatile int round_number;
long count;

void *advance(void *unused) {
    for (int i = 0; i < 3; i++) {
        usleep(10000);
        // Whether this must wait depends on where the other thread was stopped.
        pthread_mutex_lock(&lock);
        round_number++;
        pthread_mutex_unlock(&lock);
    }
    return unused;
}

int main(int arguments, char **unused) {
    pthread_t thread;
    pthread_create(&thread, NULL, advance, unused);
    while (round_number < 1) {
        // This changes memory, but leaves the registers as they were.
        if (arguments > 1) __asm__ volatile("incq %0" : "+m"(count));
    }
    while (round_number < 3) {
        pthread_mutex_lock(&lock);
        pthread_mutex_unlock(&lock);
    }
    printf("done at %ld\n", (long)clock());
}
