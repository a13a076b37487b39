/* Some columns of a row as bytes, and back: what is kept of a row to name it later. */
#ifndef ROUTER_BULK_KEY_FORM_H
#define ROUTER_BULK_KEY_FORM_H

#include "sql/codec.h"

#include "sherd/v1/catalog.pb-c.h"

struct key_form;

/* ordinals NULL: the first n columns. With all of them the bytes are those of a stored row. */
struct key_form *key_form_create(struct arena *a, const Sherd__V1__TableDesc *t, size_t n,
                                 const uint32_t *ordinals);
/* The columns of a secondary index; all for the primary one. */
struct key_form *key_form_of_index(struct arena *a, const Sherd__V1__TableDesc *t,
                                   const Sherd__V1__IndexDesc *ix);
/* Clears `out` and returns what it holds then. */
struct slice key_form_pack(struct key_form *k, const struct datum *row, struct buf *out);
/* A row of the table in the arena, whose other columns are NULL. */
struct status *key_form_unpack(struct key_form *k, struct arena *a, struct slice bytes,
                               struct datum **out_row) STATUS_MUST_CHECK;

#endif
