/*
 * RESTORE TABLE: tables come into a database that has gone its own way.
 *
 * A table brings its partitions and its own sequences. What else it needs is looked for by name.
 * What is missing comes along. What is there is used if the stored values mean the same by it;
 * else the restore is refused.
 */
#include "plan.h"

#include "analyze/uses.h"
#include "base/turn.h"
#include "catalog/definition.h"
#include "catalog/extensions/extension_members.h"
#include "catalog/names.h"
#include "catalog/placement/colocation.h"
#include "catalog/placement/placement_rule.h"
#include "catalog/routine.h"
#include "catalog/text_rules.h"
#include "ddl/definition_text.h"
#include "ddl/type/type.h"
#include "ddl/type/type_ids.h"
#include "metadata/cleared_field.h"
#include "metadata/extensions.h"
#include "metadata/large_catalog.h"

/* ---- the tables ---- */

/* The one that is named, or is called as the session's, or is the only one. */
static struct status *find_database(const struct planning *p, const char *name, uint32_t *out)
{
    const Sherd__V1__DatabaseDesc *here =
        catalog_database_by_id(p->d->catalog, p->wish->env->database_id);
    if (here == NULL) {
        return status_sql(NOT_FOUND, "3D000", "the database of this session has been dropped");
    }
    const char *wanted = name != NULL ? name : here->name;
    const struct object *db = object_named(p, KIND_DATABASE, 0, wanted), *any = NULL;
    int n = 0;
    EACH_OBJECT(o, p)
    {
        any = o->kind == KIND_DATABASE ? o : any;
        n += o->kind == KIND_DATABASE;
    }
    db = db == NULL && name == NULL && n == 1 ? any : db;
    if (db == NULL) {
        return status_hint(not_in_backup(p, "database", "3D000", wanted),
                           "Name the table as database.schema.table.");
    }
    if (*out != 0 && *out != db->id) {
        return status_new(UNSUPPORTED, "tables of several databases cannot be restored at once");
    }
    *out = db->id;
    return NULL;
}

static struct object *table_in(const struct planning *p, uint32_t database, const char *schema,
                               const char *name)
{
    const struct object *s = schema != NULL ? object_named(p, KIND_SCHEMA, database, schema) : NULL;
    return s != NULL ? object_named(p, KIND_TABLE, s->id, name) : NULL;
}

static struct status *take_named(struct planning *p, uint32_t database, struct path path,
                                 struct object **out)
{
    const struct plan_env *env = p->wish->env;
    struct object *o = table_in(p, database, path.schema, path.name);
    for (int i = 0; path.schema == NULL && o == NULL && i < env->search_path_count; i++) {
        o = table_in(p, database, schema_name(env->catalog, env->search_path[i]), path.name);
    }
    if (o == NULL) {
        return not_in_backup(p, "table", "42P01", path.name);
    }
    if (object_table(o)->view_sql[0] != '\0') {
        return status_hint(status_sql(INVALID, "42809", "\"%s\" is not a table", o->name),
                           WHOLE_HINT);
    }
    if (o->is_taken) {
        return status_sql(INVALID, "42710", "table \"%s\" is named twice", o->name);
    }
    o->is_taken = true;
    *out = o;
    return NULL;
}

/* The table that it is a partition or a sequence of; 0: none. */
static uint32_t whole_of(const struct object *o)
{
    return o->kind == KIND_TABLE      ? o->parent_id
           : o->kind == KIND_SEQUENCE ? o->sequence->owner_table
                                      : 0;
}

static void take_parts(struct planning *p)
{
    for (bool is_more = true; is_more;) {
        is_more = false;
        EACH_OBJECT(o, p)
        {
            if (!o->is_taken && id_is_taken(p, whole_of(o))) {
                is_more = o->is_taken = true;
                o->part_of = whole_of(o);
            }
        }
    }
}

static void release_catalog(void *c)
{
    catalog_unref(c);
}

