/* See opclass.h. */
#include "opclass.h"

#include "collation.h"
#include "base/turn.h"
#include "catalog/derived/rule_marks.h"
#include "sql/codec.h"
#include "sql/extension_terms.h"
#include "sql/spatial/index.h"

#include <stdlib.h>

static const struct access_method methods[] = {
    {"btree", 403, 330, true, true},    {"hash", 405, 331, false, false},
    {"gist", 783, 332, true, true},     {"gin", 2742, 333, true, false},
    {"spgist", 4000, 334, false, true}, {"brin", 3580, 335, true, false},
    {"hnsw", 14360, 14361, false, false}, {"ivfflat", 14362, 14363, false, false},
};

/* Which terms a class has is a stored form. */
static const struct opclass classes[] = {
    {"btree", "varchar_ops", 10044, 1994, TYPE_TEXT, false, NULL},
    {"btree", "text_pattern_ops", 4217, 2095, TYPE_TEXT, false, NULL},
    {"btree", "varchar_pattern_ops", 4218, 2095, TYPE_TEXT, false, NULL},
    {"btree", "bpchar_pattern_ops", 4219, 2097, TYPE_BPCHAR, false, NULL},
    {"gin", "array_ops", 10064, 2745, TYPE_ANYARRAY, true, &terms_of_array},
    {"gin", "jsonb_ops", 10090, 4036, TYPE_JSONB, true, &terms_of_jsonb},
    {"gin", "jsonb_path_ops", 10091, 4037, TYPE_JSONB, false, &terms_of_jsonb_paths},
    {"gin", "tsvector_ops", 10073, 3659, TYPE_TSVECTOR, true, &terms_of_tsvector},
    {"gist", "tsvector_ops", 10072, 3655, TYPE_TSVECTOR, true, &terms_of_tsvector},
    {"gist", "tsquery_ops", 10075, 3702, TYPE_TSQUERY, true, NULL},
    {"gist", "range_ops", 10078, 3919, TYPE_ANYRANGE, true, &terms_of_range},
    {"gist", "multirange_ops", 10082, 6158, TYPE_ANYMULTIRANGE, true, &terms_of_range},
    {"gist", "inet_ops", 10017, 3550, TYPE_INET, false, NULL},
    {"spgist", "inet_ops", 10018, 3794, TYPE_INET, true, NULL},
    {"spgist", "range_ops", 10079, 3474, TYPE_ANYRANGE, true, &terms_of_range},
    {"spgist", "text_ops", 10086, 4017, TYPE_TEXT, true, NULL},
    {"brin", "inet_inclusion_ops", 10130, 4102, TYPE_INET, true, NULL},
    {"brin", "range_inclusion_ops", 10159, 4103, TYPE_ANYRANGE, true, &terms_of_range},
    /* Of extensions, which their oids tell. */
    {"btree", "citext_pattern_ops", 12393, 12393, TYPE_CITEXT, false, NULL},
    {"hnsw", "vector_l2_ops", 14330, 14330, TYPE_VECTOR, false, NULL},
    {"hnsw", "vector_ip_ops", 14331, 14331, TYPE_VECTOR, false, NULL},
    {"hnsw", "vector_cosine_ops", 14332, 14332, TYPE_VECTOR, false, NULL},
    {"hnsw", "vector_l1_ops", 14333, 14333, TYPE_VECTOR, false, NULL},
    {"hnsw", "halfvec_l2_ops", 14334, 14334, TYPE_HALFVEC, false, NULL},
    {"hnsw", "halfvec_ip_ops", 14335, 14335, TYPE_HALFVEC, false, NULL},
    {"hnsw", "halfvec_cosine_ops", 14336, 14336, TYPE_HALFVEC, false, NULL},
    {"hnsw", "halfvec_l1_ops", 14337, 14337, TYPE_HALFVEC, false, NULL},
    {"hnsw", "sparsevec_l2_ops", 14338, 14338, TYPE_SPARSEVEC, false, NULL},
    {"hnsw", "sparsevec_ip_ops", 14339, 14339, TYPE_SPARSEVEC, false, NULL},
    {"hnsw", "sparsevec_cosine_ops", 14340, 14340, TYPE_SPARSEVEC, false, NULL},
    {"hnsw", "sparsevec_l1_ops", 14341, 14341, TYPE_SPARSEVEC, false, NULL},
    {"hnsw", "bit_hamming_ops", 14342, 14342, TYPE_BIT, false, NULL},
    {"hnsw", "bit_jaccard_ops", 14343, 14343, TYPE_BIT, false, NULL},
    {"ivfflat", "vector_l2_ops", 14344, 14344, TYPE_VECTOR, true, NULL},
    {"ivfflat", "vector_ip_ops", 14345, 14345, TYPE_VECTOR, false, NULL},
    {"ivfflat", "vector_cosine_ops", 14346, 14346, TYPE_VECTOR, false, NULL},
    {"ivfflat", "halfvec_l2_ops", 14347, 14347, TYPE_HALFVEC, false, NULL},
    {"ivfflat", "halfvec_ip_ops", 14348, 14348, TYPE_HALFVEC, false, NULL},
    {"ivfflat", "halfvec_cosine_ops", 14349, 14349, TYPE_HALFVEC, false, NULL},
    {"ivfflat", "bit_hamming_ops", 14350, 14350, TYPE_BIT, false, NULL},
    {"gin", "gin_trgm_ops", 12428, 12428, TYPE_TEXT, false, &terms_of_trigrams},
    {"gist", "gist_trgm_ops", 12429, 12429, TYPE_TEXT, false, &terms_of_trigrams},
    {"gin", "gin_hstore_ops", 12578, 12578, TYPE_HSTORE, true, &terms_of_hstore},
    {"gist", "gist_hstore_ops", 12579, 12579, TYPE_HSTORE, true, &terms_of_hstore},
    {"gist", "gist_ltree_ops", 14597, 14597, TYPE_LTREE, true, &terms_of_ltree},
    {"gist", "gist__ltree_ops", 14598, 14598, TYPE_LTREE_ARRAY, true, &terms_of_ltree},
    {"hash", "hash_ltree_ops", 14599, 14599, TYPE_LTREE, true, NULL},
    {"gist", "gist_cube_ops", 14683, 14683, TYPE_CUBE, true, &terms_of_cube},
    {"gist", "gist__int_ops", 14802, 14802, TYPE_INT4_ARRAY, true, &terms_of_intarray},
    {"gist", "gist__intbig_ops", 14803, 14803, TYPE_INT4_ARRAY, false, &terms_of_intarray},
    {"gin", "gin__int_ops", 14804, 14804, TYPE_INT4_ARRAY, false, &terms_of_intarray},
    {"gist", "gist_geometry_ops_2d", 15022, 15022, TYPE_GEOMETRY, true, &terms_of_spatial},
    {"gist", "gist_geometry_ops_nd", 15023, 15023, TYPE_GEOMETRY, false, &terms_of_spatial},
    {"gist", "gist_geography_ops", 15024, 15024, TYPE_GEOGRAPHY, true, &terms_of_spatial},
    {"spgist", "spgist_geometry_ops_2d", 15025, 15025, TYPE_GEOMETRY, true, &terms_of_spatial},
    {"spgist", "spgist_geometry_ops_3d", 15796, 15796, TYPE_GEOMETRY, false, &terms_of_spatial},
    {"spgist", "spgist_geometry_ops_nd", 15797, 15797, TYPE_GEOMETRY, false, &terms_of_spatial},
    {"spgist", "spgist_geography_ops_nd", 15026, 15026, TYPE_GEOGRAPHY, true, &terms_of_spatial},
    {"brin", "brin_geometry_inclusion_ops_2d", 15027, 15027, TYPE_GEOMETRY, true, &terms_of_spatial},
    {"brin", "brin_geometry_inclusion_ops_3d", 15798, 15798, TYPE_GEOMETRY, false, &terms_of_spatial},
    {"brin", "brin_geometry_inclusion_ops_4d", 15799, 15799, TYPE_GEOMETRY, false, &terms_of_spatial},
    {"brin", "brin_geography_inclusion_ops", 15028, 15028, TYPE_GEOGRAPHY, true, &terms_of_spatial},
    {"hash", "hash_geometry_ops", 15029, 15029, TYPE_GEOMETRY, true, NULL},
};

