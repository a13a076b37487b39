/* See table_call.h. */
#include "table_call.h"

#include "analyze/expr/record.h"
#include "catalog/routine_uses.h"
#include "sql/extension.h"

void table_call_prepare(struct analyzer *z, struct expr *call)
{
    const struct func_def *f = call->func;
    if (!f->needs_session || extension_of(f->id) != EXTENSION_TABLEFUNC) {
        return;
    }
    if (z->env->routines != NULL) {
        z->env->routines->ncalls++; /* The plan has to allow for inner statements. */
    }
    /* crosstab2() and its like know their columns. The others get a column definition list. */
    int categories = f->name[strlen(f->name) - 1] - '0';
    if (categories > 9) {
        return;
    }
    struct expr **fields = ARENA_ARRAY(z->a, struct expr *, categories + 1);
    const char **names = ARENA_ARRAY(z->a, const char *, categories + 1);
    for (int i = 0; i <= categories; i++) {
        fields[i] = expr_null(z->a, TYPE_TEXT, -1);
        names[i] = i == 0 ? "row_name" : arena_printf(z->a, "category_%d", i);
    }
    struct expr *columns = record_make(z, categories + 1, fields, names, -1);
    call->typmod = columns->typmod;
    call_append(z, call, fold(z, columns));
}
