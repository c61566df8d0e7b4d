#include "check.h"
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

// That of the last socket from `bound`. Nothing here is sent to a port that the program does not hold.
struct sockaddr_in address;
int server;
int client;
int accepted;

int bound(int type) {
    int fd = socket(AF_INET, type, 0);
    address = (struct sockaddr_in){AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    RAW(bind, fd, &address, sizeof address);
    RAW(getsockname, fd, &address, INT(sizeof address));
    return fd;
}

void connect_pair(void) {
    server = bound(SOCK_STREAM);
    listen(server, 5);
    client = socket(AF_INET, SOCK_STREAM, 0);
    CALL(connect, client, &address, sizeof address);
    accepted = CALL(accept4, server, NULL, NULL, SOCK_CLOEXEC);
}

int option(int fd, int level, int name) {
    int value = -1;
    RAW(getsockopt, fd, level, name, &value, INT(4));
    return value;
}

void unconnected(void) {
    int fd = bound(SOCK_STREAM | SOCK_NONBLOCK);
    EVENTS(fd);
    CALL(read, fd, buffer, 1);
    CALL(sendto, fd, "x", 1, MSG_NOSIGNAL);
    CALL(getpeername, fd, buffer, INT(99));
    CALL(accept, fd);
    CALL(bind, fd, &address, sizeof address);
    CALL(bind, socket(AF_INET, SOCK_STREAM, 0), &address, sizeof address);
    CALL(bind, socket(AF_INET, SOCK_STREAM, 0), &address, 3);
    CALL(connect, socket(AF_INET, SOCK_STREAM, 0), &address, sizeof address);
    CALL(shutdown, socket(AF_INET, SOCK_STREAM, 0), SHUT_RDWR);
    client = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    CALL(connect, client, &address, sizeof address);
    await(client, POLLOUT);
    EVENTS(client);
    SHOW(option(client, SOL_SOCKET, SO_ERROR));
    SHOW(option(client, SOL_SOCKET, SO_ERROR));
    CALL(listen, fd, 1);
    CALL(accept, fd);
    EVENTS(fd);
    CALL(listen, create("file", ""), 1);
}

void streams(void) {
    connect_pair();
    CALL(connect, client, &address, sizeof address);
    CALL(fcntl, accepted, F_GETFD);
    CALL(fcntl, accepted, F_GETFL);
    int length = 4;
    CALL(getpeername, client, buffer, &length);
    SHOW(length);
    SHOW(memcmp(buffer, &address, 4));
    CALL(read, accepted, buffer, 0);
    struct iovec parts[] = {{"ab", 2}, {"cd", 2}};
    struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};
    CALL(sendmsg, client, &message);
    FILL(recvfrom, accepted, buffer, 3, MSG_PEEK, &address, &length);
    SHOW(length);
    CALL(shutdown, client, 7);
    CALL(shutdown, client, SHUT_WR);
    FILL(recvfrom, accepted, buffer, 9, MSG_WAITALL);
    EVENTS(accepted);
    CALL(sendto, client, "x", 1, MSG_NOSIGNAL);
    close(accepted);
    CALL(read, client, buffer, 9);
    EVENTS(client);
}

void resets(void) {
    connect_pair();
    write(client, "unread", 6);
    await(accepted, POLLIN);
    close(accepted);
    await(client, POLLIN);
    EVENTS(client);
    CALL(read, client, buffer, 9);
    CALL(read, client, buffer, 9);
    connect_pair();
    close(accepted);
    await(client, POLLIN);
    CALL(write, client, "x", 1);
    await(client, POLLERR);
    CALL(write, client, "x", 1);
}

void long_write(void) {
    connect_pair();
    if (fork() == 0) {
        buffer[sizeof buffer - 1] = 7;
        _exit(write(client, buffer, sizeof buffer) != sizeof buffer);
    }
    CALL(recvfrom, accepted, buffer, sizeof buffer, MSG_WAITALL);
    SHOW(buffer[sizeof buffer - 1]);
    SHOW(status_of(-1));
}

