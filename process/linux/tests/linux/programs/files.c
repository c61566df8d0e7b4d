#include "check.h"
#include <sys/statfs.h>

void opening(void) {
    CALL(open, "a", O_RDONLY);
    CALL(open, "a", O_WRONLY | O_CREAT | O_EXCL, 0666);
    CALL(open, "a", O_WRONLY | O_CREAT | O_EXCL, 0666);
    CALL(open, "a", O_DIRECTORY);
    CALL(open, "a/", O_RDONLY);
    CALL(open, "a/b", O_RDONLY);
    CALL(open, "none/b", O_CREAT, 0600);
    CALL(open, "none/", O_CREAT, 0600);
    CALL(open, "", O_RDONLY);
    CALL(open, ".", O_WRONLY);
    CALL(open, UNMAPPED, O_RDONLY);
    CALL(openat, CLOSED, "a", O_RDONLY);
    CALL(openat, 3, "a", O_RDONLY);
    CALL(openat, CLOSED, "/dev/null", O_RDONLY);
    CALL(read, creat("a", 0600), buffer, 1);
    CALL(write, open("a", O_RDONLY), "x", 1);
    CALL(read, open("a", O_PATH), buffer, 1);
    CALL(read, open(".", O_RDONLY), buffer, 1);
    memset(buffer, 'x', 256);
    CALL(creat, buffer, 0600);
    memset(buffer, '/', 5000);
    CALL(open, buffer, O_RDONLY);
}

void reading_and_writing(void) {
    int fd = create("b", "");
    CALL(write, fd, "hello", 5);
    CALL(write, fd, "", 0);
    CALL(write, fd, UNMAPPED, 1);
    FILL(read, fd, buffer, 9);
    CALL(pwrite64, fd, "far", 3, 8);
    FILL(pread64, fd, buffer, 20, 1);
    CALL(pread64, fd, buffer, 1, -1L);
    CALL(pwrite64, fd, buffer, 1, -1L);
    CALL(lseek, fd, 0, SEEK_CUR);
    CALL(lseek, fd, -2L, SEEK_END);
    CALL(lseek, fd, -20L, SEEK_CUR);
    CALL(lseek, fd, 0, 9);
    CALL(lseek, fd, 0, SEEK_HOLE);
    CALL(lseek, fd, 11, SEEK_DATA);
    CALL(lseek, fd, 0, SEEK_SET);
    struct iovec out[] = {{"ab", 2}, {NULL, 0}, {"cd", 2}};
    struct iovec in[] = {{buffer, 1}, {buffer + 1, 20}};
    CALL(writev, fd, out, 3);
    CALL(pwritev, fd, out, 3, 10);
    FILL(readv, fd, in, 2);
    FILL(preadv, fd, in, 2, 1);
    CALL(readv, fd, in, 0);
    CALL(readv, fd, in, 2000);
    int appending = open("b", O_WRONLY | O_APPEND | O_TRUNC);
    CALL(write, appending, "1", 1);
    CALL(pwrite64, appending, "2", 1, 0);
    TEXT(content("b"));
    CALL(write, fd, buffer, sizeof buffer);
    CALL(pread64, fd, buffer, sizeof buffer, 0);
    CALL(pread64, fd, UNMAPPED, 1, 0);
}

void lengths(void) {
    int fd = create("c", "abcdef");
    CALL(ftruncate, fd, 4);
    CALL(truncate, "c", 8);
    CALL(ftruncate, fd, -1L);
    CALL(truncate, ".", 0);
    CALL(ftruncate, open("c", O_RDONLY), 0);
    CALL(fallocate, fd, 0, 0, 10);
    CALL(fallocate, fd, FALLOC_FL_KEEP_SIZE, 0, 20);
    CALL(fallocate, fd, FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE, 1, 2);
    CALL(fallocate, fd, 0, 0, 0);
    CALL(fallocate, open("c", O_RDONLY), 0, 0, 1);
    FILL(read, fd, buffer, 30);
}

