// Prints the milliseconds for which 100 receptions wait, with the timeout of each argument in microseconds.
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/time.h>

static long millis(void) {
    struct timeval now;
    gettimeofday(&now, NULL);
    return now.tv_sec * 1000 + now.tv_usec / 1000;
}

int main(int count, char **words) {
    int receiver = socket(AF_INET, SOCK_DGRAM, 0);
    for (int word = 1; word < count; word++) {
        struct timeval timeout = {0, atoi(words[word])};
        setsockopt(receiver, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
        long start = millis();
        char byte;
        for (int round = 0; round < 100; round++) recv(receiver, &byte, 1, 0);
        printf("%ld\n", millis() - start);
    }
}
