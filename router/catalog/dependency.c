/* Reads the dependencies of each kind of descriptor. See dependency.h. */
#include "dependency.h"

#include "extension.h"
#include "extensions/extension_members.h"
#include "extensions/extension_row_types.h"
#include "extensions/extension_ties.h"
#include "extensions/package.h"
#include "mentions.h"
#include "names.h"
#include "objects.h"
#include "opclass.h"
#include "routine_names.h"
#include "row_ttl.h"
#include "table.h"

#include "base/memory/padding.h"
#include "base/scoped.h"
#include "base/turn.h"

static bool is_wanted(const struct dependency_walk *w, uint32_t id)
{
    return w->is_wanted == NULL || w->is_wanted(w->ctx, id);
}

static void emit(const struct dependency_walk *w, struct object_ref dependent,
                 struct object_ref referenced, enum dependency_kind kind)
{
    /* The row types of system relations, and their fields, are never dropped. */
    bool is_system = referenced.id < CATALOG_FIRST_ID &&
                     (referenced.class == OBJECT_TYPE || referenced.class == OBJECT_COLUMN);
    if (referenced.id != 0 && !is_system && is_wanted(w, referenced.id)) {
        w->visit(w->ctx, &(struct dependency){dependent, referenced, kind});
    }
}

static struct object_ref relation_ref(uint32_t id)
{
    return (struct object_ref){OBJECT_RELATION, id, 0};
}

static struct object_ref schema_ref(uint32_t id)
{
    return (struct object_ref){OBJECT_SCHEMA, id, 0};
}

static struct object_ref routine_ref(uint32_t id)
{
    return (struct object_ref){OBJECT_ROUTINE, id, 0};
}

static struct object_ref column_ref(uint32_t id, uint32_t ordinal)
{
    return (struct object_ref){OBJECT_COLUMN, id, ordinal};
}

/* Its id is 0 if the database does not have the extension. */
static struct object_ref extension_ref(const struct dependency_walk *w, enum extension e)
{
    const Sherd__V1__ExtensionDesc *x = extension_desc(w->source.env, e);
    return (struct object_ref){OBJECT_EXTENSION, x != NULL ? x->id : 0, 0};
}

/* Of a type or a collation. Its id is 0 if that is built in. */
static struct object_ref type_ref(const struct dependency_walk *w, type_oid oid)
{
    if (type_is_user(oid)) {
        return (struct object_ref){OBJECT_TYPE, type_user_id(oid), oid};
    }
    return extension_ref(w, w->wants_extensions ? extension_of(oid) : EXTENSION_NONE);
}

/* ---- definitions ---- */

/* The objects that one definition uses, each once. */
struct uses {
    const struct dependency_walk *w;
    const struct definition *def;
    struct buf seen; /* of struct object_ref */
    bool reads_own_column;
};

static void see_use(void *ctx, struct object_ref object)
{
    struct uses *u = ctx;
    struct object_ref owner = u->def->owner;
    bool is_own_column = object.class == OBJECT_COLUMN && object.id == owner.id;
    u->reads_own_column |= is_own_column;
    if (!is_wanted(u->w, object.id)) {
        return;
    }
    STATIC_ASSERT_NO_PADDING(struct object_ref, class, id, part);
    for (size_t at = 0; at < u->seen.len; at += sizeof(object)) {
        if (memcmp(u->seen.data + at, &object, sizeof(object)) == 0) {
            return;
        }
    }
    buf_put(&u->seen, &object, sizeof(object));

    bool goes_with_column = owner.class == OBJECT_INDEX || owner.class == OBJECT_STATISTICS;
    if (is_own_column && (goes_with_column || owner.class == OBJECT_CONSTRAINT)) {
        emit(u->w, owner, object, DEPENDS_AUTO);
    }
    bool is_partition_key = owner.class == OBJECT_RELATION;
    if (is_own_column && (is_partition_key || owner.class == OBJECT_TTL)) {
        emit(u->w, owner, object, DEPENDS_UNLISTED);
    } else if (!is_own_column || !goes_with_column) {
        emit(u->w, owner, object, DEPENDS_NORMAL);
    }
}

