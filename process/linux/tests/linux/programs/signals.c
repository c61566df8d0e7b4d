#include "check.h"
#include <linux/futex.h>
#include <setjmp.h>
#include <sys/time.h>

void handlers(void) {
    catch(SIGUSR1, 0);
    CALL(kill, getpid(), SIGUSR1);
    SHOW(last.si_code);
    SHOW(last.si_pid == getpid());
    SHOW(last.si_uid == getuid());
    CALL(tgkill, getpid(), gettid(), SIGUSR1);
    SHOW(last.si_code);
    CALL(tkill, gettid(), SIGUSR1);
    SHOW(caught);
    CALL(kill, getpid(), 65);
    CALL(kill, getpid(), SIGWINCH);
    CALL(rt_sigaction, SIGKILL, buffer, NULL, 8);
    CALL(rt_sigaction, 65, NULL, buffer, 8);
    CALL(rt_sigaction, 0, NULL, buffer, 8);
    abort();
}

void masks(void) {
    catch(SIGUSR1, 0);
    catch(SIGRTMIN, 0);
    CALL(rt_sigprocmask, SIG_BLOCK, MASK(-1), NULL, 8);
    CALL(rt_sigprocmask, 9, MASK(0), NULL, 8);
    SHOW(blocked());
    for (int i = 0; i < 2; i++) {
        raise(SIGUSR1);
        raise(SIGUSR2);
        raise(SIGRTMIN);
    }
    signal(SIGUSR2, SIG_IGN);
    uint64_t pending;
    CALL(rt_sigpending, &pending, 8);
    SHOW(pending);
    RAW(rt_sigprocmask, SIG_UNBLOCK, MASK(-1), NULL, 8);
    SHOW(caught);
}

void taking(void) {
    block(BIT(SIGUSR1) | BIT(SIGCHLD));
    CALL(rt_sigtimedwait, MASK(BIT(SIGUSR1)), &last, MILLIS(1), 8);
    if (fork() == 0) {
        usleep(2000);
        _exit(kill(getppid(), SIGUSR1));
    }
    CALL(rt_sigtimedwait, MASK(BIT(SIGUSR1)), &last, NULL, 8);
    CALL(rt_sigtimedwait, MASK(BIT(SIGCHLD)), &last, NULL, 8);
    SHOW(last.si_code);
}

// The signal repeats, so one comes while the call waits.
void tick(int flags) {
    catch(SIGALRM, flags);
    struct itimerval often = {{0, 2000}, {0, 2000}};
    CALL(setitimer, ITIMER_REAL, &often);
}

void interruptions(void) {
    int ends[2];
    pipe(ends);
    tick(0);
    CALL(pause);
    CALL(read, ends[0], buffer, 1);
    SHOW(write(ends[1], buffer, sizeof buffer) > 0);
    CALL(futex, INT(0), FUTEX_WAIT, 0);
    struct timespec left = {0};
    CALL(nanosleep, MILLIS(150000), &left);
    SHOW(left.tv_sec / 100);
    CALL(nanosleep, &(struct timespec){INT64_MAX});
}

void restarts(void) {
    int ends[2];
    pipe(ends);
    tick(SA_RESTART);
    CALL(poll, NULL, 0, -1);
    CALL(nanosleep, MILLIS(9000));
    CALL(futex, INT(0), FUTEX_WAIT, 0, MILLIS(9000));
    if (fork() == 0) {
        SHOW(usleep(6000));
        _exit(write(ends[1], "x", 1));
    }
    CALL(read, ends[0], buffer, 1);
}

void alarms(void) {
    CALL(alarm, 150);
    struct itimerval left;
    CALL(getitimer, ITIMER_REAL, &left);
    SHOW(left.it_value.tv_sec / 100);
    SHOW(alarm(0) / 100);
    CALL(alarm, 0);
    ualarm(1000, 0);
    pause();
}

void timers(void) {
    block(BIT(SIGUSR1));
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR1, .sigev_value = {7}};
    int timer;
    CALL(timer_create, CLOCK_MONOTONIC, &event, &timer);
    struct itimerspec setting = {{150, 0}, *MILLIS(1)};
    CALL(timer_settime, timer, 0, &setting);
    CALL(rt_sigtimedwait, MASK(BIT(SIGUSR1)), &last, NULL, 8);
    SHOW(last.si_code);
    SHOW(last.si_int);
    CALL(timer_gettime, timer, &setting);
    SHOW(setting.it_value.tv_sec / 100);
    CALL(timer_delete, timer);
    CALL(timer_delete, timer);
}

sigjmp_buf before_fault;

void recover(int signal, siginfo_t *info, void *context) {
    stack_t stack;
    sigaltstack(NULL, &stack);
    SHOW(stack.ss_flags);
    SHOW(info->si_addr);
    SHOW(blocked());
    siglongjmp(before_fault, 1);
}

void faults(void) {
    stack_t stack = {buffer, 0, sizeof buffer};
    CALL(sigaltstack, &stack);
    struct sigaction action = {.sa_sigaction = recover, .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_RESETHAND};
    sigaction(SIGSEGV, &action, NULL);
    SHOW(sigsetjmp(before_fault, 1));
    SHOW(blocked());
    *(volatile int *)UNMAPPED = 1;
}

int main(void) {
    RUN(handlers);
    RUN(masks);
    RUN(taking);
    RUN(interruptions);
    RUN(restarts);
    RUN(alarms);
    RUN(timers);
    RUN(faults);
}
