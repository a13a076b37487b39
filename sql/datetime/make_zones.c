/* A program of the build: packs the zoneinfo folder of the pinned tzdata into the file that zones.c embeds. */
#include "base/scoped.h"
#include "base/zone/set.h"

#include <stdio.h>

int main(int argc, char **argv)
{
    if (argc != 3) {
        (void)fputs("usage: sherd_make_zones FOLDER OUTPUT\n", stderr);
        return 2;
    }
    SCOPED_BUF(packed);
    struct status *st = zone_set_pack(argv[1], &packed);
    if (st != NULL) {
        (void)fprintf(stderr, "%s\n", st->message);
        status_free(st);
        return 1;
    }
    FILE *out = fopen(argv[2], "we");
    bool is_written = out != NULL && fwrite(packed.data, packed.len, 1, out) == 1;
    if (out == NULL || fclose(out) != 0 || !is_written) {
        perror(argv[2]);
        return 1;
    }
    return 0;
}