static void see_token(struct uses *u, const struct id_token *token)
{
    const struct plan_env *env = u->w->source.env;
    struct relation r;
    if (token->class == OBJECT_TYPE) {
        see_use(u, type_ref(u->w, token->oid));
    } else if (token->class == OBJECT_ROUTINE) {
        if (catalog_routine_by_id(env->catalog, token->oid) != NULL) {
            see_use(u, routine_ref(token->oid));
        }
    } else if (token->class == OBJECT_SCHEMA) {
        if (catalog_schema_by_id(env->catalog, token->oid) != NULL) {
            see_use(u, schema_ref(token->oid));
        }
    } else if (token->class == OBJECT_EXTENSION) {
        SCOPED_ARENA(a);
        const char *name = arena_strndup(a, token->text.data, token->text.len);
        see_use(u, extension_ref(u->w, extension_named(name)));
    } else if (relation_by_oid(env->catalog, env->database_id, token->oid, NULL, &r) &&
               r.system == NULL) {
        see_use(u, r.index != NULL ? (struct object_ref){OBJECT_INDEX, r.table->id, token->oid}
                                   : relation_ref(token->oid));
    } else if (catalog_type_by_id(env->catalog, token->oid) !=
               NULL) { /* in pg_class, as a regclass */
        see_use(u, type_ref(u->w, type_desc_oid(catalog_type_by_id(env->catalog, token->oid))));
    }
}

static void see_source(struct uses *u, const Sherd__V1__ViewSource *s)
{
    const struct catalog *c = u->w->source.env->catalog;
    if (s->postgres_version != 0 || !is_wanted(u->w, s->id)) {
        return;
    }
    const Sherd__V1__TableDesc *t = catalog_table_by_id(c, s->id);
    if (t != NULL && s->needs_key) {
        const Sherd__V1__IndexDesc *pk = t->indexes[0];
        for (size_t i = 1; i < t->n_indexes; i++) {
            pk = t->indexes[i]->primary_later && t->indexes[i]->without_overlaps ? t->indexes[i]
                                                                                 : pk;
        }
        see_use(u, (struct object_ref){OBJECT_KEY, t->id, pk->oid});
    }
    if (s->n_used == 0) {
        bool is_type = t == NULL && catalog_type_by_id(c, s->id) != NULL;
        see_use(u, is_type ? type_ref(u->w, type_user(USER_ROW, s->id)) : relation_ref(s->id));
    }
    for (size_t i = 0; i < s->n_used; i++) {
        see_use(u, column_ref(s->id, s->used[i]));
    }
}

static bool is_generation(const struct definition *def)
{
    return def->owner.class == OBJECT_DEFAULT &&
           def->sql == &def->table->columns[def->owner.part]->generated_sql;
}

/* A field is read from a value that is cast to a user's type, or from a column of such a type. */
static bool may_read_fields(const struct definition *def, bool has_columns)
{
    if (strpbrk(*def->sql, "([") == NULL) {
        return false;
    }
    bool has_row = strstr(*def->sql, "\"#") != NULL ||
                   (def->domain != NULL && type_is_user(def->domain->base_type));
    for (size_t i = 0; has_columns && !has_row && i < def->table->n_columns; i++) {
        type_oid type = def->table->columns[i]->type;
        has_row = type_is_row(type) || type_is_row(type_element(type));
    }
    return has_row;
}

struct cast_probe {
    const struct dependency_walk *w;
    bool is_found;
};

static bool stop_at_wanted(void *ctx, const Sherd__V1__RoutineDesc *cast)
{
    struct cast_probe *probe = ctx;
    probe->is_found = is_wanted(probe->w, cast->id);
    return !probe->is_found;
}

/* A text does not name the casts that it uses. */
static bool may_use_casts(const struct dependency_walk *w)
{
    const struct plan_env *env = w->source.env;
    struct cast_probe probe = {.w = w};
    catalog_each_routine_named(env->catalog, env->database_id, ROUTINE_CAST_NAME, stop_at_wanted,
                               &probe);
    return probe.is_found;
}

static bool needs_analysis(const struct dependency_walk *w, const struct definition *def)
{
    if (w->wants_extensions || def->owner.class == OBJECT_TTL || may_use_casts(w)) {
        return true;
    }
    if (def->sources != NULL) {
        return definition_is_unbound(def);
    }
    bool has_columns =
        def->table != NULL && (def->owner.class != OBJECT_DEFAULT || is_generation(def));
    return w->wants_columns &&
           ((has_columns && is_wanted(w, def->owner.id)) || may_read_fields(def, has_columns));
}

