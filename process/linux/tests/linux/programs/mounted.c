#include "check.h"
#include "listing.h"

// The test has made the folder `real`. Each of its files holds its own name.
void reading(void) {
    TEXT(listing("real"));
    TEXT(content("real/link"));
    FILL(readlink, "real/link", buffer, 9);
    int fd = open("real/a", O_RDONLY);
    SHOW(about_open(fd).st_ino == about("real/a").st_ino);
    SHOW(about("real/a").st_ino == about("real/b").st_ino);
    CALL(lseek, fd, 0, SEEK_END);
    FILL(pread64, fd, buffer, 9, 0);
    CALL(write, fd, "x", 1);
    CALL(fsync, fd);
    CALL(flock, fd, LOCK_EX);
    CALL(flock, open("real/a", O_RDONLY), LOCK_EX | LOCK_NB);
    CALL(open, "real/a", O_CREAT | O_EXCL, 0600);
    CALL(mkdir, "real", 0700);
    CALL(symlink, "x", "real/a");
}

void writing(void) {
    int earlier = open("real/a", O_RDONLY);
    CALL(write, open("real/link", O_WRONLY | O_APPEND), "+", 1);
    TEXT(content("real/a"));
    FILL(read, earlier, buffer, 9);
    SHOW(about_open(earlier).st_ino == about("real/a").st_ino);
    CALL(truncate, "real/b", 0);
    SHOW(about("real/b").st_size);
    CALL(chmod, "real/c", 0600);
    SHOW(about("real/c").st_mode);
    TEXT(content("real/c"));
    create("real/new", "");
    TEXT(listing("real"));
}

void removing(void) {
    int earlier = open("real/d", O_RDONLY);
    CALL(unlink, "real/d");
    CALL(unlink, "real/d");
    FILL(read, earlier, buffer, 9);
    CALL(unlink, "real/a");
    TEXT(content("real/a"));
    CALL(open, "real/a", O_CREAT | O_EXCL, 0600);
    TEXT(content("real/a"));
    CALL(unlink, "real/a");
    CALL(unlink, "real/link");
    CALL(rmdir, "real/one");
    CALL(unlink, "real/one/x");
    CALL(rmdir, "real/one");
    TEXT(listing("real"));
    CALL(mkdir, "real/one", 0700);
    TEXT(listing("real/one"));
}

void renaming(void) {
    CALL(rename, "real/e", "real/f");
    TEXT(content("real/f"));
    CALL(rename, "real/f", "real/d");
    CALL(link, "real/g", "real/hard");
    create("real/hard", "changed");
    TEXT(content("real/g"));
    CALL(rename, "real/one", "real/two");
    CALL(rename, "real/two", "real/three");
    TEXT(content("real/three/x"));
    CALL(rename, "real/one", "real/two");
    TEXT(listing("real/two"));
    TEXT(listing("real"));
}

int main(void) {
    RUN(reading);
    RUN(writing);
    RUN(removing);
    RUN(renaming);
}
