/*
 * The files that PROJ may read: those installed with the server, and the grids of sql.grids_dir. PROJ
 * chooses among its methods by the grids that it finds, so the list is fixed when the server starts.
 */
#ifndef SQL_SPATIAL_GRIDS_H
#define SQL_SPATIAL_GRIDS_H

#include "base/arena.h"

/* The folder of the added grids, or NULL. */
const char *spatial_grids_folder(void);
bool spatial_grids_have(const char *path);
/* Fails with 58P01 if a file of the list is missing or has another size. */
struct status *spatial_grids_check(void) STATUS_MUST_CHECK;
/* The same if one has other contents. A worker reads each file once, and a bad one again each time. */
struct status *spatial_grids_check_contents(void) STATUS_MUST_CHECK;
struct status *spatial_grids_bad_file(const char *path) STATUS_MUST_CHECK;

/* The added grids as the arguments of a worker, after `skipped` others, and the reverse. */
char **spatial_grids_arguments(struct arena *a, size_t skipped);
void spatial_grids_inherit(char *const *arguments);

#endif
