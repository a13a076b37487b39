/* For a stream whose input other threads have to know of before its loop has handled it. */
#ifndef BASE_NET_TCP_INPUT_H
#define BASE_NET_TCP_INPUT_H

struct tcp;

/* Calls fn with the context of tcp_start() before each read of the socket, and returns that socket. */
int tcp_announce_reads(struct tcp *t, void (*fn)(void *ctx));

#endif
