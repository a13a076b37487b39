/* Connections by name, with a resolver that hangs or fails when the test says so. */
#include "base/loop_uv.h"
#include "base/tcp.h"

#include "cmocka_all.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { TIMEOUT_MS = 1000, HANG_S = 20, ATTEMPTS = 8 };

static struct {
    sem_t release, has_begun, has_left;
    atomic_bool hangs, fails, has_moved;
    atomic_int hung, given_up; /* lookups that have begun to hang, and that nobody has released */
} resolver;

static struct {
    struct loop *loop;
    struct tcp_listener *listener;
    int connected, failed, awaited;
} world;

/* This takes the place of the C library's, so no name server is asked. Names that begin with "hang"
 * always hang. */
int getaddrinfo(const char *name, const char *service, const struct addrinfo *req,
                struct addrinfo **pai)
{
    (void)req;
    if (resolver.hangs || strncmp(name, "hang", 4) == 0) {
        resolver.hung++;
        sem_post(&resolver.has_begun);
        struct timespec end = {.tv_sec = time(NULL) + HANG_S};
        resolver.given_up += sem_timedwait(&resolver.release, &end) != 0;
        sem_post(&resolver.has_left);
    }
    if (resolver.fails) {
        return EAI_AGAIN;
    }
    struct sockaddr_in address = {
        .sin_family = AF_INET,
        .sin_port = htons(service != NULL ? (uint16_t)strtol(service, NULL, 10) : 0),
        .sin_addr.s_addr = htonl(INADDR_LOOPBACK + resolver.has_moved)};
    struct addrinfo *found = calloc(1, sizeof(*found) + sizeof(address));
    *found = (struct addrinfo){.ai_family = AF_INET, .ai_addrlen = sizeof(address)};
    found->ai_addr = memcpy(found + 1, &address, sizeof(address));
    *pai = found;
    return 0;
}

void freeaddrinfo(struct addrinfo *ai)
{
    free(ai);
}

static void accepted(void *ctx, struct tcp *stream)
{
    (void)ctx;
    tcp_close(stream);
}

static void connected(void *ctx, struct status *st, struct tcp *stream)
{
    (void)ctx;
    if (status_consume(st)) {
        world.failed++;
    } else {
        world.connected++;
        tcp_close(stream);
    }
    if (world.connected + world.failed == world.awaited) {
        loop_uv_stop(world.loop);
    }
}

static struct tcp_connect *start(const char *host)
{
    return tcp_connect(world.loop, host, tcp_listener_port(world.listener), ms_to_ns(TIMEOUT_MS),
                       connected, NULL);
}

/* Runs until so many attempts have ended, and returns how many of them have connected. */
static int await(int count)
{
    world.connected = world.failed = 0;
    world.awaited = count;
    loop_uv_run(world.loop);
    return world.connected;
}

static int connect_to(const char *host)
{
    start(host);
    return await(1);
}

static int set_up(void **state)
{
    (void)state;
    resolver.hangs = resolver.fails = resolver.has_moved = false;
    resolver.hung = resolver.given_up = 0;
    world.loop = loop_uv_create();
    assert_null(tcp_listen(world.loop, "127.0.0.1", 0, accepted, NULL, &world.listener));
    return 0;
}

/* Waits for the lookup, so that no later one takes its place. */
static void release_one(void)
{
    sem_post(&resolver.release);
    sem_wait(&resolver.has_left);
}

/* The loop ends while lookups still hang. */
static int tear_down(void **state)
{
    (void)state;
    tcp_listener_close(world.listener);
    loop_uv_destroy(world.loop);
    assert_int_equal(resolver.given_up, 0);
    for (int i = 0; i < resolver.hung; i++) {
        release_one();
    }
    return 0;
}

static void release_lookup(struct timer *t)
{
    (void)t;
    sem_wait(&resolver.has_begun);
    assert_int_equal(resolver.hung--, 1);
    release_one();
}

static void attempts_share_a_lookup_that_outlasts_their_timeout(void **state)
{
    (void)state;
    for (int i = 0; i < ATTEMPTS; i++) {
        start("hang.test");
    }
    struct timer release = {.fire = release_lookup};
    timer_start(world.loop, &release, ms_to_ns(TIMEOUT_MS + 100));
    int count = await(ATTEMPTS);
    timer_stop(&release);
    assert_int_equal(count, ATTEMPTS);
}

static void the_last_address_serves_while_the_resolver_is_out(void **state)
{
    (void)state;
    assert_int_equal(connect_to("known.test"), 1);
    resolver.fails = true;
    assert_int_equal(connect_to("known.test"), 1);
    assert_int_equal(connect_to("unknown.test"), 0);
    assert_int_equal(connect_to("known.test"), 1);
    resolver.hangs = true;
    do { /* The lookup of the last attempt may not have ended yet. */
        assert_int_equal(connect_to("known.test"), 1);
    } while (sem_trywait(&resolver.has_begun) != 0);
    assert_int_equal(connect_to("known.test"), 1);
    assert_int_equal(resolver.hung, 1);
}

/* On a busy machine, an attempt may go to the old address before the lookup has ended. */
static void a_new_address_is_followed(void **state)
{
    (void)state;
    resolver.has_moved = true;
    assert_int_equal(connect_to("moving.test"), 0);
    resolver.has_moved = false;
    for (time_t end = time(NULL) + HANG_S; connect_to("moving.test") == 0;) {
        assert_true(time(NULL) < end);
    }
}

static void slow_names_delay_neither_another_name_nor_a_stop(void **state)
{
    (void)state;
    struct tcp_connect *slow[] = {start("hang1.test"), start("hang2.test"), start("hang3.test")};
    assert_int_equal(connect_to("healthy.test"), 1);
    for (size_t i = 0; i < sizeof(slow) / sizeof(struct tcp_connect *); i++) {
        sem_wait(&resolver.has_begun);
        tcp_connect_cancel(slow[i]);
    }
}

#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    sem_init(&resolver.release, 0, 0);
    sem_init(&resolver.has_begun, 0, 0);
    sem_init(&resolver.has_left, 0, 0);
    const struct CMUnitTest tests[] = {
        T(attempts_share_a_lookup_that_outlasts_their_timeout),
        T(the_last_address_serves_while_the_resolver_is_out),
        T(a_new_address_is_followed),
        T(slow_names_delay_neither_another_name_nor_a_stop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
