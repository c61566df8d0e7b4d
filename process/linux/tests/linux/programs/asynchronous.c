#include "check.h"

#include <linux/aio_abi.h>
#include <sys/eventfd.h>

aio_context_t context;
struct io_event events[4];

long submit(struct iocb *block) {
    return RAW(io_submit, context, 1, &block);
}

// Prints the result of a request, when it has completed.
void complete(int line, struct iocb block) {
    block.aio_data = line;
    if (report(line, "io_submit", submit(&block), 1) == 1) {
        long count = RAW(io_getevents, context, 1, 4, events, NULL);
        int is_own = events[0].data == line && events[0].obj == (uintptr_t)&block;
        dprintf(1, "%d: %ld event, own %d, result %lld\n", line, count, is_own, events[0].res);
    }
}

#define COMPLETE(command, fd, ...) \
    complete(__LINE__, (struct iocb){.aio_lio_opcode = IOCB_CMD_##command, .aio_fildes = fd, __VA_ARGS__})
#define BYTES(address, count) .aio_buf = (uintptr_t)(address), .aio_nbytes = count

int main(void) {
    CALL(io_setup, 0, &context);
    CALL(io_setup, 8, &context);
    CALL(io_setup, 8, &context);
    CALL(io_submit, context + PAGE, 0, NULL);
    CALL(io_getevents, context, 0, 4, events, NULL);
    CALL(io_getevents, context, 1, 4, events, MILLIS(5));
    CALL(io_getevents, context, 2, 1, events, NULL);

    int file = create("log", "");
    COMPLETE(PWRITE, file, BYTES("entry", 5), .aio_offset = 2);
    COMPLETE(PWRITE, file, BYTES("ab", 2), .aio_rw_flags = RWF_DSYNC);
    struct iovec parts[] = {{"c", 1}, {"de", 2}};
    COMPLETE(PWRITEV, file, BYTES(parts, 2), .aio_offset = 7);
    COMPLETE(FDSYNC, file);
    COMPLETE(FSYNC, file);
    COMPLETE(PREAD, file, BYTES(buffer, 99), .aio_offset = 1);
    TEXT(buffer);
    COMPLETE(PREAD, CLOSED, BYTES(buffer, 1));
    COMPLETE(PWRITE, open("log", O_RDONLY), BYTES(buffer, 1));
    COMPLETE(NOOP, file);

    int counter = eventfd(0, 0);
    struct iocb block = {
        .aio_lio_opcode = IOCB_CMD_PWRITE,
        .aio_fildes = open("log", O_WRONLY | O_DSYNC),
        BYTES("x", 1),
        .aio_flags = IOCB_FLAG_RESFD,
        .aio_resfd = counter,
    };
    SHOW(submit(&block));
    eventfd_t count;
    eventfd_read(counter, &count);
    SHOW(count);
    CALL(io_cancel, context, &block, events);
    CALL(io_getevents, context, 1, 4, events, MILLIS(0));
    TEXT(content("log"));
    CALL(io_destroy, context);
    CALL(io_destroy, context);
}
