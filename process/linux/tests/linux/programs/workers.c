// How a server and its worker processes reach each other.
#include "check.h"
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/un.h>

int signals, ends[2];

void signal_parent(void) {
    usleep(2000);
    kill(getppid(), SIGURG);
    _exit(7);
}

void look_at_signals(void) {
    EVENTS(signals);
}

void signal_descriptors(void) {
    struct signalfd_siginfo info;
    block(BIT(SIGURG) | BIT(SIGCHLD) | BIT(SIGUSR1));
    signals = CALL(signalfd4, -1, MASK(BIT(SIGURG)), 8, SFD_NONBLOCK);
    CALL(read, signals, &info, sizeof info);
    CALL(read, signals, &info, 8);
    int epoll = epoll_create1(0);
    epoll_ctl(epoll, EPOLL_CTL_ADD, signals, &(struct epoll_event){EPOLLIN});
    int child = spawn(signal_parent);
    CALL(epoll_wait, epoll, buffer, 1, -1);
    int blocking = CALL(signalfd, -1, MASK(BIT(SIGCHLD)), 8);
    CALL(read, blocking, &info, sizeof info);
    SHOW(info.ssi_status);
    RUN(look_at_signals);
    EVENTS(signals);
    CALL(read, signals, &info, sizeof info);
    SHOW(info.ssi_signo == SIGURG && info.ssi_pid == child);
    CALL(epoll_wait, epoll, buffer, 1, 0);
    siginfo_t queued = {.si_code = SI_QUEUE, .si_value.sival_int = 5};
    CALL(rt_sigqueueinfo, getpid(), SIGUSR1, &queued);
    CALL(rt_tgsigqueueinfo, getpid(), getpid(), SIGUSR1, &queued);
    CALL(signalfd, signals, MASK(BIT(SIGUSR1)), 8);
    CALL(epoll_wait, epoll, buffer, 1, 0);
    CALL(read, signals, &info, sizeof info);
    SHOW(info.ssi_int);
}

void follow_parent(void) {
    CALL(prctl, PR_SET_PDEATHSIG, SIGTERM);
    write(ends[1], "x", 1);
    pause();
}

void leave_orphan(void) {
    pipe(ends);
    spawn(follow_parent);
    read(ends[0], buffer, 1);
}

void orphans(void) {
    CALL(prctl, PR_SET_CHILD_SUBREAPER, 1);
    RUN(leave_orphan);
    SHOW(status_of(-1));
}

struct rights {
    struct cmsghdr header;
    int fd;
};

void pass(int fd, char *text) {
    struct rights rights = {{CMSG_LEN(sizeof fd), SOL_SOCKET, SCM_RIGHTS}, fd};
    struct msghdr message = {NULL, 0, &(struct iovec){text, strlen(text)}, 1, &rights, sizeof rights};
    CALL(sendmsg, ends[0], &message);
}

int take(int room) {
    struct rights rights = {.fd = -1};
    struct msghdr message = {NULL, 0, &(struct iovec){buffer, 99}, 1, &rights, room};
    FILL(recvmsg, ends[1], &message);
    SHOW(message.msg_flags);
    SHOW(message.msg_controllen);
    return rights.fd;
}

void passed_descriptors(void) {
    for (int kind = SOCK_STREAM; kind <= SOCK_DGRAM; kind++) {
        int line[2];
        pipe(line);
        socketpair(AF_UNIX, kind, 0, ends);
        pass(CLOSED, "bad");
        pass(line[1], "taken");
        pass(line[1], "no room");
        pass(line[1], "read");
        write(ends[0], "plain", 5);
        pass(line[1], "unread");
        close(line[1]);
        int taken = take(sizeof(struct rights));
        CALL(write, taken, "x", 1);
        close(taken);
        take(0);
        FILL(read, ends[1], buffer, 99);
        FILL(read, ends[1], buffer, 3);
        EVENTS(line[0]);
        close(ends[1]);
        EVENTS(line[0]);
    }
}

void named_sockets(void) {
    struct sockaddr_un first = {AF_UNIX, "first"}, second = {AF_UNIX, "second"}, third = {AF_UNIX, "third"}, from;
    int server = socket(AF_UNIX, SOCK_DGRAM, 0);
    int client = socket(AF_UNIX, SOCK_DGRAM, 0);
    CALL(bind, server, &first, sizeof first);
    CALL(bind, client, &second, sizeof second);
    CALL(connect, client, &first, sizeof first);
    CALL(write, client, "ask", 3);
    FILL(recvfrom, server, buffer, 9, 0, &from, INT(sizeof from));
    TEXT(from.sun_path);
    SHOW(sendto(server, "answer", 6, 0, (void *)&from, sizeof from));
    FILL(read, client, buffer, 9);
    server = socket(AF_UNIX, SOCK_SEQPACKET, 0);
    client = socket(AF_UNIX, SOCK_SEQPACKET, 0);
    CALL(bind, server, &third, sizeof third);
    CALL(listen, server, 1);
    CALL(connect, client, &first, sizeof first);
    CALL(connect, client, &third, sizeof third);
    write(client, "one", 3);
    write(client, "two", 3);
    FILL(read, accept(server, NULL, NULL), buffer, 9);
}

void input_signals(void) {
    block(BIT(SIGIO));
    socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
    CALL(fcntl, ends[0], F_SETOWN, getpid());
    CALL(ioctl, ends[0], FIOASYNC, INT(1));
    SHOW(fcntl(ends[0], F_GETOWN) == getpid());
    CALL(fcntl, ends[0], F_GETFL);
    CALL(rt_sigtimedwait, MASK(BIT(SIGIO)), NULL, MILLIS(1), 8);
    write(ends[1], "x", 1);
    CALL(rt_sigtimedwait, MASK(BIT(SIGIO)), NULL, NULL, 8);
}

void same_user(void) {
    CALL(setreuid, -1, getuid());
    CALL(setregid, -1, getgid());
    SHOW(RAW(setfsuid, -1) == getuid());
    SHOW(RAW(setfsgid, -1) == getgid());
    SHOW(RAW(setgroups, -1));
    CALL(sched_setparam, 0, INT(0));
    CALL(mlock2, buffer, 1);
}

int main(void) {
    RUN(signal_descriptors);
    RUN(orphans);
    RUN(passed_descriptors);
    RUN(named_sockets);
    RUN(input_signals);
    RUN(same_user);
}
