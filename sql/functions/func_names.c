/* What the arguments of functions are called, and what stands for those that are left out, as in
 * pg_proc. */
#include "funcs.h"

static const struct func_names named[] = {
    /* clang-format off */
    {1177, .names = {"target", "path", "vars", "silent"}, .defaults = {"{}", "false"}}, /* jsonb_path_exists_tz */
    {1179, .names = {"target", "path", "vars", "silent"}, .defaults = {"{}", "false"}}, /* jsonb_path_query_tz */
    {1180, .names = {"target", "path", "vars", "silent"}, .defaults = {"{}", "false"}}, /* jsonb_path_query_array_tz */
    {1268, .names = {"str", "strict"}, .defaults = {"true"}}, /* parse_ident */
    {2023, .names = {"target", "path", "vars", "silent"}, .defaults = {"{}", "false"}}, /* jsonb_path_query_first_tz */
    {2030, .names = {"target", "path", "vars", "silent"}, .defaults = {"{}", "false"}}, /* jsonb_path_match_tz */
    {2096, .names = {"pid", "timeout"}, .defaults = {"0"}}, /* pg_terminate_backend */
    {2923, .names = {"tbl", "nulls", "tableforest", "targetns"}}, /* table_to_xml */
    {2924, .names = {"query", "nulls", "tableforest", "targetns"}}, /* query_to_xml */
    {2925, .names = {"cursor", "count", "nulls", "tableforest", "targetns"}}, /* cursor_to_xml */
    {2933, .names = {"schema", "nulls", "tableforest", "targetns"}}, /* schema_to_xml */
    {2936, .names = {"nulls", "tableforest", "targetns"}}, /* database_to_xml */
    {3214, .names = {"from_json", "field_name"}}, /* jsonb_object_field_text */
    {3215, .names = {"from_json", "element_index"}}, /* jsonb_array_element */
    {3216, .names = {"from_json", "element_index"}}, /* jsonb_array_element_text */
    {3217, .names = {"from_json", "path_elems"}, .is_packed = true}, /* jsonb_extract_path */
    {3219, .names = {"from_json"}, .result = "value"}, /* jsonb_array_elements */
    {3261, .names = {"target"}}, /* json_strip_nulls */
    {3262, .names = {"target"}}, /* jsonb_strip_nulls */
    {3305, .names = {"jsonb_in", "path", "replacement", "create_if_missing"}, .defaults = {"true"}}, /* jsonb_set */
    {3343, .names = {"from_json", "path_elems"}, .is_packed = true}, /* jsonb_delete */
    {3461, .names = {"year", "month", "mday", "hour", "min", "sec"}}, /* make_timestamp */
    {3462, .names = {"year", "month", "mday", "hour", "min", "sec"}}, /* make_timestamptz */
    {3463, .names = {"year", "month", "mday", "hour", "min", "sec", "timezone"}}, /* make_timestamptz */
    {3464, .names = {"years", "months", "weeks", "days", "hours", "mins", "secs"}, .defaults = {"0", "0", "0", "0", "0", "0", "0.0"}}, /* make_interval */
    {3425, .names = {"partitionid"}, .result = "relid"}, /* pg_partition_ancestors */
{3465, .names = {"from_json"}, .result = "value"}, /* jsonb_array_elements_text */
    {3478, .names = {"from_json", "field_name"}}, /* jsonb_object_field */
    {3579, .names = {"jsonb_in", "path", "replacement", "insert_after"}, .defaults = {"false"}}, /* jsonb_insert */
    {3782, .names = {"slot_name", "upto_lsn", "upto_nchanges", "options"}, .defaults = {"{}"}, .is_packed = true}, /* pg_logical_slot_get_changes */
    {3783, .names = {"slot_name", "upto_lsn", "upto_nchanges", "options"}, .defaults = {"{}"}, .is_packed = true}, /* pg_logical_slot_get_binary_changes */
    {3784, .names = {"slot_name", "upto_lsn", "upto_nchanges", "options"}, .defaults = {"{}"}, .is_packed = true}, /* pg_logical_slot_peek_changes */
    {3785, .names = {"slot_name", "upto_lsn", "upto_nchanges", "options"}, .defaults = {"{}"}, .is_packed = true}, /* pg_logical_slot_peek_binary_changes */
    {3786, .names = {"slot_name", "plugin", "temporary", "twophase"}, .defaults = {"false", "false"}}, /* pg_create_logical_replication_slot */
    {3846, .names = {"year", "month", "day"}}, /* make_date */
    {3847, .names = {"hour", "min", "sec"}}, /* make_time */
    {3577, .names = {"transactional", "prefix", "message", "flush"}, .defaults = {"false"}}, /* pg_logical_emit_message */
    {3578, .names = {"transactional", "prefix", "message", "flush"}, .defaults = {"false"}}, /* pg_logical_emit_message */
    {3878, .names = {"slot_name", "upto_lsn"}}, /* pg_replication_slot_advance */
    {3940, .names = {"from_json", "path_elems"}, .is_packed = true}, /* jsonb_extract_path_text */
    {3947, .names = {"from_json", "field_name"}}, /* json_object_field */
    {3948, .names = {"from_json", "field_name"}}, /* json_object_field_text */
    {3949, .names = {"from_json", "element_index"}}, /* json_array_element */
    {3950, .names = {"from_json", "element_index"}}, /* json_array_element_text */
    {3951, .names = {"from_json", "path_elems"}, .is_packed = true}, /* json_extract_path */
    {3953, .names = {"from_json", "path_elems"}, .is_packed = true}, /* json_extract_path_text */
    {3955, .names = {"from_json"}, .result = "value"}, /* json_array_elements */
    {3960, .names = {"base", "from_json", "use_json_as_text"}, .defaults = {"false"}}, /* json_populate_record */
    {3961, .names = {"base", "from_json", "use_json_as_text"}, .defaults = {"false"}}, /* json_populate_recordset */
    {3969, .names = {"from_json"}, .result = "value"}, /* json_array_elements_text */
    {4005, .names = {"target", "path", "vars", "silent"}, .defaults = {"{}", "false"}}, /* jsonb_path_exists */
    {4006, .names = {"target", "path", "vars", "silent"}, .defaults = {"{}", "false"}}, /* jsonb_path_query */
    {4007, .names = {"target", "path", "vars", "silent"}, .defaults = {"{}", "false"}}, /* jsonb_path_query_array */
    {4008, .names = {"target", "path", "vars", "silent"}, .defaults = {"{}", "false"}}, /* jsonb_path_query_first */
    {4009, .names = {"target", "path", "vars", "silent"}, .defaults = {"{}", "false"}}, /* jsonb_path_match */
    {5054, .names = {"jsonb_in", "path", "replacement", "create_if_missing", "null_value_treatment"}, .defaults = {"true", "use_json_null"}}, /* jsonb_set_lax */
    {6212, .names = {"mean", "stddev"}, .defaults = {"0", "1"}}, /* random_normal */
    {6339, .names = {"min", "max"}}, /* random */
    {6340, .names = {"min", "max"}}, /* random */
    {6341, .names = {"min", "max"}}, /* random */
    {6385, .names = {"classid", "objid", "objsubid"}}, /* pg_get_acl */
    {6389, .names = {"array", "descending"}}, /* array_sort */
    {6390, .names = {"array", "descending", "nulls_first"}}, /* array_sort */
    {6430, .names = {"shift"}}, /* uuidv7 */
    {12131, .names = {"target", "strip_in_arrays"}}, /* json_strip_nulls */
    {12132, .names = {"target", "strip_in_arrays"}}, /* jsonb_strip_nulls */
    {12307, .names = {"namespace", "name"}}, /* uuid_generate_v3 */
    {12309, .names = {"namespace", "name"}}, /* uuid_generate_v5 */
    {13120, .names = {"pubname"}, .is_packed = true}, /* pg_get_publication_tables */
    {13400, .names = {"userid", "dbid", "queryid"}, .defaults = {"0", "0", "0"}}, /* pg_stat_statements_reset */
    {13786, .names = {"slot_name", "plugin", "temporary", "twophase", "failover"}}, /* pg_create_logical_replication_slot */
    {15224, .names = {"box", "dx", "dy"}}, /* st_expand */
    {15225, .names = {"box", "dx", "dy", "dz"}, .defaults = {"0"}}, /* st_expand */
    {15227, .names = {"geom", "dx", "dy", "dz", "dm"}, .defaults = {"0", "0"}}, /* st_expand */
    {15234, .names = {"", "", "srid"}}, /* st_point */
    {15235, .names = {"xcoordinate", "ycoordinate", "zcoordinate", "srid"}, .defaults = {"0"}}, /* st_pointz */
    {15236, .names = {"xcoordinate", "ycoordinate", "mcoordinate", "srid"}, .defaults = {"0"}}, /* st_pointm */
    {15237, .names = {"xcoordinate", "ycoordinate", "zcoordinate", "mcoordinate", "srid"}, .defaults = {"0"}}, /* st_pointzm */
    {15315, .names = {"geom", "zvalue"}, .defaults = {"0"}}, /* st_force3d */
    {15316, .names = {"geom", "zvalue"}, .defaults = {"0"}}, /* st_force3dz */
    {15317, .names = {"geom", "mvalue"}, .defaults = {"0"}}, /* st_force3dm */
    {15318, .names = {"geom", "zvalue", "mvalue"}, .defaults = {"0", "0"}}, /* st_force4d */
    {15330, .names = {"", "", "origin"}}, /* st_scale */
    {15345, .names = {"geom", "tolerance"}, .defaults = {"0"}}, /* st_removerepeatedpoints */
    {15351, .names = {"", "", "repeat"}, .defaults = {"true"}}, /* st_lineinterpolatepoints */
    {15352, .names = {"geom", "tol", "toltype", "flags"}, .defaults = {"32", "0", "0"}}, /* st_curvetoline */
    {15356, .names = {"size", "cell_i", "cell_j", "origin"}, .defaults = {"POINT(0 0)"}}, /* st_square */
    {15357, .names = {"size", "cell_i", "cell_j", "origin"}, .defaults = {"POINT(0 0)"}}, /* st_hexagon */
    {15358, .names = {"size", "bounds"}}, /* st_squaregrid */
    {15359, .names = {"size", "bounds"}}, /* st_hexagongrid */
    {15509, .names = {"geom", "flags"}, .defaults = {"0"}}, /* st_isvaliddetail */
    {15519, .names = {"geom1", "geom2", "gridsize"}, .defaults = {"-1"}}, /* st_intersection */
    {15520, .names = {"geom1", "geom2", "gridsize"}, .defaults = {"-1"}}, /* st_difference */
    {15521, .names = {"geom1", "geom2", "gridsize"}, .defaults = {"-1"}}, /* st_symdifference */
    {15524, .names = {"geom1", "geom2", "gridsize"}}, /* st_union */
    {15526, .names = {"", "gridsize"}, .defaults = {"-1"}}, /* st_unaryunion */
    {15530, .names = {"geom", "maxvertices", "gridsize"}, .defaults = {"256", "-1"}}, /* st_subdivide */
    {15531, .names = {"geom", "radius", "options"}, .defaults = {""}}, /* st_buffer */
    {15532, .names = {"geom", "radius", "quadsegs"}}, /* st_buffer */
    {15536, .names = {"line", "distance", "params"}, .defaults = {""}}, /* st_offsetcurve */
    {15538, .names = {"geom", "params"}}, /* st_makevalid */
    {15549, .names = {"geom", "gridsize"}}, /* st_reduceprecision */
    {15553, .names = {"param_geom", "param_pctconvex", "param_allow_holes"}, .defaults = {"false"}}, /* st_concavehull */
    {15554, .names = {"inputgeom", "segs_per_quarter"}, .defaults = {"48"}}, /* st_minimumboundingcircle */
    {15555, .names = {"g1", "tolerance", "flags"}, .defaults = {"0", "0"}}, /* st_delaunaytriangles */
    {15556, .names = {"g1", "tolerance", "extend_to"}, .defaults = {"0", "POINT EMPTY"}}, /* st_voronoipolygons */
    {15557, .names = {"g1", "tolerance", "extend_to"}, .defaults = {"0", "POINT EMPTY"}}, /* st_voronoilines */
    {15620, .names = {"geog1", "geog2", "use_spheroid"}, .defaults = {"true"}}, /* st_distance */
    {15621, .names = {"geog1", "geog2", "tolerance", "use_spheroid"}, .defaults = {"true"}}, /* st_dwithin */
    {15622, .names = {"geog1", "geog2"}}, /* st_intersects */
    {15624, .names = {"geog1", "geog2"}}, /* st_covers */
    {15625, .names = {"geog1", "geog2"}}, /* st_coveredby */
    {15626, .names = {"geom1", "geom2"}}, /* st_distancesphere */
    {15627, .names = {"geom1", "geom2", "radius"}}, /* st_distancesphere */
    {15630, .names = {"geog", "use_spheroid"}, .defaults = {"true"}}, /* st_length */
    {15631, .names = {"geog", "use_spheroid"}, .defaults = {"true"}}, /* st_perimeter */
    {15632, .names = {"geog", "use_spheroid"}, .defaults = {"true"}}, /* st_area */
    {15635, .names = {"geog1", "geog2"}}, /* st_azimuth */
    {15636, .names = {"geog", "distance", "azimuth"}}, /* st_project */
    {15637, .names = {"", "use_spheroid"}, .defaults = {"true"}}, /* st_centroid */
    {15638, .names = {"geog", "max_segment_length"}}, /* st_segmentize */
    {15122, .names = {"geom", "maxdecimaldigits", "options"}, .defaults = {"9", "8"}}, /* st_asgeojson */
    {15123, .names = {"geog", "maxdecimaldigits", "options"}, .defaults = {"9", "0"}}, /* st_asgeojson */
    {15125, .names = {"r", "geom_column", "maxdecimaldigits", "pretty_bool"}, .defaults = {"", "9", "false"}}, /* st_asgeojson */
    {15130, .names = {"geom", "maxdecimaldigits", "options"}, .defaults = {"15", "0"}}, /* st_asgml */
    {15131, .names = {"version", "geom", "maxdecimaldigits", "options", "nprefix", "id"}, .defaults = {"15", "0", NULL, NULL}}, /* st_asgml */
    {15132, .names = {"geog", "maxdecimaldigits", "options", "nprefix", "id"}, .defaults = {"15", "0", "gml", ""}}, /* st_asgml */
    {15133, .names = {"version", "geog", "maxdecimaldigits", "options", "nprefix", "id"}, .defaults = {"15", "0", "gml", ""}}, /* st_asgml */
    {15135, .names = {"geom", "maxdecimaldigits", "nprefix"}, .defaults = {"15", ""}}, /* st_askml */
    {15136, .names = {"geog", "maxdecimaldigits", "nprefix"}, .defaults = {"15", ""}}, /* st_askml */
    {15138, .names = {"geom", "rel", "maxdecimaldigits"}, .defaults = {"0", "15"}}, /* st_assvg */
    {15139, .names = {"geog", "rel", "maxdecimaldigits"}, .defaults = {"0", "15"}}, /* st_assvg */
    {15141, .names = {"geom", "maxchars"}, .defaults = {"0"}}, /* st_geohash */
    {15142, .names = {"geog", "maxchars"}, .defaults = {"0"}}, /* st_geohash */
    {15146, .names = {"geom", "nprecision"}, .defaults = {"5"}}, /* st_asencodedpolyline */
    {15147, .names = {"txtin", "nprecision"}, .defaults = {"5"}}, /* st_linefromencodedpolyline */
    {15150, .names = {"zoom", "x", "y", "bounds", "margin"}, .defaults = {"SRID=3857;LINESTRING(-20037508.342789244 -20037508.342789244,20037508.342789244 20037508.342789244)", "0"}}, /* st_tileenvelope */
    {15151, .names = {"geom", "bounds", "extent", "buffer", "clip_geom"}, .defaults = {"4096", "256", "true"}}, /* st_asmvtgeom */
    {15160, .names = {"geom", "prec", "prec_z", "prec_m", "with_sizes", "with_boxes"}, .defaults = {NULL, NULL, NULL, NULL, NULL}}, /* st_astwkb */
    {15691, .names = {"geom", "to_proj"}}, /* st_transform */
    {15692, .names = {"geom", "from_proj", "to_proj"}}, /* st_transform */
    {15693, .names = {"geom", "from_proj", "to_srid"}}, /* st_transform */
    /* clang-format on */
};

const struct func_names *func_names(const struct func_def *f)
{
    for (size_t i = 0; i < sizeof(named) / sizeof(named[0]); i++) {
        if (named[i].id == f->id) {
            return &named[i];
        }
    }
    return NULL;
}

const struct func_def *func_overload(struct slice name, const struct func_def *after)
{
    return after == NULL ? func_first(name, false) : func_next(after, false);
}

bool func_is_named(const char *name)
{
    return func_first(slice_str(name), false) != NULL;
}

bool func_is_series(const struct func_def *f)
{
    return f->scalar == fn_generate_series && f->nargs <= 3;
}
