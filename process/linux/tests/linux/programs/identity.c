#include "check.h"
#include <sched.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>

void users(void) {
    SHOW(RAW(getuid) == RAW(geteuid));
    SHOW(RAW(getgid) == RAW(getegid));
    unsigned ids[3];
    CALL(getresuid, ids, ids + 1, ids + 2);
    SHOW(ids[2] == getuid());
    CALL(getresgid, ids, ids + 1, ids + 2);
    SHOW(ids[2] == getgid());
    TRY(getgroups);
    CALL(setuid, getuid());
    CALL(setgid, getgid());
    CALL(setresuid, -1, getuid(), -1);
    CALL(setresgid, -1, getgid(), -1);
}

void limits(void) {
    struct rlimit limit = {5, 9};
    CALL(setrlimit, RLIMIT_NOFILE, &limit);
    CALL(dup, 1);
    CALL(dup, 1);
    CALL(dup, 1);
    CALL(open, ".", O_RDONLY);
    CALL(dup2, 1, 5);
    limit.rlim_cur = 10;
    CALL(prlimit64, 0, RLIMIT_NOFILE, &limit);
    CALL(getrlimit, RLIMIT_NOFILE, &limit);
    SHOW(limit.rlim_cur);
    SHOW(limit.rlim_max);
    CALL(getrlimit, 99, &limit);
    CALL(getrusage, RUSAGE_SELF, buffer);
}

void machine(void) {
    struct utsname names;
    CALL(uname, &names);
    TEXT(names.sysname);
    TEXT(names.machine);
    struct sysinfo system;
    CALL(sysinfo, &system);
    SHOW(system.totalram >= system.freeram && system.freeram > 0);
    CALL(getrandom, buffer, 33);
    CALL(getrandom, UNMAPPED, 1);
    cpu_set_t processors = {0};
    TRY(sched_getaffinity, 0, sizeof processors, &processors);
    CALL(sched_setaffinity, 0, sizeof processors, &processors);
    unsigned processor;
    CALL(getcpu, &processor);
    SHOW(CPU_ISSET(processor, &processors));
    SHOW(get_nprocs() >= CPU_COUNT(&processors));
    CALL(sched_get_priority_min, SCHED_FIFO);
    CALL(sched_get_priority_max, SCHED_FIFO);
    struct sched_param parameters = {7};
    CALL(sched_getparam, 0, &parameters);
    SHOW(parameters.sched_priority);
    int policy = TRY(sched_getscheduler);
    CALL(sched_setscheduler, 0, policy, &parameters);
    TRY(getpriority, PRIO_PROCESS);
    CALL(setpriority, PRIO_PROCESS, 0, 19);
}

int main(void) {
    RUN(users);
    RUN(limits);
    RUN(machine);
}
