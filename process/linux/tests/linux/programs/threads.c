#include "check.h"
#include <pthread.h>
#include <sys/prctl.h>

pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
pthread_t first;
int total;
int ends[2];

pthread_t start(void *(*function)(void *)) {
    pthread_t thread;
    pthread_create(&thread, NULL, function, NULL);
    return thread;
}

long result_of(pthread_t thread) {
    void *result;
    pthread_join(thread, &result);
    return (long)result;
}

void *add(void *unused) {
    for (int i = 0; i < 20; i++) {
        pthread_mutex_lock(&mutex);
        int before = total;
        RAW(sched_yield);
        total = before + 1;
        pthread_mutex_unlock(&mutex);
    }
    return NULL;
}

void locking(void) {
    pthread_t other = start(add);
    add(NULL);
    result_of(other);
    SHOW(total);
}

void *describe(void *unused) {
    SHOW(RAW(gettid) == getpid());
    SHOW(blocked());
    CALL(prctl, PR_SET_NAME, "a name that is too long");
    CALL(prctl, PR_GET_NAME, buffer);
    TEXT(buffer);
    return NULL;
}

void attributes(void) {
    block(BIT(SIGUSR2));
    result_of(start(describe));
    CALL(prctl, PR_GET_NAME, buffer);
    TEXT(buffer);
    pthread_attr_t own;
    SHOW(pthread_getattr_np(pthread_self(), &own));
}

void *read_pipe(void *unused) {
    return (void *)read(ends[0], buffer, 9);
}

void cancelling(void) {
    pipe(ends);
    pthread_t reader = start(read_pipe);
    usleep(1000);
    pthread_cancel(reader);
    SHOW(result_of(reader));
}

void *take_signal(void *unused) {
    CALL(rt_sigsuspend, MASK(0), 8);
    return NULL;
}

void signal_for_the_process(void) {
    catch(SIGUSR1, 0);
    block(BIT(SIGUSR1));
    pthread_t taker = start(take_signal);
    usleep(1000);
    kill(getpid(), SIGUSR1);
    result_of(taker);
    SHOW(caught);
}

void *outlive(void *unused) {
    SHOW(result_of(first));
    TEXT(content("real/a"));
    exit(3);
}

void first_thread_ends_first(void) {
    first = pthread_self();
    start(outlive);
    pthread_exit((void *)7);
}

void *execute(void *unused) {
    execl("/bin/sh", "sh", "-c", "exit 4", NULL);
    return NULL;
}

void execution_ends_other_threads(void) {
    pipe(ends);
    start(read_pipe);
    execute(NULL);
}

void later_thread_executes(void) {
    result_of(start(execute));
}

// It finds its descriptor ready, so it mostly leaves the signal to others.
void *poll_briefly_unblocked(void *unused) {
    RAW(ppoll, &(struct pollfd){ends[0], POLLIN}, 1, NULL, MASK(0), 8);
    return NULL;
}

void signal_outlives_a_thread(void) {
    catch(SIGUSR1, 0);
    for (int i = 0; i < 8; i++) {
        block(BIT(SIGUSR1));
        pipe(ends);
        pthread_t poller = start(poll_briefly_unblocked);
        usleep(1000);
        write(ends[1], "x", 1);
        kill(getpid(), SIGUSR1);
        result_of(poller);
        block(0);
    }
    SHOW(caught);
}

volatile int turn;

void *spin(void *unused) {
    while (turn == 0) {}
    turn = 2;
    return NULL;
}

void spinning(void) {
    start(spin);
    usleep(1000);
    turn = 1;
    while (turn == 1) {}
}

void *name_by_id(void *unused) {
    CALL(kill, gettid(), 0);
    SHOW(getpgid(gettid()) == getpgrp());
    return NULL;
}

void id_of_a_thread(void) {
    result_of(start(name_by_id));
}

int main(void) {
    RUN(locking);
    RUN(attributes);
    RUN(cancelling);
    RUN(signal_for_the_process);
    RUN(first_thread_ends_first);
    RUN(execution_ends_other_threads);
    RUN(later_thread_executes);
    RUN(signal_outlives_a_thread);
    RUN(spinning);
    RUN(id_of_a_thread);
}
