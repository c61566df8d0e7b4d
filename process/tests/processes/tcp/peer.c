// One end of a connection. Its arguments are the address of the other machine, and steps. It prints what each step finds.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

// More than all buffers of a connection hold.
static char bytes[32 << 20];
static int listener, stream;

static void report(const char *step, long result) {
    const char *outcome = result < 0 ? strerrorname_np(errno) : result == 0 ? "end" : "ok";
    dprintf(1, "%s %s\n", step, outcome);
}

static void set(int level, int name, int value) {
    setsockopt(stream, level, name, &value, sizeof value);
}

static void sleep_until(struct timespec start, double seconds) {
    long nanos = start.tv_nsec + (long)(seconds * 1e9);
    struct timespec due = {start.tv_sec + nanos / 1000000000, nanos % 1000000000};
    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &due, NULL);
}

// Repeats a call until it has moved all bytes, or none.
static long move_all(int is_sending) {
    for (long done = 0, count; done < sizeof bytes; done += count) {
        long rest = sizeof bytes - done;
        count = is_sending ? send(stream, bytes, rest, MSG_NOSIGNAL) : recv(stream, bytes, rest, 0);
        if (count <= 0) {
            return count;
        }
    }
    return 1;
}

int main(int count, char **words) {
    struct timespec start;
    clock_gettime(CLOCK_MONOTONIC, &start);
    struct sockaddr_in address = {AF_INET, htons(7000)};
    int idle, interval, timeout;
    for (char **word = words + 2; *word; word++) {
#define IS(name) (strcmp(*word, name) == 0)
        if (**word == '@') {
            sleep_until(start, atof(*word + 1));
        } else if (IS("listen")) {
            stream = listener = socket(AF_INET, SOCK_STREAM, 0);
            set(SOL_SOCKET, SO_REUSEADDR, 1);
            bind(listener, (void *)&address, sizeof address);
            listen(listener, 8);
        } else if (IS("accept")) {
            stream = accept(listener, NULL, NULL);
        } else if (IS("connect")) {
            stream = socket(AF_INET, SOCK_STREAM, 0);
            address.sin_addr.s_addr = inet_addr(words[1]);
            if (connect(stream, (void *)&address, sizeof address) < 0) {
                report(*word, -1);
            }
        } else if (IS("write")) {
            report(*word, send(stream, "x", 1, MSG_NOSIGNAL));
        } else if (IS("read")) {
            report(*word, recv(stream, bytes, 1, 0));
        } else if (IS("flood") || IS("drain")) {
            report(*word, move_all(IS("flood")));
        } else if (IS("megabyte")) {
            report(*word, send(stream, bytes, 1 << 20, MSG_NOSIGNAL));
        } else if (IS("shut")) {
            shutdown(stream, SHUT_WR);
        } else if (IS("close")) {
            close(stream);
        } else if (IS("keepalive")) {
            set(SOL_SOCKET, SO_KEEPALIVE, 1);
            set(IPPROTO_TCP, TCP_KEEPIDLE, 2);
            set(IPPROTO_TCP, TCP_KEEPINTVL, 1);
            set(IPPROTO_TCP, TCP_KEEPCNT, 3);
        } else if (sscanf(*word, "keepalive=%d/%d/%d", &idle, &interval, &timeout) == 3) {
            set(SOL_SOCKET, SO_KEEPALIVE, 1);
            set(IPPROTO_TCP, TCP_KEEPIDLE, idle);
            set(IPPROTO_TCP, TCP_KEEPINTVL, interval);
            set(IPPROTO_TCP, TCP_USER_TIMEOUT, timeout * 1000);
        } else if (IS("timeout")) {
            set(IPPROTO_TCP, TCP_USER_TIMEOUT, 1500);
        } else {
            return 2;
        }
    }
    pause();
}
