/* See base/net/name_lookup.h. One mutex guards the names and their waits; no lookup runs under it. */
#include "base/net/name_lookup.h"
#include "base/loop/system_clock.h"

#include "base/mem.h"

#include <netdb.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <time.h>

#define NAMES_KEPT 1024 /* beyond these, the least recently used names are forgotten */

struct host_name {
    struct list link; /* in `names`, most recently used first */
    char *host;
    struct sockaddr_storage address; /* the last one found; its family is 0 until then */
    bool is_looked_up;               /* a thread is at it */
    uint64_t patience_ends_ns;       /* of that lookup, by clock_ns(CLOCK_MONOTONIC) */
    bool was_slow, has_failed;       /* the last lookup that has ended */
    struct list waits;
};

struct name_wait {
    struct list link; /* in the name's waits until `result` is posted */
    struct host_name *name;
    struct loop *loop;
    struct task result;
    struct timer patience;
    bool is_posted;
    int error;
    struct sockaddr_storage address;
    uint16_t port;
    void (*on_done)(void *ctx, int error, const struct sockaddr_storage *address); /* or NULL */
    void *ctx;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct list names = {&names, &names};

static void set_port(struct sockaddr_storage *address, uint16_t port)
{
    uint16_t in_network_order = htons(port);
    size_t offset = address->ss_family == AF_INET6 ? offsetof(struct sockaddr_in6, sin6_port)
                                                   : offsetof(struct sockaddr_in, sin_port);
    memcpy((char *)address + offset, &in_network_order, sizeof(in_network_order));
}

int name_resolve(const char *host, uint16_t port, struct sockaddr_storage *out)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *list = NULL;
    int error = getaddrinfo(host, NULL, &hints, &list);
    if (error != 0) {
        return error;
    }
    const struct addrinfo *chosen = list;
    while (chosen->ai_family != AF_INET && chosen->ai_next != NULL) {
        chosen = chosen->ai_next;
    }
    chosen = chosen->ai_family == AF_INET ? chosen : list;
    memset(out, 0, sizeof(*out));
    memcpy(out, chosen->ai_addr, chosen->ai_addrlen);
    set_port(out, port);
    freeaddrinfo(list);
    return 0;
}

/* ---- with the lock ---- */

static void post_result(struct name_wait *w, int error)
{
    list_unlink(&w->link);
    w->address = w->name->address;
    w->error = w->address.ss_family != 0 ? 0 : error;
    w->is_posted = true;
    loop_post(w->loop, &w->result);
}

static void end_lookup(struct host_name *name, int error)
{
    name->is_looked_up = false;
    name->was_slow = clock_ns(CLOCK_MONOTONIC) >= name->patience_ends_ns;
    name->has_failed = error != 0;
    while (!list_is_empty(&name->waits)) {
        post_result(LIST_ITEM(name->waits.next, struct name_wait, link), error);
    }
}

static struct host_name *find_or_add(const char *host)
{
    size_t count = 0;
    for (struct list *item = names.next, *next; item != &names; item = next) {
        struct host_name *name = LIST_ITEM(item, struct host_name, link);
        next = item->next;
        if (strcmp(name->host, host) == 0) {
            list_unlink(item);
            list_push_front(&names, item);
            return name;
        }
        if (++count >= NAMES_KEPT && !name->is_looked_up) {
            list_unlink(item);
            mem_free(name->host);
            mem_free(name);
        }
    }
    struct host_name *name = MEM_NEW(struct host_name);
    name->host = mem_strdup(host);
    list_head_init(&name->waits);
    list_push_front(&names, &name->link);
    return name;
}

static void *lookup_main(void *arg)
{
    struct host_name *name = arg;
    struct sockaddr_storage address;
    (void)pthread_setname_np(pthread_self(), "lookup");
    int error = name_resolve(name->host, 0, &address);
    pthread_mutex_lock(&lock);
    if (error == 0) {
        name->address = address;
    }
    end_lookup(name, error);
    pthread_mutex_unlock(&lock);
    return NULL;
}

static void start_lookup(struct host_name *name)
{
    if (name->is_looked_up) {
        return;
    }
    name->patience_ends_ns = clock_ns(CLOCK_MONOTONIC) + ms_to_ns(NAME_PATIENCE_MS);
    /* Signals are for the loops' threads. */
    sigset_t all, old;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &old);
    pthread_t thread;
    name->is_looked_up = pthread_create(&thread, NULL, lookup_main, name) == 0;
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    if (name->is_looked_up) {
        pthread_detach(thread);
    } else {
        end_lookup(name, EAI_AGAIN);
    }
}

enum name_advice name_advise(const char *host, char out_address[INET6_ADDRSTRLEN])
{
    pthread_mutex_lock(&lock);
    struct host_name *name = find_or_add(host);
    start_lookup(name);
    bool is_slow = name->was_slow || clock_ns(CLOCK_MONOTONIC) >= name->patience_ends_ns;
    bool is_reliable = !is_slow && !name->has_failed;
    struct sockaddr_storage address = name->address;
    pthread_mutex_unlock(&lock);
    if (!is_reliable && address.ss_family != 0 &&
        getnameinfo((const struct sockaddr *)&address, sizeof(address), out_address,
                    INET6_ADDRSTRLEN, NULL, 0, NI_NUMERICHOST) == 0) {
        return NAME_USE_ADDRESS;
    }
    return is_slow ? NAME_TRY_LATER : NAME_LOOK_UP;
}

/* ---- on the loop ---- */

static void result_run(struct task *t)
{
    struct name_wait *w = CONTAINER_OF(t, struct name_wait, result);
    timer_stop(&w->patience);
    /* The poster may still be inside loop_post(), and the loop may end after this task. */
    pthread_mutex_lock(&lock);
    pthread_mutex_unlock(&lock);
    if (w->on_done != NULL) {
        set_port(&w->address, w->port);
        w->on_done(w->ctx, w->error, &w->address);
    }
    mem_free(w);
}

static void patience_fire(struct timer *t)
{
    struct name_wait *w = CONTAINER_OF(t, struct name_wait, patience);
    pthread_mutex_lock(&lock);
    if (!w->is_posted) {
        post_result(w, 0);
    }
    pthread_mutex_unlock(&lock);
}

struct name_wait *name_wait_start(struct loop *l, const char *host, uint16_t port,
                                  void (*on_done)(void *ctx, int error,
                                                  const struct sockaddr_storage *address),
                                  void *ctx)
{
    struct name_wait *w = MEM_NEW(struct name_wait);
    *w = (struct name_wait){.loop = l,
                            .result.run = result_run,
                            .patience.fire = patience_fire,
                            .port = port,
                            .on_done = on_done,
                            .ctx = ctx};
    pthread_mutex_lock(&lock);
    struct host_name *name = w->name = find_or_add(host);
    list_push_back(&name->waits, &w->link);
    start_lookup(name);
    if (name->address.ss_family != 0) {
        uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);
        timer_start(l, &w->patience,
                    name->patience_ends_ns > now_ns ? name->patience_ends_ns - now_ns : 0);
    }
    pthread_mutex_unlock(&lock);
    return w;
}

void name_wait_cancel(struct name_wait *w)
{
    timer_stop(&w->patience);
    w->on_done = NULL;
    pthread_mutex_lock(&lock);
    bool is_posted = w->is_posted;
    if (!is_posted) {
        list_unlink(&w->link);
    }
    pthread_mutex_unlock(&lock);
    if (!is_posted) { /* Otherwise result_run() frees it. */
        mem_free(w);
    }
}