/* How a definition belongs to the object that has it. */
static void emit_owner(const struct uses *u)
{
    struct object_ref owner = u->def->owner;
    if (owner.class == OBJECT_DEFAULT) {
        emit(u->w, owner, column_ref(owner.id, owner.part),
             is_generation(u->def) ? DEPENDS_INTERNAL : DEPENDS_AUTO);
    } else if (owner.class == OBJECT_RULE) {
        emit(u->w, owner, relation_ref(owner.id), DEPENDS_INTERNAL);
    } else if (owner.class == OBJECT_CONSTRAINT && u->def->domain != NULL) {
        emit(u->w, owner, type_ref(u->w, type_desc_oid(u->def->domain)), DEPENDS_AUTO);
    } else if (owner.class == OBJECT_CONSTRAINT && !u->reads_own_column) {
        emit(u->w, owner, relation_ref(owner.id), DEPENDS_AUTO);
    }
}

static struct status *of_definition(void *ctx, const struct definition *def)
{
    const struct dependency_walk *w = ctx;
    struct uses u = {.w = w, .def = def};
    struct id_scanner scanner = {.sql = *def->sql};
    struct id_token token;
    struct status *st = NULL;

    for (size_t i = 0; def->sources != NULL && i < *def->n_sources; i++) {
        see_source(&u, (*def->sources)[i]);
    }
    while (id_scanner_next(&scanner, &token)) {
        if (!token.is_element) { /* As in PostgreSQL, an array may outlive what it names. */
            see_token(&u, &token);
        }
    }
    if (def->owner.class == OBJECT_DEFAULT) { /* The first release wrote the sequence's name. */
        see_use(&u, relation_ref((uint32_t)def->table->columns[def->owner.part]->sequence_id));
    }
    if (needs_analysis(w, def)) {
        st = w->source.reader(w->source.env, def, see_use, &u);
    }
    emit_owner(&u);
    buf_deinit(&u.seen);
    return st;
}

/* ---- tables and views ---- */

static void of_column(const struct dependency_walk *w, const Sherd__V1__TableDesc *t,
                      const Sherd__V1__ColumnDesc *c)
{
    struct object_ref self = column_ref(t->id, c->ordinal);
    emit(w, self, type_ref(w, c->domain != 0 ? c->domain : c->type), DEPENDS_NORMAL);
    if (type_is_user(c->collation)) {
        emit(w, self, type_ref(w, c->collation), DEPENDS_NORMAL);
    }
}

static void of_index(const struct dependency_walk *w, const Sherd__V1__TableDesc *t,
                     const Sherd__V1__IndexDesc *ix)
{
    struct object_ref index = {OBJECT_INDEX, t->id, ix->oid};
    struct object_ref holder = index;
    bool has_column = false;
    if (ix->parent_oid != 0) {
        emit(w, index, (struct object_ref){OBJECT_INDEX, t->parent_id, ix->parent_oid},
             DEPENDS_PARTITION_INDEX);
        emit(w, index, relation_ref(t->id), DEPENDS_PARTITION_TABLE);
    }
    if (ix->primary || ix->constraint) {
        holder.class = OBJECT_KEY;
        emit(w, index, holder, DEPENDS_INTERNAL);
    }
    for (size_t i = 0; i < ix->n_columns; i++) {
        const Sherd__V1__IndexColumn *key = ix->columns[i];
        if (!t->columns[key->ordinal]->is_virtual) {
            emit(w, holder, column_ref(t->id, key->ordinal), DEPENDS_AUTO);
            has_column = true;
        }
        if (type_is_user(key->collation)) {
            emit(w, index, type_ref(w, key->collation), DEPENDS_NORMAL);
        }
        if (w->wants_extensions) {
            emit(w, index, extension_ref(w, extension_of_class(t, ix, i)), DEPENDS_NORMAL);
        }
    }
    for (size_t i = 0; i < ix->n_included; i++) {
        emit(w, holder, column_ref(t->id, ix->included[i]), DEPENDS_AUTO);
    }
    if (!has_column) {
        emit(w, holder, relation_ref(t->id), DEPENDS_AUTO);
    }
}

