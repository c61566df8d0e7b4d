#include "check.h"
#include <netinet/in.h>
#include <pthread.h>
#include <sys/prctl.h>
#include <sys/un.h>

// The first argument names what this program does, and the others are these numbers.
int numbers[2];

void *idle(void *unused) {
    for (;;) {
        pause();
    }
}

// Opens descriptors of many kinds, and leaves a daemon.
void linger(void) {
    mmap(NULL, PAGE, PROT_READ, MAP_PRIVATE, open("real/a", O_RDONLY), 0);
    mmap(NULL, PAGE, PROT_WRITE, MAP_SHARED, create("own", "x"), 0);
    socket(AF_INET, SOCK_STREAM, 0);
    pipe((int[2]){0});
    RAW(epoll_create1);
    block(-1);
    if (fork() == 0) {
        setsid();
    }
    dprintf(1, "ready\n");
    idle(NULL);
}

// Tries the listeners of the test.
void knock(void) {
    struct sockaddr_in address = {AF_INET, htons(numbers[0]), {htonl(INADDR_LOOPBACK)}};
    printf("tcp %d\n", connect(socket(AF_INET, SOCK_STREAM, 0), (void *)&address, sizeof address));
    address.sin_port = htons(numbers[1]);
    printf("udp %ld\n", sendto(socket(AF_INET, SOCK_DGRAM, 0), "x", 1, 0, (void *)&address, sizeof address));
    struct sockaddr_un name = {AF_UNIX, "socket"};
    printf("unix %d\n", connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&name, sizeof name));
}

void call_unknown(void) {
    RAW(mq_getsetattr, CLOSED);
    puts(strerror(errno));
    RAW(prctl, PR_GET_KEEPCAPS);
    puts(strerror(errno));
}

void count_for_ever(void) {
    for (volatile long count = 0;; count++) {}
}

void compute(void) {
    for (int round = 0; round < 10000; round++) {
        for (volatile int count = 0; count < 1000000; count++) {}
        usleep(1);
    }
}

void allocate(void) {
    for (int i = 0; i < numbers[0]; i++) {
        memset(malloc(1 << 20), 1, 1 << 20);
    }
    // The tracer measures only now and then.
    for (int i = 0; i < numbers[0] * 800; i++) {
        usleep(1000);
    }
}

void store(void) {
    int fd = create("data", "");
    for (int i = 0; i < numbers[0]; i++) {
        write(fd, buffer, 1 << 20);
    }
}

void start_processes(void) {
    for (int i = 0; i < numbers[0]; i++) {
        if (fork() == 0) {
            idle(NULL);
        }
    }
}

void start_threads(void) {
    for (int i = 0; i < numbers[0]; i++) {
        pthread_create(&(pthread_t){0}, NULL, idle, NULL);
    }
}

void print(void) {
    printf("%*s\n", numbers[0] << 10, "x");
}

void grow(void) {
    int fd = create("large", "");
    long length = 64 << 20;
    if (numbers[0] == 0) {
        fallocate(fd, 0, 0, length);
    } else if (numbers[0] == 1) {
        ftruncate(fd, length);
    } else {
        pwrite(fd, "x", 1, length - 1);
    }
    printf("%ld\n", about_open(fd).st_size);
}

struct {
    const char *name;
    void (*function)(void);
} deeds[] = {
    {"linger", linger}, {"knock", knock}, {"unknown", call_unknown}, {"count", count_for_ever},
    {"compute", compute}, {"allocate", allocate}, {"store", store}, {"fork", start_processes},
    {"start", start_threads}, {"print", print}, {"grow", grow},
};

int main(int count, char **words) {
    for (int i = 2; i < count; i++) {
        numbers[i - 2] = atoi(words[i]);
    }
    for (int i = 0; i < sizeof deeds / sizeof *deeds; i++) {
        if (strcmp(deeds[i].name, words[1]) == 0) {
            deeds[i].function();
            return 0;
        }
    }
    return 1;
}