void syncs(void) {
    int fd = create("d", "x");
    CALL(fsync, fd);
    CALL(fdatasync, fd);
    CALL(fsync, open(".", O_RDONLY));
    CALL(fsync, CLOSED);
    CALL(fsync, 1);
    CALL(sync_file_range, fd, 0, 1, SYNC_FILE_RANGE_WRITE);
    CALL(syncfs, CLOSED);
    CALL(readahead, CLOSED, 0, 1);
    CALL(fadvise64, fd, 0, 0, POSIX_FADV_SEQUENTIAL);
    CALL(write, open("d", O_WRONLY | O_SYNC), "yz", 2);
    TEXT(content("d"));
}

void metadata(void) {
    int fd = create("e", "abc");
    struct stat status;
    CALL(stat, "e", &status);
    SHOW(status.st_mode);
    SHOW(status.st_size);
    SHOW(status.st_nlink);
    SHOW(status.st_uid == geteuid());
    SHOW(labs(status.st_mtime - time(NULL)) < 60);
    CALL(fstat, fd, &status);
    SHOW(status.st_ino == about("e").st_ino);
    CALL(lstat, "none", &status);
    CALL(newfstatat, fd, "", &status, AT_EMPTY_PATH);
    CALL(newfstatat, fd, "", &status, 0);
    struct statfs system;
    CALL(statfs, ".", &system);
    CALL(statfs, "none", &system);
    CALL(fstatfs, fd, &system);
    SHOW(system.f_namelen);
    SHOW(system.f_bavail > 0);
}

void permissions(void) {
    int fd = create("f", "");
    CALL(access, "f", R_OK | W_OK);
    CALL(access, "f", X_OK);
    CALL(chmod, "f", 0700);
    CALL(faccessat, AT_FDCWD, "f", X_OK);
    CALL(faccessat2, AT_FDCWD, "none", F_OK);
    CALL(fchmod, fd, 0666);
    SHOW(about("f").st_mode);
    CALL(fchmodat, AT_FDCWD, "f", 0640);
    SHOW(about("f").st_mode);
    CALL(chown, "f", getuid(), getgid());
    CALL(lchown, "none", -1, -1);
    CALL(fchown, fd, -1, -1);
    CALL(fchownat, AT_FDCWD, "f", -1, -1);
    CALL(umask, 077);
    SHOW(about_open(creat("private", 0666)).st_mode);
    CALL(umask, 0);
    SHOW(about_open(creat("public", 0666)).st_mode);
}

void times(void) {
    int fd = create("g", "");
    struct timespec both[] = {{100, 0}, {200, 0}};
    CALL(utimensat, AT_FDCWD, "g", both);
    SHOW(about("g").st_mtime);
    both[1].tv_nsec = UTIME_OMIT;
    CALL(utimensat, fd, NULL, both);
    SHOW(about("g").st_mtime);
    CALL(utimensat, fd, NULL, NULL);
    SHOW(about("g").st_mtime > 200);
    CALL(utimensat, AT_FDCWD, "none", NULL);
}

void copying(void) {
    int from = create("h", "abcdef");
    int to = create("i", "");
    long offset = 4;
    CALL(sendfile, to, from, NULL, 2);
    CALL(sendfile, to, from, &offset, 9);
    SHOW(offset);
    CALL(lseek, from, 0, SEEK_CUR);
    TEXT(content("i"));
}

void devices(void) {
    int null = open("/dev/null", O_RDWR);
    CALL(write, null, "x", 1);
    CALL(read, null, buffer, 1);
    CALL(lseek, null, 5, SEEK_SET);
    SHOW(about_open(null).st_mode);
    EVENTS(null);
    FILL(read, open("/dev/zero", O_RDONLY), buffer, 3);
    CALL(read, open("/dev/urandom", O_RDONLY), buffer, 33);
}

int main(void) {
    RUN(opening);
    RUN(reading_and_writing);
    RUN(lengths);
    RUN(syncs);
    RUN(metadata);
    RUN(permissions);
    RUN(times);
    RUN(copying);
    RUN(devices);
}
