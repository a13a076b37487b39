/*
 * xpath(), xpath_exists() and XMLTABLE. A job (job.h) evaluates the paths and writes its values one
 * after the other, each as a length of 32 bits and the text. They become datums on the loop.
 */
#include "func_rows_xml.h"
#include "job.h"
#include "text.h"

#include "base/scoped.h"
#include "sql/array.h"
#include "sql/composite.h"
#include "sql/xml.h"
#include "text/pace.h"

#include <libxml/xpathInternals.h>

#define NO_VALUE UINT32_MAX /* in place of a length */

struct xml_query {
    struct xml_job job;
    const char *path;
    const char **namespaces; /* prefixes and URIs in turn */
    int nnamespaces;         /* of both together */
    const char **columns;    /* the paths of XMLTABLE's columns */
    int ncolumns;
    struct slice kinds; /* an enum xml_column for each */
};

/* ---- in the job ---- */

static xmlXPathObjectPtr evaluate_path(const struct xml_query *q, xmlXPathContextPtr context)
{
    for (int i = 0; i + 1 < q->nnamespaces; i += 2) {
        if (xmlXPathRegisterNs(context, (const xmlChar *)q->namespaces[i],
                               (const xmlChar *)q->namespaces[i + 1]) != 0) {
            xml_job_fail("22000", "could not register XML namespace");
        }
    }
    return xml_job_evaluate(context, xml_job_compile(context, q->path));
}

static int node_count(const xmlXPathObject *value)
{
    return value->type == XPATH_NODESET && value->nodesetval != NULL ? value->nodesetval->nodeNr
                                                                     : 0;
}

static size_t value_begin(struct buf *out)
{
    buf_put_u32(out, 0);
    return out->len;
}

static void value_end(struct buf *out, size_t start)
{
    set_u32(out->data + start - sizeof(uint32_t), (uint32_t)(out->len - start));
}

/* Frees the text. */
static void put_string(struct buf *out, xmlChar *text, bool as_xml)
{
    if (text == NULL) {
        xml_job_fail("54000", "XPath result is too large");
    }
    (as_xml ? xml_put_escaped : buf_put_slice)(out, slice_str((const char *)text));
    xmlFree(text);
}

static void put_node(struct buf *out, xmlNodePtr node)
{
    if (node->type == XML_ATTRIBUTE_NODE || node->type == XML_TEXT_NODE ||
        node->type == XML_NAMESPACE_DECL) {
        put_string(out, xmlXPathCastNodeToString(node), true);
        return;
    }
    /* The copy declares the namespaces that the node inherits. */
    xmlNodePtr copy = xmlCopyNode(node, 1);
    xmlBufferPtr text = xmlBufferCreate();
    if (copy == NULL || xmlNodeDump(text, NULL, copy, 0, 0) < 0) {
        xml_job_fail("2200N", "could not write XML node");
    }
    buf_put(out, xmlBufferContent(text), (size_t)xmlBufferLength(text));
    xmlBufferFree(text);
    if (copy->type == XML_DOCUMENT_NODE) {
        xmlFreeDoc((xmlDocPtr)copy);
    } else {
        xmlFreeNode(copy);
    }
}

static void run_xpath(struct xml_job *job, xmlXPathContextPtr context)
{
    xmlXPathObjectPtr value = evaluate_path(CONTAINER_OF(job, struct xml_query, job), context);
    for (int i = 0; i < (value->type == XPATH_NODESET ? node_count(value) : 1); i++) {
        size_t start = value_begin(&job->result);
        if (value->type == XPATH_NODESET) {
            put_node(&job->result, value->nodesetval->nodeTab[i]);
        } else if (value->type == XPATH_NUMBER) {
            struct datum number = datum_float(value->floatval);
            type_output(NULL, TYPE_FLOAT8, &number, &job->result);
        } else {
            put_string(&job->result, xmlXPathCastToString(value), true);
        }
        value_end(&job->result, start);
    }
}

static void run_exists(struct xml_job *job, xmlXPathContextPtr context)
{
    xmlXPathObjectPtr value = evaluate_path(CONTAINER_OF(job, struct xml_query, job), context);
    if (value->type != XPATH_NODESET || node_count(value) > 0) {
        buf_put_u32(&job->result, NO_VALUE);
    }
}

