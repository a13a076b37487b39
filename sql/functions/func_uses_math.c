/* Which built-in functions depend on sin(), exp() and their kin (sql/numeric/exact_math.h). */
#include "sql/numeric/exact_math.h"

#include "extension/func_rows_contrib.h"
#include "funcs.h"
#include "geometry/func_rows_geometry.h"
#include "spatial/edit/func_rows_edit.h"
#include "spatial/formats/func_rows_formats.h"
#include "sql/spatial/index.h"
#include "vector/func_rows_vector.h"
#include "xml/func_rows_xml.h"

/* clang-format off */
static const func_scalar users[] = {
    fn_fexp, fn_fln, fn_flog, fn_fpower, fn_fcbrt, fn_erf, fn_erfc, fn_gamma, fn_lgamma,
    fn_sin, fn_cos, fn_tan, fn_cot, fn_asin, fn_acos, fn_atan, fn_atan2,
    fn_sind, fn_cosd, fn_tand, fn_cotd, fn_asind, fn_acosd, fn_atand, fn_atan2d,
    fn_sinh, fn_cosh, fn_tanh, fn_asinh, fn_acosh, fn_atanh,
    /* A logarithm decides the scale of these results. */
    fn_numln, fn_numlog, fn_numlogb, fn_numpower,
    /* These scale by a power of ten, as libxml2 does when it reads a number. */
    fn_to_char_f4, fn_to_char_f8, fn_geom_as_svg, fn_geom_as_twkb, fn_geom_as_polyline,
    fn_geom_from_polyline, fn_xpath, fn_xpath_exists, fn_xml_table,
    fn_ts_rank, fn_ts_rank_cd, fn_vector_spherical, fn_circle_polygon, fn_random_normal, fn_normal_rand,
    fn_ll_to_earth, fn_earth_latitude, fn_earth_longitude, fn_earth_distance, fn_earth_box,
    fn_sec_to_gc, fn_gc_to_sec, fn_geo_distance,
    fn_geom_azimuth, fn_geom_rotate, fn_geom_segmentize, fn_geom_line_locate, fn_geom_line_substring,
    fn_geom_line_interpolate, fn_geom_line_interpolate_all,
};
/* clang-format on */

bool func_uses_math(const struct func_def *f)
{
    for (size_t i = 0; i < sizeof(users) / sizeof(*users); i++) {
        if (f->scalar == users[i]) {
            return true;
        }
    }
    return func_uses_spatial_library(f);
}