static void of_foreign_key(const struct dependency_walk *w, const Sherd__V1__TableDesc *t,
                           const Sherd__V1__ConstraintDesc *k)
{
    struct object_ref self = {OBJECT_CONSTRAINT, t->id, k->oid};
    const Sherd__V1__TableDesc *target =
        catalog_table_by_id(w->source.env->catalog, k->ref_table_id);
    const Sherd__V1__IndexDesc *key = target != NULL ? table_index(target, k->ref_index_id) : NULL;
    for (size_t i = 0; i < k->n_ordinals; i++) {
        emit(w, self, column_ref(t->id, k->ordinals[i]), DEPENDS_AUTO);
        if (target != NULL) {
            emit(w, self, column_ref(target->id, k->ref_ordinals[i]), DEPENDS_NORMAL);
        }
    }
    if (key != NULL) {
        emit(w, self, (struct object_ref){OBJECT_INDEX, target->id, key->oid}, DEPENDS_NORMAL);
    }
}

static void of_trigger(const struct dependency_walk *w, const Sherd__V1__TableDesc *t,
                       const Sherd__V1__TriggerDesc *trigger)
{
    struct object_ref self = {OBJECT_TRIGGER, t->id, trigger->oid};
    emit(w, self, relation_ref(t->id), DEPENDS_AUTO);
    emit(w, self, relation_ref(trigger->from_table_id), DEPENDS_AUTO);
    if (catalog_routine_by_id(w->source.env->catalog, trigger->function_id) != NULL) {
        emit(w, self, (struct object_ref){OBJECT_ROUTINE, trigger->function_id, 0}, DEPENDS_NORMAL);
    } else {
        emit(w, self, extension_ref(w, extension_of(trigger->function_id)), DEPENDS_NORMAL);
    }
    if (trigger->parent_oid != 0) {
        emit(w, self, (struct object_ref){OBJECT_TRIGGER, t->parent_id, trigger->parent_oid},
             DEPENDS_PARTITION_INDEX);
        emit(w, self, relation_ref(t->id), DEPENDS_PARTITION_TABLE);
    }
    for (size_t i = 0; i < trigger->n_ordinals; i++) {
        emit(w, self, column_ref(t->id, trigger->ordinals[i]), DEPENDS_NORMAL);
    }
}

/* The columns of the row filter come with its definition. */
static void of_published(const struct dependency_walk *w, const Sherd__V1__TableDesc *t,
                         const Sherd__V1__PublishedTable *entry)
{
    struct object_ref self = {OBJECT_PUBLISHED, t->id, entry->oid};
    emit(w, self, (struct object_ref){OBJECT_PUBLICATION, entry->publication_oid, 0}, DEPENDS_AUTO);
    emit(w, self, relation_ref(t->id), DEPENDS_AUTO);
    for (size_t i = 0; i < entry->n_ordinals; i++) {
        emit(w, self, column_ref(t->id, entry->ordinals[i]), DEPENDS_NORMAL);
    }
}

/* A foreign key to a partitioned table depends on the rows of each partition. */
static void on_partition(const struct dependency_walk *w, const Sherd__V1__TableDesc *partition)
{
    const struct catalog *c = w->source.env->catalog;
    for (const Sherd__V1__TableDesc *above = catalog_table_by_id(c, partition->parent_id);
         above != NULL; above = catalog_table_by_id(c, above->parent_id)) {
        for (size_t i = 0; i < above->n_referenced_by; i++) {
            const Sherd__V1__TableDesc *by = catalog_table_by_id(c, above->referenced_by[i]);
            for (size_t k = 0; by != NULL && k < by->n_constraints; k++) {
                if (by->constraints[k]->ref_table_id == above->id) {
                    emit(w, (struct object_ref){OBJECT_CONSTRAINT, by->id, by->constraints[k]->oid},
                         relation_ref(partition->id), DEPENDS_UNLISTED);
                }
            }
        }
    }
}

