/*
 * A program that the build runs: make_rows PROJ_DATA OUTPUT.c
 *
 * It writes the EPSG and ESRI systems of PROJ's database as the first rows of spatial_ref_sys, in the
 * form that reference.c reads. That takes seconds, which CREATE EXTENSION must not.
 */
#include "../../geometry/extremes.h"

#include <math.h>
#include <proj.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

enum { SRID_END = 999000, TEXT_MAX = 2048 };

static void need(bool holds, const char *what)
{
    if (!holds) {
        (void)fprintf(stderr, "make_rows: could not %s\n", what);
        _Exit(1);
    }
}

/* What PROJ cannot write in a form, or what would not fit the column, stays empty. */
static const char *fitting(const char *text)
{
    return text != NULL && strlen(text) <= TEXT_MAX && strpbrk(text, "\t\n") == NULL ? text : "";
}

/* ---- datum shifts ---- */

/* A PROJ string names an ellipsoid but no datum, so it needs the parameters of a shift to WGS 84. */
enum { SHIFT_VALUES = 7, FULL_TURN = 360 };

struct area {
    double west, south, east, north; /* Beyond the date line, the east is above 180. */
};

/* The shifts of one geodetic system. Many rows share it, and PROJ's search is slow. */
struct datum {
    struct datum *next;
    char *name;
    int count;
    struct shift {
        struct area area;
        double error, values[SHIFT_VALUES];
    } shifts[];
};

static struct area area_of(PJ_CONTEXT *proj, const PJ *object)
{
    struct area a = {0};
    (void)proj_get_area_of_use(proj, object, &a.west, &a.south, &a.east, &a.north, NULL);
    a.east += a.east < a.west ? FULL_TURN : 0;
    return a;
}

static double overlap(struct area a, struct area b)
{
    double width = 0;
    for (int turn = -FULL_TURN; turn <= FULL_TURN; turn += FULL_TURN) {
        width +=
            greater_of(0, lesser_of(a.east, b.east + turn) - greater_of(a.west, b.west + turn));
    }
    return width * greater_of(0, lesser_of(a.north, b.north) - greater_of(a.south, b.south));
}

/* Adds the operation's parameters to `values`. Returns false if it is not made of Helmert shifts. The
 * rotations are tiny, so the parameters of successive shifts add up. */
static bool add_shift(PJ_CONTEXT *proj, const PJ *operation, double *values)
{
    if (proj_get_type(operation) == PJ_TYPE_CONCATENATED_OPERATION) {
        bool fits = true;
        for (int i = 0; i < proj_concatoperation_get_step_count(proj, operation); i++) {
            PJ *step = proj_concatoperation_get_step(proj, operation, i);
            fits &= add_shift(proj, step, values);
            proj_destroy(step);
        }
        return fits;
    }
    double own[SHIFT_VALUES];
    if (proj_coordoperation_get_towgs84_values(proj, operation, own, SHIFT_VALUES, false)) {
        for (int i = 0; i < SHIFT_VALUES; i++) {
            values[i] += own[i];
        }
        return true;
    }
    const char *method = ""; /* The string has the axes and the prime meridian already. */
    (void)proj_coordoperation_get_method_info(proj, operation, &method, NULL, NULL);
    return proj_get_type(operation) == PJ_TYPE_CONVERSION ||
           strstr(method, "Longitude rotation") != NULL;
}

