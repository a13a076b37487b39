/* See parameters.h. */
#include "parameters.h"

#include "analyze/parse/parse_tree.h"

static void note_domain(struct query *q, int index, type_oid domain)
{
    if (index >= q->nparam_domains) {
        int n = 2 * index + 2;
        type_oid *grown = ARENA_ARRAY(q->arena, type_oid, n);
        for (int i = 0; i < q->nparam_domains; i++) {
            grown[i] = q->param_domains[i];
        }
        q->param_domains = grown;
        q->nparam_domains = n;
    }
    q->param_domains[index] = domain;
}

struct status *params_resolve_domains(struct analyzer *z)
{
    struct query *q = z->q;
    for (int i = 0; i < q->nparams; i++) {
        type_oid type = q->param_types[i];
        bool is_array = type_is_user(type) && type_user_kind(type) == USER_DOMAIN_ARRAY;
        if (!is_array && (!type_is_user(type) || type_user_kind(type) != USER_DOMAIN)) {
            continue;
        }
        const Sherd__V1__TypeDesc *t = catalog_type_by_id(z->env->catalog, type_user_id(type));
        if (t == NULL || t->kind != SHERD__V1__TYPE_KIND__TYPE_KIND_DOMAIN ||
            (is_array && type_array(t->base_type) == 0)) {
            looks_up(z);
            return status_sql(NOT_FOUND, "42704", "type with OID %u does not exist", type);
        }
        query_types(q, t);
        q->param_types[i] = is_array ? type_array(t->base_type) : t->base_type;
        note_domain(q, i, type);
    }
    return NULL;
}

void param_takes_domain(struct analyzer *z, const struct expr *e, type_oid domain)
{
    if (domain != 0 && e != NULL && e->kind == EXPR_PARAM && e->type == TYPE_UNKNOWN) {
        note_domain(z->q, e->index, domain);
    }
}

type_oid param_described_type(const struct query *q, int index)
{
    return index < q->nparam_domains && q->param_domains[index] != 0 ? q->param_domains[index]
                                                                     : q->param_types[index];
}

struct untyped_search {
    const struct query *q;
    bool is_found;
    bool has_null_test; /* of a parameter */
};

static struct status *see_parameter(ProtobufCMessage *m, void *ctx)
{
    struct untyped_search *x = ctx;
    if (m->descriptor == &pg_query__param_ref__descriptor) {
        int number = ((const PgQuery__ParamRef *)m)->number;
        x->is_found |= number > x->q->nparams || (number > 0 && x->q->param_types[number - 1] == 0);
    } else if (m->descriptor == &pg_query__null_test__descriptor) {
        x->has_null_test |=
            ((const PgQuery__NullTest *)m)->arg->node_case == PG_QUERY__NODE__NODE_PARAM_REF;
    }
    return NULL;
}

bool decides_param_types(const struct analyzer *z, const PgQuery__Node *n)
{
    struct untyped_search x = {.q = z->q};
    if (z->params_fixed || z->has_lifted_literals || z->view_depth > 0 ||
        z->env->variables != NULL) {
        return false;
    }
    /* If the tree is too deep to walk, its analysis will tell. */
    (void)status_consume(tree_each((ProtobufCMessage *)(uintptr_t)&n->base, see_parameter, &x));
    return x.is_found && !x.has_null_test;
}