static struct status *load_original(struct planning *p, uint32_t database)
{
    p->original = catalog_overlay(NULL);
    arena_on_free(p->d->a, release_catalog, p->original);
    EACH_OBJECT(o, p)
    {
        if (o->kind == KIND_ROLE ||
            ((o->kind < KIND_ROLE || o->kind == KIND_RECORD) && o->database_id == database)) {
            Sherd__V1__MetaPut put = {.key = pb_bytes(o->key), .value = pb_bytes(entry_value(o->entry))};
            TRY(catalog_overlay_defer(p->d->f, p->original, &put));
        }
    }
    return NULL;
}

static struct plan_env original_env(const struct planning *p, uint32_t database)
{
    return env_of_system(p->d->router, p->original, database, EXEMPT_NOT_EVALUATED);
}

/* From the tables that stay behind. */
static void cut_loose(struct planning *p, Sherd__V1__TableDesc *t)
{
    size_t n = 0;
    for (size_t i = 0; i < t->n_constraints; i++) {
        Sherd__V1__ConstraintDesc *k = t->constraints[i];
        k->parent_oid = id_is_taken(p, k->parent_oid) ? k->parent_oid : 0;
        if (k->ref_table_id == 0 || id_is_taken(p, k->ref_table_id)) {
            t->constraints[n++] = k;
        } else {
            struct plan_env env = original_env(p, t->database_id);
            plan_tell(p, status_hint(status_sql(INVALID, "00000",
                                                "foreign key \"%s\" of \"%s\" is left out: its table is not restored",
                                                k->name, t->name),
                                     "Add it with ALTER TABLE ... ADD CONSTRAINT %s %s.",
                                     quote_name(p->d->a, k->name),
                                     constraint_text(&env, p->d->a, t, k, false)));
            id_map_put(&p->owners, k->oid, 0);
        }
    }
    t->n_constraints = n;
    t->referenced_by_count = 0;
    for (size_t i = 0; i < t->n_referenced_by; i++) {
        if (id_is_taken(p, t->referenced_by[i])) {
            t->referenced_by[t->referenced_by_count++] = t->referenced_by[i];
        }
    }
    t->n_referenced_by = t->referenced_by_count;
    uint32_t followed = table_host_id(t) != 0 ? table_host_id(t) : t->parent_id;
    if (followed != 0 && !id_is_taken(p, followed) &&
        table_adopt_rule(p->d->a, t, rule_among_tables(p->original, t))) {
        plan_notice(p, "table \"%s\" keeps the placement rule that it has followed as its own",
                    t->name);
    }
    if (t->parent_id != 0 && !id_is_taken(p, t->parent_id)) {
        plan_notice(p, "partition \"%s\" becomes a table of its own", t->name);
        cut_from_parent(t);
    }
    cut_missing(p, t);
    t->colocate_later_id = id_is_taken(p, t->colocate_later_id) ? t->colocate_later_id : 0;
    if (t->colocate_with != 0 && !id_is_taken(p, t->colocate_with)) {
        plan_notice(p, "table \"%s\" is no longer co-located", t->name);
        t->colocate_with = t->colocate_index = t->hash_columns = 0;
        for (size_t i = 0; i < t->n_indexes; i++) {
            t->indexes[i]->is_colocated = false;
        }
    }
    if (t->n_published > 0) {
        plan_notice(p, "table \"%s\" is left out of the publications that named it", t->name);
        t->n_published = 0;
    }
    for (; t->n_statistics > 0; t->n_statistics--) {
        plan_notice(p, "statistics object \"%s\" is left out",
                       t->statistics[t->n_statistics - 1]->name);
        id_map_put(&p->owners, t->statistics[t->n_statistics - 1]->oid, 0);
    }
}

/* ---- what they need ---- */

