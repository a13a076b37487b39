/*
 * pg_depend and pg_rewrite. pg_dump orders what it writes by them, pg_restore what it runs in
 * parallel, and frameworks find the sequence of a column there.
 *
 * Nothing of it is stored: it is read off the descriptors. A view's rule has the oid of the view,
 * and the constraint of a key that of its index; their classes tell them apart.
 */
#include "analyze/view.h"
#include "ddl/ddl.h"
#include "system_internal.h"

#include "analyze/analyze.h"
#include "ddl/type/collations.h"
#include "ddl/extension.h"

void depend_row(struct row_maker *m, struct object_address object, struct object_address on,
                char kind)
{
    put_oid(m, object.class_id);
    put_oid(m, object.oid);
    put_int(m, object.column);
    put_oid(m, on.class_id);
    put_oid(m, on.oid);
    put_int(m, on.column);
    put_char(m, kind);
    row_end(m);
}

static struct object_address whole(uint32_t class_id, uint32_t oid)
{
    return (struct object_address){class_id, oid, 0};
}

static struct object_address column_of(const Sherd__V1__TableDesc *t, uint32_t ordinal)
{
    return (struct object_address){CLASS_PG_CLASS, t->id, t->columns[ordinal]->attnum};
}

static void of_sequence(struct row_maker *m, const Sherd__V1__SequenceDesc *q)
{
    struct object_address self = whole(CLASS_PG_CLASS, (uint32_t)q->id);
    const Sherd__V1__TableDesc *t = catalog_table_by_id(m->c, q->owner_table);
    depend_row(m, self, whole(CLASS_PG_NAMESPACE, q->schema_id), 'n');
    if (t != NULL && q->owner_ordinal < t->n_columns) {
        depend_row(m, self, column_of(t, q->owner_ordinal),
                   t->columns[q->owner_ordinal]->identity != 0 ? 'i' : 'a');
    }
}

static void of_column(struct row_maker *m, const Sherd__V1__TableDesc *t,
                      const Sherd__V1__ColumnDesc *c)
{
    struct object_address self = column_of(t, c->ordinal);
    type_oid type = c->domain != 0 ? c->domain : c->type;
    if (type_is_user(type)) {
        depend_row(m, self, whole(CLASS_PG_TYPE, type), 'n');
    }
    depend_on_collation(m, self, c->collation);
    struct object_address given = whole(CLASS_PG_ATTRDEF, attrdef_oid(t, c));
    if (c->generated_sql[0] != '\0') {
        depend_row(m, given, self, 'i');
    } else if (c->has_default && c->identity == 0) {
        uint32_t sequence = (uint32_t)default_sequence(c);
        depend_row(m, given, self, 'a');
        if (sequence != 0) {
            depend_row(m, given, whole(CLASS_PG_CLASS, sequence), 'n');
        }
    }
}

static void of_index(struct row_maker *m, const Sherd__V1__TableDesc *t,
                     const Sherd__V1__IndexDesc *ix)
{
    struct object_address self = whole(CLASS_PG_CLASS, ix->oid);
    if (ix->parent_oid != 0) {
        depend_row(m, self, whole(CLASS_PG_CLASS, ix->parent_oid), 'P');
        depend_row(m, self, whole(CLASS_PG_CLASS, t->id), 'S');
    }
    if (ix->primary || ix->constraint) {
        depend_row(m, self, whole(CLASS_PG_CONSTRAINT, ix->oid), 'i');
        self.class_id = CLASS_PG_CONSTRAINT;
    }
    for (size_t i = 0; i < ix->n_columns; i++) { /* an expression: on the table as a whole */
        depend_row(m, self, column_of(t, ix->columns[i]->ordinal), 'a');
    }
    for (size_t i = 0; i < ix->n_included; i++) {
        depend_row(m, self, column_of(t, ix->included[i]), 'a');
    }
}