static void of_table(const struct dependency_walk *w, const Sherd__V1__TableDesc *t)
{
    struct object_ref self = relation_ref(t->id);
    emit(w, self, schema_ref(t->schema_id), DEPENDS_NORMAL);
    emit(w, self, relation_ref(t->parent_id), DEPENDS_AUTO);
    emit(w, self, relation_ref(t->colocate_with), DEPENDS_COLOCATED);
    if (catalog_table_by_id(w->source.env->catalog, t->colocate_later_id) != NULL) {
        emit(w, self, relation_ref(t->colocate_later_id), DEPENDS_COLOCATED);
    }
    if (t->of_type != 0) {
        emit(w, self, type_ref(w, t->of_type), DEPENDS_NORMAL);
    }
    for (size_t i = 0; i < t->n_inherits; i++) {
        emit(w, self, relation_ref(t->inherits[i]), DEPENDS_NORMAL);
    }
    for (size_t i = 0; i < t->n_columns; i++) {
        if (column_is_visible(t, t->columns[i])) {
            of_column(w, t, t->columns[i]);
        }
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (index_is_visible(t, t->indexes[i])) {
            of_index(w, t, t->indexes[i]);
        }
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i]->ref_table_id != 0) {
            of_foreign_key(w, t, t->constraints[i]);
        }
    }
    for (size_t i = 0; i < t->n_triggers; i++) {
        of_trigger(w, t, t->triggers[i]);
    }
    for (size_t i = 0; i < t->n_published; i++) {
        of_published(w, t, t->published[i]);
    }
    for (size_t i = 0; i < t->n_policies; i++) {
        emit(w, (struct object_ref){OBJECT_POLICY, t->id, t->policies[i]->oid}, self, DEPENDS_AUTO);
    }
    for (size_t i = 0; i < t->n_statistics; i++) {
        const Sherd__V1__StatisticsDesc *s = t->statistics[i];
        for (size_t k = 0; s->n_expression_sql > 0 && k < s->n_ordinals; k++) {
            emit(w, (struct object_ref){OBJECT_STATISTICS, t->id, s->oid},
                 column_ref(t->id, s->ordinals[k]), DEPENDS_AUTO);
        }
    }
    for (size_t i = 0; t->partition_key != NULL && i < t->partition_key->n_columns; i++) {
        const Sherd__V1__PartitionColumn *key = t->partition_key->columns[i];
        emit(w, self, type_ref(w, key->type), DEPENDS_UNLISTED);
        if (type_is_user(key->collation)) {
            emit(w, self, type_ref(w, key->collation), DEPENDS_NORMAL);
        }
    }
    if (t->parent_id != 0 && is_wanted(w, t->id)) {
        on_partition(w, t);
    }
}

static struct status *of_ttl(const struct dependency_walk *w, const Sherd__V1__TableDesc *t)
{
    struct row_ttl ttl;
    if (!row_ttl_of(t, &ttl)) {
        return NULL;
    }
    const Sherd__V1__ColumnDesc *c = ttl.column != NULL ? table_column(t, ttl.column) : NULL;
    if (c != NULL) {
        emit(w, (struct object_ref){OBJECT_TTL, t->id, 0}, column_ref(t->id, c->ordinal),
             DEPENDS_UNLISTED);
    }
    return row_ttl_visit(&t->base, NULL, of_definition, (void *)w); /* It changes no text. */
}

/* ---- other descriptors ---- */

static void of_sequence(const struct dependency_walk *w, const Sherd__V1__SequenceDesc *q)
{
    struct object_ref self = relation_ref((uint32_t)q->id);
    emit(w, self, schema_ref(q->schema_id), DEPENDS_NORMAL);
    if (q->owner_table == 0 || !is_wanted(w, q->owner_table)) {
        return;
    }
    const Sherd__V1__TableDesc *t = catalog_table_by_id(w->source.env->catalog, q->owner_table);
    if (t != NULL && q->owner_ordinal < t->n_columns) {
        emit(w, self, column_ref(t->id, q->owner_ordinal),
             sequence_is_identity_of(q, t) ? DEPENDS_INTERNAL : DEPENDS_AUTO);
    }
}

static void of_type(const struct dependency_walk *w, const Sherd__V1__TypeDesc *t)
{
    type_oid oid = type_desc_oid(t);
    struct object_ref self = type_ref(w, oid);
    emit(w, self, schema_ref(t->schema_id), DEPENDS_NORMAL);
    if (t->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_MULTIRANGE) {
        emit(w, self, type_ref(w, range_single(oid)), DEPENDS_INTERNAL);
    }
    if (t->base_type != 0) {
        emit(w, self, type_ref(w, t->below != 0 ? t->below : t->base_type), DEPENDS_NORMAL);
    }
    if (type_is_user(t->collation)) {
        emit(w, self, type_ref(w, t->collation), DEPENDS_NORMAL);
    }
    emit(w, self, type_ref(w, t->template_oid), DEPENDS_NORMAL);
    for (size_t i = 0; i < t->n_search_mappings; i++) {
        uint32_t dictionary = t->search_mappings[i]->dictionary_oid;
        size_t first = 0;
        while (t->search_mappings[first]->dictionary_oid != dictionary) {
            first++;
        }
        if (first == i) {
            emit(w, self, type_ref(w, dictionary), DEPENDS_NORMAL);
        }
    }
    for (uint32_t i = 0; i < t->n_fields; i++) {
        const Sherd__V1__TypeField *f = t->fields[i];
        if (!f->dropped) {
            emit(w, column_ref(t->id, i), type_ref(w, f->domain != 0 ? f->domain : f->type),
                 DEPENDS_NORMAL);
        }
    }
}