/* The id of what has its name here; 0: nothing has. */
static uint32_t namesake(const struct planning *p, const struct object *o)
{
    const struct catalog *c = p->d->catalog;
    uint32_t db = p->wish->env->database_id, in = id_map_get(&p->ids, o->schema_id);
    struct slice name = slice_str(o->name);
    const Sherd__V1__SchemaDesc *s = catalog_schema(c, db, name);
    const Sherd__V1__TableDesc *t = catalog_table(c, in, name);
    const Sherd__V1__SequenceDesc *q = catalog_sequence(c, in, name);
    const Sherd__V1__TypeDesc *y = catalog_type(c, in, name);
    const Sherd__V1__ExtensionDesc *x = catalog_extension(c, db, o->name);
    switch (o->kind) {
    case KIND_SCHEMA:
        return s != NULL ? s->id : 0;
    case KIND_TABLE:
        return t != NULL ? t->id : 0;
    case KIND_SEQUENCE:
        return q != NULL ? (uint32_t)q->id : 0;
    case KIND_ROUTINE:
        return 0; /* see choose_tables() */
    case KIND_TYPE:
        return y != NULL ? y->id : 0;
    case KIND_EXTENSION:
        return x != NULL ? x->id : 0;
    default:
        return db;
    }
}

struct set_aside {
    struct set_aside *next;
    Sherd__V1__ViewSource *source;
    uint32_t id;
};

struct needing {
    struct planning *p;
    struct id_map seen;
    struct set_aside *aside;
};

static struct status *need(void *ctx, uint32_t *id, bool is_own);

static struct status *to_here(void *ctx, uint32_t *io_id, bool is_own)
{
    *io_id = is_own ? *io_id : id_map_oid(ctx, *io_id);
    return NULL;
}

/* Whether each value of `old`, whose ids are those of this cluster, is the same one of `now`. */
static bool is_same_type(const Sherd__V1__TypeDesc *old, const Sherd__V1__TypeDesc *now)
{
    bool is = old->kind == now->kind && old->base_type == now->base_type &&
              old->typmod == now->typmod && old->below == now->below &&
              old->not_null >= now->not_null && old->n_checks >= now->n_checks &&
              old->n_fields <= now->n_fields;
    for (size_t i = 0; is && i < now->n_checks; i++) {
        is = strcmp(old->checks[i]->check_sql, now->checks[i]->check_sql) == 0 &&
             old->checks[i]->validated >= now->checks[i]->validated;
    }
    for (size_t i = 0; is && i < old->n_fields; i++) {
        const Sherd__V1__TypeField *x = old->fields[i], *y = now->fields[i];
        is = x->dropped == y->dropped && (field_is_cleared(x) || !field_is_cleared(y)) &&
             (x->dropped || (x->type == y->type && x->typmod == y->typmod &&
                             x->domain == y->domain && strcmp(x->name, y->name) == 0));
    }
    for (size_t i = 0, k = 0; is && i < old->n_labels; i++) {
        while (k < now->n_labels && now->labels[k]->number != old->labels[i]->number) {
            k++;
        }
        is = k < now->n_labels && strcmp(now->labels[k]->name, old->labels[i]->name) == 0;
    }
    SCOPED_ARENA(a);
    return is && (old->locales == NULL || now->locales == NULL
                      ? old->locales == now->locales
                      : slice_eq(pb_pack_in(old->locales, a), pb_pack_in(now->locales, a)));
}

/* Of a type, or of a table as far as its row type goes. */
static struct status *use_type(struct needing *x, const struct object *o, uint32_t here)
{
    struct ddl *d = x->p->d;
    const char *prefix = o->kind == KIND_TABLE ? "table/" : "type/";
    Sherd__V1__TypeDesc *old;
    const Sherd__V1__TypeDesc *was = catalog_type_by_id(x->p->original, o->id);
    const Sherd__V1__TypeDesc *now = catalog_type_by_id(d->catalog, here);
    TRY(was != NULL && now != NULL ? pb_copy(was, d->a, (void **)&old)
                                   : status_sql(LIMIT, "54000", "no more ids of types"));
    TRY(ids_each(d->a, &old->base, need, x));
    TRY(ids_each(d->a, &old->base, to_here, &x->p->ids));
    object_note_use(d, key_id4(d, prefix, here), here);
    return is_same_type(old, now)
               ? NULL
               : status_hint(status_sql(INVALID, "42804",
                                        "%s \"%s\" differs from its definition in the backup",
                                        o->kind == KIND_TABLE ? "table" : "type", o->name),
                             WHOLE_HINT);
}

