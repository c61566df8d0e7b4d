#include "check.h"

#include <sys/epoll.h>
#include <sys/inotify.h>

int watcher;

// Prints the events that wait. Linux's cookies are arbitrary, so it shows only whether one repeats.
void show_events(int line) {
    long count = read(watcher, buffer, PAGE);
    uint32_t cookie = 0;
    for (long at = 0; at < count;) {
        struct inotify_event *event = (void *)(buffer + at);
        const char *pair = event->cookie == 0 ? "" : event->cookie == cookie ? " second" : " first";
        dprintf(1, "%d: watch %d, %#x, \"%s\"%s\n", line, event->wd, event->mask, event->len ? event->name : "", pair);
        cookie = event->cookie;
        at += sizeof *event + event->len;
    }
}

#define AFTER(action) (action, show_events(__LINE__))

void append_later(void) {
    nanosleep(MILLIS(20), NULL);
    write(open("folder/log", O_WRONLY | O_APPEND), "x", 1);
}

void refusals(void) {
    CALL(inotify_init1, 1);
    CALL(inotify_add_watch, watcher, "missing", IN_MODIFY);
    CALL(inotify_add_watch, watcher, "real/a", IN_MODIFY | IN_ONLYDIR);
    CALL(inotify_add_watch, watcher, "real/a", 0);
    CALL(inotify_add_watch, watcher, "folder", IN_MODIFY | IN_MASK_CREATE);
    CALL(inotify_add_watch, CLOSED, "folder", IN_MODIFY);
    CALL(inotify_rm_watch, watcher, 99);
    CALL(read, watcher, buffer, PAGE);
}

void life_of_a_file(void) {
    int file;
    AFTER(file = open("folder/a", O_RDWR | O_CREAT, 0600));
    CALL(inotify_add_watch, watcher, "folder/a", IN_ALL_EVENTS);
    AFTER(write(file, "one", 3));
    AFTER(pread(file, buffer, 3, 0));
    AFTER(ftruncate(file, 1));
    AFTER(fchmod(file, 0640));
    AFTER(link("folder/a", "folder/b"));
    AFTER(unlink("folder/b"));
    AFTER(rename("folder/a", "folder/c"));
    AFTER(write(file, "two", 3));
    AFTER(close(file));
    AFTER(close(create("folder/new", "text")));
    AFTER(rename("folder/new", "folder/c"));
    CALL(inotify_add_watch, watcher, "folder/c", IN_ALL_EVENTS);
    AFTER(unlink("folder/c"));
    AFTER(symlink("c", "folder/link"));
    AFTER(mkdir("folder/inner", 0755));
    CALL(inotify_add_watch, watcher, "folder/inner", IN_DELETE_SELF);
    AFTER(rmdir("folder/inner"));
}

void waiting(void) {
    CALL(inotify_add_watch, watcher, "folder", IN_MODIFY);
    int log = create("folder/log", "a");
    write(log, "b", 1);
    int unread;
    ioctl(watcher, FIONREAD, &unread);
    SHOW(unread);
    CALL(read, watcher, buffer, 16);
    AFTER(EVENTS(watcher));
    int epoll = epoll_create1(0);
    epoll_ctl(epoll, EPOLL_CTL_ADD, watcher, &(struct epoll_event){EPOLLIN});
    int child = spawn(append_later);
    AFTER(CALL(epoll_wait, epoll, buffer, 1, -1));
    status_of(child);
    AFTER(CALL(inotify_rm_watch, watcher, 1));
}

int main(void) {
    watcher = CALL(inotify_init1, IN_NONBLOCK);
    mkdir("folder", 0755);
    CALL(inotify_add_watch, watcher, "folder", IN_ALL_EVENTS);
    refusals();
    life_of_a_file();
    waiting();

    // These files exist before the machine does.
    watcher = CALL(inotify_init);
    CALL(inotify_add_watch, watcher, "real/b", IN_MODIFY | IN_ONESHOT);
    CALL(inotify_add_watch, watcher, "real/one", IN_DELETE);
    CALL(inotify_add_watch, watcher, "real/one", IN_CREATE | IN_MASK_ADD);
    AFTER(write(open("real/b", O_WRONLY), "x", 1));
    AFTER(unlink("real/one/x"));
    AFTER(create("real/one/y", ""));
}
