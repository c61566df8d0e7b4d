/* Sends all notices to every other server, after each post and five times a second. */
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>

enum { NOTICES = 1000, SERVERS = 16, DATAGRAM = 8192 };

static char is_known[NOTICES];
static struct addrinfo *peers[SERVERS];
static int peer_count;
static volatile sig_atomic_t is_due;
static volatile sig_atomic_t is_stopped;

static void on_signal(int number) {
    if (number == SIGTERM) is_stopped = 1;
#ifndef SENDS_ONCE
    if (number == SIGALRM) is_due = 1;
#endif
}

static void read_hosts(const char *path, int id) {
    struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_DGRAM};
    FILE *hosts = fopen(path, "r");
    char name[256];
    if (!hosts) exit(1);
    for (int line = 1; line <= SERVERS && fscanf(hosts, "%255s", name) == 1; line++) {
        if (line != id && getaddrinfo(name, "7000", &hints, &peers[peer_count++]) != 0) exit(1);
    }
    fclose(hosts);
}

static void send_notices(int server, const struct sockaddr *to) {
    char text[DATAGRAM];
    int length = sprintf(text, "NOTICES");
    for (int notice = 0; notice < NOTICES; notice++) {
        if (is_known[notice]) length += sprintf(text + length, " %d", notice);
    }
    sendto(server, text, length, 0, to, sizeof(struct sockaddr_in));
}

/* Handles one datagram, unless a signal comes first. */
static void receive(int server) {
    char text[DATAGRAM] = "";
    struct sockaddr from;
    socklen_t size = sizeof from;
    if (recvfrom(server, text, sizeof text - 1, 0, &from, &size) <= 0) return;
    strtok(text, " ");
    for (char *word = strtok(NULL, " "); word; word = strtok(NULL, " ")) {
        int notice = atoi(word);
        if (notice >= 0 && notice < NOTICES) is_known[notice] = 1;
    }
    if (strcmp(text, "LIST") == 0) send_notices(server, &from);
    if (strcmp(text, "POST") == 0) {
        sendto(server, "OK", 2, 0, &from, size);
        is_due = 1;
    }
}

int main(int argc, char **argv) {
    if (argc != 4) return 2;
    read_hosts(argv[2], atoi(argv[1]));
    int server = socket(AF_INET, SOCK_DGRAM, 0);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(7000)};
    if (bind(server, (struct sockaddr *)&address, sizeof address) != 0) return 1;

    struct sigaction action = {.sa_handler = on_signal};
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGALRM, &action, NULL);
    struct timeval period = {.tv_usec = 200000};
    setitimer(ITIMER_REAL, &(struct itimerval){period, period}, NULL);
    while (!is_stopped) {
        receive(server);
        if (!is_due) continue;
        is_due = 0;
        for (int peer = 0; peer < peer_count; peer++) send_notices(server, peers[peer]->ai_addr);
    }

    FILE *output = fopen(argv[3], "w");
    if (!output) return 1;
    for (int notice = 0; notice < NOTICES; notice++) {
        if (is_known[notice]) fprintf(output, "%d\n", notice);
    }
    return fclose(output) != 0;
}