void options(void) {
    connect_pair();
    SHOW(option(server, SOL_SOCKET, SO_ACCEPTCONN));
    SHOW(option(client, SOL_SOCKET, SO_TYPE));
    SHOW(option(client, SOL_SOCKET, SO_PROTOCOL));
    CALL(setsockopt, client, IPPROTO_TCP, TCP_NODELAY, INT(1), 4);
    SHOW(option(client, IPPROTO_TCP, TCP_NODELAY));
    struct timeval timeout = {0, 2000};
    CALL(setsockopt, server, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    CALL(accept, server);
    RAW(connect, socket(AF_INET, SOCK_STREAM, 0), &address, sizeof address);
    await(server, POLLIN);
    struct timeval inherited;
    CALL(getsockopt, accept(server, NULL, NULL), SOL_SOCKET, SO_RCVTIMEO, &inherited, INT(sizeof inherited));
    SHOW(inherited.tv_usec > 0);
    SHOW(option(client, IPPROTO_TCP, TCP_MAXSEG) > 500);
    CALL(setsockopt, client, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    CALL(read, client, buffer, 1);
    write(accepted, "a", 1);
    await(client, POLLIN);
    FILL(recvfrom, client, buffer, 2, MSG_WAITALL);
}

void datagrams(void) {
    server = bound(SOCK_DGRAM);
    client = socket(AF_INET, SOCK_DGRAM, 0);
    CALL(listen, server, 1);
    CALL(write, client, "x", 1);
    CALL(sendto, client, buffer, 70000, 0, &address, sizeof address);
    CALL(sendto, client, "abcdef", 6, 0, &address, sizeof address);
    CALL(recvfrom, server, buffer, 1, MSG_PEEK | MSG_TRUNC);
    struct sockaddr_in sender;
    struct msghdr message = {&sender, sizeof sender, &(struct iovec){buffer, 4}, 1};
    FILL(recvmsg, server, &message);
    SHOW(message.msg_flags);
    SHOW(sender.sin_addr.s_addr);
    CALL(sendto, server, "", 0, 0, &sender, sizeof sender);
    CALL(read, client, buffer, 9);
    CALL(connect, client, &address, sizeof address);
    message.msg_name = NULL;
    struct mmsghdr many[] = {{message}, {message}};
    CALL(sendmmsg, client, many, 2);
    SHOW(many[1].msg_len);
    CALL(recvmmsg, server, many, 2);
    write(client, "a", 1);
    CALL(recvmmsg, server, many, 2, MSG_WAITFORONE);
    write(client, "b", 1);
    if (fork() == 0) {
        usleep(2000);
        _exit(write(client, "cd", 2));
    }
    CALL(recvmmsg, server, many, 2);
    SHOW(many[0].msg_len);
    SHOW(many[1].msg_len);
    CALL(connect, client, &(struct sockaddr){AF_UNSPEC}, sizeof address);
    CALL(getpeername, client, buffer, INT(99));
}

void sending_a_file(void) {
    connect_pair();
    int file = create("large", "");
    pwrite(file, "end", 3, sizeof buffer - 3);
    if (fork() == 0) {
        _exit(RAW(sendfile, client, file, NULL, 2 * sizeof buffer) != sizeof buffer);
    }
    close(client);
    CALL(recvfrom, accepted, buffer, sizeof buffer, MSG_WAITALL);
    SHOW(buffer[sizeof buffer - 1]);
    SHOW(status_of(-1));
    CALL(lseek, file, 0, SEEK_CUR);
}

void reusing_an_address(void) {
    server = bound(SOCK_STREAM);
    int other = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(server, SOL_SOCKET, SO_REUSEADDR, INT(1), 4);
    setsockopt(other, SOL_SOCKET, SO_REUSEADDR, INT(1), 4);
    CALL(bind, other, &address, sizeof address);
    CALL(listen, other, 1);
    CALL(listen, server, 1);
    CALL(listen, other, 2);
}

void interfaces(void) {
    struct ifaddrs *all;
    SHOW(getifaddrs(&all));
    TEXT(all->ifa_name);
    SHOW(if_nametoindex("lo"));
    struct ifreq request = {"lo"};
    CALL(ioctl, socket(AF_INET, SOCK_DGRAM, 0), SIOCGIFADDR, &request);
    SHOW(((struct sockaddr_in *)&request.ifr_addr)->sin_addr.s_addr);
}

void peeking_at_a_whole_header(void) {
    connect_pair();
    write(client, "ab", 2);
    if (fork() == 0) {
        usleep(2000);
        _exit(write(client, "cd", 2));
    }
    FILL(recvfrom, accepted, buffer, 4, MSG_PEEK | MSG_WAITALL);
    close(client);
    FILL(recvfrom, accepted, buffer, 9, MSG_PEEK | MSG_WAITALL);
}

void waking_by_shutdown(void) {
    connect_pair();
    int datagrams = bound(SOCK_DGRAM);
    int all[] = {server, client, datagrams};
    if (fork() == 0) {
        for (int i = 0; i < 3; i++) {
            usleep(2000);
            shutdown(all[i], SHUT_RDWR);
        }
        _exit(0);
    }
    CALL(accept, server);
    CALL(read, client, buffer, 1);
    CALL(read, datagrams, buffer, 1);
}

void writing_before_reading(void) {
    connect_pair();
    CALL(write, client, buffer, 100000);
    CALL(write, accepted, buffer, 100000);
}

int main(void) {
    RUN(unconnected);
    RUN(streams);
    RUN(resets);
    RUN(long_write);
    RUN(options);
    RUN(datagrams);
    RUN(sending_a_file);
    RUN(reusing_an_address);
    RUN(interfaces);
    RUN(peeking_at_a_whole_header);
    RUN(waking_by_shutdown);
    RUN(writing_before_reading);
}