const struct access_method *access_method_at(size_t i)
{
    return i < sizeof(methods) / sizeof(*methods) ? &methods[i] : NULL;
}

const struct access_method *access_method_find(const char *name)
{
    const struct access_method *m = methods;
    for (size_t i = 1; name[0] != '\0' && m != NULL && strcmp(m->name, name) != 0; i++) {
        m = access_method_at(i);
    }
    return m;
}

const struct opclass *opclass_at(size_t i)
{
    return i < sizeof(classes) / sizeof(*classes) ? &classes[i] : NULL;
}

bool opclass_takes(const struct opclass *c, type_oid type)
{
    if (c->type == TYPE_ANYRANGE || c->type == TYPE_ANYMULTIRANGE) {
        return range_subtype(type) != 0 &&
               (range_of(range_subtype(type)) == type) == (c->type == TYPE_ANYRANGE);
    }
    if (c->terms == &terms_of_trigrams && type == TYPE_CITEXT) {
        return true;
    }
    return c->type == TYPE_ANYARRAY ? type_element(type) != 0 : c->type == type_compared_as(type);
}

const struct opclass *opclass_find(const char *method, const char *name, type_oid type)
{
    const struct opclass *c;
    method = method[0] != '\0' ? method : "btree";
    for (size_t i = 0; (c = opclass_at(i)) != NULL; i++) {
        bool fits =
            name[0] != '\0' ? strcmp(c->name, name) == 0 : c->is_default && opclass_takes(c, type);
        if (fits && strcmp(c->method, method) == 0) {
            break;
        }
    }
    return c;
}