static struct status *use(struct needing *x, const struct object *o, uint32_t here)
{
    SCOPED_BUF(key);
    struct ddl *d = x->p->d;
    switch (o->kind) {
    case KIND_DATABASE:
        ddl_compare(d, key_id4(d, "db/", here));
        return NULL;
    case KIND_SCHEMA:
        return schema_rest_on(x->p, catalog_schema_by_id(d->catalog, here));
    case KIND_SEQUENCE:
        ddl_compare(d, key_id8(d, "seq/", here));
        plan_notice(x->p, "sequence \"%s\" is used as it is now", o->name);
        return NULL;
    case KIND_ROUTINE:
        object_note_use(d, key_id4(d, "routine/", here), here);
        return NULL;
    case KIND_EXTENSION:
        catalog_extension_key(&key, x->p->wish->env->database_id, o->name);
        object_note_use(d, arena_copy(d->a, buf_slice(&key)), here);
        return NULL;
    default:
        return use_type(x, o, here);
    }
}

static struct status *lacking(const struct object *table)
{
    return status_hint(status_sql(NOT_FOUND, "42P01", "the restore needs \"%s\"", table->name),
                       "Name that table too. " WHOLE_HINT);
}

static struct status *lacking_extension(const struct object *extension)
{
    return status_hint(
        status_sql(NOT_FOUND, "42704", "the restore needs extension \"%s\"", extension->name),
        "Run CREATE EXTENSION %s first. " WHOLE_HINT, extension->name);
}

static struct status *bring_along(struct needing *x, struct object *o)
{
    static const char *const nouns[KIND_COUNT] = {[KIND_SCHEMA] = "schema",
                                                  [KIND_SEQUENCE] = "sequence",
                                                  [KIND_TYPE] = "type",
                                                  [KIND_EXTENSION] = "extension"};
    const char *noun = o->kind == KIND_ROUTINE ? routine_noun(o->routine) : nouns[o->kind];
    const Sherd__V1__ExtensionMember *m = catalog_member(x->p->original, o->database_id, o->id);
    const struct object *extension = m != NULL ? object_with(x->p, m->extension_id) : NULL;
    if (extension != NULL && id_map_get(&x->p->ids, extension->id) == 0) {
        return lacking_extension(extension);
    }
    if (noun == NULL) {
        return lacking(o);
    }
    plan_notice(x->p, "%s \"%s\" is restored too", noun, o->name);
    o->is_taken = true;
    if (o->kind == KIND_SEQUENCE) {
        o->sequence->owner_table = o->sequence->owner_ordinal = 0;
    }
    bool is_range = o->kind == KIND_TYPE && o->type->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_RANGE;
    if (is_range ||
        (o->kind == KIND_TYPE && o->type->kind == SHERD__V1__TYPE_KIND__TYPE_KIND_MULTIRANGE)) {
        uint32_t twin = is_range ? o->id + RANGE_CODES : o->id - RANGE_CODES;
        id_map_put(&x->p->ids, twin, 0); /* the two come together */
        TRY(need(x, &twin, false));
    }
    return NULL;
}

static struct status *need(void *ctx, uint32_t *id, bool is_own)
{
    struct needing *x = ctx;
    struct object *o = object_with(x->p, *id);
    if (is_own || o == NULL || o->kind == KIND_ROLE || id_map_get(&x->seen, o->id) != 0) {
        return NULL;
    }
    TRY(analyze_stack_check());
    id_map_put(&x->seen, o->id, 1);
    if (id_map_get(&x->p->ids, o->id) != 0) {
        return use(x, o, id_map_get(&x->p->ids, o->id));
    }
    TRY(o->is_taken ? NULL : bring_along(x, o));
    return ids_each(x->p->d->a, object_message(o), need, x);
}

