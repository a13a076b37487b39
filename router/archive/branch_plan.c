/*
 * See branch.h. The base of an index is its parent's own versions at the moment, followed by the parent's
 * base. The first of these layers is left out if it is empty, and copied if it is small (N4). The older ones
 * were too large when the parent was made, so they are taken as they are.
 */
#include "branch.h"
#include "ddl/copy/branch_spans.h"
#include "ddl/copy/kept_database.h"
#include "restore_schedules.h"

#include "base/buggify.h"
#include "catalog/acl.h"
#include "catalog/collation.h"
#include "catalog/definition.h"
#include "catalog/derived/rule_marks.h"
#include "catalog/table.h"
#include "catalog/vector_index.h"
#include "metadata/bases.h"
#include "metadata/placement.h"
#include "sql/renumber.h"
#include "sql/spatial/index.h"
#include "stats/known.h"

enum {
    PROBE_ROUNDS = 3,
    STATISTICS_BYTES = 256 << 10, /* Every node keeps them in memory, for each branch. */
};

/* ---- tables that cannot share their rows (O6) ---- */

const char *branch_copy_reason(const Sherd__V1__TableDesc *t)
{
    static const char holds_ids[] = "Its values or index keys contain the ids of objects.";
    for (size_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i];
        bool is_indexed_expression = index_has_expr(t, c->ordinal);
        if ((!c->dropped || is_indexed_expression) && type_has_ids(c->type)) {
            return holds_ids;
        }
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        bool has_other_libraries = ix->spatial_libraries[0] != '\0' &&
                                   strcmp(ix->spatial_libraries, SPATIAL_LIBRARIES) != 0;
        if (!index_is_abandoned(ix) &&
            (has_other_libraries || status_consume(index_keys_check(ix)))) {
            return "One of its indexes was built with another version of ICU, libstemmer, GEOS or "
                   "PROJ.";
        }
    }
    return NULL;
}

/* ---- the newest layers ---- */

enum extent { EXTENT_UNKNOWN, EXTENT_EMPTY, EXTENT_SMALL, EXTENT_LARGE };

struct source { /* an index of the parent */
    struct object *table;
    Sherd__V1__Base *base;            /* its only layer is that index at the moment */
    const Sherd__V1__Base *inherited; /* the base of that index, or NULL */
    bool is_pinned_down;              /* by `regions`: the rows must not leave their shards */
    enum extent extent;
    uint64_t bytes; /* of the last probe */
    bool is_cut;    /* Then `bytes` is an estimate. */
};

struct branching {
    struct planning *p;
    struct arena *a;
    const struct template_options *options;
    Sherd__V1__BranchDesc *parent; /* NULL unless the parent is a branch */
    struct source *v;
    int n, cap;
    uint64_t copy_bytes_left;
    uint32_t span_bytes; /* of the probe under way */
    size_t statistics_bytes;
};

/* The record keeps each base until its index is wiped, and that waits for the job's hold. */
static struct status *read_parent(struct branching *x)
{
    struct ddl *d = x->p->d;
    struct slice value;
    if (!meta_get(d->router->meta, key_id4(d, META_PREFIX_BASE, x->p->wish->request->from->id),
                  &value, NULL)) {
        return NULL;
    }
    TRY(pb_unpack(&sherd__v1__branch_desc__descriptor, x->a, value, (void **)&x->parent));
    bases_sort(x->parent);
    return NULL;
}

static const Sherd__V1__Base *base_in_parent(const struct branching *x,
                                             Sherd__V1__IndexPlace *index)
{
    return x->parent == NULL || bug_on(BUG_BRANCH_NO_ANCESTORS) ? NULL
                                                                : bases_find(x->parent, index);
}

static const Sherd__V1__AccessDesc *settings_here(const struct planning *p, uint32_t database_id)
{
    if (catalog_database_by_id(p->d->catalog, database_id) == NULL) {
        return kept_database_settings(p->d, database_id);
    }
    return catalog_access(p->d->catalog, (struct access_id){ACL_SETTINGS, 0, 0, database_id});
}

static bool has_regions(struct placement_rule rule)
{
    return rule.regions != NULL && rule.regions[0] != '\0';
}

