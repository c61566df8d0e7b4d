#include "check.h"
#include <pthread.h>
#include <sys/auxv.h>

// Prints addresses of every kind: in the first thread, in another, after `fork` and after `execve`.
__thread int of_thread;

void *map(long hint, long length, int flags) {
    return mmap((void *)hint, length, PROT_READ, flags | MAP_ANONYMOUS, -1, 0);
}

void *show(void *argument) {
    SHOW(&argument);
    SHOW(&of_thread);
    SHOW(environ[0]);
    SHOW(buffer);
    SHOW(printf);
    SHOW(getauxval(AT_RANDOM));
    SHOW(sbrk(PAGE));
    SHOW(malloc(1));
    SHOW(realloc(malloc(1 << 20), 1 << 24));
    SHOW(map(0, PAGE, MAP_SHARED));
    SHOW(map(0, PAGE, MAP_PRIVATE | MAP_32BIT));
    SHOW(mmap(NULL, 5 << 20, PROT_READ, MAP_PRIVATE, open("real/a", O_RDONLY), 0));
    // Linux's random base lies among these addresses.
    SHOW(munmap(map(0x7f0000000000, 0xff00000000, MAP_PRIVATE), 0xff00000000));
    SHOW(map(0, 1 << 30, MAP_PRIVATE));
    TEXT(content("/proc/self/maps"));
    CALL(uname, map(0, PAGE, MAP_PRIVATE));
    // A container's filter has an answer of its own.
    CALL(get_mempolicy);
    return NULL;
}

int main(int count, char **words) {
    show(NULL);
    if (count > 1) {
        return puts("done") < 0;
    }
    pthread_t thread;
    pthread_create(&thread, NULL, show, NULL);
    pthread_join(thread, NULL);
    int child = fork();
    if (child == 0) {
        show(NULL);
        execl(words[0], words[0], "again", NULL);
    }
    return status_of(child) != 0;
}
