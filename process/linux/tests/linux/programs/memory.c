#include "check.h"
#include <elf.h>
#include <pthread.h>
#include <sys/auxv.h>
#include <sys/resource.h>
#define BOTH (PROT_READ | PROT_WRITE)
#define OWN (MAP_PRIVATE | MAP_ANONYMOUS)

extern char _start[];

void start(void) {
    SHOW(getauxval(AT_ENTRY) == (long)_start);
    SHOW(((Elf64_Phdr *)getauxval(AT_PHDR))->p_type == PT_PHDR);
    SHOW(memcmp((char *)getauxval(AT_BASE), ELFMAG, SELFMAG));
    TEXT((char *)getauxval(AT_PLATFORM));
    program_invocation_name[2] = 'M';
    TEXT(content("/proc/self/cmdline"));
}

void heap(void) {
    char *first = sbrk(64 * PAGE);
    SHOW(first > buffer);
    first[9 * PAGE] = 1;
    SHOW((char *)sbrk(-64 * PAGE) - first);
    SHOW(sbrk(64 * PAGE) == first);
    SHOW(first[9 * PAGE]);
    SHOW(strstr(content("/proc/self/maps"), "[heap]") != NULL);
}

int descend(int pages) {
    volatile char frame[PAGE];
    frame[0] = 1;
    return pages > 0 ? descend(pages - 1) + frame[0] : 0;
}

void stack(void) {
    setrlimit(RLIMIT_STACK, &(struct rlimit){8 << 20, 8 << 20});
    pthread_attr_t attributes;
    void *bottom;
    size_t size;
    pthread_getattr_np(pthread_self(), &attributes);
    pthread_attr_getstack(&attributes, &bottom, &size);
    SHOW(size > 7 << 20 && size <= 8 << 20);
    SHOW(strstr(content("/proc/self/maps"), "[stack]") != NULL);
    SHOW(descend(1900));
    SHOW(descend(2100));
}

void use_hint(char *hint) {
    SHOW(mmap(hint, PAGE, BOTH, OWN, -1, 0) == hint);
    hint[0] = 1;
    SHOW(mmap(hint, PAGE, BOTH, OWN, -1, 0) == hint);
    TRY(mmap, hint, PAGE, BOTH, OWN | MAP_FIXED_NOREPLACE, -1);
    TRY(mmap, hint + PAGE + 1, PAGE, BOTH, OWN | MAP_FIXED_NOREPLACE, -1);
    TRY(mmap, hint + 4 * PAGE, PAGE, BOTH, OWN | MAP_FIXED_NOREPLACE, -1);
    TRY(mmap, hint, -1L, BOTH, OWN, -1);
    TRY(mmap, hint, 0L, BOTH, OWN, -1);
    TRY(mremap, hint, PAGE, 4 * PAGE);
    TRY(mremap, hint, 4 * PAGE, 5 * PAGE);
    SHOW(*(char *)mremap(hint, 4 * PAGE, 5 * PAGE, MREMAP_MAYMOVE));
    TEXT((char *)mmap(hint, PAGE, PROT_READ, MAP_PRIVATE, open("real/a", O_RDONLY), 0));
    SHOW(hint[0]);
    CALL(munmap, hint + 1, PAGE);
    CALL(munmap, hint, PAGE);
    CALL(msync, hint, PAGE, MS_ASYNC);
    CALL(mprotect, hint, PAGE, PROT_READ);
    CALL(madvise, hint, PAGE, MADV_DONTNEED);
    TRY(mremap, hint, PAGE, 2 * PAGE, MREMAP_MAYMOVE);
    SHOW(mmap(NULL, PAGE, BOTH, OWN, -1, 0) == hint);
    SHOW(hint[0]);
}

void low_hint(void) {
    use_hint((char *)0x200000000000);
}

void high_hint(void) {
    use_hint((char *)0x6a0000000000);
}

void special_places(void) {
    SHOW((long)mmap(NULL, PAGE, BOTH, OWN | MAP_32BIT, -1, 0) >> 30);
    TRY(mmap, NULL, 1L << 42, PROT_NONE, OWN | MAP_NORESERVE, -1);
}

// The tracer learns of some calls by this signal.
void signal_of_filters(void) {
    catch(SIGSYS, 0);
    block(BIT(SIGSYS));
    RAW(clone3);
    raise(SIGSYS);
    SHOW(caught);
    block(0);
    SHOW(caught);
}

int main(void) {
    RUN(start);
    RUN(heap);
    RUN(stack);
    RUN(low_hint);
    RUN(high_hint);
    RUN(special_places);
    RUN(signal_of_filters);
}