static void put_column(struct buf *out, xmlXPathObjectPtr value, enum xml_column kind)
{
    if (value->type == XPATH_NODESET && node_count(value) == 0) {
        buf_put_u32(out, NO_VALUE);
        return;
    }
    size_t start = value_begin(out);
    if (value->type == XPATH_NODESET && kind == XML_COLUMN_XML) {
        for (int i = 0; i < node_count(value); i++) {
            put_node(out, value->nodesetval->nodeTab[i]);
        }
    } else if (node_count(value) > 1) {
        xml_job_fail("21000", "more than one value returned by column XPath expression");
    } else if (value->type == XPATH_BOOLEAN && kind == XML_COLUMN_NUMBER) {
        buf_put_u8(out, value->boolval != 0 ? '1' : '0');
    } else {
        put_string(out, xmlXPathCastToString(value), kind == XML_COLUMN_XML);
    }
    value_end(out, start);
}

/* Each row begins with an empty value, so that a row without paths has one. */
static void run_table(struct xml_job *job, xmlXPathContextPtr context)
{
    const struct xml_query *q = CONTAINER_OF(job, struct xml_query, job);
    xmlXPathObjectPtr rows = evaluate_path(q, context);
    xmlXPathCompExprPtr *paths = xmlMalloc(sizeof(void *) * (size_t)q->ncolumns);
    for (int c = 0; c < q->ncolumns; c++) {
        paths[c] = xml_job_compile(context, q->columns[c]);
    }
    for (int i = 0; i < node_count(rows); i++) {
        buf_put_u32(&job->result, NO_VALUE);
        for (int c = 0; c < q->ncolumns; c++) {
            context->node = rows->nodesetval->nodeTab[i];
            xmlXPathObjectPtr value = xml_job_evaluate(context, paths[c]);
            put_column(&job->result, value, q->kinds.data[c]);
            xmlXPathFreeObject(value);
        }
    }
}

/* ---- on the loop ---- */

static struct status *c_string(struct arena *a, const struct datum *d, const char *if_null,
                               const char **out)
{
    if (d->is_null) {
        return status_sql(INVALID, "22004", "%s", if_null);
    }
    TRY(arena_reserve(a, d->len));
    *out = d->len > 0 ? arena_strndup(a, d->p, d->len) : "";
    return NULL;
}

static struct status *c_strings(struct arena *a, const struct datum *array, const char *if_null,
                                const char ***out, int *out_count)
{
    struct array_iter it;
    struct datum element;
    array_iter_init(&it, array);
    TRY(arena_reserve(a, sizeof(char *) * (size_t)it.count));
    *out = ARENA_ARRAY(a, const char *, it.count + 1);
    *out_count = it.count;
    while (array_next(&it, &element)) {
        TRY(c_string(a, &element, if_null, &(*out)[it.index - 1]));
    }
    return NULL;
}

/* args: the path, the document, and perhaps the namespaces. */
static struct status *run_query(struct arena *a, struct xml_query *q, const struct datum *args,
                                int nargs)
{
    TRY(c_string(a, &args[0], "row filter expression must not be null", &q->path));
    if (args[0].len == 0) {
        return status_sql(INVALID, "22000", "empty XPath expression");
    }
    if (nargs > 2) {
        TRY(c_strings(a, &args[2], "neither namespace name nor URI may be null", &q->namespaces,
                      &q->nnamespaces));
        q->job.path_bytes += args[2].len;
    }
    q->job.path_bytes += args[0].len;
    q->job.document = datum_slice(&args[1]);
    return xml_job_run(a, &q->job);
}

static struct status *check_namespaces(const struct datum *args, int nargs)
{
    struct array_shape shape = {0};
    if (nargs > 2) {
        array_shape(&args[2], &shape);
    }
    if (shape.ndim == 0 || (shape.ndim == 2 && shape.len[1] == 2)) {
        return NULL;
    }
    return status_detail(
        status_sql(INVALID, "22000", "invalid array for XML namespace mapping"),
        "The array must be two-dimensional with length of the second axis equal to 2.");
}