/* An aggregate, an operator or a cast depends on the users' functions that do its work. */
static void of_workers(const struct dependency_walk *w, const Sherd__V1__RoutineDesc *r)
{
    const Sherd__V1__AggregateDesc *agg = r->aggregate;
    const Sherd__V1__AggregateStage *stages[] = {agg != NULL ? agg->plain : NULL,
                                                 agg != NULL ? agg->moving : NULL};
    uint32_t ids[10] = {r->operator_desc != NULL ? r->operator_desc->function_id : 0,
                        r->cast != NULL ? r->cast->function_id : 0,
                        agg != NULL ? agg->combine_id : 0, agg != NULL ? agg->sort_operator_id : 0};
    size_t n = 4;
    for (size_t i = 0; i < 2 && stages[i] != NULL; i++) {
        ids[n++] = stages[i]->step_id;
        ids[n++] = stages[i]->inverse_id;
        ids[n++] = stages[i]->final_id;
        emit(w, routine_ref(r->id), type_ref(w, stages[i]->state_type), DEPENDS_UNLISTED);
    }
    for (size_t i = 0; i < n; i++) {
        bool is_new = ids[i] != 0;
        for (size_t k = 0; k < i; k++) {
            is_new &= ids[k] != ids[i];
        }
        if (is_new && catalog_routine_by_id(w->source.env->catalog, ids[i]) != NULL) {
            emit(w, routine_ref(r->id), routine_ref(ids[i]), DEPENDS_NORMAL);
        } else if (is_new && w->wants_extensions) {
            emit(w, routine_ref(r->id), extension_ref(w, extension_of(ids[i])), DEPENDS_NORMAL);
        }
    }
}

static void of_routine(const struct dependency_walk *w, const Sherd__V1__RoutineDesc *r)
{
    struct object_ref self = routine_ref(r->id);
    type_oid result = r->result_domain != 0 ? r->result_domain : r->result_type;
    emit(w, self, schema_ref(r->schema_id), DEPENDS_NORMAL);
    emit(w, self, type_ref(w, result), DEPENDS_NORMAL);
    of_workers(w, r);
    for (size_t i = 0; i < r->n_params; i++) {
        type_oid type = param_declared_type(r->params[i]);
        bool is_new = type != result;
        for (size_t k = 0; k < i; k++) {
            is_new &= type != param_declared_type(r->params[k]);
        }
        if (is_new) {
            emit(w, self, type_ref(w, type), DEPENDS_NORMAL);
        }
    }
}

struct status *dependencies_of(const struct dependency_walk *w, const ProtobufCMessage *descriptor)
{
    if (descriptor->descriptor == &sherd__v1__sequence_desc__descriptor) {
        of_sequence(w, (const Sherd__V1__SequenceDesc *)descriptor);
        return NULL;
    }
    if (descriptor->descriptor == &sherd__v1__table_desc__descriptor) {
        of_table(w, (const Sherd__V1__TableDesc *)descriptor);
        TRY(of_ttl(w, (const Sherd__V1__TableDesc *)descriptor));
    } else if (descriptor->descriptor == &sherd__v1__routine_desc__descriptor) {
        of_routine(w, (const Sherd__V1__RoutineDesc *)descriptor);
    } else {
        of_type(w, (const Sherd__V1__TypeDesc *)descriptor);
    }
    return definitions_each(descriptor, of_definition, (void *)w);
}

/* ---- the whole database ---- */

struct database_walk {
    const struct dependency_walk *w;
    struct status *st;
};