const struct opclass *index_opclass(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                                    size_t column)
{
    const Sherd__V1__IndexColumn *ic = ix->columns[column];
    return opclass_find(ix->method, ic->opclass, t->columns[ic->ordinal]->type);
}

/* ---- inverted indexes ---- */

const struct term_class *index_term_class(const Sherd__V1__TableDesc *t,
                                          const Sherd__V1__IndexDesc *ix, size_t column)
{
    const struct opclass *c = index_opclass(t, ix, column);
    return c != NULL && c->terms != NULL ? c->terms : &terms_of_scalar;
}

void index_term_head(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix, size_t column,
                     struct slice term, bool is_prefix, struct buf *out)
{
    struct datum d = datum_bytes(term);
    key_prefix(out, t->id, ix->index_id);
    buf_put_u8(out, (uint8_t)column);
    key_put_datum(out, &(struct key_column){.type = TYPE_BYTEA}, &d);
    out->len -= is_prefix ? 2 : 0; /* 00 01 ends it */
}

int keys_sort_unique(struct slice *keys, int n)
{
    int kept = 0;
    if (n > 1) {
        qsort(keys, (size_t)n, sizeof(*keys), compare_slice);
    }
    for (int i = 0; i < n; i++) {
        if (kept == 0 || !slice_eq(keys[kept - 1], keys[i])) {
            keys[kept++] = keys[i];
        }
    }
    return kept;
}

struct status *index_term_keys(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                               const struct datum *row, struct slice row_key, struct terms *out)
{
    struct buf key = {0};
    struct status *st = index_keys_check(ix);
    for (size_t c = 0; c < ix->n_columns && st == NULL; c++) {
        uint32_t ordinal = ix->columns[c]->ordinal;
        int first = out->n;
        if (!row[ordinal].is_null) {
            st =
                index_term_class(t, ix, c)->of_value(t->columns[ordinal]->type, &row[ordinal], out);
        }
        for (int i = first; i < out->n && st == NULL; i++) {
            buf_clear(&key);
            index_term_head(t, ix, c, out->v[i], false, &key);
            buf_put_slice(&key, row_key);
            out->v[i] = arena_copy(out->arena, buf_slice(&key));
            st = arena_reserve(out->arena, key.len);
        }
    }
    buf_deinit(&key);
    TRY(st);
    out->n = keys_sort_unique(out->v, out->n);
    return turn_share_here();
}

enum extension extension_of_method(const char *method)
{
    return strcmp(method, "gin") == 0    ? EXTENSION_BTREE_GIN
           : strcmp(method, "gist") == 0 ? EXTENSION_BTREE_GIST
                                         : EXTENSION_NONE;
}

enum extension extension_of_class(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                                  size_t column)
{
    const struct opclass *c = index_opclass(t, ix, column);
    return c != NULL ? extension_of(c->oid) : extension_of_method(ix->method);
}
