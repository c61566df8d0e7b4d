#include "check.h"
#include <dirent.h>
#include <pthread.h>
#include <sched.h>
#include <sys/auxv.h>
#include <sys/resource.h>

// Unlike the other programs, this one prints what differs between real runs.
void addresses(void) {
    int local;
    SHOW(&local);
    SHOW(buffer);
    SHOW(printf);
    SHOW(malloc(1));
    SHOW(malloc(1 << 24));
    TEXT(content("/proc/self/maps"));
}

void ids(void) {
    SHOW(getpid());
    SHOW(getppid());
    SHOW(sched_getcpu());
    catch(SIGUSR1, 0);
    raise(SIGUSR1);
    SHOW(last.si_pid);
    TEXT(content("/proc/self/stat"));
    TEXT(content("/proc/self/status"));
    TEXT((char *)getauxval(AT_EXECFN));
}

void entropy(void) {
    long from_call;
    RAW(getrandom, &from_call, 8);
    SHOW(from_call);
    long from_device;
    read(open("/dev/urandom", O_RDONLY), &from_device, 8);
    SHOW(from_device);
    long from_start = *(long *)getauxval(AT_RANDOM);
    SHOW(from_start);
}

void times(void) {
    for (int clock = CLOCK_REALTIME; clock <= CLOCK_BOOTTIME; clock++) {
        struct timespec now;
        clock_gettime(clock, &now);
        SHOW(now.tv_nsec);
    }
    SHOW(__builtin_ia32_rdtsc());
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    SHOW(usage.ru_utime.tv_usec);
    SHOW(usage.ru_maxrss);
}

void files(void) {
    SHOW(about("real/a").st_ino);
    SHOW(about("real/a").st_mtim.tv_nsec);
    DIR *folder = opendir("real");
    for (struct dirent *entry; (entry = readdir(folder));) {
        TEXT(entry->d_name);
        SHOW(entry->d_ino);
    }
}

char order[99];

void *append(void *letter) {
    for (int i = 0; i < 30; i++) {
        strcat(order, letter);
        sched_yield();
    }
    return NULL;
}

void race(void) {
    pthread_t other;
    pthread_create(&other, NULL, append, "a");
    append("b");
    pthread_join(other, NULL);
    TEXT(order);
}

int main(void) {
    RUN(addresses);
    RUN(ids);
    RUN(entropy);
    RUN(times);
    RUN(files);
    RUN(race);
}
