// What all test programs share. They print only what is equal on each Linux, for each user, and on a busy machine.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

// Makes a system call. Missing arguments are zeros.
#define RAW(name, ...) syscall(SYS_##name, ##__VA_ARGS__, 0L, 0L, 0L, 0L, 0L, 0L)
// The same, and prints its result.
#define CALL(name, ...) report(__LINE__, #name "(" #__VA_ARGS__ ")", RAW(name, ##__VA_ARGS__), 1)
// The same, for a result that may differ. It prints only whether the call succeeds.
#define TRY(name, ...) report(__LINE__, #name "(" #__VA_ARGS__ ")", RAW(name, ##__VA_ARGS__), 0)
#define SHOW(value) dprintf(1, "%d: %s = %ld\n", __LINE__, #value, (long)(value))
#define TEXT(value) dprintf(1, "%d: %s = %s\n", __LINE__, #value, value)
// Makes a call that fills `buffer`, and prints those bytes too.
#define FILL(name, ...) show_bytes(__LINE__, buffer, CALL(name, __VA_ARGS__))
// Prints the events of a descriptor.
#define EVENTS(fd) dprintf(1, "%d: events of %s = %#x\n", __LINE__, #fd, events_of(fd))
// Runs a function in a process of its own.
#define RUN(function) dprintf(1, "%s ends with %#x\n", #function, status_of(spawn(function)))

#define MILLIS(count) (&(struct timespec){(count) / 1000, (count) % 1000 * 1000000L})
#define BIT(signal) (1UL << ((signal) - 1))
#define MASK(bits) (&(uint64_t){bits})
#define INT(value) (&(int){value})
#define CLOSED 99
#define UNMAPPED ((void *)8)
#define PAGE 4096L

char buffer[3 << 20];

// Whoever runs the tests may have left descriptors open, which would shift the numbers.
__attribute__((constructor)) void close_inherited(void) {
    if (getenv("IS_REAL")) {
        RAW(close_range, 3, ~0U);
    }
}

long report(int line, const char *call, long result, int is_exact) {
    if (result == -1) {
        dprintf(1, "%d: %s = %s\n", line, call, strerror(errno));
    } else if (is_exact) {
        dprintf(1, "%d: %s = %ld\n", line, call, result);
    } else {
        dprintf(1, "%d: %s succeeds\n", line, call);
    }
    return result;
}

void show_bytes(int line, const char *bytes, long count) {
    char text[65] = {0};
    for (int i = 0; i < count && i < 64; i++) {
        text[i] = bytes[i] >= ' ' ? bytes[i] : '.';
    }
    dprintf(1, "%d: \"%s\"\n", line, text);
}

int events_of(int fd) {
    struct pollfd wanted = {fd, POLLIN | POLLOUT | POLLRDHUP};
    poll(&wanted, 1, 0);
    return wanted.revents;
}

void await(int fd, short events) {
    poll(&(struct pollfd){fd, events}, 1, -1);
}

int spawn(void (*function)(void)) {
    int child = fork();
    if (child == 0) {
        function();
        _exit(0);
    }
    return child;
}

int status_of(int child) {
    int status = -1;
    TEMP_FAILURE_RETRY(waitpid(child, &status, 0));
    return status & ~WCOREFLAG;
}

struct stat about(const char *path) {
    struct stat status = {0};
    lstat(path, &status);
    return status;
}

struct stat about_open(int fd) {
    struct stat status = {0};
    fstat(fd, &status);
    return status;
}

// Returns the open file.
int create(const char *path, const char *text) {
    int fd = open(path, O_RDWR | O_CREAT | O_TRUNC, 0644);
    pwrite(fd, text, strlen(text), 0);
    return fd;
}

const char *content(const char *path) {
    int fd = open(path, O_RDONLY);
    long count = fd < 0 ? -1 : read(fd, buffer, PAGE);
    if (count < 0) {
        return strerror(errno);
    }
    close(fd);
    buffer[count] = 0;
    return buffer;
}

long millis_of(int clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

// How many signals were caught, and the last of them.
volatile int caught;
siginfo_t last;

void note_signal(int signal, siginfo_t *info, void *context) {
    caught++;
    last = *info;
}

void catch(int signal, int flags) {
    sigaction(signal, &(struct sigaction){.sa_sigaction = note_signal, .sa_flags = SA_SIGINFO | flags}, NULL);
}

uint64_t blocked(void) {
    uint64_t mask;
    RAW(rt_sigprocmask, SIG_BLOCK, NULL, &mask, 8);
    return mask;
}

void block(uint64_t mask) {
    RAW(rt_sigprocmask, SIG_SETMASK, &mask, NULL, 8);
}
