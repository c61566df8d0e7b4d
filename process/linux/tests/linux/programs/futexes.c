#include "check.h"
#include <linux/futex.h>
#include <pthread.h>
#include <semaphore.h>

int word;
int other;

void *wait_for_bit(void *address) {
    return (void *)RAW(futex, address, FUTEX_WAIT_BITSET, 0, NULL, NULL, 1L);
}

void timeouts(void) {
    CALL(futex, &word, FUTEX_WAIT_PRIVATE, 1);
    CALL(futex, &word, FUTEX_WAIT_PRIVATE, 0, MILLIS(1));
    CALL(futex, &word, FUTEX_WAIT_BITSET, 0, MILLIS(1), NULL, -1L);
    long due = millis_of(CLOCK_REALTIME) + 3;
    CALL(futex, &word, FUTEX_WAIT_BITSET | FUTEX_CLOCK_REALTIME, 0, MILLIS(due), NULL, -1L);
    SHOW(millis_of(CLOCK_REALTIME) >= due);
    CALL(futex, &word, FUTEX_WAKE, 1);
    CALL(futex, UNMAPPED, FUTEX_WAIT);
    CALL(futex, (char *)&word + 1, FUTEX_WAKE, 1);
}

void requeueing(void) {
    pthread_t thread;
    pthread_create(&thread, NULL, wait_for_bit, &word);
    CALL(futex, &word, FUTEX_CMP_REQUEUE, 0, 1, &other, 5L);
    while (RAW(futex, &word, FUTEX_CMP_REQUEUE, 0, 1, &other, 0L) == 0) {
        usleep(500);
    }
    CALL(futex, &word, FUTEX_WAKE, 1);
    TRY(futex, &other, FUTEX_WAKE, 1);
    SHOW(pthread_join(thread, NULL));
}

void *shared_page(int fd) {
    return mmap(NULL, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED | (fd < 0 ? MAP_ANONYMOUS : 0), fd, 0);
}

void between_processes(void) {
    int *shared = shared_page(-1);
    if (fork() == 0) {
        wait_for_bit(shared);
        _exit(RAW(futex, &word, FUTEX_WAIT, 0, MILLIS(5)));
    }
    while (RAW(futex, shared, FUTEX_WAKE, 9) == 0) {
        usleep(500);
    }
    usleep(1000);
    CALL(futex, &word, FUTEX_WAKE, 1);
    SHOW(status_of(-1));
}

void in_a_file(void) {
    int fd = create("a", "");
    ftruncate(fd, PAGE);
    sem_t *semaphore = shared_page(fd);
    sem_init(semaphore, 1, 0);
    if (fork() == 0) {
        usleep(2000);
        _exit(sem_post(shared_page(fd)));
    }
    SHOW(sem_wait(semaphore));
}

void dead_owner(void) {
    pthread_mutex_t *mutex = shared_page(-1);
    pthread_mutexattr_t attributes;
    pthread_mutexattr_init(&attributes);
    pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST);
    pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
    pthread_mutex_init(mutex, &attributes);
    if (fork() == 0) {
        _exit(pthread_mutex_lock(mutex));
    }
    wait(NULL);
    SHOW(pthread_mutex_trylock(mutex));
}

int main(void) {
    RUN(timeouts);
    RUN(requeueing);
    RUN(between_processes);
    RUN(in_a_file);
    RUN(dead_owner);
}
