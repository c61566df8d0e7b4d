#include "check.h"
#include <spawn.h>

void idle(void) {
    for (;;) {
        pause();
    }
}

void waiting(void) {
    CALL(wait4, -1);
    int parent = RAW(getpid);
    int child = RAW(fork);
    if (child == 0) {
        SHOW(RAW(getppid) == parent);
        RAW(exit_group, 257);
    }
    siginfo_t info;
    CALL(waitid, P_PID, child, &info, WEXITED | WNOWAIT);
    SHOW(info.si_pid == child);
    SHOW(info.si_code);
    SHOW(info.si_status);
    CALL(kill, child, 0);
    SHOW(status_of(child));
    CALL(wait4, child);
    child = spawn(idle);
    CALL(wait4, child, NULL, WNOHANG);
    CALL(waitid, P_ALL, 0, &info, WEXITED | WNOHANG);
    SHOW(info.si_pid);
    CALL(kill, child, SIGKILL);
    SHOW(status_of(0));
}

void signal_of_a_child(void) {
    catch(SIGCHLD, 0);
    block(BIT(SIGCHLD));
    int child = spawn(idle);
    kill(child, SIGTERM);
    CALL(rt_sigsuspend, MASK(0), 8);
    SHOW(last.si_pid == child);
    SHOW(last.si_code);
    SHOW(last.si_status);
    wait(NULL);
    signal(SIGCHLD, SIG_IGN);
    kill(spawn(idle), SIGTERM);
    TRY(wait4, -1);
}

void groups(void) {
    int leader = TRY(setsid);
    TRY(setsid);
    SHOW(RAW(getsid) == leader);
    SHOW(RAW(getpgrp) == leader);
    int child = spawn(idle);
    CALL(setpgid, child, child);
    SHOW(RAW(getpgid, child) == child);
    SHOW(getsid(child) == leader);
    CALL(wait4, 0, NULL, WNOHANG);
    CALL(kill, -child, SIGTERM);
    SHOW(status_of(-child));
}

void sharing_memory(void) {
    static volatile int written;
    if (vfork() == 0) {
        written = 1;
        close(1);
        _exit(2);
    }
    SHOW(written);
    SHOW(status_of(-1));
    int child;
    SHOW(posix_spawn(&child, "none", NULL, NULL, (char *[]){"none", NULL}, environ));
    SHOW(system("echo abc | tr b x; exit 3"));
}

void scripts(void) {
    char *words[] = {"name", "word", NULL};
    close(create("script", "no program"));
    CALL(execve, "none", words);
    CALL(execve, ".", words);
    CALL(execve, "script", words);
    chmod("script", 0755);
    CALL(execve, "script", words);
    close(create("script", "#!/none\n"));
    CALL(execve, "script", words);
    close(create("script", "#! /bin/sh -e\necho $0 $1 $-\n"));
    CALL(execve, "./script", words);
}

void copied_program(void) {
    SHOW(system("cp /bin/echo copy && ./copy runs"));
}

void executing(void) {
    read(create("kept", "abc"), buffer, 1);
    open("kept", O_CLOEXEC);
    catch(SIGUSR1, 0);
    signal(SIGUSR2, SIG_IGN);
    block(BIT(SIGTERM));
    raise(SIGTERM);
    chdir("real");
    execve("/proc/self/exe", (char *[]){"name", "again", NULL}, (char *[]){"A=b", NULL});
}

void after_executing(char **words) {
    TEXT(words[0]);
    TEXT(environ[0]);
    FILL(read, 3, buffer, 9);
    CALL(fcntl, 4, F_GETFD);
    SHOW(signal(SIGUSR1, SIG_DFL));
    SHOW(signal(SIGUSR2, SIG_DFL));
    SHOW(blocked());
    TEXT(content("a"));
    TEXT(basename(realpath("/proc/self/exe", buffer)));
    FILL(read, open("/proc/self/cmdline", O_RDONLY), buffer, 99);
    block(0);
}

void killing_the_own_group(void) {
    int leader = setsid();
    spawn(idle);
    if (leader == getpid()) {
        kill(0, SIGKILL);
    }
}

int main(int count, char **words) {
    if (count > 1) {
        after_executing(words);
        return 0;
    }
    RUN(waiting);
    RUN(signal_of_a_child);
    RUN(groups);
    RUN(sharing_memory);
    RUN(scripts);
    RUN(copied_program);
    RUN(executing);
    RUN(killing_the_own_group);
}
