#include "check.h"

// Older headers lack them.
#ifndef SYS_fchmodat2
#define SYS_fchmodat2 452
#endif
#ifndef SYS_epoll_pwait2
#define SYS_epoll_pwait2 441
#endif

// A kernel, a container or a file system may lack these calls. With bad arguments, they fail either way.
#define FAILS(name, ...) dprintf(1, #name " = %ld\n", RAW(name, __VA_ARGS__))

int main(void) {
    FAILS(capget, UNMAPPED);
    FAILS(clone3, UNMAPPED);
    FAILS(get_mempolicy, UNMAPPED);
    FAILS(memfd_create, UNMAPPED);
    FAILS(rseq, UNMAPPED);
    FAILS(copy_file_range, CLOSED, "none");
    FAILS(epoll_pwait2, CLOSED, "none");
    FAILS(fchmodat2, CLOSED, "none");
    FAILS(openat2, CLOSED, "none");
    FAILS(preadv2, CLOSED, "none");
    FAILS(pwritev2, CLOSED, "none");
    FAILS(statx, CLOSED, "none");
    FAILS(fgetxattr, CLOSED, "none");
    FAILS(flistxattr, CLOSED, "none");
    FAILS(fsetxattr, CLOSED, "none");
    FAILS(splice, CLOSED, NULL, CLOSED, NULL, 1);
    FAILS(io_uring_setup, -1);
    FAILS(mbind, -1);
    FAILS(membarrier, -1);
    FAILS(pidfd_open, -1);
    FAILS(pkey_alloc, -1);
    FAILS(sched_getattr, -1);
    FAILS(set_mempolicy, -1);
    FAILS(getxattr, "none", "user.name");
    FAILS(lgetxattr, "none", "user.name");
    FAILS(listxattr, "none", "user.name");
    FAILS(llistxattr, "none", "user.name");
    FAILS(setxattr, "none", "user.name");
    FAILS(lsetxattr, "none", "user.name");
}