static void query_deinit(struct xml_query *q)
{
    buf_deinit(&q->job.result);
}

/* The datum points into the result of the job. */
static struct datum take_value(struct slice *io_rest)
{
    uint32_t len = get_u32(io_rest->data);
    struct slice text = slice_make(io_rest->data + sizeof(len), len != NO_VALUE ? len : 0);
    *io_rest = slice_make(text.data + text.len, io_rest->len - sizeof(len) - text.len);
    return len != NO_VALUE ? datum_bytes(text) : DATUM_NULL;
}

struct values {
    struct datum *v;
    int n, cap;
    size_t bytes;
    struct pace pace;
};

static struct status *values_add(struct arena *a, struct values *all, struct datum value)
{
    TRY(all->n < ARRAY_ELEMENTS_MAX ? ARENA_ROOM(a, all) : array_too_large());
    all->v[all->n++] = value;
    all->bytes += value.len + sizeof(value);
    return pace_add(&all->pace, value.len + sizeof(value));
}

FUNC(fn_xpath)
{
    SCOPED_ARENA(scratch);
    struct xml_query q SCOPED(query_deinit) = {.job.run = run_xpath};
    struct values all = {0};
    TRY(check_namespaces(args, nargs));
    TRY(run_query(scratch, &q, args, nargs));
    for (struct slice rest = buf_slice(&q.job.result); rest.len > 0;) {
        TRY(values_add(scratch, &all, take_value(&rest)));
    }
    TRY(arena_reserve(ctx->arena, all.bytes));
    *out = array_build(ctx->arena, TYPE_XML, all.v, all.n);
    return NULL;
}

FUNC(fn_xpath_exists)
{
    SCOPED_ARENA(scratch);
    struct xml_query q SCOPED(query_deinit) = {.job.run = run_exists};
    TRY(check_namespaces(args, nargs));
    TRY(run_query(scratch, &q, args, nargs));
    *out = datum_bool(q.job.result.len > 0);
    return NULL;
}

/* (row path, document, namespaces, column paths, their kinds). A row has its number, and then a text
 * for each path. */
FUNC(fn_xml_table)
{
    SCOPED_ARENA(scratch);
    struct xml_query q SCOPED(query_deinit) = {.job.run = run_table};
    struct values all = {0};
    if (!args[1].is_null && !args[2].is_null && !args[3].is_null && !args[4].is_null) {
        TRY(c_strings(scratch, &args[3], "column filter expression must not be null", &q.columns,
                      &q.ncolumns));
        q.kinds = datum_slice(&args[4]);
        q.ncolumns = q.kinds.len < (size_t)q.ncolumns ? (int)q.kinds.len : q.ncolumns;
        q.job.path_bytes = args[3].len;
        TRY(run_query(scratch, &q, args, nargs));
    }
    struct composite row = {.n = q.ncolumns + 1,
                            .types = ARENA_ARRAY(scratch, type_oid, q.ncolumns + 1),
                            .v = ARENA_ARRAY(scratch, struct datum, q.ncolumns + 1)};
    for (struct slice rest = buf_slice(&q.job.result); rest.len > 0;) {
        struct datum built = DATUM_NULL;
        for (int i = 0; i < row.n; i++) {
            row.types[i] = i > 0 ? TYPE_TEXT : TYPE_INT4;
            row.v[i] = take_value(&rest);
        }
        row.v[0] = datum_int(all.n + 1);
        TRY(composite_build(scratch, &row, &built));
        TRY(values_add(scratch, &all, built));
    }
    TRY(arena_reserve(ctx->arena, all.bytes));
    *out = array_build(ctx->arena, TYPE_RECORD, all.v, all.n);
    return NULL;
}

/* (value, name of the column) */
FUNC(fn_xml_not_null)
{
    *out = args[0];
    if (!args[0].is_null || args[1].is_null) {
        return NULL;
    }
    return status_sql(INVALID, "22004", "null is not allowed in column \"%.*s\"", (int)args[1].len,
                      (const char *)args[1].p);
}
