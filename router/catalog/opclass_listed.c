/*
 * The operator classes as pg_opclass lists them: the default btree class of each type, the classes of
 * opclass.c, and those below. These only mean the order of their type, and are listed so that tools can
 * tell that an index names them. Names and oids are PostgreSQL's.
 */
#include "opclass.h"

#include "type_facts.h"

enum { HASH_ENUM_OPS = 10070 };

static const struct order_class {
    const char *method, *name, *family_name;
    uint32_t oid, family;
    type_oid type;
} order_classes[] = {
    {"hash", "bpchar_pattern_ops", "bpchar_pattern_ops", 10058, 2231, TYPE_BPCHAR},
    {"hash", "cidr_ops", "network_ops", 10010, 1975, TYPE_INET},
    {"hash", "enum_ops", "enum_ops", HASH_ENUM_OPS, 3523, TYPE_ANYENUM},
    {"hash", "text_pattern_ops", "text_pattern_ops", 10056, 2229, TYPE_TEXT},
    {"hash", "varchar_ops", "text_ops", 10045, 1995, TYPE_TEXT},
    {"hash", "varchar_pattern_ops", "text_pattern_ops", 10057, 2229, TYPE_TEXT},
    {"btree", "cidr_ops", "network_ops", 10009, 1974, TYPE_INET},
    {"brin", "bpchar_bloom_ops", "bpchar_bloom_ops", 10132, 4586, TYPE_BPCHAR},
    {"brin", "bytea_bloom_ops", "bytea_bloom_ops", 10093, 4578, TYPE_BYTEA},
    {"brin", "char_bloom_ops", "char_bloom_ops", 10095, 4577, TYPE_CHAR},
    {"brin", "date_bloom_ops", "datetime_bloom_ops", 10138, 4576, TYPE_DATE},
    {"brin", "date_minmax_multi_ops", "datetime_minmax_multi_ops", 10137, 4605, TYPE_DATE},
    {"brin", "float4_bloom_ops", "float_bloom_ops", 10117, 4582, TYPE_FLOAT4},
    {"brin", "float4_minmax_multi_ops", "float_minmax_multi_ops", 10116, 4608, TYPE_FLOAT4},
    {"brin", "float8_bloom_ops", "float_bloom_ops", 10120, 4582, TYPE_FLOAT8},
    {"brin", "float8_minmax_multi_ops", "float_minmax_multi_ops", 10119, 4608, TYPE_FLOAT8},
    {"brin", "inet_bloom_ops", "network_bloom_ops", 10129, 4585, TYPE_INET},
    {"brin", "inet_minmax_multi_ops", "network_minmax_multi_ops", 10128, 4611, TYPE_INET},
    {"brin", "inet_minmax_ops", "network_minmax_ops", 10127, 4075, TYPE_INET},
    {"brin", "int2_bloom_ops", "integer_bloom_ops", 10103, 4572, TYPE_INT2},
    {"brin", "int2_minmax_multi_ops", "integer_minmax_multi_ops", 10102, 4602, TYPE_INT2},
    {"brin", "int4_bloom_ops", "integer_bloom_ops", 10106, 4572, TYPE_INT4},
    {"brin", "int4_minmax_multi_ops", "integer_minmax_multi_ops", 10105, 4602, TYPE_INT4},
    {"brin", "int8_bloom_ops", "integer_bloom_ops", 10100, 4572, TYPE_INT8},
    {"brin", "int8_minmax_multi_ops", "integer_minmax_multi_ops", 10099, 4602, TYPE_INT8},
    {"brin", "interval_bloom_ops", "interval_bloom_ops", 10147, 4588, TYPE_INTERVAL},
    {"brin", "interval_minmax_multi_ops", "interval_minmax_multi_ops", 10146, 4613, TYPE_INTERVAL},
    {"brin", "macaddr8_bloom_ops", "macaddr8_bloom_ops", 10126, 4584, TYPE_MACADDR8},
    {"brin", "macaddr8_minmax_multi_ops", "macaddr8_minmax_multi_ops", 10125, 4610, TYPE_MACADDR8},
    {"brin", "macaddr_bloom_ops", "macaddr_bloom_ops", 10123, 4583, TYPE_MACADDR},
    {"brin", "macaddr_minmax_multi_ops", "macaddr_minmax_multi_ops", 10122, 4609, TYPE_MACADDR},
    {"brin", "name_bloom_ops", "name_bloom_ops", 10097, 4579, TYPE_NAME},
    {"brin", "numeric_bloom_ops", "numeric_bloom_ops", 10155, 4574, TYPE_NUMERIC},
    {"brin", "numeric_minmax_multi_ops", "numeric_minmax_multi_ops", 10154, 4603, TYPE_NUMERIC},
    {"brin", "oid_bloom_ops", "oid_bloom_ops", 10111, 4580, TYPE_OID},
    {"brin", "oid_minmax_multi_ops", "oid_minmax_multi_ops", 10110, 4606, TYPE_OID},
    {"brin", "pg_lsn_bloom_ops", "pg_lsn_bloom_ops", 10162, 4590, TYPE_PG_LSN},
    {"brin", "pg_lsn_minmax_multi_ops", "pg_lsn_minmax_multi_ops", 10161, 4615, TYPE_PG_LSN},
    {"brin", "text_bloom_ops", "text_bloom_ops", 10108, 4573, TYPE_TEXT},
    {"brin", "tid_bloom_ops", "tid_bloom_ops", 10113, 4581, TYPE_TID},
    {"brin", "tid_minmax_multi_ops", "tid_minmax_multi_ops", 10114, 4607, TYPE_TID},
    {"brin", "time_bloom_ops", "time_bloom_ops", 10135, 4587, TYPE_TIME},
    {"brin", "time_minmax_multi_ops", "time_minmax_multi_ops", 10134, 4612, TYPE_TIME},
    {"brin", "timestamp_bloom_ops", "datetime_bloom_ops", 10141, 4576, TYPE_TIMESTAMP},
    {"brin", "timestamp_minmax_multi_ops", "datetime_minmax_multi_ops", 10140, 4605,
     TYPE_TIMESTAMP},
    {"brin", "timestamptz_bloom_ops", "datetime_bloom_ops", 10144, 4576, TYPE_TIMESTAMPTZ},
    {"brin", "timestamptz_minmax_multi_ops", "datetime_minmax_multi_ops", 10143, 4605,
     TYPE_TIMESTAMPTZ},
    {"brin", "timetz_bloom_ops", "timetz_bloom_ops", 10150, 4575, TYPE_TIMETZ},
    {"brin", "timetz_minmax_multi_ops", "timetz_minmax_multi_ops", 10149, 4604, TYPE_TIMETZ},
    {"brin", "uuid_bloom_ops", "uuid_bloom_ops", 10158, 4589, TYPE_UUID},
    {"brin", "uuid_minmax_multi_ops", "uuid_minmax_multi_ops", 10157, 4614, TYPE_UUID},
};

