/* Finding the epoll set in which gRPC waits for its sockets. Private to api/. */
#ifndef API_GRPC_EPOLL_H
#define API_GRPC_EPOLL_H

/* grpc_library_ref(). Returns the descriptor of the set if this call has made it, else -1. It is the
 * library's, until the last grpc_library_unref(). */
int grpc_library_ref_epoll(void);

#endif