static void of_constraint(struct row_maker *m, const Sherd__V1__TableDesc *t,
                          const Sherd__V1__ConstraintDesc *k)
{
    struct object_address self = whole(CLASS_PG_CONSTRAINT, k->oid);
    const Sherd__V1__TableDesc *parent = catalog_table_by_id(m->c, k->ref_table_id);
    if (parent == NULL) {
        depend_row(m, self, whole(CLASS_PG_CLASS, t->id), 'a');
        return;
    }
    for (size_t i = 0; i < k->n_ordinals; i++) {
        depend_row(m, self, column_of(t, k->ordinals[i]), 'a');
        depend_row(m, self, column_of(parent, k->ref_ordinals[i]), 'n');
    }
    const Sherd__V1__IndexDesc *key = table_index(parent, k->ref_index_id);
    if (key != NULL) {
        depend_row(m, self, whole(CLASS_PG_CLASS, key->oid), 'n');
    }
}

static void of_table(struct row_maker *m, const Sherd__V1__TableDesc *t)
{
    struct object_address self = whole(CLASS_PG_CLASS, t->id);
    struct object_address rows = whole(CLASS_PG_TYPE, type_user(USER_ROW, t->id));
    depend_row(m, rows, self, 'i');
    depend_row(m, whole(CLASS_PG_TYPE, type_array(rows.oid)), rows, 'i');
    depend_row(m, self, whole(CLASS_PG_NAMESPACE, t->schema_id), 'n');
    if (t->of_type != 0) {
        depend_row(m, self, whole(CLASS_PG_TYPE, t->of_type), 'n');
    }
    if (t->parent_id != 0) {
        depend_row(m, self, whole(CLASS_PG_CLASS, t->parent_id), 'a');
    }
    for (size_t i = 0; i < t->n_inherits; i++) {
        depend_row(m, self, whole(CLASS_PG_CLASS, t->inherits[i]), 'n');
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        if (column_is_visible(t, t->columns[i])) {
            of_column(m, t, t->columns[i]);
        }
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (index_is_visible(t, t->indexes[i])) {
            of_index(m, t, t->indexes[i]);
        }
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        of_constraint(m, t, t->constraints[i]);
    }
}

/* ---- views ---- */

struct view_reads {
    struct row_maker *m;
    struct object_address rule;
    struct buf seen; /* ids of tables */
};

static struct status *see_relation(ProtobufCMessage *message, void *ctx)
{
    struct view_reads *v = ctx;
    const PgQuery__RangeVar *rv = (const PgQuery__RangeVar *)message;
    struct relation r;
    if (message->descriptor != &pg_query__range_var__descriptor ||
        !relation_by_name(&v->m->x->env, rv->schemaname, rv->relname, &r) || r.system != NULL) {
        return NULL;
    }
    uint32_t oid = relation_oid(&r);
    for (size_t at = 0; at < v->seen.len; at += sizeof(oid)) {
        if (memcmp(v->seen.data + at, &oid, sizeof(oid)) == 0) {
            return NULL;
        }
    }
    buf_put(&v->seen, &oid, sizeof(oid));
    depend_row(v->m, v->rule, whole(CLASS_PG_CLASS, oid), 'n');
    return NULL;
}

static void of_source(struct row_maker *m, struct object_address rule,
                      const Sherd__V1__ViewSource *s)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(m->c, s->id);
    if (t != NULL && s->needs_key) { /* pg_dump makes the key first */
        depend_row(m, rule, whole(CLASS_PG_CONSTRAINT, t->indexes[0]->oid), 'n');
    }
    if (t == NULL || s->n_used == 0) {
        depend_row(m, rule, whole(CLASS_PG_CLASS, s->id), 'n');
    }
    for (size_t i = 0; t != NULL && i < s->n_used && s->used[i] < t->n_columns; i++) {
        depend_row(m, rule, column_of(t, s->used[i]), 'n');
    }
}