enum { ORDER_CLASSES = sizeof(order_classes) / sizeof(*order_classes) };

bool opclass_listed_at(size_t i, struct opclass *out)
{
    if (i < type_facts_count()) {
        const struct type_facts *t = type_facts_at(i);
        *out = (struct opclass){"btree",   t->opclass_name, t->opclass,
                                t->family, t->type,         .is_default = true};
        return true;
    }
    i -= type_facts_count();
    if (i < ORDER_CLASSES) {
        const struct order_class *c = &order_classes[i];
        bool is_default = c->oid == HASH_ENUM_OPS;
        *out = (struct opclass){c->method, c->name, c->oid, c->family, c->type, is_default, NULL};
        return true;
    }
    const struct opclass *other = opclass_at(i - ORDER_CLASSES);
    if (other != NULL) {
        *out = *other;
    }
    return other != NULL;
}

const char *opclass_family_name(const struct opclass *c)
{
    static const struct {
        uint32_t oid;
        const char *name;
    } shared[] = {{434, "datetime_ops"}, {1970, "float_ops"}, {1974, "network_ops"},
                  {1976, "integer_ops"}, {1994, "text_ops"},  {2095, "text_pattern_ops"}};
    for (size_t i = 0; i < sizeof(shared) / sizeof(shared[0]); i++) {
        if (shared[i].oid == c->family) {
            return shared[i].name;
        }
    }
    for (size_t i = 0; i < ORDER_CLASSES; i++) {
        if (order_classes[i].family == c->family) {
            return order_classes[i].family_name;
        }
    }
    return c->name;
}

/* The hash of an enum differs between databases. pg_dump recognizes such a key by its class, and then
 * loads the rows through the root. An array of enums needs that too. */
uint32_t partition_opclass_oid(const Sherd__V1__PartitionKey *key, size_t column)
{
    type_oid type = key->columns[column]->type;
    type_oid scalar = type_element(type) != 0 ? type_element(type) : type;
    bool is_enum = type_is_user(scalar) && type_user_kind(scalar) == USER_ENUM;
    return is_enum && key->strategy == SHERD__V1__PARTITION_STRATEGY__PARTITION_HASH
               ? HASH_ENUM_OPS
               : type_opclass(type);
}

uint32_t index_opclass_oid(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                           size_t column)
{
    const Sherd__V1__IndexColumn *ic = ix->columns[column];
    const struct opclass *known = index_opclass(t, ix, column);
    if (known != NULL) {
        return known->oid;
    }
    for (size_t i = 0; i < ORDER_CLASSES && ic->opclass[0] != '\0'; i++) {
        if (strcmp(order_classes[i].name, ic->opclass) == 0 &&
            strcmp(order_classes[i].method, access_method_find(ix->method)->name) == 0) {
            return order_classes[i].oid;
        }
    }
    return type_opclass(t->columns[ic->ordinal]->type);
}
