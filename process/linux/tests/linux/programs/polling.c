#include "check.h"
#include <sys/epoll.h>

#define WANT(flags) (&(struct epoll_event){flags, {.u64 = 0x100000007}})

int ends[2];
struct epoll_event events[4];

void write_later(void) {
    usleep(2000);
    write(ends[1], "x", 1);
}

void with_poll(void) {
    pipe(ends);
    struct pollfd all[] = {{ends[0], POLLRDNORM}, {-1, POLLIN}, {ends[1], POLLWRNORM}, {CLOSED}};
    CALL(poll, all, 2, 1);
    CALL(poll, NULL, 0, 1);
    spawn(write_later);
    CALL(poll, all, 1, 5000);
    CALL(ppoll, all, 4, MILLIS(0));
    for (int i = 0; i < 4; i++) {
        SHOW(all[i].revents);
    }
}

void with_select(void) {
    pipe(ends);
    uint64_t readers = 1 << ends[0];
    struct timeval timeout = {0, 1000};
    CALL(select, 9, &readers, NULL, NULL, &timeout);
    SHOW(readers);
    SHOW(timeout.tv_usec);
    readers = 1 << ends[0];
    spawn(write_later);
    CALL(pselect6, 9, &readers);
    CALL(select, 9, &readers, MASK(1 << ends[1]), MASK(1 << ends[0]));
    read(ends[0], buffer, 1);
    close(ends[1]);
    CALL(select, 9, &readers);
    CALL(select, 9, MASK(1 << 8));
    CALL(select, -1);
}

void epoll_errors(void) {
    pipe(ends);
    CALL(epoll_create, 0);
    int epoll = CALL(epoll_create1, EPOLL_CLOEXEC);
    CALL(epoll_ctl, epoll, EPOLL_CTL_MOD, ends[0], WANT(EPOLLIN));
    CALL(epoll_ctl, epoll, EPOLL_CTL_DEL, ends[0]);
    CALL(epoll_ctl, epoll, EPOLL_CTL_ADD, ends[0], WANT(EPOLLIN));
    CALL(epoll_ctl, epoll, EPOLL_CTL_ADD, ends[0], WANT(EPOLLIN));
    CALL(epoll_ctl, epoll, EPOLL_CTL_ADD, epoll, WANT(EPOLLIN));
    CALL(epoll_ctl, epoll, EPOLL_CTL_ADD, CLOSED, WANT(EPOLLIN));
    CALL(epoll_ctl, epoll, EPOLL_CTL_ADD, create("a", ""), WANT(EPOLLIN));
    CALL(epoll_ctl, epoll, EPOLL_CTL_ADD, open("/dev/null", O_RDONLY), WANT(EPOLLIN));
    CALL(epoll_wait, epoll, events, 0);
    CALL(epoll_wait, ends[0], events, 1);
}

void triggers(void) {
    int epoll = epoll_create(1);
    int kinds[] = {0, EPOLLET, EPOLLONESHOT};
    for (int i = 0; i < 3; i++) {
        pipe(ends);
        epoll_ctl(epoll, EPOLL_CTL_ADD, ends[0], WANT(EPOLLIN | kinds[i]));
        spawn(write_later);
        CALL(epoll_wait, epoll, events, 4, -1);
        wait(NULL);
        SHOW(events[0].events);
        SHOW(events[0].data.u64);
        CALL(epoll_wait, epoll, events, 4, 1);
        write(ends[1], "y", 1);
        CALL(epoll_wait, epoll, events, 4, 0);
        epoll_ctl(epoll, EPOLL_CTL_MOD, ends[0], WANT(EPOLLIN | kinds[i]));
        CALL(epoll_wait, epoll, events, 4, 1);
        close(ends[0]);
        CALL(epoll_wait, epoll, events, 4, 0);
    }
}

void copies_in_an_epoll(void) {
    pipe(ends);
    int epoll = epoll_create(1);
    int copy = dup(ends[1]);
    CALL(epoll_ctl, epoll, EPOLL_CTL_ADD, ends[1], WANT(EPOLLOUT));
    CALL(epoll_ctl, epoll, EPOLL_CTL_ADD, copy, WANT(EPOLLOUT));
    close(copy);
    CALL(epoll_wait, epoll, events, 4, 0);
    if (fork() == 0) {
        CALL(epoll_ctl, epoll, EPOLL_CTL_DEL, ends[1]);
        _exit(0);
    }
    wait(NULL);
    CALL(epoll_wait, epoll, events, 4, 0);
    close(ends[1]);
    CALL(epoll_wait, epoll, events, 4, 0);
}

void nested_epolls(void) {
    pipe(ends);
    int inner = epoll_create(1);
    int outer = epoll_create(1);
    epoll_ctl(inner, EPOLL_CTL_ADD, ends[0], WANT(EPOLLIN));
    epoll_ctl(outer, EPOLL_CTL_ADD, inner, WANT(EPOLLIN));
    CALL(epoll_ctl, inner, EPOLL_CTL_ADD, outer, WANT(EPOLLIN));
    EVENTS(outer);
    write(ends[1], "x", 1);
    EVENTS(outer);
    read(ends[0], buffer, 1);
    spawn(write_later);
    CALL(epoll_wait, outer, events, 4, -1);
}

void signal_masks(void) {
    catch(SIGUSR1, SA_RESTART);
    block(BIT(SIGUSR1));
    raise(SIGUSR1);
    CALL(ppoll, NULL, 0, MILLIS(1), MASK(BIT(SIGUSR1) | BIT(SIGINT)), 8);
    SHOW(blocked());
    CALL(ppoll, NULL, 0, NULL, MASK(0), 8);
    raise(SIGUSR1);
    struct iovec mask = {MASK(0), 8};
    CALL(pselect6, 0, NULL, NULL, NULL, NULL, &mask);
    raise(SIGUSR1);
    CALL(epoll_pwait, epoll_create(1), events, 4, -1, MASK(0), 8L);
    SHOW(caught);
    SHOW(blocked());
}

int main(void) {
    RUN(with_poll);
    RUN(with_select);
    RUN(epoll_errors);
    RUN(triggers);
    RUN(copies_in_an_epoll);
    RUN(nested_epolls);
    RUN(signal_masks);
}