static struct status *of_view(struct fiber *f, struct row_maker *m, const Sherd__V1__TableDesc *t)
{
    struct view_reads v = {.m = m, .rule = whole(CLASS_PG_REWRITE, t->id)};
    struct parsed *p;
    depend_row(m, v.rule, whole(CLASS_PG_CLASS, t->id), 'i');
    for (size_t i = 0; i < t->n_sources; i++) {
        of_source(m, v.rule, t->sources[i]);
    }
    if (t->n_sources > 0) {
        return NULL;
    }
    TRY(parse_sql(f, slice_str(t->view_sql), &p));
    struct status *st = tree_each((ProtobufCMessage *)parsed_node(p, 0), see_relation, &v);
    parsed_free(p);
    buf_deinit(&v.seen);
    return st;
}

/* Whether the view is one of the wanted tables, or its text may name one. */
static bool may_read(const struct row_maker *m, const Sherd__V1__TableDesc *view)
{
    const struct system_wanted *w = m->x->wanted;
    for (int i = 0; i < w->n; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(m->c, (uint32_t)w->values[i].i);
        if (t == view || view_source(view, t->id) != NULL || strchr(t->name, '"') != NULL ||
            strstr(view->view_sql, t->name) != NULL) {
            return true;
        }
    }
    return false;
}

/* ---- the relations ---- */

/* The catalog finds what a relation depends on, and what depends on a table with none below it. */
static bool is_searchable(const struct row_maker *m)
{
    const struct system_wanted *w = m->x->wanted;
    bool is = w != NULL;
    for (int i = 0; is && i < w->n; i++) {
        struct relation r;
        is = relation_by_oid(m->c, m->db, (uint32_t)w->values[i].i, m->a, &r) &&
             (w->key == SYSTEM_KEY_OID || (r.table != NULL && r.index == NULL &&
                                           r.table->n_partitions == 0 && r.table->n_heirs == 0));
    }
    return is;
}

FILL(pg_depend)
{
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_depend");
    x->wanted = is_searchable(&m) ? x->wanted : NULL;
    struct sequence_list sequences = sequences_wanted(&m);
    for (int i = 0; i < sequences.n; i++) {
        of_sequence(&m, sequences.v[i]);
    }
    struct table_list l = tables_wanted(&m);
    for (int i = 0; i < l.n; i++) {
        of_table(&m, l.v[i]);
    }
    /* A table knows neither its views nor those that lie beside it. */
    bool is_referred = x->wanted != NULL && x->wanted->key == SYSTEM_KEY_REFERRED;
    l = is_referred ? tables_of(m.c, m.db, m.a) : l;
    for (int i = 0; i < l.n; i++) {
        const Sherd__V1__TableDesc *t = l.v[i];
        if (t->colocate_with != 0) {
            depend_row(&m, whole(CLASS_PG_CLASS, t->id), whole(CLASS_PG_CLASS, t->colocate_with),
                       'n');
        }
        if (t->view_sql[0] != '\0' && (!is_referred || may_read(&m, t))) {
            TRY(of_view(f, &m, t));
        }
    }
    user_type_dependencies(&m);
    extension_dependencies(&m);
    return NULL;
}

FILL(pg_rewrite)
{
    FILL_UNUSED(f);
    struct row_maker m;
    rows_begin(&m, x, rows, "pg_catalog", "pg_rewrite");
    struct table_list l = tables_wanted(&m);
    for (int i = 0; i < l.n; i++) {
        if (l.v[i]->view_sql[0] != '\0') {
            put_oid(&m, l.v[i]->id);
            put_text(&m, "_RETURN");
            put_oid(&m, l.v[i]->id);
            put_char(&m, '1'); /* on SELECT */
            put_char(&m, 'O');
            put_bool(&m, true);
            put_text(&m, "<>");
            put_text(&m, l.v[i]->view_sql);
            row_end(&m);
        }
    }
    return NULL;
}
