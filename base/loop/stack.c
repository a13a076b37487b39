/*
 * The stacks of fibers: mapping, caching, the depth check, and the handler for overflows. See
 * base/stack.h for the design. Each thread has its own cache.
 *
 * A stack takes two of the mappings that the kernel allows a process (vm.max_map_count). Large stacks
 * may take half of them and all stacks three quarters, so the allocator always has some left.
 */
#include "stack_internal.h"

#include "base/check.h"
#include "base/crash/crash.h"
#include "base/mem.h"
#include "base/thread.h"
#include "loop_internal.h"
#include "memory/account_internal.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <ucontext.h>
#include <unistd.h>

#ifdef SHERD_ASAN
#include <sanitizer/asan_interface.h>
#endif

#if defined(SHERD_ASAN) || defined(SHERD_TSAN)
#define FACTOR 4u /* Instrumented frames are larger. */
#else
#define FACTOR 1u
#endif

#define KINDS 2
#define PAGE page_bytes()
#define KB ((size_t)FACTOR << 10)
#define MB ((size_t)FACTOR << 20)
#define MARGIN_BYTES (256 * KB) /* for the frames below the last successful check */
#define STEP_BYTES (256 * KB)   /* charged at a time */
#define OPEN_BYTES (1 * MB)     /* of the reserve, made accessible at a time */
/* What a cached stack may keep resident. */
#define WARM_BYTES (PAGE > 32 * KB ? PAGE : 32 * KB)
#define SIGNAL_STACK_BYTES (64 * KB)
/* Statements end all the time and mincore() is a system call, so one stack in so many is examined. */
#define LOOK_EVERY 8
#define DEFAULT_MAX_MAP_COUNT 65530

#ifdef SHERD_TSAN
#define LARGE_LIMIT_BYTES (1 * MB) /* ThreadSanitizer aborts above 65,535 frames. */
#else
#define LARGE_LIMIT_BYTES (10 * MB) /* A level of a trigger takes up to 8.5 kB, and 1,000 must fit. */
#endif

static const struct {
    size_t limit_bytes, reserve_bytes;
    int cached_max;
} kinds[KINDS] = {
    [FIBER_STACK_SMALL] = {1 * MB, 16 * MB, 256},
    [FIBER_STACK_LARGE] = {LARGE_LIMIT_BYTES, 128 * MB, 64},
};

_Thread_local volatile uintptr_t stack_mark = UINTPTR_MAX;
_Thread_local struct stack *stack_running;

static size_t page_bytes(void)
{
#if defined(__x86_64__)
    return 4096;
#else
    return (size_t)getpagesize(); /* On arm64 the kernel may use 4, 16 or 64 kB. */
#endif
}

static uint8_t *page_of(const void *p)
{
    return (uint8_t *)((uintptr_t)p & ~(uintptr_t)(PAGE - 1));
}

static void return_pages(uint8_t *low, const uint8_t *high)
{
    if (high > low) {
        (void)madvise(low, (size_t)(high - low), MADV_DONTNEED);
    }
}

/* ---- mapping and caching ---- */

struct cached { /* It is stored in the top page of the stack. */
    struct cached *next;
};

struct stack_cache {
    struct cached *first[KINDS];
    int count[KINDS];
    unsigned large_puts;
    bool is_registered;
};

static _Thread_local struct stack_cache cache;
static pthread_key_t cache_key;
static pthread_once_t cache_once = PTHREAD_ONCE_INIT;

static atomic_long mapped_stacks;
static atomic_long max_map_count; /* 0 until it has been read */

static size_t mapped_bytes(enum fiber_stack kind)
{
    return kinds[kind].limit_bytes + MARGIN_BYTES + kinds[kind].reserve_bytes + PAGE;
}

static void unmap(enum fiber_stack kind, uint8_t *top)
{
    (void)munmap(top - mapped_bytes(kind), mapped_bytes(kind));
    mapped_stacks--;
}

static void cache_drop(void *arg)
{
    struct stack_cache *c = arg;
    for (int k = 0; k < KINDS; k++) {
        while (c->first[k] != NULL) {
            struct cached *s = c->first[k];
            c->first[k] = s->next;
            unmap((enum fiber_stack)k, (uint8_t *)s + PAGE);
        }
        c->count[k] = kinds[k].cached_max; /* The thread is ending, so nothing more is kept. */
    }
}

