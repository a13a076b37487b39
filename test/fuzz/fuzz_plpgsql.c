/*
 * The compiler of PL/pgSQL. The first byte chooses the kind of routine, and the rest is its body.
 * What it accepts must be safe to run: every jump leads to an instruction, the last one does not go
 * on, and each state has room in the nest.
 */
#include "fuzz.h"

#include "base/mem.h"
#include "plpgsql/program.h"

enum { TEXT_MAX = 8192 };

/* There is no catalog. Names that begin with r are records, and those with x do not exist. */
static struct status *resolve(struct fiber *f, const struct pl_source *source,
                              struct pl_type_name *name)
{
    (void)f;
    (void)source;
    if (name->collate != NULL) {
        return NULL;
    }
    const char *word =
        name->name != NULL ? name_last(name->name->names, name->name->n_names) : name->relation;
    if (word[0] == 'x') {
        return status_sql(NOT_FOUND, "42704", "type \"%s\" does not exist", word);
    }
    name->type = pl_type_of(word[0] == 'r' ? TYPE_RECORD : TYPE_INT4);
    if (strcmp(word, "refcursor") == 0) {
        name->type.oid = TYPE_REFCURSOR;
    }
    return NULL;
}

static void check_instruction(const struct pl_program *p, const struct pl_instruction *i)
{
    ASSERT(i->jump >= 0 && i->jump < p->ninstructions);
    ASSERT(i->variable == NULL || p->variables[i->variable->slot] == i->variable);
    if (i->op == PL_TRY || i->op == PL_RANGE_OPEN || i->op == PL_ROWS_OPEN ||
        i->op == PL_ARRAY_OPEN) {
        ASSERT(i->depth < p->nest_max);
    }
    for (const struct pl_handler *h = i->handlers; h != NULL; h = h->next) {
        ASSERT(h->start > i - p->code && h->start < p->ninstructions);
    }
    for (int k = 0; k < i->targets.n; k++) {
        ASSERT(!i->targets.v[k].variable->is_constant);
    }
}

static int count_lines(const char *text)
{
    int n = 1;
    for (; *text != '\0'; text++) {
        n += *text == '\n';
    }
    return n;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct type_field params[] = {{.type = TYPE_INT4, .typmod = -1, .name = "a"},
                                               {.type = TYPE_RECORD, .typmod = -1, .name = "b"}};
    if (size < 1 || size > TEXT_MAX ||
        status_consume(type_check_text(slice_make(data + 1, size - 1)))) {
        return 0;
    }
    const uint8_t modes[] = {PARAM_IN, (data[0] & 4) != 0 ? PARAM_INOUT : PARAM_IN};
    bool is_trigger = (data[0] & 8) != 0;
    char *text = mem_strndup(data + 1, size - 1);
    struct pl_source source = {
        .text = text,
        .kind = is_trigger ? PL_TRIGGER : PL_FUNCTION,
        .name = "f",
        .signature = "f()",
        .nparams = is_trigger ? 0 : 2,
        .params = params,
        .modes = modes,
        .result = {.type = (data[0] & 1) != 0 ? TYPE_INT4 : TYPE_VOID, .typmod = -1},
        .returns_set = (data[0] & 2) != 0,
        .resolve = resolve};
    struct pl_program *p = NULL;
    int line = 0;
    if (fuzz_refused(pl_compile(NULL, &source, &p, &line))) {
        ASSERT(line >= 1 && line <= count_lines(text));
    } else {
        enum pl_op last = p->code[p->ninstructions - 1].op;
        ASSERT(last == PL_END || last == PL_RETURN);
        for (int i = 0; i < p->ninstructions; i++) {
            check_instruction(p, &p->code[i]);
        }
        arena_destroy(p->arena);
    }
    mem_free(text);
    return 0;
}
