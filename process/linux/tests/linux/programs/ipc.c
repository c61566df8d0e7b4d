#include "check.h"
#include <semaphore.h>
#include <sys/sem.h>
#include <sys/shm.h>

#define OP(...) (&(struct sembuf){__VA_ARGS__})

int segment, set;
char *shared;

struct shmid_ds about_segment(void) {
    struct shmid_ds status = {0};
    shmctl(segment, IPC_STAT, &status);
    return status;
}

void attach_again(void) {
    char *again = shmat(segment, NULL, 0);
    SHOW(about_segment().shm_nattch);
    strcpy(again, "from the child");
    sem_post((sem_t *)(again + PAGE));
}

void write_read_only(void) {
    *(char *)shmat(segment, NULL, SHM_RDONLY) = 1;
}

void segments(void) {
    int key = 0x4f000000 + getpid();
    CALL(shmget, key, 10, 0600);
    CALL(shmget, IPC_PRIVATE, 0, 0600);
    segment = TRY(shmget, key, 5000, IPC_CREAT | IPC_EXCL | 0600);
    CALL(shmget, key, 5000, IPC_CREAT | IPC_EXCL | 0600);
    CALL(shmget, key, 5001, 0);
    SHOW(shmget(key, 0, 0) == segment);
    shared = (char *)TRY(shmat, segment);
    SHOW(about_segment().shm_segsz);
    SHOW(about_segment().shm_cpid == getpid() && about_segment().shm_perm.uid == getuid());
    CALL(shmat, segment, shared);
    sem_init((sem_t *)(shared + PAGE), 1, 0);
    int child = spawn(attach_again);
    sem_wait((sem_t *)(shared + PAGE));
    TEXT(shared);
    status_of(child);
    RUN(write_read_only);
    CALL(shmdt, shared + PAGE);
    CALL(shmdt, shared);
    SHOW(about_segment().shm_nattch);
    SHOW(shmat(segment, shared + 1, SHM_RND) == shared);
    CALL(shmctl, segment, IPC_RMID);
    CALL(shmget, key, 0, 0);
    SHOW(about_segment().shm_perm.mode);
    TEXT(shared);
    CALL(shmdt, shared);
    CALL(shmctl, segment, IPC_STAT, buffer);
}

void take_and_die(void) {
    _exit(semop(set, OP(0, -1, SEM_UNDO), 1) == 0 ? 0 : errno);
}

void await_zero(void) {
    _exit(semop(set, OP(1, 0), 1) == 0 ? 0 : errno);
}

int spawn_waiter(void (*function)(void), int index, int count) {
    int child = spawn(function);
    while (semctl(set, index, count) == 0) {
        usleep(1000);
    }
    return child;
}

void semaphores(void) {
    set = TRY(semget, IPC_PRIVATE, 2, 0600);
    unsigned short values[2] = {0, 1};
    CALL(semctl, set, 0, SETALL, values);
    struct sembuf both[] = {{1, -1}, {0, -1, IPC_NOWAIT}};
    CALL(semop, set, both, 2);
    CALL(semctl, set, 1, GETVAL);
    CALL(semctl, set, 2, GETVAL);
    CALL(semop, set, OP(2, 1), 1);
    CALL(semop, set, OP(1, 32767), 1);
    CALL(semtimedop, set, OP(0, -1), 1, MILLIS(2));
    int child = spawn_waiter(take_and_die, 0, GETNCNT);
    CALL(semop, set, OP(0, 1), 1);
    SHOW(status_of(child));
    CALL(semctl, set, 0, GETVAL);
    SHOW(semctl(set, 0, GETPID) == child);
    // A zero that lasts only for a moment ends the wait.
    child = spawn_waiter(await_zero, 1, GETZCNT);
    CALL(semop, set, OP(1, -1), 1);
    CALL(semctl, set, 1, SETVAL, 4);
    SHOW(status_of(child));
    struct semid_ds status;
    CALL(semctl, set, 0, IPC_STAT, &status);
    SHOW(status.sem_nsems);
    child = spawn_waiter(await_zero, 1, GETZCNT);
    CALL(semctl, set, 0, IPC_RMID);
    SHOW(WEXITSTATUS(status_of(child)) == EIDRM);
}

void store_word(void) {
    strcpy(shared, "word");
}

void nameless_file(void) {
    int fd = CALL(memfd_create, "name", MFD_CLOEXEC);
    CALL(ftruncate, fd, PAGE);
    shared = mmap(NULL, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    RUN(store_word);
    FILL(read, fd, buffer, 4);
    SHOW(about_open(fd).st_nlink);
}

void write_to_fifo(void) {
    write(open("fifo", O_WRONLY | O_CREAT | O_TRUNC, 0600), "late", 4);
}

void named_pipes(void) {
    CALL(mknod, "fifo", S_IFIFO | 0666);
    CALL(mknodat, AT_FDCWD, "fifo", S_IFIFO | 0666);
    CALL(chmod, "fifo", 0600);
    SHOW(about("fifo").st_mode);
    CALL(open, "fifo", O_WRONLY | O_NONBLOCK);
    int reader = CALL(open, "fifo", O_RDONLY | O_NONBLOCK);
    EVENTS(reader);
    CALL(read, reader, buffer, 9);
    int both = CALL(open, "fifo", O_RDWR);
    CALL(read, reader, buffer, 9);
    CALL(write, both, "abc", 3);
    EVENTS(both);
    FILL(read, both, buffer, 1);
    close(both);
    EVENTS(reader);
    FILL(read, reader, buffer, 1);
    close(reader);
    int child = spawn(write_to_fifo);
    reader = CALL(open, "fifo", O_RDONLY);
    FILL(read, reader, buffer, 9);
    CALL(read, reader, buffer, 9);
    status_of(child);
}

int main(void) {
    RUN(segments);
    RUN(semaphores);
    RUN(nameless_file);
    RUN(named_pipes);
}
