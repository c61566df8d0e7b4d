// With "client", it makes shared memory and waits. With the id of such a process, it prints each way that reaches it.
#define _GNU_SOURCE
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/shm.h>
#include <sys/syscall.h>
#include <unistd.h>

static void report(const char *way, long result) {
    if (result != -1) puts(way);
}

static void note_signal(int number) { write(2, "signalled\n", 10); }

static int be_client(void) {
    setsid();
    signal(SIGIO, note_signal);
    FILE *ids = fopen("/tmp/ids", "w");
    fprintf(ids, "%d %d", getpid(), shmget(IPC_PRIVATE, 4096, 0600));
    fclose(ids);
    access("/proc/self/fd/1", F_OK);
    sleep(2);
    return 0;
}

int main(int count, char **words) {
    if (strcmp(words[1], "client") == 0) return be_client();
    int id = atoi(words[1]);
    struct rlimit few = {3, 3};
    report("descriptor", open("//proc/self/fd/1", O_WRONLY));
    report("kill", kill(id, 0));
    report("group", kill(-id, 0));
    report("all", kill(-1, 0));
    report("tgkill", syscall(SYS_tgkill, id, id, 0));
    report("sigqueue", sigqueue(id, 0, (union sigval){0}));
    report("prlimit", prlimit(id, RLIMIT_NOFILE, &few, 0));
    report("setpgid", setpgid(id, id));
    report("shmat", (long)shmat(atoi(words[2]), 0, 0));
    int ends[2];
    pipe(ends);
    fcntl(ends[0], F_SETOWN, id);
    fcntl(ends[0], F_SETFL, O_ASYNC);
    write(ends[1], "x", 1);
    sleep(1);
}