static const struct datum *datum_of(PJ_CONTEXT *proj, const PJ *geodetic, struct datum **known)
{
    for (const struct datum *d = *known; d != NULL; d = d->next) {
        if (strcmp(d->name, proj_get_name(geodetic)) == 0) {
            return d;
        }
    }
    PJ *wgs84 = proj_create_from_database(proj, "EPSG", "4326", PJ_CATEGORY_CRS, 0, NULL);
    PJ_OPERATION_FACTORY_CONTEXT *search = proj_create_operation_factory_context(proj, NULL);
    proj_operation_factory_context_set_spatial_criterion(
        proj, search, PROJ_SPATIAL_CRITERION_PARTIAL_INTERSECTION);
    proj_operation_factory_context_set_allow_use_intermediate_crs(proj, search,
                                                                  PROJ_INTERMEDIATE_CRS_USE_NEVER);
    PJ_OBJ_LIST *list = proj_create_operations(proj, geodetic, wgs84, search);
    int count = proj_list_get_count(list);
    struct datum *d = malloc(sizeof(*d) + ((size_t)count * sizeof(*d->shifts)));
    need(d != NULL, "allocate memory");
    *d = (struct datum){.next = *known, .name = strdup(proj_get_name(geodetic))};
    for (int i = 0; i < count; i++) {
        PJ *operation = proj_list_get(proj, list, i);
        double error = proj_coordoperation_get_accuracy(proj, operation);
        struct shift s = {.area = area_of(proj, operation), .error = error < 0 ? INFINITY : error};
        if (!proj_coordoperation_has_ballpark_transformation(proj, operation) &&
            add_shift(proj, operation, s.values)) {
            d->shifts[d->count++] = s;
        }
        proj_destroy(operation);
    }
    proj_list_destroy(list);
    proj_operation_factory_context_destroy(search);
    proj_destroy(wgs84);
    return *known = d;
}

/* Writes the most accurate of the shifts that cover about the largest part of the system's area. */
static void put_shift(FILE *rows, PJ_CONTEXT *proj, const PJ *crs, struct datum **known)
{
    const double enough = 0.8;
    PJ *geodetic = proj_crs_get_geodetic_crs(proj, crs);
    if (geodetic == NULL) {
        return;
    }
    const struct datum *d = datum_of(proj, geodetic, known);
    proj_destroy(geodetic);
    struct area area = area_of(proj, crs);
    double most = 0;
    for (int i = 0; i < d->count; i++) {
        most = greater_of(most, overlap(area, d->shifts[i].area));
    }
    const struct shift *best = NULL;
    for (const struct shift *s = d->shifts; s < d->shifts + d->count; s++) {
        if (overlap(area, s->area) > enough * most && (best == NULL || s->error < best->error)) {
            best = s;
        }
    }
    if (best != NULL) {
        const double *v = best->values;
        (void)fprintf(rows, "+towgs84=%.9g,%.9g,%.9g,%.9g,%.9g,%.9g,%.9g ", v[0], v[1], v[2], v[3],
                      v[4], v[5], v[6]);
    }
}

/* ---- rows ---- */

static void put_row(FILE *rows, PJ_CONTEXT *proj, struct datum **datums, const char *authority,
                    int srid)
{
    const char *const one_line[] = {"MULTILINE=NO", NULL};
    char code[16];
    (void)snprintf(code, sizeof(code), "%d", srid);
    PJ *crs = proj_create_from_database(proj, authority, code, PJ_CATEGORY_CRS, 0, NULL);
    need(crs != NULL, "read a reference system");
    const char *wkt = proj_as_wkt(proj, crs, PJ_WKT1_GDAL, one_line);
    if (wkt == NULL) { /* WKT 1 lacks some projections, and ellipsoidal heights. */
        wkt = proj_as_wkt(proj, crs, PJ_WKT2_2019_SIMPLIFIED, one_line);
    }
    (void)fprintf(rows, "%d\t%s\t%d\t%s\t", srid, authority, srid, fitting(wkt));
    /* The string is without the word that only PROJ 6 and later know. */
    const char *string = fitting(proj_as_proj_string(proj, crs, PJ_PROJ_4, NULL));
    const char *type = strstr(string, "+type=crs");
    (void)fprintf(rows, "%.*s", (int)(type != NULL ? (size_t)(type - string) : strlen(string)),
                  string);
    if (string[0] != '\0' && strstr(string, "+datum=") == NULL &&
        strstr(string, "+nadgrids=") == NULL && strstr(string, "+towgs84=") == NULL) {
        put_shift(rows, proj, crs, datums);
    }
    (void)fputc('\n', rows);
    proj_destroy(crs);
}