static bool see_descriptor(struct database_walk *x, uint32_t database, const ProtobufCMessage *m)
{
    if (database == x->w->source.env->database_id) {
        x->st = dependencies_of(x->w, m);
    }
    return x->st == NULL;
}

static bool see_table(void *ctx, const Sherd__V1__TableDesc *t)
{
    return see_descriptor(ctx, t->database_id, &t->base);
}

static bool see_sequence(void *ctx, const Sherd__V1__SequenceDesc *q)
{
    return see_descriptor(ctx, q->database_id, &q->base);
}

static bool see_type(void *ctx, const Sherd__V1__TypeDesc *t)
{
    return see_descriptor(ctx, t->database_id, &t->base);
}

static bool see_routine(void *ctx, const Sherd__V1__RoutineDesc *r)
{
    return see_descriptor(ctx, r->database_id, &r->base);
}

/* The column of an identity sequence, or the range type of a multirange. Otherwise the id is 0. */
static struct object_ref inseparable_from(const struct dependency_walk *w, uint32_t id)
{
    const struct catalog *c = w->source.env->catalog;
    const Sherd__V1__SequenceDesc *q = catalog_sequence_by_id(c, id);
    const Sherd__V1__TableDesc *t = q != NULL ? catalog_table_by_id(c, q->owner_table) : NULL;
    if (t != NULL && q->owner_ordinal < t->n_columns && sequence_is_identity_of(q, t)) {
        return column_ref(t->id, q->owner_ordinal);
    }
    const Sherd__V1__TypeDesc *type = catalog_type_by_id(c, id);
    return type != NULL && type->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_MULTIRANGE
               ? type_ref(w, range_single(type_desc_oid(type)))
               : (struct object_ref){0};
}

static void of_tie(void *w, struct object_ref object, const Sherd__V1__ExtensionDesc *x)
{
    emit(w, object, (struct object_ref){OBJECT_EXTENSION, x->id, 0}, DEPENDS_AUTO);
}

static void of_extension(const struct dependency_walk *w, const Sherd__V1__ExtensionDesc *x)
{
    struct object_ref self = {OBJECT_EXTENSION, x->id, 0};
    emit(w, self, schema_ref(x->schema_id), DEPENDS_NORMAL);
    for (size_t i = 0; i < x->n_required; i++) {
        emit(w, self, (struct object_ref){OBJECT_EXTENSION, x->required[i], 0}, DEPENDS_NORMAL);
    }
    if (!w->wants_extensions || !is_wanted(w, x->id)) {
        return;
    }
    ties_each(w->source.env->catalog, x, of_tie, (void *)w);
    EACH_MEMBER(m, w->source.env->catalog, x->database_id)
    {
        if (member_extension(w->source.env, member_object(m).id) == x->id) {
            struct object_ref whole = inseparable_from(w, member_object(m).id);
            emit(w, member_object(m), self, DEPENDS_INTERNAL);
            if (whole.id != 0) {
                emit(w, whole, self, DEPENDS_NORMAL);
            }
        }
    }
}

/* Extensions and event triggers. */
static void of_database(const struct dependency_walk *w)
{
    const struct plan_env *env = w->source.env;
    EACH_EXTENSION(x, env->catalog, env->database_id)
    {
        of_extension(w, x);
    }
    for (enum extension e = 1; e < EXTENSION_END; e++) {
        const Sherd__V1__ExtensionDesc *desc = extension_desc(w->source.env, e);
        if (desc != NULL) {
            emit(w, extension_ref(w, e), extension_ref(w, extension_def(e)->required),
                 DEPENDS_NORMAL);
            struct extension_members all = extension_members_of(env->catalog, env->database_id, e);
            for (int i = 0; i < all.n; i++) {
                emit(w, all.v[i], extension_ref(w, e), DEPENDS_INTERNAL);
            }
        }
        for (int i = 0; i < EXTENSION_ROW_TYPES_MAX; i++) {
            const Sherd__V1__TypeDesc *t = extension_row_type(w->source.env, e, i);
            if (t != NULL) {
                emit(w, type_ref(w, type_desc_oid(t)), extension_ref(w, e), DEPENDS_INTERNAL);
            }
        }
    }
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(env->catalog, env->database_id);
    for (size_t i = 0; db != NULL && i < db->n_event_triggers; i++) {
        const Sherd__V1__EventTriggerDesc *trigger = db->event_triggers[i];
        emit(w, (struct object_ref){OBJECT_EVENT_TRIGGER, trigger->oid, 0},
             (struct object_ref){OBJECT_ROUTINE, trigger->function_id, 0}, DEPENDS_NORMAL);
    }
}

