/*
 * Definitions: the SQL texts that descriptors store.
 *
 * An expression (default, generation expression, check, index expression or predicate, partition
 * key) is written over the columns of its own table, by their present names. A query (view, policy)
 * comes with its sources: the relations and composite types that it reads, by id, with the names
 * that they and their columns had when it was created (analyze/view.h).
 *
 * Both name every other object by its id:
 *
 *     "#<oid>"                   a type or a collation
 *     "#<oid>".name(...)         a call of a routine; the name is the one that it had then
 *     "#<name>".                 the schema of an extension
 *     '<oid>'::regclass          a relation; likewise regtype, regnamespace, and a user's
 *                                regconfig or regdictionary
 *     '{<oid>,...}'::regclass[]  several of them
 */
#ifndef ROUTER_CATALOG_DEFINITION_H
#define ROUTER_CATALOG_DEFINITION_H

#include "router/env.h"

/* The classes up to OBJECT_TYPE stand by themselves, the others are parts of a descriptor. */
enum object_class {
    OBJECT_SCHEMA,
    OBJECT_EXTENSION,
    OBJECT_RELATION,      /* a table, view or sequence */
    OBJECT_ROUTINE,       /* a function or procedure, or what is stored as one */
    OBJECT_EVENT_TRIGGER, /* id: its oid */
    OBJECT_PUBLICATION,   /* likewise */
    OBJECT_TYPE,          /* or a collation; part: its oid, which may be that of its array type */
    OBJECT_COLUMN,        /* or a field of a composite type; part: its ordinal */
    OBJECT_DEFAULT,       /* or a generation expression; part: the ordinal of the column */
    OBJECT_INDEX,         /* part: its oid */
    OBJECT_KEY,           /* the constraint that an index enforces; part: the oid of the index */
    OBJECT_CONSTRAINT,    /* a check or a foreign key; part: its oid */
    OBJECT_POLICY,        /* part: its oid */
    OBJECT_TRIGGER,       /* part: its oid; its definition is WHEN, over old.x and new.x */
    OBJECT_RULE,          /* the query of a view */
    OBJECT_TTL,           /* the row TTL of a table (row_ttl.h) */
    OBJECT_STATISTICS,    /* a statistics object on expressions; part: its oid */
    OBJECT_PUBLISHED,     /* the table in a publication, with its row filter; part: its oid */
};

struct object_ref {
    enum object_class class;
    uint32_t id; /* of the descriptor; unique among all kinds of descriptors */
    uint32_t part;
};

static inline bool object_is_whole(struct object_ref o)
{
    return o.class <= OBJECT_TYPE;
}

#define ATTRDEF_SPACING 4096U /* between the defaults of one table and those of the next */

/* The oid of a column's default: never shown to be joined with anything but pg_depend. */
static inline uint32_t attrdef_oid(const Sherd__V1__TableDesc *t, const Sherd__V1__ColumnDesc *c)
{
    return t->id * ATTRDEF_SPACING + c->attnum;
}

/* The pointers lead into the descriptor. Write through them only if that is a private copy. */
struct definition {
    struct object_ref owner;
    const Sherd__V1__TableDesc *table;     /* NULL in a domain */
    const Sherd__V1__TypeDesc *domain;     /* NULL in a table */
    const Sherd__V1__RoutineDesc *routine; /* of a parameter's default or a statement; or NULL */
    char **sql;
    type_oid type;                    /* of the value of an expression */
    Sherd__V1__ViewSource ***sources; /* of a query; NULL for an expression */
    size_t *n_sources;
    bool is_repeated; /* an earlier index of the table shares this very text */
};

typedef struct status *(*definition_visit)(void *ctx, const struct definition *def);

/* Visits the definitions of a TableDesc, a TypeDesc or a RoutineDesc. */
struct status *definitions_each(const ProtobufCMessage *descriptor, definition_visit fn,
                                void *ctx) STATUS_MUST_CHECK;

/* A query that an earlier release stored without sources. Its names mean what they mean now. */
bool definition_is_unbound(const struct definition *def);

/* What plan_env.view has to be while a query with these sources is analyzed. */
const Sherd__V1__TableDesc *sources_as_view(struct arena *a, Sherd__V1__ViewSource **sources,
                                            size_t n);

/* Whether a literal of this type, or of its element type, is stored as the id of an object. */
static inline bool type_names_object(type_oid type)
{
    type = type_element(type) != 0 ? type_element(type) : type;
    return type == TYPE_REGCLASS || type == TYPE_REGTYPE || type == TYPE_REGNAMESPACE ||
           type == TYPE_REGCONFIG || type == TYPE_REGDICTIONARY;
}

/* One id in a text. */
struct id_token {
    enum object_class class; /* one of a descriptor */
    struct slice text;       /* the digits, or the name of an extension */
    uint32_t oid;            /* 0 for an extension */
    bool is_element;         /* of an array */
};

/* Iterates over the ids in a text. Set `sql`, and leave the rest zero. */
struct id_scanner {
    const char *sql;
    size_t at;               /* where the next token is looked for */
    size_t list_end;         /* the closing quote, while `at` is within a literal of ids */
    enum object_class class; /* of the ids in that literal */
};

bool id_scanner_next(struct id_scanner *s, struct id_token *out);

/* For messages: the text with each routine by the name that it had when the text was stored. */
const char *definition_shown(struct arena *a, const char *sql);

#endif
