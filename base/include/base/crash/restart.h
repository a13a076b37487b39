/* Replaces a crashed server with a new run of the same program, which keeps its pid and its arguments. */
#ifndef BASE_CRASH_RESTART_H
#define BASE_CRASH_RESTART_H

#include <stdbool.h>

/* Call it in main(), before any file is opened or thread started. Returns true after a restart. */
bool restart_init(char **argv);
/* Restarts at once, and passes on a note, which may be NULL. Returns only if that is not possible. */
void restart_now(const char *note);
/* The note that the last restart_now() has passed on, or NULL. */
const char *restart_note(void);
/* From now on, a crash ends the process. */
void restart_disable(void);
/* Makes SIGALRM restart the process instead of ending it. A signal handler may call this and the next. */
void restart_arm(void);
/* Returns only if no restart is armed. */
void restart_if_armed(void);

#endif
