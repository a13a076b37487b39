/* The embedded files: web/, the chart library and some pages of the manual (assets.cmake). */
#ifndef SERVER_CONSOLE_ASSETS_H
#define SERVER_CONSOLE_ASSETS_H

#include <stddef.h>

struct console_asset {
    const char *name; /* NULL ends the list */
    const unsigned char *data;
    size_t size;
};

extern const struct console_asset console_assets[];

#endif
