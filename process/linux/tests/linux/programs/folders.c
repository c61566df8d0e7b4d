#include "check.h"
#include "listing.h"

void creating(void) {
    CALL(mkdir, "a", 0777);
    CALL(mkdir, "a", 0777);
    CALL(mkdir, "none/a", 0777);
    CALL(mkdirat, open("a", O_PATH), "b/", 0700);
    SHOW(about("a/b").st_mode);
    create("a/file", "");
    TEXT(listing("a"));
    CALL(rmdir, "a");
    CALL(rmdir, "a/file");
    CALL(rmdir, "a/b/.");
    CALL(unlink, "a/b");
    CALL(unlinkat, AT_FDCWD, "a/b", AT_REMOVEDIR);
    CALL(unlink, "a/file/");
    CALL(unlink, "a/file");
    CALL(rmdir, "a/");
    CALL(rmdir, "a");
}

void reading(void) {
    mkdir("b", 0777);
    int file = create("b/1", "");
    int fd = open("b", O_DIRECTORY);
    CALL(getdents64, file, buffer, 99);
    CALL(getdents64, fd, buffer, 8);
    CALL(getdents64, fd, buffer, 30);
    CALL(getdents64, fd, buffer, 99);
    CALL(getdents64, fd, buffer, 99);
    create("b/2", "");
    CALL(lseek, fd, 0, SEEK_SET);
    CALL(getdents64, fd, buffer, 999);
}

void renaming(void) {
    mkdir("c", 0777);
    chdir("c");
    mkdir("empty", 0777);
    mkdir("full", 0777);
    create("full/x", "x");
    create("one", "1");
    int replaced = create("two", "2");
    CALL(renameat2, AT_FDCWD, "one", AT_FDCWD, "two", RENAME_NOREPLACE);
    CALL(rename, "one", "two");
    FILL(read, replaced, buffer, 9);
    SHOW(about_open(replaced).st_nlink);
    CALL(rename, "one", "two");
    CALL(rename, "two", "two");
    CALL(rename, "two", "empty");
    CALL(rename, "empty", "two");
    CALL(rename, "empty", "full");
    CALL(rename, "full", "full/inner");
    int folder = open("full", O_RDONLY);
    CALL(rename, "full", "empty");
    CALL(renameat, folder, "x", folder, "../y");
    CALL(fsync, folder);
    TEXT(listing("."));
}

void links(void) {
    mkdir("d", 0777);
    chdir("d");
    create("file", "text");
    CALL(link, "file", "hard");
    CALL(link, "file", "hard");
    CALL(link, ".", "folder");
    CALL(symlink, "file", "soft");
    CALL(symlink, "file", "soft");
    CALL(linkat, AT_FDCWD, "soft", AT_FDCWD, "followed", AT_SYMLINK_FOLLOW);
    SHOW(about("file").st_nlink);
    SHOW(about("soft").st_size);
    FILL(readlink, "soft", buffer, 2);
    FILL(readlinkat, AT_FDCWD, "file", buffer, 9);
    CALL(open, "soft", O_NOFOLLOW);
    CALL(symlinkat, "loop", AT_FDCWD, "loop");
    CALL(open, "loop", O_RDONLY);
    symlink("target", "dangling");
    CALL(open, "dangling", O_CREAT | O_EXCL, 0600);
    CALL(mkdir, "dangling", 0700);
    CALL(open, "dangling", O_CREAT, 0600);
    symlink(".", "here");
    TEXT(content("here/here/../d/soft"));
    CALL(rmdir, "here");
    SHOW(about("here/").st_mode);
    CALL(unlink, "soft");
    TEXT(listing("."));
}

void working_directory(void) {
    int top = open(".", O_RDONLY);
    mkdir("e", 0777);
    CALL(chdir, "none");
    CALL(chdir, "e");
    CALL(fchdir, create("file", "text"));
    CALL(chdir, "file");
    CALL(getcwd, buffer, 2);
    rename("../e", "../moved");
    TRY(getcwd, buffer, PAGE);
    TEXT(basename(buffer));
    TEXT(content("file"));
    CALL(fchdir, top);
    TEXT(content("moved/file"));
}

void removed_while_open(void) {
    mkdir("f", 0777);
    int fd = open("f", O_RDONLY);
    rmdir("f");
    CALL(fstat, fd, buffer);
    CALL(fsync, fd);
    CALL(openat, fd, "new", O_CREAT, 0600);
}

void time_of_a_folder(void) {
    mkdir("g", 0777);
    create("g/new", "");
    SHOW(labs(about("g").st_mtime - time(NULL)) < 60);
}

int main(void) {
    RUN(creating);
    RUN(reading);
    RUN(renaming);
    RUN(links);
    RUN(working_directory);
    RUN(removed_while_open);
    RUN(time_of_a_folder);
}
