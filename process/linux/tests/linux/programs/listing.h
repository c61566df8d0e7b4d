#include <dirent.h>

// The sorted names in a folder, each with its type.
const char *listing(const char *path) {
    struct dirent **entries;
    int count = scandir(path, &entries, NULL, alphasort);
    if (count < 0) {
        return strerror(errno);
    }
    char *end = buffer;
    for (int i = 0; i < count; i++) {
        end += sprintf(end, "%s:%d ", entries[i]->d_name, entries[i]->d_type);
    }
    return buffer;
}