struct extension_use {
    uint32_t id;
    bool is_used;
};

static void see_dependency(void *ctx, const struct dependency *dep)
{
    struct extension_use *x = ctx;
    x->is_used |= dep->referenced.id == x->id;
}

/* The body of a function may use any extension, so they all come along. The exception is one with tables
 * and functions of its own, which only CREATE EXTENSION installs completely. */
static struct status *need_extension(struct needing *x, struct object *extension)
{
    struct planning *p = x->p;
    if (id_map_get(&p->ids, extension->id) != 0 ||
        !(extension_has_script(extension->name) || extension_is_packaged(extension->extension))) {
        return need(x, &extension->id, false);
    }
    struct plan_env env = original_env(p, extension->database_id);
    struct extension_use found = {.id = extension->id};
    struct dependency_walk walk = {
        .source = dependencies_in(&env), .wants_extensions = true, .visit = see_dependency, .ctx = &found};
    EACH_OBJECT(o, p)
    {
        if (o->is_taken && o->kind >= KIND_TABLE && o->kind <= KIND_TYPE) {
            TRY(dependencies_of(&walk, object_message(o)));
        }
    }
    if (found.is_used) {
        return lacking_extension(extension);
    }
    plan_notice(p, "extension \"%s\" is not restored, since the tables do not depend on it",
                extension->name);
    return NULL;
}

/* In the backup's own cluster, a stored id without a namesake keeps its number. But if that object has
 * taken the name of another one, two different values would become equal. */
static struct status *keep_values_distinct(struct planning *p)
{
    EACH_OBJECT(o, p)
    {
        uint32_t here = id_map_get(&p->ids, o->id), spare;
        if (here >= CATALOG_FIRST_ID && object_with(p, here) != NULL && !id_is_taken(p, here) &&
            object_with(p, here)->kind != KIND_ROLE && id_map_get(&p->ids, here) == 0) {
            TRY(type_ids_take(p->d, 1, &spare));
            id_map_put(&p->ids, here, spare);
        }
    }
    return NULL;
}

/* A policy reads a table that stays behind. Its columns are found by the names in the backup. */
static struct status *rebind_source(struct planning *p, const struct object *o,
                                    Sherd__V1__ViewSource *s)
{
    struct ddl *d = p->d;
    const Sherd__V1__TableDesc *here = catalog_table_by_id(d->catalog, id_map_get(&p->ids, o->id));
    if (here == NULL) {
        return lacking(o);
    }
    char **names = ARENA_ARRAY(d->a, char *, here->n_columns + 1);
    for (size_t i = 0; i < here->n_columns; i++) {
        const Sherd__V1__ColumnDesc *was =
            here->columns[i]->dropped ? NULL : table_column(object_table(o), here->columns[i]->name);
        names[i] = was != NULL && was->ordinal < s->n_columns ? s->columns[was->ordinal]
                                                              : arena_strdup(d->a, "");
    }
    for (size_t i = 0; i < s->n_used; i++) {
        const Sherd__V1__ColumnDesc *was = table_ordinal(object_table(o), s->used[i]);
        const Sherd__V1__ColumnDesc *is = was != NULL ? table_column(here, was->name) : NULL;
        if (is == NULL) {
            return status_hint(status_sql(NOT_FOUND, "42703",
                                          "a policy needs column \"%s\" of table \"%s\"",
                                          was != NULL ? was->name : "", o->name),
                               WHOLE_HINT);
        }
        s->used[i] = is->ordinal;
    }
    s->columns = names;
    s->n_columns = here->n_columns;
    ddl_compare(d, key_id4(d, "table/", here->id));
    return NULL;
}

