#include "check.h"
#include <sys/un.h>

int ends[2];

void streams(void) {
    CALL(socketpair, AF_UNIX, SOCK_STREAM, 0, ends);
    SHOW(about_open(ends[0]).st_mode);
    CALL(getsockopt, ends[0], SOL_SOCKET, SO_DOMAIN, buffer, INT(4));
    SHOW(*(int *)buffer);
    struct ucred peer = {-1, -1, -1};
    CALL(getsockopt, ends[0], SOL_SOCKET, SO_PEERCRED, &peer, INT(sizeof peer));
    SHOW(peer.uid == getuid());
    CALL(recvfrom, ends[1], buffer, 9, MSG_DONTWAIT);
    write(ends[0], "abc", 3);
    FILL(recvfrom, ends[1], buffer, 2, MSG_PEEK);
    CALL(shutdown, ends[0], SHUT_WR);
    EVENTS(ends[0]);
    EVENTS(ends[1]);
    FILL(recvfrom, ends[1], buffer, 9, MSG_WAITALL);
    CALL(sendto, ends[0], "x", 1, MSG_NOSIGNAL);
    CALL(write, ends[1], "unread", 6);
    close(ends[0]);
    EVENTS(ends[1]);
    CALL(read, ends[1], buffer, 9);
    CALL(read, ends[1], buffer, 9);
    CALL(write, ends[1], "x", 1);
}

void messages(int type) {
    CALL(socketpair, AF_UNIX, type | SOCK_NONBLOCK, 0, ends);
    CALL(getsockopt, ends[0], SOL_SOCKET, SO_TYPE, buffer, INT(4));
    SHOW(*(int *)buffer);
    write(ends[0], "abc", 3);
    send(ends[0], "", 0, 0);
    write(ends[0], "de", 2);
    FILL(read, ends[1], buffer, 2);
    FILL(read, ends[1], buffer, 9);
    FILL(read, ends[1], buffer, 9);
    close(ends[0]);
    EVENTS(ends[1]);
    CALL(read, ends[1], buffer, 9);
    CALL(sendto, ends[1], "x", 1, MSG_NOSIGNAL);
}

void datagrams_and_packets(void) {
    messages(SOCK_DGRAM);
    messages(SOCK_SEQPACKET);
}

void names(void) {
    struct sockaddr_un name = {AF_UNIX, "socket"};
    struct sockaddr_un other_path = {AF_UNIX, "./socket"};
    int server = CALL(socket, AF_UNIX, SOCK_STREAM);
    int client = socket(AF_UNIX, SOCK_STREAM, 0);
    EVENTS(client);
    CALL(connect, client, &name, sizeof name);
    CALL(bind, server, &name, sizeof name);
    SHOW(about("socket").st_mode);
    CALL(bind, client, &name, sizeof name);
    CALL(connect, client, &name, sizeof name);
    CALL(listen, server, 5);
    CALL(connect, client, &other_path, sizeof name);
    CALL(write, client, "early", 5);
    EVENTS(server);
    int length = 99;
    int accepted = CALL(accept, server, buffer, &length);
    SHOW(length);
    FILL(read, accepted, buffer, 9);
    length = 99;
    CALL(getpeername, client, buffer, &length);
    show_bytes(__LINE__, buffer, length);
    close(server);
    CALL(connect, socket(AF_UNIX, SOCK_STREAM, 0), &name, sizeof name);
    CALL(unlink, "socket");
    CALL(bind, socket(AF_UNIX, SOCK_STREAM, 0), &name, sizeof name);
}

int main(void) {
    RUN(streams);
    RUN(datagrams_and_packets);
    RUN(names);
}
