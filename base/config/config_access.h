/* sql.access, for config.c. */
#ifndef BASE_CONFIG_ACCESS_H
#define BASE_CONFIG_ACCESS_H

#include "base/config.h"
#include "conf.h"

struct status *config_rules_parse(struct conf *c, struct conf_node *list, const char *where,
                                  void *config) STATUS_MUST_CHECK;
void config_rules_copy(struct config *to, const struct config *from);
void config_rules_free(struct config *c);

#endif