struct status *dependencies_each(const struct dependency_walk *w)
{
    const struct plan_env *env = w->source.env;
    struct database_walk x = {.w = w};
    of_database(w);
    catalog_each_type(env->catalog, see_type, &x);
    TRY(x.st);
    catalog_each_table(env->catalog, see_table, &x);
    TRY(x.st);
    catalog_each_routine(env->catalog, see_routine, &x);
    TRY(x.st);
    catalog_each_sequence(env->catalog, see_sequence, &x);
    return x.st;
}

/* The id under which the catalog's index has a type; 0 for a built-in one. */
static uint32_t mention_of_type(type_oid type)
{
    return type_is_user(type) ? type_user_id(type) : extension_def(extension_of(type))->first;
}

bool dependents_possible(const struct plan_env *env, struct arena *a, const uint32_t *ids, int n,
                         bool wants_columns, struct mentioners *out)
{
    uint32_t *keys = ARENA_ARRAY(a, uint32_t, 3 * (size_t)n + 1);
    int count = 0;
    const Sherd__V1__ExtensionDesc *extensions[EXTENSION_END];
    for (enum extension e = 1; e < EXTENSION_END; e++) {
        extensions[e] = extension_desc(env, e);
    }
    for (int i = 0; i < n; i++) {
        const Sherd__V1__RoutineDesc *r = catalog_routine_by_id(env->catalog, ids[i]);
        if (ids[i] < CATALOG_FIRST_ID) {
            return false;
        }
        keys[count++] = ids[i];
        if (r != NULL && r->cast != NULL) { /* Its users have a value of each of its types. */
            uint32_t source = mention_of_type(r->params[0]->type);
            keys[count] = source != 0 ? source : mention_of_type(r->result_type);
            if (keys[count++] == 0) {
                return false;
            }
        }
        for (enum extension e = 1; e < EXTENSION_END; e++) {
            if (extensions[e] != NULL && extensions[e]->id == ids[i]) {
                keys[count++] = extension_def(e)->first;
                keys[count++] = CATALOG_MENTIONS_INDEX_CLASS;
            }
        }
    }
    *out = mentioners_of(env->catalog, a, keys, count, wants_columns || count > n);
    return true;
}

struct status *dependencies_near(const struct dependency_walk *w, const uint32_t *ids, int n)
{
    SCOPED_ARENA(a);
    struct database_walk x = {.w = w};
    struct mentioners all;
    if (!dependents_possible(w->source.env, a, ids, n, w->wants_columns, &all)) {
        return dependencies_each(w);
    }
    of_database(w);
    for (int i = 0; i < all.n && see_descriptor(&x, all.v[i].database_id, all.v[i].desc); i++) {
        TRY(turn_share_here());
    }
    return x.st;
}

struct direct_search {
    struct arena *a;
    struct object_ref object;
    struct dependency_list found;
};

static bool is_searched(void *ctx, uint32_t id)
{
    return id == ((struct direct_search *)ctx)->object.id;
}

static void add_direct(void *ctx, const struct dependency *dep)
{
    struct direct_search *s = ctx;
    struct dependency_list *l = &s->found;
    if (!object_is_whole(s->object) &&
        (dep->referenced.class != s->object.class || dep->referenced.part != s->object.part)) {
        return;
    }
    if (l->n == l->cap) {
        int cap = l->cap * 2 + 8;
        l->v = arena_grow(s->a, l->v, sizeof(*l->v) * (size_t)l->cap, sizeof(*l->v) * (size_t)cap);
        l->cap = cap;
    }
    l->v[l->n++] = *dep;
}

struct status *dependencies_on(struct dependency_source source, struct arena *a,
                               struct object_ref object, struct dependency_list *out)
{
    struct direct_search s = {.a = a, .object = object};
    struct dependency_walk w = {.source = source,
                                .is_wanted = is_searched,
                                .wants_columns = object.class == OBJECT_COLUMN,
                                .wants_extensions = object.class == OBJECT_EXTENSION,
                                .visit = add_direct,
                                .ctx = &s};
    TRY(dependencies_near(&w, &object.id, 1));
    *out = s.found;
    return NULL;
}