/* It errs towards true. All shards obey a rule of the cluster, so that one does not count. */
static bool is_under_regions(const struct planning *p, const struct object *old)
{
    const struct object *home = object_with(p, old->colocate_with);
    bool is_under = has_regions(placement_of_settings(settings_here(p, old->database_id)));
    for (const struct object *o = home != NULL ? home : old; o != NULL;
         o = object_with(p, o->parent_id)) {
        is_under |= o->states_regions;
    }
    return is_under;
}

static struct status *add_source(struct branching *x, struct object *o,
                                 const Sherd__V1__TableDesc *old, Sherd__V1__IndexDesc *ix)
{
    const Sherd__V1__TableDesc *fresh = object_table(o);
    Sherd__V1__Layer *layer = ARENA_NEW(x->a, Sherd__V1__Layer);
    Sherd__V1__Base *base = ARENA_NEW(x->a, Sherd__V1__Base);
    sherd__v1__layer__init(layer);
    sherd__v1__base__init(base);
    layer->ts = x->p->wish->moment;
    layer->index = index_place_of(x->a, old, ix);
    base->index = index_place_of(x->a, fresh, ix);
    if (ix != fresh->indexes[0]) {
        layer->rows = index_place_of(x->a, old, fresh->indexes[0]);
        base->rows = index_place_of(x->a, fresh, fresh->indexes[0]);
    }
    base->form = index_is_vector(ix) ? SHERD__V1__INDEX_FORM__INDEX_FORM_VECTOR
                 : ix->inverted      ? SHERD__V1__INDEX_FORM__INDEX_FORM_INVERTED
                                     : SHERD__V1__INDEX_FORM__INDEX_FORM_PLAIN;
    base->layers = ARENA_ARRAY(x->a, Sherd__V1__Layer *, 1);
    base->layers[base->n_layers++] = layer;
    TRY(ARENA_ROOM(x->a, x));
    x->v[x->n++] = (struct source){.table = o,
                                   .base = base,
                                   .inherited = base_in_parent(x, layer->index),
                                   .is_pinned_down = is_under_regions(x->p, o)};
    return NULL;
}

/* The tree lies among the entries of its index, and the descriptor names it by the table's id. */
static void keep_vector_tree(struct arena *a, const struct object *o,
                             const Sherd__V1__TableDesc *old, Sherd__V1__IndexDesc *ix)
{
    struct tree_facts facts;
    bool is_trained = vector_index_facts(old, ix, &facts);
    ix->vector_tree.len = 0;
    if (is_trained) {
        facts.crowding--; /* It is rounded up when it is stored. */
        vector_index_set_facts(a, object_table(o), ix, &facts);
    }
}

/* Of a table that is to be copied, only the primary index is looked at, to see whether it has rows. */
static struct status *list_sources(struct branching *x, struct object *o)
{
    Sherd__V1__TableDesc old = *object_table(o); /* with the ids that its keys have in the parent */
    old.id = o->id;
    old.colocate_with = o->colocate_with;
    for (size_t i = 0; i < (o->copy_reason == NULL ? object_table(o)->n_indexes : 1); i++) {
        keep_vector_tree(x->p->d->a, o, &old, object_table(o)->indexes[i]);
        TRY(add_source(x, o, &old, object_table(o)->indexes[i]));
    }
    return NULL;
}

static struct status *probe_shard(struct fiber *f, void *ctx, struct shard_spans *spans)
{
    struct branching *x = ctx;
    while (spans->count > 0) {
        SCOPED_ARENA(a);
        const struct owned_span *asked = spans->v;
        Sherd__V1__LayerReadReply *reply = NULL;
        TRY(shard_spans_read(f, spans, x->p->wish->moment, x->span_bytes, a, &reply));
        for (size_t i = 0; i < reply->n_sizes; i++) {
            x->v[asked[i].owner].bytes += reply->sizes[i];
            x->v[asked[i].owner].is_cut |= reply->sizes[i] > x->span_bytes;
        }
    }
    return NULL;
}

static void judge(struct branching *x, struct source *s)
{
    if (s->bytes == 0) {
        s->extent = EXTENT_EMPTY;
    } else if (s->bytes > x->copy_bytes_left || s->is_pinned_down) {
        s->extent = EXTENT_LARGE;
    } else if (!s->is_cut) {
        s->extent = EXTENT_SMALL;
        x->copy_bytes_left -= s->bytes;
    }
}

