/* See job.h. */
#include "job.h"

#include "text.h"

#include "base/account.h"
#include "base/list.h"
#include "base/mem.h"
#include "base/turn.h"

#include <libxml/parser.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdio.h>

enum {
    LOOP_INPUT_BYTES_MAX = 32 << 10, /* of a document whose first run is on the loop */
    LOOP_PATH_BYTES_MAX = 2 << 10,   /* The library recurses through a path. */
    FIRST_BYTES = 512 << 10,         /* The first allowances, */
    FIRST_STEPS = 100000,
    FIRST_PER_INPUT_BYTE = 16, /* and what each byte of the input adds to both. */
    STEPS_MAX = 1 << 28,       /* A run with at least so many is the last. */
    BYTES_A_STEP = 64,         /* Copying text counts as work, too. */
};

enum outcome { OUTCOME_DONE, OUTCOME_FAILED, OUTCOME_NEEDS_BYTES, OUTCOME_NEEDS_STEPS };

/* It stands before each allocation of the library. */
struct block {
    _Alignas(16) struct list link;
    size_t size;
};

struct run {
    struct xml_job *job;
    size_t bytes_max, steps_max;
    size_t bytes, bytes_ever;
    struct list blocks;
    jmp_buf exit;
    enum outcome outcome;
    const char *sqlstate, *message;
    char detail[200];
};

/* NULL while the library initializes itself. What it allocates then is kept. */
static _Thread_local struct run *running;

static _Noreturn void leave(enum outcome outcome)
{
    running->outcome = outcome;
    longjmp(running->exit, 1);
}

void xml_job_fail(const char *sqlstate, const char *message)
{
    running->sqlstate = sqlstate;
    running->message = message;
    leave(OUTCOME_FAILED);
}

/* ---- the library's hooks ---- */

static void check_allowance(size_t more)
{
    size_t used = running->bytes + running->job->result.len;
    if (used > running->bytes_max || more > running->bytes_max - used) {
        leave(OUTCOME_NEEDS_BYTES);
    }
    running->bytes_ever += more;
    if (running->bytes_ever / BYTES_A_STEP > running->steps_max) {
        leave(OUTCOME_NEEDS_STEPS);
    }
}

static struct block *untrack(void *p)
{
    struct block *b = p != NULL ? (struct block *)p - 1 : NULL;
    if (b != NULL && b->size > 0) {
        list_unlink(&b->link);
        running->bytes -= b->size;
    }
    return b;
}

static void *on_realloc(void *p, size_t size)
{
    if (running != NULL) {
        check_allowance(size);
    }
    struct block *b = mem_realloc(untrack(p), sizeof(*b) + size);
    *b = (struct block){0};
    if (running != NULL) {
        b->size = sizeof(*b) + size;
        running->bytes += b->size;
        list_push_back(&running->blocks, &b->link);
    }
    return b + 1;
}

static void *on_malloc(size_t size)
{
    return on_realloc(NULL, size);
}

static void on_free(void *p)
{
    mem_free(untrack(p));
}

static char *on_strdup(const char *text)
{
    size_t size = strlen(text) + 1;
    return memcpy(on_malloc(size), text, size);
}

static xmlParserInputPtr load_nothing(const char *url, const char *id, xmlParserCtxtPtr parser)
{
    (void)url;
    (void)id;
    (void)parser;
    return NULL;
}

static void keep_detail(const char *message)
{
    size_t n = 0;
    /* The message may quote a part of a character, so only ASCII is kept. */
    for (; *message != '\0' && *message != '\n' && n + 1 < sizeof(running->detail); message++) {
        running->detail[n++] = (unsigned char)*message < 0x80 ? *message : '?';
    }
    running->detail[n] = '\0';
}

static void on_error(void *ctx, xmlErrorPtr error)
{
    (void)ctx;
    if (error->level >= XML_ERR_ERROR && error->message != NULL && running->detail[0] == '\0') {
        keep_detail(error->message);
    }
}

/* These messages repeat what on_error() is told. By default they go to the standard error. */
static void on_message(void *ctx, const char *format, ...)
{
    (void)ctx;
    (void)format;
}

static void set_up_library(void)
{
    xmlMemSetup(on_free, on_malloc, on_realloc, on_strdup);
    xmlInitParser();
    xmlSetExternalEntityLoader(load_nothing);
}