/* Such a table need not have the row type that it had, so need() is kept from looking at it. */
static struct status *set_aside_sources(void *ctx, const struct definition *def)
{
    struct needing *x = ctx;
    for (size_t i = 0; def->sources != NULL && i < *def->n_sources; i++) {
        Sherd__V1__ViewSource *s = (*def->sources)[i];
        const struct object *o = object_with(x->p, s->id);
        if (o != NULL && o->kind == KIND_TABLE && !o->is_taken && s->name[0] != '\0') {
            TRY(rebind_source(x->p, o, s));
            struct set_aside *a = ARENA_NEW(x->p->d->a, struct set_aside);
            *a = (struct set_aside){x->aside, s, s->id};
            x->aside = a;
            s->id = 0;
        }
    }
    return NULL;
}

/* A column's lexemes are restored as they were stored, and the queries of this database may make others.
 * Indexes are built anew. */
static void tell_of_other_lexemes(struct planning *p, uint32_t database)
{
    if (database_has_ascii_search(object_with(p, database)->database) ==
        database_has_ascii_search(
            catalog_database_by_id(p->d->catalog, p->wish->env->database_id))) {
        return;
    }
    EACH_OBJECT(o, p)
    {
        if (!o->is_taken || o->kind != KIND_TABLE) {
            continue;
        }
        for (size_t i = 0; i < object_table(o)->n_columns; i++) {
            const Sherd__V1__ColumnDesc *c = object_table(o)->columns[i];
            if (c->type == TYPE_TSVECTOR && column_is_visible(object_table(o), c)) {
                plan_notice(p,
                            "column \"%s\" of table \"%s\" holds lexemes of another locale: "
                            "compute them again, or searches may miss rows",
                            c->name, o->name);
            }
        }
    }
}

struct status *choose_tables(struct planning *p)
{
    struct needing x = {.p = p, .seen.a = p->d->a};
    uint32_t database = 0;
    p->named = ARENA_ARRAY(p->d->a, struct object *, p->wish->ntargets);
    for (int i = 0; i < p->wish->ntargets; i++) {
        TRY(find_database(p, p->wish->targets[i].is.database, &database));
        TRY(take_named(p, database, p->wish->targets[i].is, &p->named[i]));
    }
    take_parts(p);
    TRY(load_original(p, database));
    /* All are bound, needed or not: values of regclass may name them. */
    for (enum object_kind kind = KIND_DATABASE; kind <= KIND_EXTENSION; kind++) {
        EACH_OBJECT(o, p)
        {
            if (o->kind == kind && o->database_id == database && !o->is_taken) {
                id_map_put(&p->ids, o->id, namesake(p, o));
            } else if (o->kind == kind && kind == KIND_TABLE && o->is_taken) {
                cut_loose(p, object_table(o));
            }
        }
    }
    EACH_OBJECT(o, p)
    {
        if (o->kind == KIND_ROUTINE && o->database_id == database) {
            id_map_put(&p->ids, o->id, routine_here(p, o));
        }
    }
    EACH_OBJECT(o, p)
    {
        if (o->is_taken && o->kind == KIND_TABLE) {
            TRY(definitions_each(object_message(o), set_aside_sources, &x));
        }
    }
    EACH_OBJECT(o, p)
    {
        if (o->is_taken) {
            TRY(need(&x, &o->id, false));
        }
    }
    for (; x.aside != NULL; x.aside = x.aside->next) {
        x.aside->source->id = x.aside->id;
    }
    EACH_OBJECT(o, p)
    {
        TRY(o->kind == KIND_EXTENSION && o->database_id == database ? need_extension(&x, o) : NULL);
    }
    tell_of_other_lexemes(p, database);
    return check_index_routines(p);
}

/* ---- names ---- */

struct naming {
    struct planning *p;
    struct catalog *c; /* with what has got its name so far */
    const char *from, *to;
    uint32_t schema; /* 0: each stays in its own */
    /* The partitions and sequences of each table, as lists of 1 + the index of an object. */
    struct id_map first_part, next_part;
};

static bool is_free(const struct naming *n, uint32_t schema, const char *name)
{
    struct ddl view = {.catalog = n->c};
    return !relation_exists(&view, schema, name) &&
           catalog_type(n->c, schema, slice_str(name)) == NULL;
}