/* Measures the indexes that have a base in the parent, or the others. In a round, all spans get equal
 * shares of what may still be copied, so it reads no more than that, however many large tables there are.
 * What the small ones leave over goes to the rest in the next round. */
static struct status *probe(struct branching *x, bool of_changes)
{
    x->span_bytes = 0;
    for (int round = 0; round < PROBE_ROUNDS; round++) {
        SCOPED_ARENA(a);
        struct span_set spans = {.a = a};
        for (struct source *s = x->v; s < x->v + x->n; s++) {
            if (s->extent == EXTENT_UNKNOWN && (s->inherited != NULL) == of_changes) {
                s->bytes = 0;
                s->is_cut = false;
                TRY(span_set_add(&spans, s->base->layers[0]->index, (size_t)(s - x->v)));
            }
        }
        uint64_t share = spans.n > 0 ? x->copy_bytes_left / (uint64_t)spans.n + 1 : 0;
        if (share <= 2 * (uint64_t)x->span_bytes) {
            break;
        }
        x->span_bytes = (uint32_t)share;
        TRY(span_set_visit(x->p->d->f, x->p->d->router, &spans, SHARDS_AT_ONCE, probe_shard, x));
        for (struct source *s = x->v; s < x->v + x->n; s++) {
            if (s->extent == EXTENT_UNKNOWN && (s->inherited != NULL) == of_changes) {
                judge(x, s);
            }
        }
    }
    return NULL;
}

/* ---- the plan ---- */

static void plan_index(struct branching *x, const struct source *s, Sherd__V1__BranchPlan *plan)
{
    size_t older = s->inherited != NULL ? s->inherited->n_layers : 0;
    Sherd__V1__Base *base = ARENA_NEW(x->a, Sherd__V1__Base);
    *base = *s->base;
    base->layers = ARENA_ARRAY(x->a, Sherd__V1__Layer *, older + 1);
    base->n_layers = 0;
    if (s->extent == EXTENT_SMALL ||
        (s->extent != EXTENT_EMPTY && older >= x->options->layers_max)) {
        Sherd__V1__LayerCopy *copy = ARENA_NEW(x->a, Sherd__V1__LayerCopy);
        sherd__v1__layer_copy__init(copy);
        copy->what = s->base;
        copy->has_tombstones = older > 0 && !bug_on(BUG_BRANCH_COPY_NO_TOMBSTONES);
        plan->copies[plan->n_copies++] = copy;
    } else if (s->extent != EXTENT_EMPTY) {
        base->layers[base->n_layers++] = s->base->layers[0];
    }
    for (size_t i = 0; i < older; i++) {
        base->layers[base->n_layers++] = s->inherited->layers[i];
    }
    if (base->n_layers > 0) {
        plan->branch->bases[plan->branch->n_bases++] = base;
    }
}

/* Statistics name the types of their values, which must not change. They must also describe the rows of
 * the moment, since the branch's count of changes begins at zero. A table that gets none is sampled when a
 * plan needs that. */
static void copy_statistics(struct branching *x, const struct object *o)
{
    struct ddl *d = x->p->d;
    struct slice value;
    for (size_t i = 0; i < object_table(o)->n_columns; i++) {
        if (type_is_user(object_table(o)->columns[i]->type)) {
            return;
        }
    }
    if (x->options->as_of == 0 &&
        meta_get(d->router->meta, key_id4(d, STATS_PREFIX, o->id), &value, NULL) &&
        x->statistics_bytes + value.len <= STATISTICS_BYTES &&
        !known_is_outgrown(known_get(d->router->stats, o->id))) {
        x->statistics_bytes += value.len;
        ddl_put_bytes(d, key_id4(d, STATS_PREFIX, object_table(o)->id), arena_copy(d->a, value));
    }
}

