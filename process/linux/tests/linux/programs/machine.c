// Its first argument chooses what it learns about its machine.
#include "check.h"
#include <arpa/inet.h>
#include <assert.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>

// Prints each mount whose number all calls agree on, with its type.
void mounts(void) {
    FILE *table = fopen("/proc/self/mountinfo", "r");
    unsigned high, low;
    char path[99];
    while (fscanf(table, "%*d %*d %u:%u / %98s %*[^\n]", &high, &low, path) == 3) {
        struct statx extended;
        struct statfs system;
        assert(RAW(statx, AT_FDCWD, path, 0, STATX_ALL, &extended) == 0 && statfs(path, &system) == 0);
        assert(about(path).st_dev == makedev(high, low));
        assert(extended.stx_dev_major == high && extended.stx_dev_minor == low);
        assert(extended.stx_ino == about(path).st_ino && S_ISDIR(extended.stx_mode));
        assert(strstr(content("/proc/mounts"), path));
        printf("%s %lx\n", path, system.f_type);
    }
    assert(about_open(create("/dev/shm/a", "")).st_dev != about(".").st_dev);
    assert(rename("/dev/shm/a", "a") == -1 && errno == EXDEV);
    assert(link("/dev/shm/a", "/run/a") == -1 && errno == EXDEV);
    assert(rename("/dev/shm/a", "/dev/shm/b") == 0);
    assert(rmdir("/run") == -1 && errno == EBUSY);
}

void sparse(void) {
    int fd = create("sparse", "head");
    long far = 40L << 30;
    assert(pwrite(fd, "tail", 4, far) == 4);
    assert(about_open(fd).st_blocks <= 16);
    assert(lseek(fd, 0, SEEK_HOLE) == PAGE && lseek(fd, PAGE, SEEK_DATA) == far);
    assert(ftruncate(fd, 1L << 50) == -1 && errno == EFBIG);
    sync();
    create("unsynced", "");
}

// Writes a letter to each of three pages, and syncs some of them.
void sync_pages(const char *way) {
    int fd = create(way, "");
    if (strcmp(way, "append") != 0) {
        ftruncate(fd, 3 * PAGE);
    }
    sync();
    for (int page = 0; page < 3; page++) {
        pwrite(fd, &"abc"[page], 1, page * PAGE);
    }
    char *map = mmap(NULL, 2 * PAGE, PROT_WRITE, MAP_SHARED, fd, PAGE);
    if (strcmp(way, "page") == 0) {
        msync(map, 1, MS_SYNC);
    } else if (strcmp(way, "regions") == 0) {
        mprotect(map, PAGE, PROT_READ);
        msync(map, 2 * PAGE, MS_SYNC);
    } else if (strcmp(way, "hint") == 0) {
        sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
    } else if (strcmp(way, "whole") == 0) {
        fdatasync(fd);
    } else {
        pwrite(open(way, O_WRONLY | O_DSYNC), "d", 1, PAGE + 1);
    }
    pwrite(fd, "x", 1, PAGE);
}

// Prints how long it takes until nine pairs of readings have differed.
void ticks(void) {
    long start = millis_of(CLOCK_MONOTONIC);
    for (int seen = 0; seen < 9;) {
        long before = millis_of(CLOCK_MONOTONIC);
        seen += millis_of(CLOCK_MONOTONIC) != before;
    }
    printf("%ld\n", millis_of(CLOCK_MONOTONIC) - start);
}

// Prints the milliseconds that half a million readings take.
void readings(void) {
    long start = millis_of(CLOCK_MONOTONIC);
    for (int i = 0; i < 500000; i++) {
        millis_of(CLOCK_REALTIME);
    }
    printf("%ld\n", millis_of(CLOCK_MONOTONIC) - start);
}

// Prints how many of 16 messages to itself arrive whole.
void receive(long length) {
    struct sockaddr_in address = {AF_INET, htons(7000), {htonl(INADDR_LOOPBACK)}};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    int sender = socket(AF_INET, SOCK_STREAM, 0);
    bind(listener, (struct sockaddr *)&address, sizeof address);
    listen(listener, 1);
    connect(sender, (struct sockaddr *)&address, sizeof address);
    int receiver = accept(listener, NULL, NULL);
    int whole = 0;
    for (int i = 0; i < 16; i++) {
        write(sender, buffer, length);
        long rest = length - read(receiver, buffer, length);
        whole += rest == 0;
        assert(rest == 0 || recv(receiver, buffer, rest, MSG_WAITALL) == rest);
    }
    printf("%d\n", whole);
}

int main(int count, char **words) {
    if (strcmp(words[1], "mounts") == 0) {
        mounts();
    } else if (strcmp(words[1], "sparse") == 0) {
        sparse();
    } else if (strcmp(words[1], "sync") == 0) {
        sync_pages(words[2]);
    } else if (strcmp(words[1], "ticks") == 0) {
        ticks();
    } else if (strcmp(words[1], "readings") == 0) {
        readings();
    } else {
        receive(atol(words[2]));
    }
}
