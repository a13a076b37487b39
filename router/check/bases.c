/* Compares the bases that the shards of a branch have with those that the metadata names. */
#include "checker.h"

#include "ddl/copy/branch_spans.h"

struct status *check_table_bases(struct checker *c, const Sherd__V1__TableDesc *t)
{
    c->last_read_id = t->id;
    for (size_t i = 0; c->branch != NULL && i < t->n_indexes; i++) {
        struct status *st = index_check_base(c->f, c->x->env.router, c->branch, t, t->indexes[i]);
        if (status_is(st, STATUS_CORRUPT)) {
            struct finding found = {.problem = PROBLEM_BASE,
                                    .table = t,
                                    .object = t->indexes[i]->name,
                                    .detail = arena_strdup(c->table_arena, st->message)};
            status_free(st);
            st = check_report(c, found);
        }
        TRY(st);
    }
    return NULL;
}