static void plan_rows_of(struct branching *x, const struct source *s, Sherd__V1__BranchPlan *plan)
{
    struct object *o = s->table;
    bool has_rows = s->extent != EXTENT_EMPTY || s->inherited != NULL;
    if (o->copy_reason == NULL) {
        plan_index(x, s, plan);
        if (has_rows && s->base->rows == NULL) {
            copy_statistics(x, o);
        }
        return;
    }
    o->has_rows = has_rows;
    if (s->inherited != NULL || (has_rows && s->extent != EXTENT_SMALL)) {
        struct status *notice =
            table_has_trait(x->p, o, TRAIT_LARGE_OBJECTS)
                ? status_sql(INVALID, "00000", "the list of large objects is copied")
                : status_sql(INVALID, "00000", "the rows of table \"%s\" are copied", o->name);
        plan_tell(x->p, status_detail(notice, "%s", o->copy_reason));
    }
}

/* The new tables have their ids from one block, which no other table shares. */
static void set_own_range(struct branching *x, Sherd__V1__BranchDesc *branch)
{
    uint32_t first = UINT32_MAX, last = 0;
    EACH_OBJECT(o, x->p)
    {
        if (o->is_taken && o->kind == KIND_TABLE) {
            uint32_t id = id_map_get(&x->p->ids, o->id);
            first = id < first ? id : first;
            last = id > last ? id : last;
        }
    }
    if (last != 0) {
        Sherd__V1__KeyRange *range = ARENA_NEW(x->a, Sherd__V1__KeyRange);
        sherd__v1__key_range__init(range);
        range->start = pb_bytes(meta_key_in(x->a, "", first, 4));
        range->end = pb_bytes(meta_key_in(x->a, "", last + 1, 4));
        branch->own = ARENA_ARRAY(x->a, Sherd__V1__KeyRange *, 1);
        branch->own[branch->n_own++] = range;
    }
}

struct status *branch_plan(struct planning *p, struct arena *a, ProtobufCBinaryData *out)
{
    SCOPED_ARENA(scratch);
    const struct template_request *request = p->wish->request;
    struct branching x = {.p = p,
                          .a = scratch,
                          .options = &request->options,
                          .copy_bytes_left = request->options.copy_bytes_max};
    TRY(read_parent(&x));
    EACH_OBJECT(o, p)
    {
        TRY(o->is_taken && o->has_rows ? list_sources(&x, o) : NULL);
        o->has_rows = false;
        TRY(plan_step(p));
    }
    TRY(probe(&x, true));
    TRY(probe(&x, false));
    Sherd__V1__BranchDesc branch = SHERD__V1__BRANCH_DESC__INIT;
    branch.database_id = id_map_get(&p->ids, request->from->id);
    branch.parent_id = request->from->id;
    branch.parent_name = request->from->name;
    branch.moment = p->wish->moment;
    branch.is_schema_only = request->options.is_schema_only;
    branch.is_isolated = request->options.copies_access ||
                         (x.parent != NULL && x.parent->is_isolated && !x.parent->is_detached);
    branch.bases = ARENA_ARRAY(scratch, Sherd__V1__Base *, x.n + 1);
    set_own_range(&x, &branch);
    Sherd__V1__BranchPlan plan = SHERD__V1__BRANCH_PLAN__INIT;
    plan.branch = &branch;
    plan.copies = ARENA_ARRAY(scratch, Sherd__V1__LayerCopy *, x.n + 1);
    for (int i = 0; i < x.n; i++) {
        plan_rows_of(&x, &x.v[i], &plan);
        TRY(plan_step(p));
    }
    *out = pb_bytes(pb_pack_in(&plan, a));
    return NULL;
}

/* D4. It is today's rule even for a moment in the past, because that is where the layers lie. */
struct status *branch_inherit_rule(struct planning *p)
{
    uint32_t parent_id = p->wish->request->from->id;
    const Sherd__V1__AccessDesc *theirs = settings_here(p, parent_id);
    size_t prefix_len = strlen(PLACEMENT_SETTING_PREFIX);
    for (size_t i = 0; theirs != NULL && i < theirs->n_settings; i++) {
        char *name = arena_strndup(p->d->a, theirs->settings[i], strcspn(theirs->settings[i], "="));
        if (strncmp(name, PLACEMENT_SETTING_PREFIX, prefix_len) == 0 &&
            placement_is_option(name + prefix_len)) {
            TRY(plan_set_for_database(p, id_map_get(&p->ids, parent_id), theirs->settings[i]));
        }
    }
    return NULL;
}
