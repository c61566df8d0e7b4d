// n2 sends messages of a given length to n1, which fails in the end if one read was not enough for each.
#include <arpa/inet.h>
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { MESSAGES = 16, LONGEST = 9000 };

int main(int count, char **words) {
    struct sockaddr_in address = {AF_INET, htons(7000), {inet_addr("240.0.0.1")}};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    long length = atol(words[2]);
    char sent[LONGEST];
    for (int i = 0; i < LONGEST; i++) {
        sent[i] = rand();
    }
    if (atoi(words[1]) == 2) {
        sleep(1);
        connect(fd, (struct sockaddr *)&address, sizeof address);
        for (int i = 0; i < MESSAGES; i++) {
            write(fd, sent, length);
            usleep(100000);
        }
        return 0;
    }
    bind(fd, (struct sockaddr *)&address, sizeof address);
    listen(fd, 1);
    fd = accept(fd, NULL, NULL);
    int reads = 0;
    for (int i = 0; i < MESSAGES; i++) {
        char received[LONGEST];
        for (long done = 0; done < length; reads++) {
            done += read(fd, received + done, length - done);
        }
        assert(memcmp(sent, received, length) == 0);
    }
    puts(reads > MESSAGES ? "a message came in parts" : "done");
    return reads > MESSAGES;
}
