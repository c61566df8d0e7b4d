#include "check.h"
#define BOTH (PROT_READ | PROT_WRITE)

void anonymous(void) {
    char *own = (char *)TRY(mmap, NULL, PAGE, BOTH, MAP_PRIVATE | MAP_ANONYMOUS, -1);
    char *shared = mmap(NULL, PAGE, BOTH, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (fork() == 0) {
        own[0] = 1;
        shared[0] = 1;
        _exit(0);
    }
    wait(NULL);
    SHOW(own[0]);
    SHOW(shared[0]);
    own[0] = 2;
    own = (char *)TRY(mremap, own, PAGE, 9 * PAGE, MREMAP_MAYMOVE);
    SHOW(own[0]);
    CALL(madvise, own, PAGE, MADV_DONTNEED);
    SHOW(own[0]);
    CALL(madvise, own, PAGE, MADV_DONTDUMP);
    CALL(mlock, own, PAGE);
    CALL(mincore, own, PAGE, buffer);
    SHOW(buffer[0] & 1);
    CALL(munlock, own, PAGE);
    CALL(mlockall, MCL_FUTURE);
    CALL(munlockall);
    CALL(munmap, own, PAGE);
    CALL(mincore, own, PAGE, buffer);
    CALL(mprotect, own, PAGE, PROT_READ);
}

void private_file(void) {
    int fd = create("a", "first");
    pwrite(fd, "second", 6, PAGE);
    TEXT((char *)mmap(NULL, 6, PROT_READ, MAP_PRIVATE, fd, PAGE));
    TEXT((char *)mmap(NULL, 1, PROT_READ, MAP_PRIVATE, fd, 0));
    char *map = mmap(NULL, PAGE, BOTH, MAP_PRIVATE, fd, 0);
    map[0] = 'F';
    TEXT(content("a"));
    TEXT((char *)mmap(map, PAGE, PROT_READ, MAP_PRIVATE | MAP_FIXED, open("real/a", O_RDONLY), 0));
    TRY(mmap, NULL, PAGE, BOTH, MAP_PRIVATE, fd, 1L);
    TRY(mmap, NULL, 0, BOTH, MAP_PRIVATE, fd);
    TRY(mmap, NULL, PAGE, BOTH, MAP_PRIVATE, CLOSED);
    TRY(mmap, NULL, PAGE, BOTH, MAP_SHARED, open("a", O_RDONLY));
    TRY(mmap, NULL, PAGE, BOTH, MAP_SHARED, open("real/a", O_RDONLY));
    TRY(mmap, NULL, PAGE, PROT_READ, MAP_PRIVATE, open("a", O_WRONLY));
}

void shared_for_reading(void) {
    int fd = create("b", "old");
    char *map = mmap(NULL, 1 << 30, PROT_READ, MAP_SHARED, fd, 0);
    write(fd, "new", 3);
    TEXT(map);
    pwrite(fd, "grown", 5, 2 * PAGE);
    TEXT(map + 2 * PAGE);
    ftruncate(fd, 2);
    TEXT(map);
    munmap(map, 1 << 30);
    mmap(map, PAGE, BOTH, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
    pwrite(fd, "gone", 4, 0);
    TEXT(map);
}

void shared_for_writing(void) {
    int fd = create("c", ".....");
    char *map = mmap(NULL, PAGE, BOTH, MAP_SHARED, fd, 0);
    map[0] = 'a';
    TEXT(content("c"));
    map[1] = 'b';
    pwrite(fd, "c", 1, 2);
    TEXT(map);
    close(fd);
    CALL(msync, map, PAGE, MS_SYNC);
    if (fork() == 0) {
        map[3] = 'd';
        _exit(0);
    }
    wait(NULL);
    TEXT(map);
    map[4] = 'e';
    munmap(map, PAGE);
    TEXT(content("c"));
}

void mapped_twice(void) {
    int fd = open("real/b", O_RDWR);
    char *one = mmap(NULL, PAGE, BOTH, MAP_SHARED, fd, 0);
    char *other = mmap(NULL, PAGE, BOTH, MAP_SHARED, fd, 0);
    one[0] = 'x';
    TEXT(other);
}

void growing(void) {
    int fd = create("d", "abc");
    char *map = mmap(NULL, PAGE, BOTH, MAP_SHARED, fd, 0);
    ftruncate(fd, 99 * PAGE);
    map = mremap(map, PAGE, 99 * PAGE, MREMAP_MAYMOVE);
    TEXT(map);
    map[98 * PAGE] = 'z';
    FILL(pread64, fd, buffer, 2, 98 * PAGE);
}

void made_writable(void) {
    char *map = mmap(NULL, PAGE, PROT_READ, MAP_SHARED, create("e", "abc"), 0);
    CALL(mprotect, map, PAGE, BOTH);
    map[0] = 'x';
    TEXT(content("e"));
    CALL(mprotect, mmap(NULL, PAGE, PROT_READ, MAP_SHARED, open("e", O_RDONLY), 0), PAGE, BOTH);
}

int main(void) {
    RUN(made_writable);
    RUN(anonymous);
    RUN(private_file);
    RUN(shared_for_reading);
    RUN(shared_for_writing);
    RUN(mapped_twice);
    RUN(growing);
}
