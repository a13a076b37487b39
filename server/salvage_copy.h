/* Copies what a salvage needs of a data directory, which it only reads. */
#ifndef SERVER_SALVAGE_COPY_H
#define SERVER_SALVAGE_COPY_H

#include "base/status.h"

/* `to` is an empty folder. An unreadable sector becomes zeros, and its file is named on the standard
 * output. It refuses a directory that a server has open. `from` may be a folder of set_aside.h. */
struct status *salvage_copy(const char *from, const char *to) STATUS_MUST_CHECK;

#endif
