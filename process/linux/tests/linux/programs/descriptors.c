#include "check.h"

void copies(void) {
    int fd = create("a", "abcdef");
    int copy = CALL(dup, fd);
    FILL(read, fd, buffer, 2);
    CALL(close, fd);
    CALL(close, fd);
    FILL(read, copy, buffer, 2);
    CALL(dup, copy);
    CALL(dup, CLOSED);
    CALL(dup2, fd, fd);
    CALL(dup2, CLOSED, fd);
    CALL(dup2, fd, -1);
    CALL(dup3, fd, fd, 0);
    CALL(dup3, fd, 10, O_CLOEXEC);
    CALL(dup2, 10, 10);
    CALL(fcntl, 10, F_GETFD);
    CALL(fcntl, 10, F_DUPFD, 10);
    CALL(fcntl, 11, F_GETFD);
    CALL(fcntl, 10, F_DUPFD_CLOEXEC, 10);
    CALL(fcntl, 10, F_DUPFD, -1);
    CALL(close_range, 11, 11, CLOSE_RANGE_CLOEXEC);
    CALL(fcntl, 11, F_GETFD);
    CALL(close_range, 4, ~0U);
    CALL(close_range, 5, 4);
    CALL(fcntl, 12, F_GETFD);
    TEXT(content("/proc/self/fd/3"));
    TEXT(content("/dev/fd/3"));
}

void flags(void) {
    int fd = create("b", "abc");
    int copy = dup(fd);
    CALL(fcntl, fd, F_SETFL, O_APPEND | O_NONBLOCK);
    SHOW(fcntl(copy, F_GETFL) & (O_ACCMODE | O_APPEND | O_NONBLOCK));
    CALL(ioctl, fd, FIONREAD, buffer);
    SHOW(*(int *)buffer);
    write(copy, "d", 1);
    TEXT(content("b"));
    CALL(fcntl, fd, F_SETFD, FD_CLOEXEC);
    CALL(fcntl, copy, F_GETFD);
    CALL(ioctl, copy, FIOCLEX);
    CALL(fcntl, copy, F_GETFD);
    CALL(ioctl, copy, FIONCLEX);
    CALL(fcntl, copy, F_GETFD);
    CALL(ioctl, fd, TCGETS, buffer);
    CALL(ioctl, CLOSED, TCGETS, buffer);
}

void whole_locks(void) {
    int one = create("c", "");
    int other = open("c", O_RDONLY);
    CALL(flock, one, LOCK_SH);
    CALL(flock, other, LOCK_SH);
    CALL(flock, other, LOCK_UN);
    CALL(flock, one, LOCK_EX);
    CALL(flock, other, LOCK_SH | LOCK_NB);
    CALL(flock, other, 0);
    if (fork() == 0) {
        usleep(2000);
        _exit(0);
    }
    close(one);
    CALL(flock, other, LOCK_EX);
}

#define RANGE(type, start, length) (&(struct flock){type, SEEK_SET, start, length})

void other_locker(void) {
    struct flock *held = RANGE(F_WRLCK, 0, 0);
    CALL(fcntl, 3, F_GETLK, held);
    SHOW(held->l_type);
    SHOW(held->l_start);
    SHOW(held->l_len);
    SHOW(held->l_pid == getppid());
    CALL(fcntl, 3, F_SETLK, RANGE(F_RDLCK, 4, 1));
    CALL(fcntl, 3, F_SETLK, RANGE(F_WRLCK, 5, 1));
}

void range_locks(void) {
    int fd = create("d", "");
    CALL(fcntl, fd, F_SETLK, RANGE(F_WRLCK, 2, 3));
    RUN(other_locker);
    CALL(fcntl, fd, F_OFD_SETLK, RANGE(F_WRLCK, 2, 1));
    CALL(fcntl, fd, F_SETLKW, RANGE(F_WRLCK, 5, 1));
    close(dup(fd));
    RUN(other_locker);
    CALL(fcntl, open("d", O_RDONLY), F_SETLK, RANGE(F_WRLCK, 0, 0));
}

void waiting_for_a_range(void) {
    int fd = create("e", "");
    fcntl(fd, F_SETLK, RANGE(F_WRLCK, 0, 0));
    if (fork() == 0) {
        CALL(fcntl, fd, F_SETLKW, RANGE(F_WRLCK, 0, 1));
        TEXT(content("e"));
        _exit(0);
    }
    usleep(2000);
    write(fd, "done", 4);
    close(fd);
    wait(NULL);
}

void names_of_descriptors(void) {
    create("f", "first");
    rename("f", "g");
    create("f", "second");
    TEXT(content("/proc/self/fd/3"));
    CALL(fchmod, socket(AF_UNIX, SOCK_STREAM, 0), 0600);
}

int main(void) {
    RUN(copies);
    RUN(flags);
    RUN(whole_locks);
    RUN(range_locks);
    RUN(waiting_for_a_range);
    RUN(names_of_descriptors);
}