/* As the name of a sequence, which is all that is_free() needs. */
static void reserve(const struct naming *n, uint32_t id, uint32_t schema, char *name)
{
    Sherd__V1__SequenceDesc q = SHERD__V1__SEQUENCE_DESC__INIT;
    q.id = id;
    q.schema_id = schema;
    q.name = name;
    catalog_overlay_put(n->c, key_id8(n->p->d, "seq/", id), pb_pack_in(&q, n->p->d->a));
}

static struct status *claim_name(const struct naming *n, uint32_t id, uint32_t schema, char *name)
{
    if (!is_free(n, schema, name)) {
        return status_hint(
            status_sql(ALREADY_EXISTS, "42P07", "relation \"%s\" already exists", name),
            "Drop it first, or choose another name: RESTORE TABLE ... AS ....");
    }
    reserve(n, id, schema, name);
    return NULL;
}

/* "a_pkey" becomes "a_old_pkey", and gets a number if that is taken. */
static void follow_name(const struct naming *n, uint32_t id, uint32_t schema, char **io)
{
    enum { NAME_BYTES = 63, STEM_BYTES = 56 };
    struct arena *a = n->p->d->a;
    size_t len = strlen(n->from);
    bool is_derived = strncmp(*io, n->from, len) == 0 && (*io)[len] == '_';
    char *stem = *io = is_derived ? arena_printf(a, "%s%s", n->to, *io + len) : *io;
    len = strnlen(stem, STEM_BYTES);
    while (len > 0 && (stem[len] & 0xC0) == 0x80) {
        len--;
    }
    for (int i = 1; strlen(*io) > NAME_BYTES || !is_free(n, schema, *io); i++) {
        *io = arena_printf(a, "%.*s_%d", (int)len, stem, i);
    }
    reserve(n, id, schema, *io);
}

static struct status *name_parts(const struct naming *n, const Sherd__V1__TableDesc *t)
{
    TRY(analyze_stack_check());
    for (size_t i = 0; i < t->n_indexes; i++) {
        follow_name(n, t->indexes[i]->oid, t->schema_id, &t->indexes[i]->name);
    }
    TRY(turn_share(n->p->d->f));
    for (uint32_t at = id_map_get(&n->first_part, t->id); at != 0; at = id_map_get(&n->next_part, at)) {
        const struct object *o = &n->p->all.v[at - 1];
        ASSERT(o->is_taken);
        if (o->kind == KIND_SEQUENCE) {
            o->sequence->schema_id = t->schema_id;
            follow_name(n, (uint32_t)o->sequence->id, t->schema_id, &o->sequence->name);
        } else {
            object_table(o)->schema_id = n->schema != 0 ? n->schema : object_table(o)->schema_id;
            follow_name(n, object_table(o)->id, object_table(o)->schema_id, &object_table(o)->name);
            TRY(name_parts(n, object_table(o)));
        }
    }
    return NULL;
}

static struct status *name_target(const struct naming *n, struct path as, Sherd__V1__TableDesc *t)
{
    if (as.schema != NULL) {
        const Sherd__V1__SchemaDesc *s = catalog_schema(n->c, t->database_id, slice_str(as.schema));
        if (s == NULL || s->temp_node != 0) {
            return status_sql(NOT_FOUND, "3F000", "schema \"%s\" does not exist", as.schema);
        }
        TRY(schema_rest_on(n->p, s));
        t->schema_id = s->id;
    }
    t->name = as.name != NULL ? as.name : t->name;
    return claim_name(n, t->id, t->schema_id, t->name);
}

