/* Lays the settings of the environment and the command line over a configuration's document. */
#ifndef BASE_CONFIG_SETTINGS_H
#define BASE_CONFIG_SETTINGS_H

#include "base/config.h"
#include "conf.h"

#define CONFIG_PASSWORD_VARIABLE CONFIG_VARIABLE_PREFIX "SQL_PASSWORD"

/* *out_password is the value of CONFIG_PASSWORD_VARIABLE, borrowed from `s`, or NULL. */
struct status *config_settings_apply(const struct config_settings *s, struct conf *c,
                                     const char **out_password) STATUS_MUST_CHECK;

/* Replaces "~" at the start of a path by the home directory, and refuses a new data directory whose
 * name a shell should have expanded. A path that exists as it is written stays. */
struct status *config_settings_expand_paths(const struct conf *c,
                                            struct config *cfg) STATUS_MUST_CHECK;

#endif
