#include <stdio.h>

int main(void) {
    puts("the server is not written yet: handout.md has the task");
    return 1;
}
