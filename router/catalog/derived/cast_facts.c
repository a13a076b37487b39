/* See cast_facts.h. */
#include "cast_facts.h"

enum { INT4_OF_INT2 = 313, INT8_OF_OID = 1288 };
/* The ids of sherd's general conversions, such as that through text. No cast of PostgreSQL calls these. */
enum { CONVERSIONS_FIRST = 12000, CONVERSIONS_END = 12005 };

struct cast_facts cast_facts_of(const struct cast_row *c)
{
    if (c->func < CONVERSIONS_FIRST || c->func >= CONVERSIONS_END) {
        return (struct cast_facts){'f', c->func};
    }
    if (c->from == TYPE_JSON || c->from == TYPE_JSONB) {
        return (struct cast_facts){'i', 0};
    }
    if (c->from == TYPE_INT2) { /* to oid or one of its aliases */
        return (struct cast_facts){'f', INT4_OF_INT2};
    }
    if (c->to == TYPE_INT8) { /* from one of these */
        return (struct cast_facts){'f', INT8_OF_OID};
    }
    return (struct cast_facts){'b', 0};
}

char cast_method_between(type_oid from, type_oid to)
{
    for (size_t i = 0; cast_at(i) != nullptr; i++) {
        if (cast_at(i)->from == from && cast_at(i)->to == to) {
            return cast_facts_of(cast_at(i)).method;
        }
    }
    return 'i';
}
