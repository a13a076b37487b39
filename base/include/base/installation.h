/*
 * Files that were installed with the running program. The tarball brings some that a Debian
 * package takes from the system (docs/operating/install.md), and may be unpacked anywhere.
 */
#ifndef BASE_INSTALLATION_H
#define BASE_INSTALLATION_H

#include <limits.h>
#include <stdbool.h>

/* Finds `relative`, such as "share/sherd/proj", in the folder above the program's bin/.
 * Returns false if it is not there. */
bool installation_find(const char *relative, char out[PATH_MAX]);

#endif
