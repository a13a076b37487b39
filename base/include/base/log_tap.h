/* Lets one part of the process see the lines of the log as they are written. */
#ifndef BASE_LOG_TAP_H
#define BASE_LOG_TAP_H

#include "base/log.h"

/* Runs on whichever thread logs, and must not log. */
typedef void (*log_tap)(const char *component, enum log_level level, const char *text);

/* NULL removes the tap. A call that has begun on another thread may still be running then. */
void log_set_tap(log_tap fn);

#endif