/* ---- paths ---- */

xmlXPathCompExprPtr xml_job_compile(xmlXPathContextPtr context, const char *path)
{
    xmlXPathCompExprPtr compiled = xmlXPathCtxtCompile(context, (const xmlChar *)path);
    if (compiled == NULL) {
        xml_job_fail("10608", "invalid XPath expression");
    }
    return compiled;
}

xmlXPathObjectPtr xml_job_evaluate(xmlXPathContextPtr context, xmlXPathCompExprPtr path)
{
    xmlXPathObjectPtr value = xmlXPathCompiledEval(path, context);
    if (context->opCount >= context->opLimit) {
        leave(OUTCOME_NEEDS_STEPS);
    }
    if (value == NULL || running->detail[0] != '\0') {
        xml_job_fail("10608", "could not evaluate XPath expression");
    }
    return value;
}

/* ---- runs ---- */

static void parse_and_run(struct run *r)
{
    struct slice text = r->job->document;
    (void)xml_take_declaration(&text); /* The text is in UTF-8, whatever that says. */
    xmlParserCtxtPtr parser = xmlNewParserCtxt();
    xmlDocPtr document = xmlCtxtReadMemory(parser, (const char *)text.data, (int)text.len, NULL,
                                           NULL, XML_PARSE_NONET | XML_PARSE_IGNORE_ENC);
    if (document == NULL || !parser->nsWellFormed) {
        xml_job_fail("2200M", "could not parse XML document");
    }
    r->detail[0] = '\0';
    (void)xmlXPathOrderDocElems(document); /* Otherwise sorting n siblings takes n * n steps. */
    xmlXPathContextPtr context = xmlXPathNewContext(document);
    context->node = (xmlNodePtr)document;
    context->opLimit = r->steps_max;
    r->job->run(r->job, context);
    check_allowance(0);
}

static void run_until_left(struct run *r)
{
    if (setjmp(r->exit) == 0) {
        parse_and_run(r);
    }
}

static void run_once(void *run)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, set_up_library);
    xmlSetStructuredErrorFunc(NULL, on_error); /* These two are kept for each thread. */
    xmlSetGenericErrorFunc(NULL, on_message);
    running = run;
    list_head_init(&running->blocks);
    buf_clear(&running->job->result);
    run_until_left(running);
    xmlResetLastError();
    while (!list_is_empty(&running->blocks)) {
        on_free(LIST_ITEM(running->blocks.next, struct block, link) + 1);
    }
    running = NULL;
}

static struct status *run_on_thread(struct run *r)
{
    struct account *account = account_current();
    account_charge(account, (ptrdiff_t)r->bytes_max);
    struct status *st = turn_aside(run_once, r);
    account_charge(account, -(ptrdiff_t)r->bytes_max);
    return st;
}

struct status *xml_job_run(struct arena *a, struct xml_job *job)
{
    size_t for_input = (job->document.len + job->path_bytes) * FIRST_PER_INPUT_BYTE;
    size_t bytes_max = FIRST_BYTES + for_input;
    size_t steps_max = FIRST_STEPS + for_input;
    bool is_small =
        job->document.len <= LOOP_INPUT_BYTES_MAX && job->path_bytes <= LOOP_PATH_BYTES_MAX;
    for (;; is_small = false) {
        struct run r = {.job = job, .bytes_max = bytes_max, .steps_max = steps_max};
        TRY(arena_reserve(a, bytes_max));
        if (is_small) {
            run_once(&r);
            TRY(turn_share_here());
        } else {
            TRY(run_on_thread(&r));
        }
        if (r.outcome == OUTCOME_DONE) {
            return NULL;
        }
        if (r.outcome == OUTCOME_FAILED) {
            struct status *st = status_sql(INVALID, r.sqlstate, "%s", r.message);
            return r.detail[0] != '\0' ? status_detail(st, "%s", r.detail) : st;
        }
        if (r.outcome == OUTCOME_NEEDS_BYTES) {
            bytes_max *= 2;
        } else if (steps_max < STEPS_MAX) {
            steps_max = steps_max * 4 < STEPS_MAX ? steps_max * 4 : STEPS_MAX;
        } else {
            return status_hint(status_sql(LIMIT, "54000", "XPath expression takes too many steps"),
                               "Avoid paths that begin with // inside of predicates.");
        }
    }
}
