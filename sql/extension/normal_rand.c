/* tablefunc's normal_rand(). Its other functions run queries: see router/session/routine/table_functions.c. */
#include "base/turn.h"
#include "func_rows_contrib.h"
#include "types/datums.h"

#include <math.h>

/* The Box-Muller transform of two uniform numbers. */
FUNC(fn_normal_rand)
{
    if (args[0].i < 0) {
        return status_new(INVALID, "number of rows cannot be negative");
    }
    struct datums rows = {0};
    for (int64_t i = 0; i < args[0].i; i++) {
        struct datum radius;
        struct datum turn;
        TRY(fn_random(ctx, NULL, 0, &radius));
        TRY(fn_random(ctx, NULL, 0, &turn));
        double standard = sqrt(-2 * log(1 - radius.f)) * cos(2 * M_PI * turn.f);
        TRY(datums_add(ctx->arena, &rows, datum_float(args[1].f + args[2].f * standard)));
        TRY(i % TURN_LOOK_EACH == 0 ? turn_share_here() : NULL);
    }
    return datums_array(ctx->arena, TYPE_FLOAT8, &rows, out);
}