static struct status *name_all(struct naming *n)
{
    struct planning *p = n->p;
    n->first_part.a = n->next_part.a = p->d->a;
    for (uint32_t at = (uint32_t)p->all.n; at > 0; at--) {
        uint32_t whole = id_map_get(&p->ids, p->all.v[at - 1].part_of);
        if (whole != 0) {
            id_map_put(&n->next_part, at, id_map_get(&n->first_part, whole));
            id_map_put(&n->first_part, whole, at);
        }
    }
    for (int i = 0; i < p->wish->ntargets; i++) {
        TRY(name_target(n, p->wish->targets[i].as, object_table(p->named[i])));
    }
    EACH_OBJECT(o, p)
    {
        if (o->is_taken && o->kind == KIND_TYPE) {
            TRY(claim_name(n, o->type->id, o->type->schema_id, o->type->name));
        } else if (o->is_taken && o->kind == KIND_SEQUENCE && whole_of(o) == 0) {
            TRY(claim_name(n, (uint32_t)o->sequence->id, o->sequence->schema_id,
                           o->sequence->name));
        }
    }
    for (int i = 0; i < p->wish->ntargets; i++) {
        const Sherd__V1__TableDesc *t = object_table(p->named[i]);
        n->from = p->named[i]->name;
        n->to = t->name;
        n->schema = p->wish->targets[i].as.schema != NULL ? t->schema_id : 0;
        TRY(name_parts(n, t));
    }
    return NULL;
}

/* ---- policies: without sources, their texts have tables by name ---- */

static const char *schema_here(const struct planning *p, const struct object *table)
{
    const Sherd__V1__SchemaDesc *s = catalog_schema_by_id(p->d->catalog, object_table(table)->schema_id);
    return s != NULL ? s->name : object_with(p, table->schema_id)->name;
}

static struct status *follow_table(ProtobufCMessage *m, void *ctx)
{
    struct planning *p = ctx;
    PgQuery__RangeVar *rv = (PgQuery__RangeVar *)m;
    struct object *o = m->descriptor == &pg_query__range_var__descriptor
                           ? table_in(p, p->at->database_id, rv->schemaname, rv->relname)
                           : NULL;
    if (o == NULL) {
        return NULL;
    }
    if (!o->is_taken) {
        ddl_compare(p->d, key_id4(p->d, "table/", id_map_get(&p->ids, o->id)));
        return id_map_get(&p->ids, o->id) != 0 ? NULL : lacking(o);
    }
    if (rv->alias == NULL && strcmp(o->name, object_table(o)->name) != 0) { /* columns may stand with it */
        rv->alias = ARENA_NEW(p->d->a, PgQuery__Alias);
        pg_query__alias__init(rv->alias);
        rv->alias->aliasname = rv->relname;
    }
    rv->relname = object_table(o)->name;
    rv->schemaname = arena_strdup(p->d->a, schema_here(p, o));
    return NULL;
}

static struct status *follow_text(struct planning *p, char **io)
{
    struct parsed *parsed;
    struct status *st = NULL;
    TRY(parse_sql(p->d->f, slice_str(*io), &parsed));
    if (parsed_count(parsed) > 0) {
        PgQuery__Node *n = (PgQuery__Node *)(uintptr_t)parsed_node(parsed, 0);
        st = tree_each(&n->base, follow_table, p);
        st = st != NULL ? st : deparse_statement(p->d, n, io);
    }
    parsed_free(parsed);
    return st;
}

struct status *place_tables(struct planning *p)
{
    struct naming n = {.p = p, .c = catalog_overlay(p->d->catalog)};
    struct status *st = name_all(&n);
    catalog_unref(n.c);
    TRY(st);
    EACH_OBJECT(o, p)
    {
        p->at = o;
        for (size_t i = 0; o->is_taken && o->kind == KIND_TABLE && i < object_table(o)->n_policies; i++) {
            Sherd__V1__PolicyDesc *policy = object_table(o)->policies[i];
            TRY(policy->n_using_sources == 0 ? follow_text(p, &policy->using_sql) : NULL);
            TRY(policy->n_check_sources == 0 ? follow_text(p, &policy->check_sql) : NULL);
        }
    }
    return p->wish->is_of_other_cluster ? NULL : keep_values_distinct(p);
}