static void cache_key_make(void)
{
    int rc = pthread_key_create(&cache_key, cache_drop);
    ASSERT(rc == 0);
}

static long stacks_max(enum fiber_stack kind)
{
    if (max_map_count == 0) {
        char text[24] = "";
        FILE *file = fopen("/proc/sys/vm/max_map_count", "re");
        long count = file != NULL && fgets(text, sizeof(text), file) ? strtol(text, NULL, 10) : 0;
        if (file != NULL) {
            (void)fclose(file);
        }
        max_map_count = count > 0 ? count : DEFAULT_MAX_MAP_COUNT;
    }
    return max_map_count / 8 * (kind == FIBER_STACK_LARGE ? 2 : 3);
}

/* Returns the top of the new stack, or NULL. */
static uint8_t *map(enum fiber_stack kind)
{
    if (mapped_stacks >= stacks_max(kind)) {
        return NULL;
    }
    size_t size = mapped_bytes(kind), open = kinds[kind].limit_bytes + MARGIN_BYTES;
    uint8_t *p =
        mmap(NULL, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
    if (p == MAP_FAILED) {
        return NULL;
    }
    mapped_stacks++;
    if (mprotect(p + size - open, open, PROT_READ | PROT_WRITE) != 0) {
        unmap(kind, p + size);
        return NULL;
    }
    (void)madvise(p, size, MADV_NOHUGEPAGE); /* One huge page would make 2 MB resident. */
    return p + size;
}

bool stack_get(enum fiber_stack kind, struct stack *out)
{
    struct cached *c = cache.first[kind];
    if (c != NULL) {
        cache.first[kind] = c->next;
        cache.count[kind]--;
    }
    uint8_t *top = c != NULL ? (uint8_t *)c + PAGE : map(kind);
    if (top == NULL) {
        return false;
    }
    uint8_t *limit = top - kinds[kind].limit_bytes, *open = limit - MARGIN_BYTES;
    *out = (struct stack){.top = top,
                          .limit = limit,
                          .open = open,
                          .end = open - kinds[kind].reserve_bytes,
                          .kind = kind};
    return true;
}

/* Finds pages that were touched by code that never called stack_check(). */
static void cool(const struct stack *s)
{
    if (s->kind == FIBER_STACK_SMALL || ++cache.large_puts % LOOK_EVERY != 0) {
        return;
    }
    unsigned char is_resident = 0;
    uint8_t *warm = s->top - WARM_BYTES;
    if (mincore(warm - PAGE, 1, &is_resident) != 0 || (is_resident & 1) != 0) {
        return_pages(s->open, warm);
    }
}

void stack_put(struct stack *s, const void *sp)
{
#ifdef SHERD_ASAN
    /* The last frames were left without returning. */
    ASAN_UNPOISON_MEMORY_REGION(page_of(sp), (size_t)(s->top - page_of(sp)));
#endif
    (void)sp;
    stack_settle(s);
    enum fiber_stack kind = s->kind;
    if (cache.count[kind] >= kinds[kind].cached_max) {
        unmap(kind, s->top);
        return;
    }
    if (!cache.is_registered) {
        cache.is_registered = true;
        pthread_once(&cache_once, cache_key_make);
        pthread_setspecific(cache_key, &cache);
    }
    cool(s);
    struct cached *c = (struct cached *)(void *)(s->top - PAGE);
    c->next = cache.first[kind];
    cache.first[kind] = c;
    cache.count[kind]++;
}

/* ---- the depth check ---- */

static void pay_back(struct stack *s)
{
    if (s->payer != NULL) {
        account_charge(s->payer, -(s->top - STACK_FREE_BYTES - s->paid));
        account_unref(s->payer);
        s->payer = NULL;
    }
}

/* Makes the reserve inaccessible again, so that the next overflow is noticed too. */
static void close_reserve(struct stack *s)
{
    uint8_t *open = s->limit - MARGIN_BYTES;
    if (s->open < open && mprotect(s->open, (size_t)(open - s->open), PROT_NONE) == 0) {
        return_pages(s->open, open);
        s->open = open;
    }
}

void stack_shrink(struct stack *s)
{
    pay_back(s);
    s->paid = NULL;
    status_free(s->deferred);
    s->deferred = NULL;
    s->is_output_cut = false;
    s->has_overflowed = false;
    uint8_t *in_use = s->top - WARM_BYTES;
    if (s == stack_running) {
        in_use = page_of(__builtin_frame_address(0)) - WARM_BYTES;
        stack_switch(s);
    }
    if (in_use > s->limit) {
        close_reserve(s);
        return_pages(s->open, in_use);
    }
}

struct status *stack_too_deep(void)
{
    return status_hint(status_sql(LIMIT, "54001", "stack depth limit exceeded"),
                       "The statement or one of its values is nested too deeply. Simplify it.");
}

/* The lowest address of the calling thread's own stack. */
static uint8_t *thread_end(void)
{
    static _Thread_local void *end;
    pthread_attr_t attr;
    if (end == NULL && pthread_getattr_np(pthread_self(), &attr) == 0) {
        size_t size = 0;
        (void)pthread_attr_getstack(&attr, &end, &size);
        pthread_attr_destroy(&attr);
    }
    return end;
}

void stack_shrink_thread(void)
{
    if (thread_end() != NULL) {
        return_pages(page_of(thread_end()) + PAGE,
                     page_of(__builtin_frame_address(0)) - WARM_BYTES);
    }
}

static uintptr_t limit_here(void)
{
    return stack_running != NULL ? (uintptr_t)stack_running->limit
                                 : (uintptr_t)thread_end() + MARGIN_BYTES / FACTOR;
}

size_t fiber_stack_left(void)
{
    uintptr_t here = (uintptr_t)__builtin_frame_address(0), limit = limit_here();
    return here > limit ? here - limit : 0;
}

/* Moves `paid` to a step below `here`, at the expense of the account that the fiber works for. */
static struct status *pay_down_to(struct stack *s, const uint8_t *here)
{
    uint8_t *paid = page_of(here) - STEP_BYTES;
    pay_back(s);
    s->paid = paid > s->limit ? paid : s->limit;
    stack_switch(s);
    if (account_running == NULL) {
        return NULL;
    }
    s->payer = account_ref(account_running);
    account_charge(s->payer, s->top - STACK_FREE_BYTES - s->paid);
    return account_check(s->payer, 0);
}

struct status *stack_check_slowly(void)
{
    struct stack *s = stack_running;
    const uint8_t *here = __builtin_frame_address(0);
    if (s != NULL && s->deferred != NULL) {
        s->is_output_cut = false;
        return stack_deferred_error(s);
    }
    if ((uintptr_t)here <= limit_here()) {
        if (s != NULL) {
            s->paid = s->paid != NULL ? s->paid : s->top - STACK_FREE_BYTES;
        }
        return stack_too_deep();
    }
    if (s == NULL) {
        stack_mark = limit_here();
        return NULL;
    }
    if (s->has_overflowed) {
        s->has_overflowed = false;
        close_reserve(s);
        stack_switch(s);
        return stack_too_deep();
    }
    return pay_down_to(s, here);
}

/* ---- deferred errors ---- */

void stack_defer_error(struct status *st)
{
    struct stack *s = stack_running;
    if (s == NULL || s->deferred != NULL) {
        status_free(st);
        return;
    }
    s->deferred = st;
    stack_switch(s);
}

struct status *stack_deferred_error(struct stack *s)
{
    if (s->is_output_cut) {
        return status_copy(s->deferred);
    }
    struct status *st = s->deferred;
    s->deferred = NULL;
    stack_switch(s);
    return st;
}

bool stack_cuts_output(size_t printed)
{
    struct stack *s = stack_running;
    if (printed <= ACCOUNT_SMALL || s == NULL || s->deferred == NULL) {
        return false;
    }
    s->is_output_cut = true;
    return true;
}

/* ---- overflows ---- */

static struct sigaction earlier_action;

/* The linker defines both, in a program and in a shared library. */
extern const char executable_start[] __asm__("__ehdr_start") __attribute__((visibility("hidden")));
extern const char executable_end[] __asm__("etext") __attribute__((visibility("hidden")));
/* The code of the libraries that a release build links in (cmake/libraries.cmake); else NULL. */
extern const char sherd_libraries_start[] __attribute__((weak, visibility("hidden")));
extern const char sherd_libraries_end[] __attribute__((weak, visibility("hidden")));

/* Whether the signal interrupted our own code. A library, such as the allocator, may be
 * holding a lock that the rest of the process needs. */
static bool is_in_own_code(const ucontext_t *context)
{
#if defined(__x86_64__)
    uintptr_t pc = (uintptr_t)context->uc_mcontext.gregs[REG_RIP];
#elif defined(__aarch64__)
    uintptr_t pc = (uintptr_t)context->uc_mcontext.pc;
#else
    (void)context;
    uintptr_t pc = 0;
#endif
    return pc >= (uintptr_t)executable_start && pc < (uintptr_t)executable_end &&
           (pc < (uintptr_t)sherd_libraries_start || pc >= (uintptr_t)sherd_libraries_end);
}

static bool open_down_to(struct stack *s, uint8_t *open)
{
    if (mprotect(open, (size_t)(s->open - open), PROT_READ | PROT_WRITE) != 0) {
        return false;
    }
    s->open = open;
    s->paid = s->paid != NULL ? s->paid : s->top - STACK_FREE_BYTES;
    s->has_overflowed = true;
    stack_switch(s);
    return true;
}

/* Returns whether the interrupted instruction can be repeated. In the last part of the reserve,
 * pages are opened one at a time until a fault comes from a place where the fiber can be stopped. */
static bool survive_overflow(struct stack *s, uint8_t *page, const ucontext_t *context)
{
    uint8_t *last_part = s->end + OPEN_BYTES;
    if (page >= last_part) {
        if (open_down_to(s, page - OPEN_BYTES > last_part ? page - OPEN_BYTES : last_part)) {
            return true;
        }
    } else if (page >= s->end && !is_in_own_code(context) && open_down_to(s, page)) {
        return true;
    }
    if (fiber_can_be_abandoned()) {
        return_pages(s->open, s->limit);
        check_abandon("a recursion has exhausted the stack");
    }
    return false;
}

static void on_fault(int signum, siginfo_t *info, void *context)
{
    int saved = errno;
    struct stack *s = stack_running;
    uintptr_t at = (uintptr_t)info->si_addr;
    bool is_overflow = s != NULL && info->si_code == SEGV_ACCERR && at < (uintptr_t)s->open &&
                       at >= (uintptr_t)s->end - PAGE;
    if (!is_overflow || !survive_overflow(s, page_of(info->si_addr), context)) {
        crash_on_signal(signum, info);
        (void)sigaction(signum, &earlier_action, NULL); /* The fault repeats and goes there. */
        if (info->si_code <= 0) {
            (void)raise(signum); /* It was sent by a process and would not repeat. */
        }
    }
    errno = saved;
}

static _Thread_local void *signal_stack;

static void signal_stack_free(void)
{
    (void)sigaltstack(&(stack_t){.ss_flags = SS_DISABLE}, NULL);
    mem_free(signal_stack);
    signal_stack = NULL;
}

void stack_for_signals(void)
{
    stack_t old;
    if (sigaltstack(NULL, &old) == 0 && (old.ss_flags & SS_DISABLE) != 0) {
        signal_stack = signal_stack != NULL ? signal_stack : mem_alloc(SIGNAL_STACK_BYTES);
        (void)sigaltstack(&(stack_t){.ss_sp = signal_stack, .ss_size = SIGNAL_STACK_BYTES}, NULL);
        thread_on_exit(signal_stack_free);
    }
}

void stack_catch_overflows(void)
{
    stack_for_signals();
    /* SA_NODEFER, because the handler does not return when it abandons the fiber. */
    struct sigaction action = {.sa_sigaction = on_fault,
                               .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER};
    sigemptyset(&action.sa_mask);
    if (sigaction(SIGSEGV, &action, &earlier_action) != 0) {
        fatal("could not install the handler for stack overflows: %s", strerror(errno));
    }
}