/* A system of heights alone cannot be that of a geometry. */
static void claim_srids(PJ_CONTEXT *proj, const char *authority, const char **authorities)
{
    PROJ_CRS_LIST_PARAMETERS *all = proj_get_crs_list_parameters_create();
    all->allow_deprecated = 1;
    PROJ_CRS_INFO **list = proj_get_crs_info_list_from_database(proj, authority, all, NULL);
    need(list != NULL && list[0] != NULL, "list the reference systems");
    for (PROJ_CRS_INFO **at = list; *at != NULL; at++) {
        char *end;
        long srid = strtol((*at)->code, &end, 10);
        if (*end == '\0' && srid > 0 && srid < SRID_END && authorities[srid] == NULL &&
            (*at)->type != PJ_TYPE_VERTICAL_CRS) {
            authorities[srid] = authority;
        }
    }
    proj_crs_info_list_destroy(list);
    proj_get_crs_list_parameters_destroy(all);
}

/* A row with a built-in SRID is also the user's if it no longer names that system. */
static void put_condition(FILE *out, const char *const *authorities)
{
    const char *comma = "";
    (void)fputs("const char spatial_reference_own_rows[] = \"WHERE NOT srid <@ '{", out);
    for (int srid = 1; srid <= SRID_END; srid++) {
        if (authorities[srid] != NULL && authorities[srid - 1] == NULL) {
            (void)fprintf(out, "%s[%d,", comma, srid);
            comma = ",";
        } else if (authorities[srid] == NULL && authorities[srid - 1] != NULL) {
            (void)fprintf(out, "%d)", srid);
        }
    }
    (void)fputs("}'::pg_catalog.int4multirange"
                " OR (upper(auth_name) IN ('EPSG', 'ESRI') AND auth_srid = srid) IS NOT TRUE\";\n",
                out);
}

static void put_deflated(FILE *out, const char *text, size_t size)
{
    uLongf packed_size = compressBound(size);
    Bytef *packed = malloc(packed_size);
    need(packed != NULL && compress(packed, &packed_size, (const Bytef *)text, size) == Z_OK,
         "compress the rows");
    (void)fprintf(out, "const unsigned spatial_reference_deflated_size = %lu;\n", packed_size);
    (void)fputs("const unsigned char spatial_reference_deflated[] = \"", out);
    for (size_t i = 0; i < packed_size; i++) {
        (void)fprintf(out, "\\%03o%s", packed[i], i % 32 == 31 ? "\"\n\"" : "");
    }
    (void)fputs("\";\n", out);
    free(packed);
}

int main(int argc, char **argv)
{
    need(argc == 3, "find the two arguments");
    char database[4096];
    (void)snprintf(database, sizeof(database), "%s/proj.db", argv[1]);
    PJ_CONTEXT *proj = proj_context_create();
    proj_log_level(proj, PJ_LOG_NONE);
    proj_context_set_search_paths(proj, 1, (const char *const *)&argv[1]);
    proj_context_set_enable_network(proj, 0);
    need(proj_context_set_database_path(proj, database, NULL, NULL), "open proj.db");

    const char **authorities = (const char **)calloc(SRID_END + 1, sizeof(*authorities));
    struct datum *datums = NULL;
    char *text = NULL;
    size_t size = 0;
    FILE *rows = open_memstream(&text, &size);
    need(authorities != NULL && rows != NULL, "allocate memory");
    claim_srids(proj, "EPSG", authorities);
    claim_srids(proj, "ESRI", authorities);
    for (int srid = 1; srid < SRID_END; srid++) {
        if (authorities[srid] != NULL) {
            put_row(rows, proj, &datums, authorities[srid], srid);
        }
    }
    need(fclose(rows) == 0, "collect the rows");

    FILE *out = fopen(argv[2], "we");
    need(out != NULL, "create the output");
    put_condition(out, authorities);
    put_deflated(out, text, size);
    need(!ferror(out) && fclose(out) == 0, "write the output");
    for (struct datum *next; datums != NULL; datums = next) {
        next = datums->next;
        free(datums->name);
        free(datums);
    }
    free(text);
    free((void *)authorities);
    proj_context_destroy(proj);
    return 0;
}
