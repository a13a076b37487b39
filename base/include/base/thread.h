/* Clean-up of thread-local caches. The loops of a node are threads that end before the process. */
#ifndef BASE_THREAD_H
#define BASE_THREAD_H

/* Runs fn on the calling thread when that ends. Asking again for the same function does nothing.
 * The main thread does not run them. */
void thread_on_exit(void (*fn)(void));

#endif
