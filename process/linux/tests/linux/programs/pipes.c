#include "check.h"

int ends[2];

void directions(void) {
    CALL(pipe2, ends, O_NONBLOCK | O_CLOEXEC);
    CALL(fcntl, ends[0], F_GETFL);
    CALL(fcntl, ends[1], F_GETFL);
    CALL(fcntl, ends[1], F_GETFD);
    SHOW(about_open(ends[0]).st_mode);
    CALL(read, ends[0], buffer, 1);
    CALL(read, ends[0], buffer, 0);
    CALL(read, ends[1], buffer, 1);
    CALL(write, ends[0], "x", 1);
    CALL(lseek, ends[0], 0, SEEK_CUR);
    CALL(pwrite64, ends[1], "x", 1, 0);
    CALL(sendto, ends[1], "x", 1);
    CALL(getsockname, ends[0], buffer, INT(99));
    EVENTS(ends[0]);
    EVENTS(ends[1]);
    write(ends[1], "ab", 2);
    write(ends[1], "cd", 2);
    CALL(ioctl, ends[0], FIONREAD, buffer);
    SHOW(*(int *)buffer);
    close(ends[1]);
    EVENTS(ends[0]);
    FILL(read, ends[0], buffer, 9);
    EVENTS(ends[0]);
    FILL(read, ends[0], buffer, 9);
}

void capacity(void) {
    CALL(pipe, ends);
    CALL(ioctl, ends[1], FIONBIO, INT(1));
    CALL(fcntl, ends[1], F_GETPIPE_SZ);
    CALL(write, ends[1], buffer, sizeof buffer);
    EVENTS(ends[1]);
    read(ends[0], buffer, 10);
    CALL(write, ends[1], buffer, 20);
    read(ends[0], buffer, PAGE);
    EVENTS(ends[1]);
}

void long_write(void) {
    pipe(ends);
    if (fork() == 0) {
        CALL(write, ends[1], buffer, sizeof buffer);
        _exit(0);
    }
    close(ends[1]);
    SHOW(fread(buffer, 1, sizeof buffer, fdopen(ends[0], "r")) + read(ends[0], buffer, 1));
}

void without_reader(void) {
    pipe(ends);
    close(ends[0]);
    EVENTS(ends[1]);
    catch(SIGPIPE, SA_RESETHAND);
    CALL(write, ends[1], "x", 1);
    SHOW(caught);
    CALL(write, ends[1], "x", 1);
}

int main(void) {
    RUN(directions);
    RUN(capacity);
    RUN(long_write);
    RUN(without_reader);
}
