/* See option_warnings.h. */
#include "option_warnings.h"

#include "analyze/option_rows.h"
#include "upstream/conninfo.h"

#define NODE(name) PG_QUERY__NODE__NODE_##name
#define WARN(d, kind, owner, list) warn((d), OPTIONS_OF_##kind, (owner)->n_##list, (owner)->list)

static void warn_of_one(struct ddl *d, enum option_kind kind, const char *name, const char *value)
{
    struct status *st = option_warning(kind, name, value);
    if (st != NULL) {
        env_notice(&d->x->env, st, "WARNING");
    }
}

static void warn(struct ddl *d, enum option_kind kind, size_t count, PgQuery__Node *const *options)
{
    /* define_warn_unknown() has spoken of those that have no row. */
    bool is_told = kind == OPTIONS_OF_AGGREGATE || kind == OPTIONS_OF_OPERATOR;
    for (size_t i = 0; i < count; i++) {
        const PgQuery__DefElem *e = options[i]->def_elem;
        if (!is_told || option_effect(kind, e->defname) != NULL) {
            warn_of_one(d, kind, e->defname, option_text(d, e));
        }
    }
}

/* The text is empty, and so invalid, for a statement without CONNECTION. */
static void warn_of_connection(struct ddl *d, const char *text)
{
    struct conninfo c;
    if (status_consume(conninfo_parse(d->a, text, &c))) {
        return;
    }
    for (int k = 0; k < c.key_count; k++) {
        if (c.values[k] != NULL) {
            warn_of_one(d, OPTIONS_OF_CONNECTION, c.keys[k], c.values[k]);
        }
    }
}

/* The functions below recurse only from a schema to a table, a column and a constraint. */
static void warn_within(struct ddl *d, size_t count, PgQuery__Node *const *parts)
{
    for (size_t i = 0; i < count; i++) {
        options_warn(d, parts[i]);
    }
}

static void warn_of_command(struct ddl *d, const PgQuery__AlterTableCmd *c)
{
    if (c->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_SetRelOptions ||
        c->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_SetOptions) {
        WARN(d, STORAGE, c->def->list, items);
    } else if (c->subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_SetIdentity) {
        WARN(d, SEQUENCE, c->def->list, items);
    } else if (c->def != NULL) {
        options_warn(d, c->def);
    }
}

static void warn_of_definition(struct ddl *d, const PgQuery__DefineStmt *s)
{
    if (s->kind == PG_QUERY__OBJECT_TYPE__OBJECT_AGGREGATE) {
        WARN(d, AGGREGATE, s, definition);
    } else if (s->kind == PG_QUERY__OBJECT_TYPE__OBJECT_OPERATOR) {
        WARN(d, OPERATOR, s, definition);
    } else if (s->kind == PG_QUERY__OBJECT_TYPE__OBJECT_COLLATION) {
        WARN(d, COLLATION, s, definition);
    }
}

/* Statements about relations, and their parts. */
static void warn_of_relation(struct ddl *d, const PgQuery__Node *n)
{
    switch (n->node_case) {
    case NODE(CREATE_SCHEMA_STMT):
        warn_within(d, n->create_schema_stmt->n_schema_elts, n->create_schema_stmt->schema_elts);
        break;
    case NODE(CREATE_STMT):
        warn_within(d, n->create_stmt->n_table_elts, n->create_stmt->table_elts);
        WARN(d, STORAGE, n->create_stmt, options);
        break;
    case NODE(COLUMN_DEF):
        warn_within(d, n->column_def->n_constraints, n->column_def->constraints);
        break;
    case NODE(CONSTRAINT):
        warn(d,
             n->constraint->contype == PG_QUERY__CONSTR_TYPE__CONSTR_IDENTITY ? OPTIONS_OF_SEQUENCE
                                                                              : OPTIONS_OF_STORAGE,
             n->constraint->n_options, n->constraint->options);
        break;
    case NODE(ALTER_TABLE_STMT):
        warn_within(d, n->alter_table_stmt->n_cmds, n->alter_table_stmt->cmds);
        break;
    case NODE(ALTER_TABLE_CMD):
        warn_of_command(d, n->alter_table_cmd);
        break;
    case NODE(INDEX_STMT):
        warn_within(d, n->index_stmt->n_index_params, n->index_stmt->index_params);
        WARN(d, STORAGE, n->index_stmt, options);
        break;
    case NODE(INDEX_ELEM):
        WARN(d, OPERATOR_CLASS, n->index_elem, opclassopts);
        break;
    case NODE(VACUUM_STMT):
        warn(d, n->vacuum_stmt->is_vacuumcmd ? OPTIONS_OF_VACUUM : OPTIONS_OF_ANALYZE,
             n->vacuum_stmt->n_options, n->vacuum_stmt->options);
        break;
    default:
        break;
    }
}

/* The statements that have one list of options: X(node, its field, the list, the kind). */
#define PLAIN_STATEMENTS(X)                                                                        \
    X(CREATE_TABLE_AS, create_table_as_stmt->into, options, STORAGE)                               \
    X(VIEW, view_stmt, options, STORAGE)                                                           \
    X(CREATE_SEQ, create_seq_stmt, options, SEQUENCE)                                              \
    X(ALTER_SEQ, alter_seq_stmt, options, SEQUENCE)                                                \
    X(REINDEX, reindex_stmt, params, REINDEX)                                                      \
    X(CLUSTER, cluster_stmt, params, CLUSTER)                                                      \
    X(CREATEDB, createdb_stmt, options, DATABASE)                                                  \
    X(ALTER_DATABASE, alter_database_stmt, options, DATABASE)                                      \
    X(DROPDB, dropdb_stmt, options, DATABASE)                                                      \
    X(CREATE_ROLE, create_role_stmt, options, ROLE)                                                \
    X(ALTER_ROLE, alter_role_stmt, options, ROLE)                                                  \
    X(CREATE_EXTENSION, create_extension_stmt, options, EXTENSION)                                 \
    X(ALTER_EXTENSION, alter_extension_stmt, options, EXTENSION)                                   \
    X(CREATE_FUNCTION, create_function_stmt, options, FUNCTION)                                    \
    X(ALTER_FUNCTION, alter_function_stmt, actions, FUNCTION)                                      \
    X(ALTER_OPERATOR, alter_operator_stmt, options, OPERATOR)                                      \
    X(CREATE_RANGE, create_range_stmt, params, RANGE)                                              \
    X(CREATE_PUBLICATION, create_publication_stmt, options, PUBLICATION)                           \
    X(ALTER_PUBLICATION, alter_publication_stmt, options, PUBLICATION)

void options_warn(struct ddl *d, const PgQuery__Node *statement)
{
    switch (statement->node_case) {
#define X(node, field, list, kind)                                                                 \
    case NODE(node##_STMT):                                                                        \
        WARN(d, kind, statement->field, list);                                                     \
        break;
        PLAIN_STATEMENTS(X)
#undef X
    case NODE(CREATE_SUBSCRIPTION_STMT):
        warn_of_connection(d, statement->create_subscription_stmt->conninfo);
        WARN(d, SUBSCRIPTION, statement->create_subscription_stmt, options);
        break;
    case NODE(ALTER_SUBSCRIPTION_STMT):
        warn_of_connection(d, statement->alter_subscription_stmt->conninfo);
        WARN(d, SUBSCRIPTION, statement->alter_subscription_stmt, options);
        break;
    case NODE(DEFINE_STMT):
        warn_of_definition(d, statement->define_stmt);
        break;
    default:
        warn_of_relation(d, statement);
    }
}
